package field

import "encoding/json"

// KeptHeader is on a record in Avro or Protobuf from which a filter has dropped fields. Those formats have a zero in place of such a
// field, which looks like data. The header lists the paths that have passed, as a JSON list such as ["id","customer.*"]. A record that has
// passed several filters has what all its headers list.
const KeptHeader = "isthmus.fields"

// maxKept bounds the work for a header that a producer has written.
const maxKept = 64 << 10

// ParseKept reads the value of a KeptHeader. The result is nil if no filter has written the value.
func ParseKept(value []byte) *Selection {
	var texts []string
	if len(value) > maxKept || json.Unmarshal(value, &texts) != nil || texts == nil {
		return nil
	}
	s := &Selection{}
	for _, text := range texts {
		if path, err := ParsePath(text); err != nil || s.Add(path, Keep) != nil {
			return nil
		}
	}
	return s
}
