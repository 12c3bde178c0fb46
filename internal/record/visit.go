package record

import (
	"encoding/binary"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// Visitor gets parts of the records while they are checked, perhaps before the check finds an error. Each function may be nil. None may
// wait, because other batches may be waiting to be decompressed.
type Visitor struct {
	// Keyless gets the index of each record without a key.
	Keyless func(index int32)
	// Tag gets the tag of each key and value that isn't null: that of its header, or else its prefix. If it returns true, it may not
	// get the same tag again.
	Tag func(tag schema.Tag, key, inHeader bool) (enough bool)
	// LowestID is the lowest id that Tag gets.
	LowestID int32
	// NoNumbers keeps from Tag the low ids at the start of 8 bytes, because most 64-bit numbers begin like that.
	NoNumbers bool
	// Value gets each value that isn't null, with its record's last schema.ValueHeader or nil. It must not keep them.
	Value func(index int32, value, header []byte)
}

// TellTags gives Tag the tags of a record that is being written, which saves a scan of the finished batch.
func (v *Visitor) TellTags(c *Content) {
	v.tellTag(c.Key, schema.KeyHeader, c.Headers)
	v.tellTag(c.Value, schema.ValueHeader, c.Headers)
}

func (v *Visitor) tellTag(b []byte, header string, headers []Header) {
	if b == nil {
		return
	}
	var t keptTag
	for _, h := range headers {
		if string(h.Key) == header {
			t = tagOf(h.Value)
		}
	}
	inHeader := t.ok
	if !inHeader {
		t = tagOf(b)
	}
	if v.wants(t, inHeader) {
		v.Tag(t.tag, header == schema.KeyHeader, inHeader)
	}
}

func (v *Visitor) wants(t keptTag, inHeader bool) bool {
	return t.ok && (t.tag.ID == 0 || t.tag.ID >= v.LowestID) && (inHeader || !t.number || !v.NoNumbers)
}

const (
	// maxCopied bounds a value that is put together for a Visitor from a stream of decompressed bytes.
	maxCopied = 16 << 20
	// tagBytes is the size of the longest tag.
	tagBytes = 1 + len(schema.GUID{})
)

// field is what the scanner keeps of a record's key or value.
type field struct {
	prefix, header keptTag
	skipped        int32 // an id that the visitor has seen enough of
	lowest         int32 // its LowestID
}

// keptTag is a tag, unless ok is false.
type keptTag struct {
	tag        schema.Tag
	ok, number bool
}

// news reports whether n bytes at b[at:] may begin with a tag that the visitor wants. It must stay small enough to be inlined.
func (f *field) news(b []byte, at int, n int64) bool {
	if n < 5 || b[at] > 1 {
		return false
	}
	id := int32(binary.BigEndian.Uint32(b[at+1 : at+5]))
	return b[at] == 1 || (id != f.skipped && id >= f.lowest)
}

func tagOf(b []byte) keptTag {
	tag, _, ok := schema.CutTag(b)
	return keptTag{tag, ok, len(b) == 8 && tag.Low()}
}

// tell passes a tag to the visitor.
func (s *scanner) tell(f *field, t keptTag, inHeader bool) {
	if s.Tag != nil && s.wants(t, inHeader) && (t.tag.ID == 0 || t.tag.ID != f.skipped) && s.Tag(t.tag, f == &s.key, inHeader) {
		f.skipped = t.tag.ID
	}
}

// tellKept passes on the tag of a field that record has read.
func (s *scanner) tellKept(f *field) {
	if f.header.ok {
		s.tell(f, f.header, true)
	} else if f.prefix.ok {
		s.tell(f, f.prefix, false)
	}
}

// peek returns the first bytes of a byte string with length n: enough for a tag, or for the name of a header that has one.
func (s *scanner) peek(n int64) []byte {
	want := int(min(max(n, 0), int64(max(tagBytes, len(schema.ValueHeader)))))
	if len(s.window)-s.at < want {
		s.fill()
	}
	return s.window[s.at:min(s.at+want, len(s.window))]
}

// begin keeps the prefix of a key or value with length n, which comes next.
func (s *scanner) begin(f *field, n int64) {
	f.prefix.ok, f.header.ok = false, false
	if s.Tag == nil {
		return
	}
	if b := s.peek(n); f.news(b, 0, int64(len(b))) {
		f.prefix = tagOf(b)
	}
}

// header reads a header, and keeps what it says about schemas.
func (s *scanner) header() {
	var of *field
	n := s.varint()
	switch {
	case n == int64(len(schema.KeyHeader)) && string(s.peek(n)) == schema.KeyHeader:
		of = &s.key
	case n == int64(len(schema.ValueHeader)) && string(s.peek(n)) == schema.ValueHeader:
		of = &s.value
	}
	s.skip(n) // unlike a value, a header's key can't be null
	if n = s.varint(); of != nil {
		of.header = tagOf(s.peek(n))
	}
	if of == &s.value {
		s.valueHeader = s.take(n, &s.headerCopy)
	} else {
		s.skipBytes(n)
	}
}

// take reads a byte string with length n. It returns nil for null, and if the visitor wants no values. While the window may move, the
// result is in buffer.
func (s *scanner) take(n int64, buffer *[]byte) []byte {
	switch {
	case s.Value == nil || n < 0:
		s.skipBytes(n)
		return nil
	case n == 0:
		return []byte{}
	case s.more != nil && n > maxCopied:
		s.fail(malformed(fmt.Sprintf("it has a compressed field of %d bytes, and at most %d can be checked against a schema", n, maxCopied)))
		return nil
	}
	return s.bytes(n, buffer)
}

// bytes reads n bytes. While the window may move, the result is in buffer.
func (s *scanner) bytes(n int64, buffer *[]byte) []byte {
	if s.more == nil {
		if s.skip(n); s.err != nil {
			return nil
		}
		return s.window[s.at-int(n) : s.at]
	}
	*buffer = (*buffer)[:0]
	for {
		part := min(int(n)-len(*buffer), len(s.window)-s.at)
		*buffer = append(*buffer, s.window[s.at:s.at+part]...)
		if s.at += part; len(*buffer) == int(n) {
			return *buffer
		}
		if s.fill(); s.at == len(s.window) {
			s.fail(malformed("the batch ends before it does"))
			return nil
		}
	}
}
