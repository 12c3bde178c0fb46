package record

import (
	"encoding/binary"
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

// TestReadPlainAgreesWithNext: the fast path reads a record like the full one, or leaves it alone, even if it is damaged or cut off.
func TestReadPlainAgreesWithNext(t *testing.T) {
	fast := 0
	rapid.Check(t, func(t *rapid.T) {
		b := Batch(rapid.SliceOfN(rapid.Byte(), HeaderSize, HeaderSize).Draw(t, "header"))
		numbers := rapid.SampledFrom([]int64{0, 1, -1, 63, 64, -65, 1 << 13, 1<<20 - 1, 1 << 20, 1 << 40})
		one := binary.AppendVarint(binary.AppendVarint([]byte{0}, numbers.Draw(t, "timestamp")), numbers.Draw(t, "offset"))
		for _, name := range []string{"key", "value"} {
			n := rapid.SampledFrom([]int{0, 1, 8, 64, 200, -1, -2}).Draw(t, name)
			one = append(binary.AppendVarint(one, int64(n)), make([]byte, max(n, 0))...)
		}
		one = append(one, rapid.SampledFrom([]string{"\x00", "\x00", "\x02\x02k\x02v"}).Draw(t, "headers")...)
		body := append(append(binary.AppendVarint(nil, int64(len(one))), one...), make([]byte, 8)...)
		compare := func(body []byte) {
			var got Record
			size := got.readPlain(b, body)
			want, rest, err := next(b, body)
			if size == 0 {
				want = Record{}
			} else if fast++; err != nil || size != len(body)-len(rest) {
				t.Fatalf("%x: %d bytes, and next leaves %d: %v", body, size, len(rest), err)
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("%x: %+v, wanted %+v", body, got, want)
			}
		}
		for at := range body {
			compare(body[: at+1 : at+1])
			for bit := range 8 {
				body[at] ^= 1 << bit
				compare(body)
				body[at] ^= 1 << bit
			}
		}
	})
	if fast == 0 {
		t.Error("no record took the fast path")
	}
}
