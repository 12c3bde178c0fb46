package record

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// Times are the lowest and the highest timestamp of a batch's records, in Unix milliseconds.
type Times struct{ First, Last int64 }

// Fault is an error in one record of a batch. It wraps ErrRecords.
type Fault struct {
	Record int32 // its index in the batch, from 0
	reason string
}

func (f *Fault) Error() string {
	return fmt.Sprintf("%v: record %d: %s", ErrRecords, f.Record, f.reason)
}

// Unwrap makes errors.Is find ErrRecords.
func (f *Fault) Unwrap() error { return ErrRecords }

// scanner reads the records of a batch once. Unless a Visitor wants the values, it needs only its window, so a compressed
// batch of any size takes no more memory than that.
type scanner struct {
	window []byte    // the records, or the part of them that is in memory
	at     int       // position of the next byte in window
	before int64     // bytes of earlier windows
	more   io.Reader // the bytes after the window; nil: there are none
	most   int64     // limit for the bytes that more returns
	err    error     // the first error; nothing is read after it

	empty, passed int64 // offsets that may lack a record, and how many of them came before this record

	// each is called for every record. It may be nil.
	each func(index int32, timestamp int64)

	// whole takes the place of the check. It is called for every record.
	whole func(Record) bool
	large int64 // limit for the bytes of such a record

	Visitor
	key, value            field
	valueHeader           []byte // of the current record
	valueCopy, headerCopy []byte // see take
}

// scan checks that the batch has as many records as its header says, that each is well formed and as long as its
// length says, that their offset deltas are 0, 1, 2 … apart from empty ones, and that nothing follows the last.
func (s *scanner) scan(b Batch) (Times, error) {
	if s.whole != nil {
		return Times{}, s.stream(b)
	}
	base := b.FirstTimestamp()
	times := Times{First: math.MaxInt64, Last: math.MinInt64}
	s.key.lowest, s.value.lowest = s.LowestID, s.LowestID
	shortest := int64(noKey)
	if s.Keyless != nil {
		shortest = 0 // record then notes the others
	}
	for i := range b.NumRecords() {
		next, delta := s.plain(s.window, s.at, int64(i), shortest)
		if next > 0 {
			s.at = next
		} else if delta = s.record(int64(i)); s.err != nil {
			return times, s.blame(i)
		}
		timestamp := base + delta
		times.First, times.Last = min(times.First, timestamp), max(times.Last, timestamp)
		if s.each != nil {
			s.each(i, timestamp)
		}
	}
	if s.at == len(s.window) {
		s.fill()
	}
	if s.err == nil && s.at < len(s.window) {
		s.err = fmt.Errorf("%w: more bytes follow the last of %d records", ErrRecords, b.NumRecords())
	}
	return times, s.err
}

// blame returns the scanner's error. If the error is about a single record, it includes the record's index.
func (s *scanner) blame(record int32) error {
	if reason, ok := errors.AsType[malformed](s.err); ok {
		return &Fault{Record: record, reason: string(reason)}
	}
	return s.err
}

// malformed is the reason why a record is invalid.
type malformed string

func (m malformed) Error() string { return string(m) }

// record reads the record with index i, and returns its timestamp's delta.
func (s *scanner) record(i int64) (timestamp int64) {
	length := s.varint()
	end := s.position() + length
	s.skip(1) // attributes, which Kafka does not use
	timestamp = s.number(binary.MaxVarintLen64)
	delta := s.varint()
	key := s.varint()
	s.begin(&s.key, key)
	s.skipBytes(key)
	size := s.varint()
	s.begin(&s.value, size)
	value := s.take(size, &s.valueCopy)
	s.valueHeader = nil
	s.headers(s.varint(), end)
	switch {
	case s.err != nil:
	case s.position() != end:
		s.fail(malformed(fmt.Sprintf("its length is %d, but its fields take %d bytes", length, length+s.position()-end)))
	case delta < i+s.passed || delta > i+s.empty:
		s.fail(malformed(fmt.Sprintf("its offset delta is %d", delta)))
	case key == noKey && s.Keyless != nil:
		s.Keyless(int32(i))
	}
	if s.err != nil {
		return timestamp
	}
	s.passed = delta - i
	if key >= 0 {
		s.tellKept(&s.key)
	}
	if size >= 0 { // or a tombstone's header could give a topic a schema that its contract has never seen
		s.tellKept(&s.value)
	}
	if value != nil {
		s.Value(int32(i), value, s.valueHeader)
	}
	return timestamp
}

// noKey is the length of a key that is null.
const noKey = -1

