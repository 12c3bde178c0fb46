package field

import "encoding/json"

// KeptHeader is on the records in Avro and Protobuf that filters of version 0.6 have written. They have zeros in place of dropped fields,
// which look like data. The header lists the paths that have passed, as a JSON list such as ["id","customer.*"].
const KeptHeader = "isthmus.fields"

// These bound the work for a header that a producer has written. A path's cost grows with the square of its length.
const maxKept, maxKeptPath = 64 << 10, 1 << 10

// ParseKept reads the value of a KeptHeader. The result is nil if no filter has written the value.
func ParseKept(value []byte) *Selection {
	var texts []string
	if len(value) > maxKept || json.Unmarshal(value, &texts) != nil || texts == nil {
		return nil
	}
	s := &Selection{}
	for _, text := range texts {
		if path, err := ParsePath(text); err != nil || len(text) > maxKeptPath || s.Add(path, Keep) != nil {
			return nil
		}
	}
	return s
}
