// Package crc32c computes the CRC-32C of record batches. It gives the same results as hash/crc32, which it calls for short
// inputs and on processors without VPCLMULQDQ. With that it multiplies 256 bytes at a time, where hash/crc32 takes 24.
package crc32c

import "hash/crc32"

var table = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C of b.
func Checksum(b []byte) uint32 { return Update(0, b) }

// Update returns the CRC-32C of the bytes that have the sum crc, followed by b.
func Update(crc uint32, b []byte) uint32 {
	crc, rest := begin(crc, b)
	return crc32.Update(crc, table, rest)
}
