package schema

import (
	"encoding/binary"
	"encoding/hex"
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

func (t Tag) String() string {
	if t.ID == 0 {
		return hex.EncodeToString(t.GUID[:])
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
func AreIndexes(b []byte) bool {
	count, n := binary.Varint(b)
	for ; n > 0 && count > 0; count-- {
		b = b[n:]
		_, n = binary.Varint(b)
	}
	return n > 0 && n == len(b) && count == 0
}

// AppendID appends the prefix that names a schema by its id.
func AppendID(b []byte, id int32) []byte {
	return binary.BigEndian.AppendUint32(append(b, 0), uint32(id))
}
