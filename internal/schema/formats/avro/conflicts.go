package avro

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Conflicts says why reader can't read all that writer can write, by Avro's rules of resolution. They ignore logical types.
func Conflicts(reader, writer *Schema) []string {
	c := comparison{known: map[[2]*Schema]bounded.Faults{}}
	return c.Verdict(c.compare(reader, writer))
}

type comparison struct {
	bounded.Work
	known map[[2]*Schema]bounded.Faults
}

func (c *comparison) compare(r, w *Schema) (found bounded.Faults) {
	if !c.Enter(8) {
		return nil
	}
	if samePrimitives(r, w) { // most fields end here, and remembering them would cost more than all else
		c.Leave(nil)
		return nil
	}
	pair := [2]*Schema{r, w}
	found, ok := c.known[pair]
	if !ok {
		c.known[pair] = nil // a pair that meets itself again adds no fault
		found = c.resolve(r, w)
		c.known[pair] = found
	}
	c.Leave(found)
	return found
}

// samePrimitives reports whether two types are one primitive type, or unions of the same ones.
func samePrimitives(r, w *Schema) bool {
	return r.kind == w.kind && (r.kind < kindRecord || (r.kind == kindUnion && slices.EqualFunc(r.branches, w.branches, samePrimitives)))
}

// matches looks only at kinds and names.
func matches(r, w *Schema) bool {
	switch {
	case r.kind != w.kind:
		return (kindInt <= w.kind && w.kind < r.kind && r.kind <= kindDouble) ||
			(min(r.kind, w.kind) == kindBytes && max(r.kind, w.kind) == kindString)
	case !r.named():
		return true
	}
	space, short := splitName(r.name)
	otherSpace, other := splitName(w.name)
	switch {
	case short == other:
		return true
	case space == otherSpace:
		return r.aliases[other]
	case otherSpace == "":
		return len(r.aliases) > 0 && r.aliases["."+other]
	}
	return r.aliases[w.name]
}

func (c *comparison) resolve(r, w *Schema) (found bounded.Faults) {
	switch {
	case w.kind == kindUnion:
		for _, branch := range w.branches {
			found.Add("", c.compare(r, branch))
		}
	case r.kind == kindUnion:
		for _, branch := range r.branches {
			if c.Spend(1+(len(branch.name)+len(w.name))/128) && matches(branch, w) {
				if found = c.compare(branch, w); found == nil {
					return nil
				}
			}
		}
		if found == nil {
			found.Addf("", "the reader's union has no branch for %s", w.name)
		}
	case !matches(r, w) && r.kind == w.kind:
		found.Addf("", "the writer's %s is named %s, and the reader's %s", kindNames[r.kind], w.name, r.name)
	case !matches(r, w):
		found.Addf("", "%s can't be read as %s", w.name, r.name)
	case r.item != nil:
		return c.compare(r.item, w.item)
	case r.size != w.size:
		found.Addf("", "%d bytes can't be read as %d", w.size, r.size)
	case r.kind == kindEnum && !r.lenient && c.Spend(len(w.symbols)):
		for _, symbol := range w.symbols {
			if _, ok := r.places[symbol]; !ok {
				found.Addf("", "the reader's enum lacks %s, and has no default", symbol)
			}
		}
	case r.kind == kindRecord:
		return c.fields(r, w)
	}
	return found
}

func (c *comparison) fields(r, w *Schema) (found bounded.Faults) {
	for _, f := range r.fields {
		if !c.Spend(1 + len(f.aliases)) {
			break
		}
		var written []*Schema
		for _, name := range append([]string{f.name}, f.aliases...) {
			if i, ok := w.places[name]; ok {
				written = append(written, w.fields[i].schema)
			}
		}
		switch {
		case len(written) == 1:
			found.Add(f.name, c.compare(f.schema, written[0]))
		case len(written) > 1:
			found.Addf(f.name, "the writer has more than one of its name and aliases")
		case f.fallback == nil:
			found.Addf(f.name, "the writer lacks it, and the reader has no default")
		}
	}
	return found
}
