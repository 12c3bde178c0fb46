//go:build !purego

package crc32c

import (
	"github.com/klauspost/cpuid/v2"
	"golang.org/x/sys/cpu"
)

const (
	block   = 256       // bytes that fold takes at a time
	minFold = 4 * block // shorter inputs are faster with hash/crc32
)

// Package cpu knows of VPCLMULQDQ only together with AVX-512.
var (
	canFold     = cpu.X86.HasAVX2 && cpu.X86.HasSSE42 && cpuid.CPU.Has(cpuid.VPCLMULQDQ)
	canFoldWide = canFold && cpu.X86.HasAVX512F
)

// begin adds the first part of b, which may be empty, to a CRC-32C, and returns the rest.
func begin(crc uint32, b []byte) (_ uint32, rest []byte) {
	if !canFold || len(b) < minFold {
		return crc, b
	}
	n := len(b) / block * block
	if canFoldWide {
		return fold(b[:n], crc), b[n:]
	}
	return foldAVX2(b[:n], crc), b[n:]
}

// fold adds two or more whole blocks to a CRC-32C.
//
//go:noescape
func fold(b []byte, crc uint32) uint32

// foldAVX2 is fold with registers of half the size. It computes no faster than hash/crc32, but reads in order and ahead. So it takes half
// the time for bytes that are in no cache.
//
//go:noescape
func foldAVX2(b []byte, crc uint32) uint32
