package filter

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// These match the types of fields, as a schema lists them.
var (
	hashable = lazyregexp.New(`(^|<| or |^google\.protobuf\.)(?i:string|bytes|uuid|long|[us]?int64|s?fixed64|)(Value)?(>|$| or )`)
	clock    = lazyregexp.New(`(^| or )(date|(local-)?time(stamp)?-[a-z]+|google\.protobuf\.(Timestamp|Duration))($| or )`)
)

// Suit compares the rules with the fields of the source's newest schema for values. It fails for a path that can't do what it is meant
// to. A missing path is only a warning, because the source may have other kinds of records. Paths that the earlier rules use alike are left
// out, so that an owner can always narrow a filter. typed is false for JSON, whose values are hashed as they are written.
func (r *Rules) Suit(fields []*schemapb.Field, typed bool, earlier *Rules) (warnings []string, faults error) {
	if r == nil || r.format != Registry || len(fields) == 0 {
		return nil, nil
	}
	for _, w := range r.watched {
		same := func(had watched) bool { return had.text == w.text && had.kind == w.kind && had.numeric == w.numeric }
		if len(w.path) == 0 || (earlier != nil && slices.ContainsFunc(earlier.watched, same)) {
			continue
		}
		path := w.path
		if r.envelope != nil {
			path = slices.Insert(slices.Clone(path), 0, "after")
		}
		types, lacks, near := lookUp(fields, path)
		switch {
		case lacks && w.kind == keptPath && typed:
			warnings = append(warnings, fmt.Sprintf("the source's newest schema has no field %s to keep: %s",
				w.text, checkSpelling(near)))
		case lacks:
			warnings = append(warnings, fmt.Sprintf("the source's newest schema has no field %s: check its spelling and letter case", w.text))
		case len(types) == 0 || !typed:
		case w.kind == hashedPath && !slices.ContainsFunc(types, hashable.MatchString):
			faults = errors.Join(faults, fmt.Errorf("hash: %s has the type %s, so its records would be withheld. Only strings, bytes and numbers of 64 bits "+
				"can be hashed, because shorter hashes would collide: keep the field, or leave it out", w.text, types[0]))
		case w.numeric && !slices.ContainsFunc(types, func(t string) bool { return !clock.MatchString(t) }):
			faults = errors.Join(faults, fmt.Errorf("where: %s has the type %s, which equals no number, so its records would be withheld. "+
				"Compare it with =, != or in, as isthmus consume prints it", w.text, types[0]))
		}
	}
	return warnings, faults
}

func checkSpelling(near string) string {
	if near != "" {
		return "check whether you meant " + near
	}
	return "check its spelling and letter case"
}

// lookUp returns the types that a path has in a schema. lacks is true only if the schema lists the fields beside the missing one, which
// it doesn't for a map. near is a similar name among those fields.
func lookUp(fields []*schemapb.Field, path field.Path) (types []string, lacks bool, near string) {
	prefix := ""
	for _, name := range path {
		var names []string
		types = nil
		for _, f := range fields {
			if rest, below := strings.CutPrefix(f.GetPath(), prefix); below && rest == name {
				types = append(types, f.GetType())
			} else if below && !strings.Contains(rest, ".") {
				names = append(names, rest)
			}
		}
		if _, number := field.Index(name); number || slices.ContainsFunc(types, func(t string) bool { return strings.Contains(t, "map<") }) {
			return nil, false, ""
		}
		if len(types) == 0 {
			return nil, len(names) > 0 && fields[len(fields)-1].GetPath() != "...", units.Nearest(name, names)
		}
		prefix += name + "."
	}
	return types, false, ""
}
