//go:build !amd64 || purego

package crc32c

// begin leaves all of b to hash/crc32.
func begin(crc uint32, b []byte) (_ uint32, rest []byte) { return crc, b }
