package record

import "fmt"

// Stream shows the records of b to each, until that returns false. Their offsets ascend, and a record is valid only during its call. Unlike
// Records, it needs memory for one record at most, which may have up to large bytes. It may find an error after some records.
func (c *Checker) Stream(b Batch, large int, each func(Record) bool) error {
	_, err := c.scan(b, scanner{whole: each, large: int64(large)})
	return err
}

func (s *scanner) stream(b Batch) error {
	last := int32(-1)
	for i := range b.NumRecords() {
		n := s.varint()
		if s.err == nil && (n <= 0 || n > s.large) {
			s.fail(malformed(fmt.Sprintf("its length is %d", n)))
		}
		var one []byte
		if s.err == nil {
			one = s.bytes(n, &s.valueCopy)
		}
		if s.err != nil {
			return s.blame(i)
		}
		r, err := parse(b, one)
		if err != nil || r.OffsetDelta <= last || r.OffsetDelta > b.LastOffsetDelta() {
			return &Fault{Record: i, reason: "its fields or its offset are wrong"}
		}
		if last = r.OffsetDelta; !s.whole(r) {
			break
		}
	}
	return nil
}
