package crc32c

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // never fails
	return b
}

func TestEveryLengthAndAlignmentAgreesWithTheStandardLibrary(t *testing.T) {
	data := random(4 << 20)
	lengths := []int{65535, 65536, 150_001, len(data) - 64}
	for n := range 2600 {
		lengths = append(lengths, n)
	}
	for _, n := range lengths {
		for from := range 64 {
			b := data[from : from+n]
			if got, want := Checksum(b), crc32.Checksum(b, table); got != want {
				t.Fatalf("%d bytes from %d: got %08x, want %08x", n, from, got, want)
			}
			before := crc32.Checksum(data[:from], table)
			if got, want := Update(before, b), crc32.Update(before, table, b); got != want {
				t.Fatalf("%d bytes after %d: got %08x, want %08x", n, from, got, want)
			}
		}
	}
}

func TestEveryBitCounts(t *testing.T) {
	b := make([]byte, 1500)
	sound := Checksum(b)
	for bit := range 8 * len(b) {
		b[bit/8] ^= 1 << (bit % 8)
		if Checksum(b) == sound {
			t.Fatalf("bit %d doesn't change the checksum", bit)
		}
		b[bit/8] = 0
	}
}

// BenchmarkChecksum checks batches that are in the processor's cache, and batches that are not.
func BenchmarkChecksum(b *testing.B) {
	data := random(256 << 20)
	standard := func(b []byte) uint32 { return crc32.Checksum(b, table) }
	for _, c := range []struct{ size, spread int }{{1 << 10, 1 << 10}, {16 << 10, 16 << 10}, {128 << 10, 4 << 20}, {128 << 10, len(data)}} {
		for name, sum := range map[string]func([]byte) uint32{"crc32c": Checksum, "standard": standard} {
			b.Run(fmt.Sprintf("%d of %d/%s", c.size, c.spread, name), func(b *testing.B) {
				b.SetBytes(int64(c.size))
				for at := 0; b.Loop(); at = (at + c.size) % c.spread {
					sum(data[at : at+c.size])
				}
			})
		}
	}
}
