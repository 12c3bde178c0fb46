package jsonschema

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Conflicts says why reader may refuse a document that writer allows.
func Conflicts(reader, writer *Schema) []string {
	c := comparison{known: map[question]bounded.Faults{}, open: newSchema(), hints: map[*Schema]int{}}
	return c.Verdict(c.accepts(reader, writer, anything))
}

// question asks whether the reader accepts all of the writer's values that have these types.
type question struct {
	reader, writer *Schema
	types          types
}

type comparison struct {
	bounded.Work
	known  map[question]bounded.Faults
	passed []question      // in order, with those still open, which are assumed to pass
	open   *Schema         // stands for nil
	hints  map[*Schema]int // by the first of some choices: the one that fitted last
}

func fault(text string) bounded.Faults { return bounded.Faults{{Text: text}} }

func (c *comparison) accepts(r, w *Schema, of types) bounded.Faults {
	w = cmp.Or(w, c.open)
	if of &= w.types; !c.Spend(1) || r == nil || of == 0 || r.allowsAll(of) || !c.Enter(8) {
		return nil
	}
	q := question{r, w, of}
	found, ok := c.known[q]
	if !ok {
		from := len(c.passed)
		c.known[q], c.passed = nil, append(c.passed, q)
		if found = c.answer(r, w, of); found != nil {
			for _, assumed := range c.passed[from:] { // they may have relied on q
				delete(c.known, assumed)
			}
			c.known[q], c.passed = found, c.passed[:from]
		}
	}
	c.Leave(found)
	return found
}

// allowsAll reports whether a schema plainly allows every value of some scalar types. Most properties end here, and remembering them would
// cost more than all else.
func (s *Schema) allowsAll(of types) bool {
	return of&^s.types == 0 && of&(array|object) == 0 && !s.combines && s.enum == nil && s.pattern == nil &&
		cmp.Or(s.lower, s.upper, s.multiple) == nil && s.length.covers(span{0, math.MaxInt})
}

// test says why a writer's own keywords don't ensure something.
type test func(w *Schema, of types) bounded.Faults

// ensures passes if the test passes for the writer itself, for one of its allOf, or for each of its choices.
func (c *comparison) ensures(w *Schema, of types, t test) (found bounded.Faults) {
	if of &= w.types; of == 0 || !c.Enter(1+w.weight) {
		return nil
	}
	defer func() { c.Leave(found) }()
	groups := append(slices.Collect(slices.Chunk(w.all, 1)), w.some, w.one)
	for _, group := range groups {
		var all bounded.Faults
		for _, part := range group {
			all.Add("", c.ensures(part, of, t))
		}
		if group != nil && all == nil {
			return nil
		} else if group != nil && (found == nil || len(all) < len(found)) {
			found = all
		}
	}
	if found != nil && !w.own && w.not == nil && w.when == nil {
		return found
	}
	return t(w, of)
}

func (c *comparison) answer(r, w *Schema, of types) (found bounded.Faults) {
	demand := func(applies bool, t test) {
		if applies {
			found.Add("", c.ensures(w, of, t))
		}
	}
	demand(r.own, func(w *Schema, of types) bounded.Faults { return c.keywords(r, w, of) })
	for _, part := range r.all {
		found.Add("", c.accepts(part, w, of))
	}
	for _, choices := range [][]*Schema{r.some, r.one} {
		if choices != nil && !c.pairs(choices, w.target(), of) {
			demand(true, func(w *Schema, of types) bounded.Faults { return c.choose(choices, w, of) })
		}
	}
	if written := w.target(); len(r.one) > 1 && r.some == nil && len(written.some) > 1 && len(written.one)+len(written.all) == 0 {
		found.Addf("", "the writer's anyOf allows values that fit several choices, and the reader's oneOf doesn't")
	}
	demand(r.not != nil, func(w *Schema, of types) bounded.Faults {
		if r.not.types&of != 0 && (w.not == nil || c.accepts(w.not, r.not, of) != nil) {
			return fault(`the reader excludes more with "not"`)
		}
		return nil
	})
	demand(r.when != nil, func(w *Schema, of types) bounded.Faults {
		if w.when != nil && c.same(r.when, w.when) {
			return slices.Concat(c.accepts(r.then, w.then, of), c.accepts(r.otherwise, w.otherwise, of))
		}
		return slices.Concat(c.accepts(r.then, w, of), c.accepts(r.otherwise, w, of))
	})
	return found
}

func (c *comparison) same(a, b *Schema) bool {
	return c.accepts(a, b, anything) == nil && c.accepts(b, a, anything) == nil
}

