//go:build !purego

package crc32c

import "golang.org/x/sys/cpu"

const (
	block   = 256       // bytes that fold takes at a time
	minFold = 4 * block // shorter inputs are faster with hash/crc32
)

var canFold = cpu.X86.HasAVX512F && cpu.X86.HasAVX512VPCLMULQDQ && cpu.X86.HasSSE42

// begin returns the CRC-32C of the first part of b, which may be empty, and the rest.
func begin(b []byte) (crc uint32, rest []byte) {
	if !canFold || len(b) < minFold {
		return 0, b
	}
	n := len(b) / block * block
	return fold(b[:n]), b[n:]
}

// fold returns the CRC-32C of two or more whole blocks.
//
//go:noescape
func fold(b []byte) uint32
