package segment

import (
	"fmt"
	"math"
	"slices"
)

// Order is what an agent knows of the batches that a producer has sent before this one.
type Order uint8

const (
	// OrderUnknown is the order of all batches from an agent of an earlier version.
	OrderUnknown Order = iota
	// Behind means that the client may still wait for a lower batch, or send one again.
	Behind
	// Lowest means that all lower batches on the client's connection were stored, or the client has gone back to this one.
	Lowest
)

// Distance returns how far sequence number b is above a; it is negative if b is below. Sequence numbers wrap from 2^31-1 to 0.
func Distance(a, b int32) int64 {
	d := (int64(b) - int64(a)) & math.MaxInt32
	if d > math.MaxInt32/2 {
		d -= math.MaxInt32 + 1
	}
	return d
}

// EncodeOrder returns a bit for each row, which is set if the row is Lowest. Row 0 has the lowest bit of the first byte. The result is
// nil if no row has an order. The bits travel beside the manifest, so that a control plane of an earlier version can ignore them.
func EncodeOrder(rows []Row) []byte {
	if !slices.ContainsFunc(rows, func(r Row) bool { return r.Producer.Order != OrderUnknown }) {
		return nil
	}
	bits := make([]byte, (len(rows)+7)/8)
	for i := range rows {
		if rows[i].Producer.Order == Lowest {
			bits[i/8] |= 1 << (i % 8)
		}
	}
	return bits
}

// DecodeOrder sets the order of the rows with a producer id.
func DecodeOrder(rows []Row, bits []byte) error {
	if len(bits) == 0 {
		return nil
	}
	if len(bits) != (len(rows)+7)/8 {
		return fmt.Errorf("%w: %d bytes for the order of %d rows", ErrManifest, len(bits), len(rows))
	}
	for i := range rows {
		switch p := &rows[i].Producer; {
		case p.ID == NoProducer:
		case bits[i/8]&(1<<(i%8)) != 0:
			p.Order = Lowest
		default:
			p.Order = Behind
		}
	}
	return nil
}
