package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

var (
	errCostly = errors.New("checking the record against its schema takes too many steps")
	errTried  = errors.New("it doesn't fit") // in a trial, where nobody reads why
)

// Check says why the payload is no valid document.
func (s *Schema) Check(payload []byte) (misfit error) {
	err := jsontree.With(string(payload), func(v jsontree.Value) {
		c := checker{steps: 50_000 + min(256*len(payload), 8<<20+8*len(payload))}
		if misfit = c.check(s, v, nil); c.steps < 0 {
			misfit = errCostly
		}
	})
	return cmp.Or(err, misfit)
}

// ToJSON returns the document on one line. It doesn't validate: serializers don't by default, and readers still want to see it.
func (*Schema) ToJSON(payload []byte) ([]byte, error) {
	v, err := jsontree.Parse(strings.TrimPrefix(string(payload), "\ufeff"), nil)
	return v.Append(nil, false), err
}

// FromJSON returns the document without spaces.
func (*Schema) FromJSON(v jsontree.Value) ([]byte, error) { return v.Append(nil, false), nil }

type checker struct {
	steps         int // left
	stack, trials int
	guesses       int // patterns that passed because they can't be run. Nothing is refused because of them
}

func (c *checker) spend(n int) bool {
	c.steps -= n
	return c.steps >= 0
}

func (c *checker) want(v jsontree.Value, what func() string) error {
	if c.trials > 0 {
		return errTried
	}
	return v.Want(what())
}

func (c *checker) at(name string, err error) error {
	if c.trials > 0 {
		return err
	}
	return bounded.At(name, err)
}

func (c *checker) atChild(parent jsontree.Value, i int, child jsontree.Value, err error) error {
	if c.trials == 0 && parent.Kind() == jsontree.Array {
		return bounded.AtIndex(i, err)
	}
	return c.at(child.Key(), err)
}

// try reports whether v fits, and whether that is certain.
func (c *checker) try(s *Schema, v jsontree.Value, evaluated []bool) (fits, surely bool) {
	guesses := c.guesses
	c.trials++
	fits = c.check(s, v, evaluated) == nil
	c.trials--
	return fits, fits && guesses == c.guesses
}

// check validates v. If it fits and outer isn't nil, it marks there which of v's children the schema has evaluated.
func (c *checker) check(s *Schema, v jsontree.Value, outer []bool) (err error) {
	if s == nil {
		return nil
	}
	if s = s.target(); !c.spend(1+v.Len()+len(v.Text())/16) || c.stack > bounded.MaxStack {
		c.steps = -1
		return errCostly
	}
	if t := ofKind[v.Kind()]; s.types&t != t && s.types&typeOf(v) == 0 {
		return c.want(v, s.types.String)
	}
	if s.enum != nil && !s.enum[c.constant(v)] {
		return c.want(v, func() string { return "one of the values that the schema lists" })
	}
	c.stack++
	switch v.Kind() {
	case jsontree.Array:
		err = c.container(s, v, s.laterItems, outer)
	case jsontree.Object:
		err = c.container(s, v, s.laterMembers, outer)
	default:
		if err = c.scalar(s, v); err == nil && s.combines {
			err = c.combined(s, v, nil)
		}
	}
	c.stack--
	return err
}

func (c *checker) constant(v jsontree.Value) constant {
	k := constantOf(v)
	c.spend(8*len(v) + len(k.text)/8)
	return k
}

func (c *checker) within(n int, limits span, unit string) error {
	switch {
	case limits.least <= n && n <= limits.most:
		return nil
	case c.trials > 0:
		return errTried
	case n < limits.least:
		return fmt.Errorf("expected at least %d %s, found %d", limits.least, unit, n)
	}
	return fmt.Errorf("expected at most %d %s, found %d", limits.most, unit, n)
}

func (c *checker) match(p *pattern, s string) bool {
	if p.re == nil {
		c.guesses++
	}
	return c.spend(p.cost(s)) && (p.re == nil || p.re.MatchString(s))
}

