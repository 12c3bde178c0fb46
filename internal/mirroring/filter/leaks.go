package filter

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// leak is one way in which the rules let pass what their owner evidently wants to hide. Parse can't refuse such rules, because mirrors may
// have them already.
type leak struct {
	kind         leakKind
	name, passes string
}

type leakKind uint8

const (
	exclusion    leakKind = iota // an entry of keep such as -email
	uncheckedRow                 // a condition on one row of a change
	unhashedTwin                 // a hash in one row of a change
)

// Leaks describes the leaks that the earlier rules, which may be nil, don't have, and those that they have too. fields are those of the
// source's schema, or nil.
func (r *Rules) Leaks(fields []*schemapb.Field, earlier *Rules) (added, kept []string) {
	had := map[leak]bool{}
	for _, l := range append(earlier.exclusionLeaks(), earlier.rowLeaks(fields)...) {
		had[l] = true
	}
	byAge := map[bool][]leak{}
	for _, l := range append(r.exclusionLeaks(), r.rowLeaks(fields)...) {
		byAge[had[l]] = append(byAge[had[l]], l)
	}
	return describeLeaks(byAge[false]), describeLeaks(byAge[true])
}

// SureLeaks describes the leaks that no schema can disprove.
func (r *Rules) SureLeaks() []string {
	if r.format == Registry {
		return describeLeaks(r.exclusionLeaks())
	}
	return describeLeaks(append(r.exclusionLeaks(), r.rowLeaks(nil)...))
}

// SchemaLeaks describes the leaks that SureLeaks leaves out. With nil for the fields, it returns all that a schema could have.
func (r *Rules) SchemaLeaks(fields []*schemapb.Field) []string {
	if r.format != Registry {
		return nil
	}
	return describeLeaks(r.rowLeaks(fields))
}

// describeLeaks returns one sentence for each kind, because a filter can have thousands of leaks.
func describeLeaks(all []leak) (texts []string) {
	names, passes := map[leakKind][]string{}, map[leakKind][]string{}
	for _, l := range all {
		names[l.kind], passes[l.kind] = append(names[l.kind], l.name), append(passes[l.kind], l.passes)
	}
	if len(names[exclusion]) > 0 {
		texts = append(texts, removesNothing(few(names[exclusion])))
	}
	if len(names[uncheckedRow]) > 0 {
		texts = append(texts, fmt.Sprintf("without --envelope, the condition on %s lets %s pass unchecked, which may be another reader's row. %s",
			few(names[uncheckedRow]), few(passes[uncheckedRow]), useEnvelope))
	}
	if len(names[unhashedTwin]) > 0 {
		texts = append(texts, fmt.Sprintf("without --envelope, %s is hashed and %s passes as it is. %s", few(names[unhashedTwin]), few(passes[unhashedTwin]), useEnvelope))
	}
	return texts
}

func (r *Rules) exclusionLeaks() (all []leak) {
	if r == nil {
		return nil
	}
	for _, text := range r.exclusions {
		all = append(all, leak{kind: exclusion, name: text})
	}
	return all
}

// rowLeaks finds what treats only one row of a change from Debezium.
func (r *Rules) rowLeaks(fields []*schemapb.Field) (all []leak) {
	if r == nil || r.envelope != nil {
		return nil
	}
	twinOf := func(path field.Path) (row, twin field.Path) {
		row, twin = otherRow(path)
		if _, lacks, _ := lookUp(fields, row); lacks {
			return nil, nil
		}
		return row, twin
	}
	for _, c := range r.conditions {
		row, twin := twinOf(c.about.Path)
		covers := func(other condition) bool { return slices.Equal(other.about.Path, twin) && other.Implies(c.Condition) }
		if row != nil && r.Of(Part{Path: row}) != nil && !slices.ContainsFunc(r.conditions, covers) {
			all = append(all, leak{uncheckedRow, c.Field, row.String()})
		}
	}
	for _, w := range r.watched {
		if w.kind != hashedPath {
			continue
		}
		if row, twin := twinOf(w.path); row != nil && r.Shows(Part{Path: twin}) {
			all = append(all, leak{unhashedTwin, w.text, twin.String()})
		}
	}
	return all
}

const useEnvelope = "For changes from Debezium, use --envelope debezium or debezium-full, and name columns without before or after. " +
	"For other records, keep only the fields that may pass"

// otherRow takes a path for a column in one row of a change from Debezium. It returns the other row and the column there, or nil.
func otherRow(path field.Path) (row, twin field.Path) {
	row, column := cutRow(path)
	if len(column) == 0 {
		return nil, nil
	}
	last := len(row) - 1
	row = append(slices.Clone(row[:last]), map[string]string{"before": "after", "after": "before"}[row[last]])
	return row, slices.Concat(row, column)
}

// cutRow splits a path in an envelope into that of a row and that of a column. Both are nil if the path is in no row.
func cutRow(path field.Path) (row, column field.Path) {
	at := 0
	if len(path) > 0 && path[0] == "payload" {
		at = 1
	}
	if len(path) <= at || (path[at] != "before" && path[at] != "after") {
		return nil, nil
	}
	return path[:at+1], path[at+1:]
}

// exclusionsIn returns the entries of keep such as -email, with which other tools remove a field. Some formats have such names, so they
// count only beside a *, or if nothing else is kept. A path that really has such a name is written with a dot first, as in .-name.
func exclusionsIn(keep []string) []string {
	excludes := func(text string) bool {
		return !strings.HasPrefix(text, ".") && slices.ContainsFunc(strings.Split(text, "."), negative)
	}
	found := slices.DeleteFunc(slices.Clone(keep), func(text string) bool { return !excludes(text) })
	star := slices.ContainsFunc(keep, func(text string) bool { return strings.HasSuffix(text, "*") })
	if star || len(found) == len(keep) {
		return found
	}
	return nil
}

func removesNothing(text string) string {
	return fmt.Sprintf("keep takes %s for the name of a field, so it removes nothing. To keep all but some fields, use --drop, or drop in a file", text)
}

const negations = "-!^~"

func negative(name string) bool { return strings.IndexAny(name, negations) == 0 }

// Unnamed returns the fields of a schema that pass only because of a *, and that an earlier schema lacks.
func (r *Rules) Unnamed(fields, earlier []*schemapb.Field) (paths []string) {
	known := map[string]bool{}
	for _, f := range earlier {
		known[f.GetPath()] = true
	}
	for _, f := range fields {
		path := field.Path(strings.Split(f.GetPath(), "."))
		inNew := len(path) > 1 && !known[path[:len(path)-1].String()] // it is enough to name the object
		if r.envelope != nil {
			_, path = cutRow(path)
		}
		if known[f.GetPath()] || inNew || len(path) == 0 || slices.Contains(path, "") {
			continue
		}
		if above := r.value.At(path[:len(path)-1]); above != nil && above.Rest && above.Fields[path[len(path)-1]] == nil {
			paths = append(paths, path.String())
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
