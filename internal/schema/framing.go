package schema

import (
	"encoding/binary"
	"fmt"
	"strconv"
)

// The headers in which a record may name its schemas. Its key or value then has no prefix.
const (
	KeyHeader   = "__key_schema_id"
	ValueHeader = "__value_schema_id"
)

// Tag is how a record names a schema: by its id, or else by its GUID.
type Tag struct {
	ID   int32
	GUID GUID
}

// NewTag returns the tag that two fields of a message stand for. A GUID counts before an id.
func NewTag(id int32, guid []byte) Tag {
	if len(guid) == len(GUID{}) {
		return Tag{GUID: GUID(guid)}
	}
	return Tag{ID: id}
}

// GUIDBytes returns the GUID for a message, or nil if the tag has none.
func (t Tag) GUIDBytes() []byte {
	if t.GUID == (GUID{}) {
		return nil
	}
	return t.GUID[:]
}

// Low reports whether the tag is an id that only outside registries give.
func (t Tag) Low() bool { return t.ID > 0 && t.ID < FirstID }

func (t Tag) String() string {
	if g := t.GUID; t.ID == 0 {
		return fmt.Sprintf("%x-%x-%x-%x-%x", g[:4], g[4:6], g[6:8], g[8:10], g[10:])
	}
	return strconv.Itoa(int(t.ID))
}

// CutTag splits a key, a value or one of the two headers into its tag and the rest. For Protobuf, the rest begins with message indexes.
func CutTag(b []byte) (tag Tag, rest []byte, ok bool) {
	switch {
	case len(b) >= 5 && b[0] == 0:
		id := int32(binary.BigEndian.Uint32(b[1:]))
		return Tag{ID: id}, b[5:], id > 0
	case len(b) >= 17 && b[0] == 1:
		return Tag{GUID: GUID(b[1:17])}, b[17:], true
	}
	return Tag{}, nil, false
}

// AreIndexes reports whether b is a count and exactly that many numbers. Those follow the tag in a header for Protobuf.
func AreIndexes(b []byte) bool { return len(b) > 0 && IndexesLen(b) == len(b) }

// IndexesLen returns the length of the count and the numbers with which b begins, or 0 if it doesn't.
func IndexesLen(b []byte) (length int) {
	count, n := binary.Varint(b)
	for ; n > 0 && count > 0; count-- {
		length += n
		_, n = binary.Varint(b[length:])
	}
	if n <= 0 || count != 0 {
		return 0
	}
	return length + n
}

// AppendID appends the prefix that names a schema by its id.
func AppendID(b []byte, id int32) []byte {
	return binary.BigEndian.AppendUint32(append(b, 0), uint32(id))
}