func (c *checker) scalar(s *Schema, v jsontree.Value) error {
	switch kind := v.Kind(); {
	case kind == jsontree.String && s.pattern != nil && !c.match(s.pattern, v.Text()):
		return c.want(v, func() string { return "a match of " + s.pattern.text })
	case kind == jsontree.String && (len(v.Text())/utf8.UTFMax < s.length.least || len(v.Text()) > s.length.most):
		return c.within(utf8.RuneCountInString(v.Text()), s.length, "characters")
	case kind != jsontree.Number || (s.lower == nil && s.upper == nil && s.multiple == nil):
		return nil
	}
	n := numberOf(v.Text())
	for _, bound := range []*number{s.lower, s.upper, s.multiple} {
		if bound != nil && (bound == s.multiple || (bound.rounded == n.rounded && bound.text != n.text)) {
			c.spend(n.cost() + bound.cost())
		}
	}
	switch {
	case !s.lower.admits(&n, 1):
		return c.want(v, func() string { return s.lower.describe("at least ", "more than ") })
	case !s.upper.admits(&n, -1):
		return c.want(v, func() string { return s.upper.describe("at most ", "less than ") })
	case !s.multiple.divides(&n):
		return c.want(v, func() string { return "a multiple of " + s.multiple.text })
	}
	return nil
}

func (n *number) describe(inclusive, exclusive string) string {
	if n.exclusive {
		return exclusive + n.text
	}
	return inclusive + n.text
}

func (c *checker) container(s *Schema, v jsontree.Value, later *Schema, outer []bool) (err error) {
	var evaluated []bool
	if outer != nil || later != nil {
		evaluated = make([]bool, v.Len())
	}
	if s.own && v.Kind() == jsontree.Array {
		err = c.array(s, v, evaluated)
	} else if s.own {
		err = c.object(s, v, evaluated)
	}
	if err == nil && s.combines {
		err = c.combined(s, v, evaluated)
	}
	if err != nil || evaluated == nil {
		return err
	}
	for i, child := range v.All() {
		if !evaluated[i] {
			if err := c.check(later, child, nil); err != nil {
				return c.atChild(v, i, child, err)
			}
		}
	}
	for i := range outer {
		outer[i] = outer[i] || evaluated[i] || later != nil
	}
	return nil
}

var (
	errRepeated = errors.New("it equals an earlier item")
	errRequired = errors.New("it is required, and missing")
	errUnknown  = errors.New("the schema has no such field")
	errNone     = errors.New("it fits none of the schema's choices")
	errSeveral  = errors.New("it fits more than one choice of oneOf")
	errExcluded = errors.New(`the schema excludes it with "not"`)
)

func (c *checker) array(s *Schema, v jsontree.Value, evaluated []bool) error {
	var matches span
	seen := map[constant]bool{}
	for i, item := range v.All() {
		err, done := c.check(s.item(i), item, nil), s.item(i) != nil
		if err == nil && s.unique {
			if seen[c.constant(item)] = true; len(seen) <= i {
				err = errRepeated
			}
		}
		if err != nil {
			return c.atChild(v, i, item, err)
		}
		if s.contains != nil && matches.count(c.try(s.contains, item, nil)) && s.draft >= 2020 {
			done = true
		}
		if evaluated != nil {
			evaluated[i] = done
		}
	}
	if s.contains != nil {
		if err := c.within(max(matches.least, min(matches.most, s.matches.least)), s.matches, `items that fit "contains"`); err != nil {
			return err
		}
	}
	return c.within(v.Len(), s.items, "items")
}

// count adds the result of a trial, and returns fits.
func (s *span) count(fits, surely bool) bool {
	if fits {
		s.most++
	}
	if surely {
		s.least++
	}
	return fits
}

