package segment

import "encoding/binary"

// Inputs is a checksum of consecutive locations: of their objects and positions. A compaction reports it, and the control
// plane compares it with the index.
type Inputs uint64

// Add adds the next location.
func (h *Inputs) Add(l *Location) {
	o := &l.Object
	for _, v := range [...]uint64{
		uint64(l.Position)<<32 | uint64(l.Length), uint64(l.Records)<<32 | uint64(l.Empty), uint64(o.ID.Incarnation), o.ID.Session, o.ID.Sequence,
		binary.BigEndian.Uint64(o.Nonce[:]), uint64(binary.BigEndian.Uint32(o.Nonce[8:])),
	} {
		x := (uint64(*h) ^ v) * 0x9e3779b97f4a7c15 // odd, so that no bit of v is lost
		*h = Inputs(x ^ x>>32)
	}
}