// pairs is for the usual case that each of the writer's choices, as a whole, fits one of the reader's.
func (c *comparison) pairs(choices []*Schema, w *Schema, of types) bool {
	return slices.ContainsFunc([][]*Schema{w.some, w.one, {w}}, func(group []*Schema) bool {
		return group != nil && !slices.ContainsFunc(group, func(part *Schema) bool { return c.choose(choices, part, of) != nil })
	})
}

// choose looks for a choice that accepts the writer's values, for each of their types.
func (c *comparison) choose(choices []*Schema, w *Schema, of types) (found bounded.Faults) {
	for t := null; t <= object; t <<= 1 {
		if of&w.target().types&t == 0 {
			continue
		}
		var best bounded.Faults
		tried, from := false, c.hints[choices[0]]
		for n := 0; n < len(choices) && c.Spend(2); n++ {
			i := (from + n) % len(choices)
			why := c.accepts(choices[i], w, t)
			if why == nil {
				c.hints[choices[0]], best, tried = i, nil, true
				break
			} else if choices[i].target().types&t != 0 && (!tried || len(why) < len(best)) {
				best, tried = why, true
			}
		}
		if found.Add("", best); !tried {
			found.Addf("", "none of the reader's choices is for %s", t)
		}
	}
	return found
}

func (s span) covers(other span) bool { return s.least <= other.least && other.most <= s.most }

func (c *comparison) keywords(r, w *Schema, of types) (found bounded.Faults) {
	if !c.Spend(r.weight) {
		return nil
	}
	if of&^r.types != 0 {
		found.Addf("", "%s can't be read as %s", of, r.types)
		return found
	}
	limit := func(t types, holds bool, keywords string) {
		if of&t != 0 && !holds {
			found.Addf("", "the reader allows less with %s", keywords)
		}
	}
	limit(anything, r.enum == nil || w.enum != nil, "enum or const")
	if r.enum != nil {
		if lacking := w.symbols(of, r.enum); lacking != nil {
			c.Spend(4 * len(lacking))
			found.Addf("", "the reader's enum lacks %s", bounded.Clip(strings.Join(lacking, ", "), 100))
		}
	}
	limit(numbers, r.lower.admits(w.lower, 1), "its minimum")
	limit(numbers, r.upper.admits(w.upper, -1), "its maximum")
	limit(numbers, r.multiple.divides(w.multiple), "multipleOf")
	limit(text, r.length.covers(w.length), "minLength or maxLength")
	limit(text, r.pattern == nil || (w.pattern != nil && r.pattern.text == w.pattern.text), "its pattern")
	limit(array, r.items.covers(w.items), "minItems or maxItems")
	limit(array, !r.unique || w.unique, "uniqueItems")
	limit(array, r.contains == nil || (w.contains != nil && r.matches.covers(w.matches) && c.same(r.contains, w.contains)), "contains")
	limit(array, c.later(r, w, r.laterItems, w.laterItems), "unevaluatedItems")
	limit(object, r.members.covers(w.members), "minProperties or maxProperties")
	limit(object, c.accepts(r.names, w.names, text) == nil, "propertyNames")
	limit(object, c.later(r, w, r.laterMembers, w.laterMembers), "unevaluatedProperties")
	limit(object, c.dependencies(r, w), "its dependencies")
	for i := 0; of&array != 0 && i <= max(len(r.prefix), len(w.prefix)); i++ {
		found.Add("", c.accepts(r.forItem(i), w.forItem(i), anything))
	}
	if of&object != 0 {
		found.Add("", c.properties(r, w))
		found.Add("", c.undeclared(r, w))
	}
	return found
}

// later compares schemas for what is unevaluated. The reader must evaluate all that the writer does, unless forItem and forOthers cover it.
func (c *comparison) later(r, w, ofReader, ofWriter *Schema) bool {
	return r.alone() || c.accepts(ofReader, nil, anything) == nil || (c.accepts(ofReader, ofWriter, anything) == nil && c.evaluates(r, w))
}

func (c *comparison) evaluates(r, w *Schema) bool {
	if r == nil || w == nil || !c.Spend(8+r.weight+w.weight+len(r.patterns)*len(w.patterns)) {
		return w == nil
	}
	has := func(r, w *Schema) bool { return r != nil || w == nil }
	whole := func(r, w *Schema) bool { return c.evaluates(r, w) && c.accepts(r, w, anything) == nil }
	return len(r.prefix) >= len(w.prefix) && has(r.rest, w.rest) && has(r.contains, w.contains) && has(r.additional, w.additional) &&
		has(r.laterItems, w.laterItems) && has(r.laterMembers, w.laterMembers) && r.draft == w.draft &&
		!slices.ContainsFunc(w.properties, func(p property) bool { return !has(r.property(p.name).schema, p.schema) }) &&
		!slices.ContainsFunc(w.patterns, func(p patterned) bool { return r.forPattern(p.text) == nil }) &&
		slices.EqualFunc(slices.Concat(r.all, r.some, r.one), slices.Concat(w.all, w.some, w.one), whole) &&
		c.same(r.when, w.when) && c.evaluates(r.when, w.when) && c.evaluates(r.then, w.then) && c.evaluates(r.otherwise, w.otherwise) &&
		slices.EqualFunc(r.dependencies, w.dependencies, func(r, w dependency) bool { return r.name == w.name && c.evaluates(r.schema, w.schema) })
}