// plain reads the record with index i at b[at:], if it is simple: valid, without headers, and not at the very
// end of b, and if its key has at least shortest bytes. It returns the position of the next record and the timestamp's
// delta, or 0 if the record needs the full check. Without this fast path, checking small uncompressed records would take twice as long.
func (s *scanner) plain(b []byte, at int, i, shortest int64) (next int, timestamp int64) {
	const room = 16 // more bytes than the numbers before a key take, or those after it
	if at > len(b)-room {
		return 0, 0
	}
	length, at := short(b, at)
	end := at + int(length)
	timestamp, at = short(b, at+1)
	delta, at := short(b, at)
	key, keyAt := short(b, at)
	if at = keyAt + int(max(key, 0)); at > len(b)-room {
		return 0, 0
	}
	value, valueAt := short(b, at)
	if at = valueAt + int(max(value, 0)); at != end-1 || at >= len(b) || b[at] != 0 {
		return 0, 0
	}
	if delta != i+s.passed || delta == notShort || timestamp == notShort || value == notShort || key < shortest || value < -1 {
		return 0, 0
	}
	if s.Tag != nil && s.key.news(b, keyAt, key) {
		s.tell(&s.key, tagOf(b[keyAt:keyAt+int(key)]), false)
	}
	if s.Tag != nil && s.value.news(b, valueAt, value) {
		s.tell(&s.value, tagOf(b[valueAt:at]), false)
	}
	if s.Value != nil && value >= 0 {
		s.Value(int32(i), b[valueAt:at], nil)
	}
	return end, timestamp
}

// notShort is larger than any number of three bytes, and than the length of any record that plain reads.
const notShort = 1 << 30

// short reads a number of one to three bytes. For a longer one it returns notShort.
func short(b []byte, at int) (v int64, next int) {
	c := uint64(b[at])
	if c < 0x80 {
		return int64(c>>1) ^ -int64(c&1), at + 1
	}
	c = c&0x7f | uint64(b[at+1]&0x7f)<<7
	if b[at+1] < 0x80 {
		return int64(c>>1) ^ -int64(c&1), at + 2
	}
	c |= uint64(b[at+2]) << 14
	if b[at+2] < 0x80 {
		return int64(c>>1) ^ -int64(c&1), at + 3
	}
	return notShort, at + 3
}

// position is the number of bytes read.
func (s *scanner) position() int64 { return s.before + int64(s.at) }

// varint reads a number of 32 bits.
func (s *scanner) varint() int64 {
	if s.at < len(s.window) && s.window[s.at] < 0x80 {
		c := s.window[s.at]
		s.at++
		return int64(c>>1) ^ -int64(c&1)
	}
	return s.number(binary.MaxVarintLen32)
}

// number reads a number of up to most bytes.
func (s *scanner) number(most int) int64 {
	if len(s.window)-s.at < most {
		s.fill()
	}
	v, n := binary.Varint(s.window[s.at:])
	switch {
	case n == 0:
		s.fail(malformed("the batch ends before it does"))
		return 0
	case n < 0 || n > most:
		s.fail(malformed("it contains a number that is too long"))
		return 0
	}
	s.at += n
	return v
}

// skipBytes skips a byte string with length n; -1 means null.
func (s *scanner) skipBytes(n int64) {
	if n != -1 {
		s.skip(n)
	}
}

func (s *scanner) skip(n int64) {
	if n < 0 {
		s.fail(malformed(fmt.Sprintf("it contains a length of %d", n)))
		return
	}
	for n > int64(len(s.window)-s.at) {
		n -= int64(len(s.window) - s.at)
		s.at = len(s.window)
		if s.fill(); s.at == len(s.window) {
			s.fail(malformed("the batch ends before it does"))
			return
		}
	}
	s.at += int(n)
}

// headers reads the n headers of a record that ends at end.
func (s *scanner) headers(n, end int64) {
	if n < 0 {
		s.fail(malformed(fmt.Sprintf("it has %d headers", n)))
	}
	for ; n > 0 && s.err == nil; n-- {
		if s.position() >= end {
			s.fail(malformed("it has fewer headers than its count says"))
			return
		}
		s.header()
	}
}

// fail keeps the first error and stops the scan.
func (s *scanner) fail(err error) {
	if s.err == nil {
		s.err = err
	}
	s.window, s.at, s.more = nil, 0, nil
}

// fill moves the unread bytes to the front of the window and reads more.
func (s *scanner) fill() {
	if s.more == nil {
		return
	}
	left := copy(s.window[:cap(s.window)], s.window[s.at:])
	s.before += int64(s.at)
	s.at = 0
	var err error
	for left < cap(s.window) && err == nil {
		var n int
		n, err = s.more.Read(s.window[left:cap(s.window)])
		left += n
	}
	s.window = s.window[:left]
	switch {
	case s.before+int64(left) > s.most:
		s.fail(fmt.Errorf("%w of %d bytes", ErrTooLarge, s.most))
	case errors.Is(err, io.EOF):
		s.more = nil
	case err != nil:
		s.fail(fmt.Errorf("%w: %w", ErrRecords, err))
	}
}