func (c *checker) object(s *Schema, v jsontree.Value, evaluated []bool) error {
	var few [64]bool
	seen, required, next := few[:], 0, 0
	if len(s.properties) > len(few) {
		seen = make([]bool, len(s.properties))
		c.spend(len(seen) / 256)
	}
	for i, member := range v.All() {
		place, known := next, true // most documents have the schema's order
		if next == len(s.properties) || s.properties[next].name != member.Key() {
			place, known = s.places[member.Key()]
		}
		var declared *Schema
		if known {
			if s.properties[place].required && !seen[place] {
				required++
			}
			declared, seen[place], next = s.properties[place].schema, true, place+1
		}
		done, err := c.member(s, declared, member)
		if err != nil {
			return c.at(member.Key(), err)
		}
		if evaluated != nil {
			evaluated[i] = done
		}
	}
	for i := 0; required < s.required; i++ {
		if c.trials > 0 || (s.properties[i].required && !seen[i]) {
			return c.at(s.properties[i].name, errRequired)
		}
	}
	if s.dependencies != nil {
		if err := c.dependencies(s, v, evaluated); err != nil {
			return err
		}
	}
	return c.within(v.Len(), s.members, "fields")
}

func (c *checker) member(s, declared *Schema, v jsontree.Value) (evaluated bool, err error) {
	if !c.spend(len(v.Key()) / 64) {
		return false, errCostly
	}
	if evaluated, err = declared != nil, c.check(declared, v, nil); err == nil && s.names != nil {
		err = c.check(s.names, jsontree.Text(v.Key()), nil)
	}
	for _, p := range s.patterns {
		if err == nil && c.match(p.pattern, v.Key()) {
			if evaluated = true; p.re != nil {
				err = c.check(p.schema, v, nil)
			}
		}
	}
	if err != nil || evaluated || s.additional == nil {
		return evaluated, err
	} else if s.additional.types == 0 {
		return false, errUnknown
	}
	return true, c.check(s.additional, v, nil)
}

func (c *checker) dependencies(s *Schema, v jsontree.Value, evaluated []bool) error {
	c.spend(s.weight + 2*v.Len())
	has := map[string]bool{}
	for _, member := range v.All() {
		has[member.Key()] = true
	}
	for _, d := range s.dependencies {
		if !has[d.name] {
			continue
		}
		for _, name := range d.names {
			if !has[name] {
				return c.at(name, errRequired)
			}
		}
		if err := c.check(d.schema, v, evaluated); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) combined(s *Schema, v jsontree.Value, evaluated []bool) error {
	for _, part := range s.all {
		if err := c.check(part, v, evaluated); err != nil {
			return err
		}
	}
	if err := c.choose(s.some, false, v, evaluated); err != nil {
		return err
	}
	if err := c.choose(s.one, true, v, evaluated); err != nil {
		return err
	}
	if s.not != nil {
		if _, surely := c.try(s.not, v, nil); surely {
			return errExcluded
		}
	}
	if s.when != nil {
		if fits, surely := c.try(s.when, v, evaluated); surely {
			return c.check(s.then, v, evaluated)
		} else if !fits {
			return c.check(s.otherwise, v, evaluated)
		}
	}
	return nil
}

func (c *checker) choose(choices []*Schema, onlyOne bool, v jsontree.Value, evaluated []bool) error {
	var matches span
	for _, choice := range choices {
		if (matches.count(c.try(choice, v, evaluated)) && !onlyOne && evaluated == nil) || c.steps < 0 {
			break
		}
	}
	switch {
	case onlyOne && matches.least > 1:
		return errSeveral
	case matches.most > 0 || choices == nil:
		return nil
	case c.trials > 0:
		return errNone
	}
	var likely []*Schema
	for _, choice := range choices {
		if choice.target().types&ofKind[v.Kind()] != 0 {
			likely = append(likely, choice)
		}
	}
	if len(likely) == 1 { // as for a field that may be null. Its error names the place
		return c.check(likely[0], v, nil)
	}
	return errNone
}
