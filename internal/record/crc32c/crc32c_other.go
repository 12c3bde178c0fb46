//go:build !amd64 || purego

package crc32c

// begin leaves all of b to hash/crc32.
func begin(b []byte) (crc uint32, rest []byte) { return 0, b }
