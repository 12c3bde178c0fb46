package jsonschema

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// reader reads the keywords of one subschema.
type reader struct {
	*compiler
	s       *Schema
	in      *resource
	keyword string
}

// since returns the first draft with a keyword. Earlier ones ignore it.
func since(keyword string) int {
	switch keyword {
	case "const", "contains", "propertyNames":
		return 6
	case "if", "then", "else":
		return 7
	case "dependentRequired", "dependentSchemas", "minContains", "maxContains", "unevaluatedItems", "unevaluatedProperties", "$recursiveRef":
		return 2019
	case "prefixItems", "$dynamicRef":
		return 2020
	}
	return 4
}

func (r *reader) read(whole jsontree.Value) {
	s := r.s
	onlyRef := s.draft < 2019 && whole.Get("$ref") != nil
	for _, v := range whole.Members(true) {
		switch r.keyword = v.Key(); {
		case r.err != nil, s.draft < since(r.keyword), r.general(v), onlyRef:
		case r.combinator(v):
			s.combines = true
		case r.limit(v, whole):
			s.own = true
			r.rule(v)
		case r.structure(v, whole):
			s.own = true
		}
	}
	s.weight += s.lower.cost() + s.upper.cost() + s.multiple.cost()
}

func (r *reader) at(steps ...string) string {
	return bounded.Clip(strings.Join(append([]string{r.s.place, r.keyword}, steps...), "/"), 121)
}

func (r *reader) expect(holds bool, v jsontree.Value, what string) bool {
	if !holds && r.err == nil {
		r.fail(r.at(), v.Want(what))
	}
	return r.err == nil
}

func (r *reader) charge(text string) string {
	r.s.weight += 2 + len(text)/32
	if r.copied += len(text); r.copied > 2*schema.MaxBundleBytes && r.err == nil {
		r.fail(r.at(), errors.New("the schema's constants are too large"))
	}
	return text
}

func (r *reader) rule(v jsontree.Value) {
	r.s.rules = append(r.s.rules, r.charge(v.Key()+" "+string(v.Append(nil, true))))
}

func (r *reader) sub(v jsontree.Value, steps ...string) *Schema {
	r.s.weight++
	return r.compile(v, r.in, r.at(steps...))
}

func (r *reader) subs(v jsontree.Value) (all []*Schema) {
	for i, item := range v.All() {
		if r.err == nil {
			all = append(all, r.sub(item, strconv.Itoa(i)))
		}
	}
	r.expect(v.Kind() == jsontree.Array && (v.Len() > 0 || r.keyword == "items"), v, "an array of one or more schemas")
	return all
}

func (r *reader) members(v jsontree.Value) []jsontree.Value {
	if !r.expect(v.Kind() == jsontree.Object, v, "an object") {
		return nil
	}
	return v.Members(false)
}

