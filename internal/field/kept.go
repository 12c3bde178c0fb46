package field

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
)

// KeptHeader is on a record in Avro or Protobuf from which a filter has dropped fields. Those formats have a zero in place of such a
// field, which looks like data. The header lists the paths that have passed, as a JSON list such as ["id","customer.*"]. After several filters,
// it lists what all of them have let pass.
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

// Kept returns the value of the KeptHeader for what passes a selection, of a record that has the header earlier or none. It is nil if no
// field is dropped.
func (s *Selection) Kept(earlier []byte) ([]byte, error) {
	paths := inBoth([]string{}, nil, s, cmp.Or(ParseKept(earlier), whole))
	if slices.Equal(paths, []string{"*"}) {
		return nil, nil
	}
	return json.Marshal(paths)
}

// HashesDropped reports whether a selection hashes a field that an earlier selection has dropped.
func (s *Selection) HashesDropped(earlier *Selection) bool {
	for name, inner := range s.Fields {
		if inner.HashesDropped(earlier.At(Path{name})) {
			return true
		}
	}
	return s.Action == Hash && earlier == nil
}

// inBoth appends the paths below a prefix that pass two selections.
func inBoth(paths []string, prefix Path, a, b *Selection) []string {
	switch {
	case a == nil || b == nil:
		return paths
	case a.Action != Open || b.Action != Open:
		return append(paths, prefix.String())
	case a.Rest && b.Rest:
		return append(paths, append(prefix, "*").String())
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(a.Fields)), maps.Keys(b.Fields))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		paths = inBoth(paths, append(prefix, name), a.Of(name), b.Of(name))
	}
	return paths
}
