//go:build !purego

package crc32c

import "testing"

// A processor with AVX-512 also tests the code for those without.
func TestWithoutAVX512(t *testing.T) {
	defer func(was bool) { canFoldWide = was }(canFoldWide)
	canFoldWide = false
	TestEveryLengthAndAlignmentAgreesWithTheStandardLibrary(t)
}
