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

// begin returns the CRC-32C of the first part of b, which may be empty, and the rest.
func begin(b []byte) (crc uint32, rest []byte) {
	if !canFold || len(b) < minFold {
		return 0, b
	}
	n := len(b) / block * block
	if canFoldWide {
		return fold(b[:n]), b[n:]
	}
	return foldAVX2(b[:n]), b[n:]
}

// fold returns the CRC-32C of two or more whole blocks.
//
//go:noescape
func fold(b []byte) uint32

// foldAVX2 is fold with registers of half the size. It computes no faster than hash/crc32, but reads in order and ahead. So it takes half
// the time for bytes that are in no cache.
//
//go:noescape
func foldAVX2(b []byte) uint32