func (c *comparison) dependencies(r, w *Schema) bool {
	for _, needed := range r.dependencies {
		if !c.Spend(len(w.dependencies)) || !slices.ContainsFunc(w.dependencies, func(d dependency) bool {
			return d.name == needed.name && c.accepts(needed.schema, d.schema, object) == nil && !slices.ContainsFunc(needed.names, func(name string) bool {
				_, has := slices.BinarySearch(d.names, name)
				return !has
			})
		}) {
			return false
		}
	}
	return true
}

// applying returns the subschemas for a property: at least one, which may be nil.
func (c *comparison) applying(s *Schema, name string) (all []*Schema) {
	if declared := s.property(name).schema; declared != nil {
		all = append(all, declared)
	}
	for _, p := range s.patterns {
		if c.Spend(p.cost(name)) && p.re != nil && p.re.MatchString(name) {
			all = append(all, p.schema)
		}
	}
	if all == nil {
		return []*Schema{s.forOthers()}
	}
	return all
}

// alone reports whether no other subschema evaluates items or properties. Then unevaluated means the same as additional.
func (s *Schema) alone() bool { return !s.combines && s.contains == nil && s.dependencies == nil }

// forItem returns the subschema for the item at an index.
func (s *Schema) forItem(i int) *Schema {
	if s.item(i) == nil && s.alone() {
		return s.laterItems
	}
	return s.item(i)
}

// forOthers returns the subschema for properties that no name or pattern matches.
func (s *Schema) forOthers() *Schema {
	if s.additional == nil && s.alone() {
		return s.laterMembers
	}
	return s.additional
}

func (s *Schema) forPattern(text string) *Schema {
	if i := slices.IndexFunc(s.patterns, func(p patterned) bool { return p.text == text }); i >= 0 {
		return s.patterns[i].schema
	}
	return nil
}

func (c *comparison) properties(r, w *Schema) (found bounded.Faults) {
	for i, p := range slices.Concat(r.properties, w.properties) {
		if _, both := r.places[p.name]; (both && i >= len(r.properties)) || !c.Spend(1) {
			continue
		}
		if i < len(r.properties) && p.required && !w.property(p.name).required && (p.schema == nil || (!p.schema.hasDefault && !p.schema.target().hasDefault)) {
			found.Addf(p.name, "the reader requires it without a default, and the writer doesn't")
		}
		written := c.applying(w, p.name)
		for _, read := range c.applying(r, p.name) {
			switch {
			case slices.ContainsFunc(written, func(w *Schema) bool { return c.accepts(read, w, anything) == nil }):
			case read.types == 0:
				found.Addf(p.name, "the writer has it, and the reader's closed content model doesn't")
			case w.property(p.name).schema == nil && c.accepts(written[0], nil, anything) == nil:
				found.Addf(p.name, `the reader adds it, and the writer's open content model allows any value there: it lacks "additionalProperties": false`)
			default:
				found.Add(p.name, c.accepts(read, written[0], anything))
			}
		}
	}
	return found
}

// undeclared compares what applies to properties that neither names. Two different patterns may match the same name.
func (c *comparison) undeclared(r, w *Schema) (found bounded.Faults) {
	if !c.Spend(len(r.patterns) * len(w.patterns)) {
		return nil
	}
	fits := func(read, written *Schema, keyword string) {
		if why := c.accepts(read, written, anything); why != nil && (written == nil || read.types == 0) {
			found.Addf("", "the reader allows less with %s", keyword)
		} else {
			found.Add("*", why)
		}
	}
	fits(r.forOthers(), w.forOthers(), "additionalProperties")
	for _, p := range w.patterns {
		fits(cmp.Or(r.forPattern(p.text), r.forOthers()), p.schema, "patternProperties")
	}
	for _, p := range r.patterns {
		if w.forPattern(p.text) == nil {
			fits(p.schema, w.forOthers(), "patternProperties")
			for _, other := range w.patterns {
				fits(p.schema, other.schema, "patternProperties")
			}
		}
	}
	return found
}