// names returns them sorted, each once.
func (r *reader) names(v jsontree.Value) (names []string) {
	r.expect(v.Kind() == jsontree.Array, v, "an array of names")
	for _, name := range v.All() {
		if r.expect(name.Kind() == jsontree.String, name, "a name") {
			names = append(names, r.charge(name.Text()))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// general reads the keywords that count even beside a $ref.
func (r *reader) general(v jsontree.Value) bool {
	switch s := r.s; r.keyword {
	case "$ref", "$recursiveRef", "$dynamicRef":
		r.expect(v.Kind() == jsontree.String, v, "an address")
		s.combines, r.links = true, append(r.links, link{s, r.in, v.Text()})
	case "definitions", "$defs":
		for _, member := range r.members(v) {
			r.compile(member, r.in, r.at(member.Key()))
		}
	case "description":
		s.doc = v.Str()
	case "default":
		s.hasDefault = true
	case "format":
		s.format = v.Str()
	case "contentEncoding", "contentMediaType", "connect.type", "connect.parameters":
		r.rule(v)
	case "title": // Kafka Connect and Debezium state time units here
		if strings.HasPrefix(v.Str(), "org.apache.kafka.connect.data.") || strings.HasPrefix(v.Str(), "io.debezium.time.") {
			r.rule(v)
		}
	default:
		return false
	}
	return true
}

func (r *reader) combinator(v jsontree.Value) bool {
	switch s := r.s; r.keyword {
	case "allOf":
		s.all = r.subs(v)
	case "anyOf":
		s.some = r.subs(v)
	case "oneOf":
		s.one = r.subs(v)
	case "not":
		s.not = r.sub(v)
	case "if":
		s.when = r.sub(v)
	case "then":
		s.then = r.sub(v)
	case "else":
		s.otherwise = r.sub(v)
	default:
		return false
	}
	return true
}

func (r *reader) limit(v, whole jsontree.Value) bool {
	switch s := r.s; r.keyword {
	case "minimum", "exclusiveMinimum":
		r.bound(&s.lower, 1, v, whole.Get("exclusiveMinimum"))
	case "maximum", "exclusiveMaximum":
		r.bound(&s.upper, -1, v, whole.Get("exclusiveMaximum"))
	case "multipleOf":
		s.multiple = new(numberOf(v.Text()))
		r.expect(v.Kind() == jsontree.Number && s.multiple.rounded > 0, v, "a number above 0")
	case "minLength", "maxLength":
		r.count(&s.length, v)
	case "minItems", "maxItems":
		r.count(&s.items, v)
	case "minProperties", "maxProperties":
		r.count(&s.members, v)
	case "minContains", "maxContains":
		r.count(&s.matches, v)
	case "uniqueItems":
		s.unique = r.expect(v.Kind() == jsontree.Bool, v, "true or false") && v.Text() == "true"
	case "pattern":
		r.expect(v.Kind() == jsontree.String, v, "a regular expression")
		s.pattern = r.regexp(v.Text())
	default:
		return false
	}
	return true
}

func (r *reader) regexp(text string) *pattern {
	p, err := r.pattern(text)
	r.fail(r.at(), err)
	return p
}

// bound keeps the stricter of two bounds. In draft 4, the exclusive keyword is a flag for the other.
func (r *reader) bound(to **number, side int, v, flag jsontree.Value) {
	exclusive := strings.HasPrefix(r.keyword, "exclusive")
	if (exclusive && v.Kind() == jsontree.Bool) || !r.expect(v.Kind() == jsontree.Number, v, "a number") {
		return
	}
	n := numberOf(v.Text())
	if n.exclusive = exclusive || flag.Text() == "true"; (*to).admits(&n, side) {
		*to = &n
	}
}

func (r *reader) count(to *span, v jsontree.Value) {
	if !r.expect(typeOf(v) == integer && v.Text()[0] != '-', v, "a whole number from 0") {
		return
	}
	if n := int(min(numberOf(v.Text()).rounded, math.MaxInt32)); strings.HasPrefix(r.keyword, "min") {
		to.least = n
	} else {
		to.most = n
	}
}

func (r *reader) structure(v, whole jsontree.Value) bool {
	switch s := r.s; r.keyword {
	case "type":
		r.types(v)
	case "const", "enum":
		r.constants(v)
	case "items", "prefixItems":
		if v.Kind() == jsontree.Array || r.keyword == "prefixItems" {
			s.prefix = r.subs(v)
		} else {
			s.rest = r.sub(v)
		}
	case "additionalItems":
		if whole.Get("items").Kind() == jsontree.Array {
			s.rest = r.sub(v)
		}
	case "contains":
		s.contains = r.sub(v)
	case "properties":
		for _, member := range r.members(v) {
			s.declare(r.charge(member.Key())).schema = r.sub(member, member.Key())
		}
	case "required":
		for _, name := range r.names(v) {
			s.declare(name).required = true
			s.required++
		}
	case "patternProperties":
		for _, member := range r.members(v) {
			s.patterns = append(s.patterns, patterned{r.regexp(r.charge(member.Key())), r.sub(member, member.Key())})
		}
	case "additionalProperties":
		s.additional = r.sub(v)
	case "propertyNames":
		s.names = r.sub(v)
	case "dependencies", "dependentRequired", "dependentSchemas":
		for _, member := range r.members(v) {
			d := dependency{name: r.charge(member.Key())}
			if member.Kind() == jsontree.Array {
				d.names = r.names(member)
			} else {
				d.schema = r.sub(member, d.name)
			}
			s.dependencies = append(s.dependencies, d)
		}
	case "unevaluatedItems":
		s.laterItems = r.sub(v)
	case "unevaluatedProperties":
		s.laterMembers = r.sub(v)
	default:
		return false
	}
	return true
}

func (s *Schema) declare(name string) *property {
	if s.places == nil {
		s.places = map[string]int{}
	}
	if _, ok := s.places[name]; !ok {
		s.places[name], s.properties = len(s.properties), append(s.properties, property{name: name})
	}
	return &s.properties[s.places[name]]
}

func (r *reader) types(v jsontree.Value) {
	names := []string{v.Text()}
	if v.Kind() != jsontree.String {
		names = r.names(v)
	}
	var set types
	for _, name := range names {
		if i := slices.Index(typeNames, name); r.expect(i >= 0, jsontree.Text(name), "null, boolean, integer, number, string, array or object") {
			set |= 1 << i
		}
	}
	if set&fraction != 0 {
		set |= integer
	}
	r.expect(set != 0, v, "one or more types")
	r.s.types &= set
}

func (r *reader) constants(v jsontree.Value) {
	allowed, set := map[constant]bool{}, types(0)
	add := func(_ int, v jsontree.Value) bool {
		c := constantOf(v)
		if r.charge(c.text); r.s.enum == nil || r.s.enum[c] {
			allowed[c], set = true, set|c.kind
		}
		return true
	}
	if r.keyword == "const" {
		add(0, v)
	} else if r.expect(v.Kind() == jsontree.Array, v, "an array") {
		v.All()(add)
	}
	r.s.enum, r.s.types = allowed, r.s.types&set
}
