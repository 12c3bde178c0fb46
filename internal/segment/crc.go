package segment

import (
	"hash/crc32"
	"math/bits"
)

// castagnoli must stay the table that MakeTable returns: crc32 recognizes it and uses the CPU's instructions.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// powers has x^(2^k) modulo the CRC-32C polynomial. One byte is k=3.
var powers = makePowers()

func makePowers() (p [35]uint32) {
	p[0] = 1 << 30 // x^1: the highest bit is x^0
	for k := 1; k < len(p); k++ {
		p[k] = multiply(p[k-1], p[k-1])
	}
	return p
}

// multiply returns a times b modulo the polynomial, in the reflected bit order of CRC-32C.
func multiply(a, b uint32) uint32 {
	// This is a product without carries. Each factor has only every fourth bit, so the carries of an integer product stay in the three
	// bits between them, which the mask removes.
	const m0, m1, m2, m3 = 0x1111111111111111, 0x2222222222222222, 0x4444444444444444, 0x8888888888888888
	x, y := uint64(a), uint64(b)
	x0, x1, x2, x3 := x&m0, x&m1, x&m2, x&m3
	y0, y1, y2, y3 := y&m0, y&m1, y&m2, y&m3
	product := (x0*y0 ^ x1*y3 ^ x2*y2 ^ x3*y1) & m0
	product |= (x0*y1 ^ x1*y0 ^ x2*y3 ^ x3*y2) & m1
	product |= (x0*y2 ^ x1*y1 ^ x2*y0 ^ x3*y3) & m2
	product |= (x0*y3 ^ x1*y2 ^ x2*y1 ^ x3*y0) & m3
	product <<= 1 // now the highest bit is x^0

	high := uint32(product) // x^32 to x^63. Four steps of the checksum reduce them
	for range 4 {
		high = high>>8 ^ castagnoli[byte(high)]
	}
	return uint32(product>>32) ^ high
}

// combineCRC computes the CRC-32C of A followed by B from the CRCs of both and the length of B. So a segment's
// checksums come from those that clients computed, without reading the records again. If a batch was damaged in memory
// since then, the store refuses the segment, and the batch is not acknowledged.
func combineCRC(a, b uint32, length int) uint32 {
	shift := uint32(1 << 31) // x^0
	for n := uint64(length); n != 0; n &= n - 1 {
		shift = multiply(powers[bits.TrailingZeros64(n)+3], shift)
	}
	return multiply(shift, a) ^ b
}
