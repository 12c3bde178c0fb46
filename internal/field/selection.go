package field

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Action is what becomes of a field.
type Action uint8

// The actions. A field without a Selection is dropped.
const (
	Open    Action = iota // it is an object, whose fields have selections of their own
	Keep                  // it is a leaf, and passes as it is
	Hash                  // it is a leaf, and passes as its hash
	Replace               // the selection's With is written in its place
)

// Selection says which parts of a value pass. It applies to each item of a list. A null passes wherever there is a selection.
type Selection struct {
	Action Action
	Path   string // as its owner would write it; empty for the value itself
	Fields map[string]*Selection
	// Rest means that the fields without a selection of their own pass whole.
	Rest bool
	// Numbered means that one of Fields is a number. A list here is unreadable, since the owner may have meant a position in it.
	Numbered bool
	With     string // in JSON any value, and otherwise the content of a string
}

// Everything is the selection of a value that passes whole.
var Everything = &Selection{Rest: true}

// Whole reports whether everything passes, whatever its type.
func (s *Selection) Whole() bool { return s.Rest && len(s.Fields) == 0 }

// Of returns the selection of a field, or nil if the field is dropped.
func (s *Selection) Of(name string) *Selection {
	if inner := s.Fields[name]; inner != nil || !s.Rest {
		return inner
	}
	return Everything
}

// At returns the selection at the end of a path, or nil.
func (s *Selection) At(path Path) *Selection {
	for i := 0; s != nil && i < len(path); i++ {
		s = s.Of(path[i])
	}
	return s
}

// Within returns what passes of a value of which only the fields in limit are data.
func (s *Selection) Within(limit *Selection) *Selection {
	switch {
	case s == nil || limit == nil:
		return nil
	case s.Action != Open || limit.Action != Open || limit.Whole():
		return s
	}
	both := &Selection{Path: s.Path, Fields: map[string]*Selection{}, Rest: s.Rest && limit.Rest, Numbered: s.Numbered}
	either := maps.Clone(limit.Fields) // to visit a name twice would double the work at each level
	for name := range s.Fields {
		if limit.Rest {
			either[name] = nil
		}
	}
	for name := range either {
		if inner := s.Of(name).Within(limit.Of(name)); inner != nil {
			both.Fields[name] = inner
		}
	}
	return both
}

// Reaches reports whether the path of a condition leads to something that passes. Such a path may have positions in lists.
func (s *Selection) Reaches(path Path) bool {
	for _, name := range path {
		if _, position := Index(name); s.Action == Open && (!position || s.Numbered) {
			if s = s.Of(name); s == nil {
				return false
			}
		}
	}
	return true
}

// Add lets a leaf pass. If the path ends with *, everything below it is kept.
func (s *Selection) Add(path Path, action Action) error {
	rest := path[len(path)-1] == "*"
	if rest && action == Hash {
		return fmt.Errorf("%s names several fields: name each one to hash", path)
	}
	leaf := path
	if rest {
		leaf, action = path[:len(path)-1], Open
	}
	if slices.Contains(leaf, "*") {
		return fmt.Errorf("%s has a * that is not at its end: paths go through lists by themselves, as in items.sku", path)
	}
	for i, name := range leaf {
		want := Open
		if i == len(leaf)-1 {
			want = action
		}
		if s.Fields == nil {
			s.Fields = map[string]*Selection{}
		}
		if s.Fields[name] == nil {
			_, number := Index(name)
			s.Fields[name], s.Numbered = &Selection{Action: want, Path: path[:i+1].String(), Rest: s.Rest && want == Open}, s.Numbered || number
		}
		switch s = s.Fields[name]; {
		case s.Action == want:
		case s.Action != Open && want != Open:
			return fmt.Errorf("%s is to be kept and to be hashed: choose one", s.Path)
		default:
			return fmt.Errorf("%s is named both as a single value and as an object with fields: remove one of the paths", s.Path)
		}
	}
	if rest {
		s.keepRest()
	}
	return nil
}

func (s *Selection) keepRest() {
	s.Rest = s.Action == Open
	for _, inner := range s.Fields {
		inner.keepRest()
	}
}

// Beyond returns a path that s lets pass and limit doesn't, if there is one. A hash shows less than the field.
func (s *Selection) Beyond(limit *Selection) (path string, found bool) {
	switch {
	case s == nil || (limit != nil && limit.Whole()):
		return "", false
	case limit == nil || (s.Action != limit.Action && (s.Action != Hash || limit.Action != Keep)) || (s.Rest && !limit.Rest):
		return cmp.Or(s.Path, "*"), true
	}
	either := map[string]*Selection{} // to visit a name twice would double the work at each level
	maps.Copy(either, limit.Fields)
	maps.Copy(either, s.Fields)
	for name, named := range either {
		if inner, beyond := s.Of(name).Beyond(limit.Of(name)); beyond {
			if inner == "*" {
				inner = named.Path
			}
			path, found = min(cmp.Or(path, inner), inner), true
		}
	}
	return path, found
}

// Unreadable says why a record is withheld. It never quotes the record: neither its values, nor its names, nor its numbers.
type Unreadable string

func (m Unreadable) Error() string { return string(m) }

// MaxBytes bounds a record before and after a filter. Hashes and empty fields can be longer than what they replace.
const MaxBytes = 32 << 20

// TooLarge is the reason beyond MaxBytes.
const TooLarge Unreadable = "it has more than 32 MiB before or after the filter"

// Unexpected is the reason for a field of a type that its action doesn't take. found is such as "an object".
func (s *Selection) Unexpected(found string) Unreadable {
	name := cmp.Or(s.Path, "the value")
	switch s.Action {
	case Keep:
		return Unreadable(fmt.Sprintf("%s is %s, and is kept only as a single value: name its fields, or %[1]s.*", name, found))
	case Hash:
		return Unreadable(fmt.Sprintf("%s is %s, which can't be hashed", name, found))
	}
	return Unreadable(fmt.Sprintf("%s is %s, where the filter expects an object with fields", name, found))
}

// Digest is a keyed hash. It is written as 32 hex digits, or as a long from its first eight bytes.
type Digest [16]byte

// Hasher hashes the text of a field: a string or bytes as they are, and a number as its decimal digits. So equal ids give equal digests in
// keys and in all formats.
type Hasher func(text []byte) Digest
