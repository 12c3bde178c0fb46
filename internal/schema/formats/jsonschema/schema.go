// Package jsonschema parses and compares JSON Schemas of the drafts 4 to 2020-12, and validates documents. All three count their steps.
package jsonschema

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// types is a set of JSON's types. A number is an integer or a fraction.
type types uint8

const (
	null types = 1 << iota
	boolean
	integer
	fraction
	text
	array
	object
	numbers  = integer | fraction
	anything = object<<1 - 1
)

var typeNames = []string{"null", "boolean", "integer", "number", "string", "array", "object"}

func (t types) String() string {
	if t == anything {
		return "any"
	} else if t&fraction != 0 {
		t &^= integer
	}
	var names []string
	for i, name := range typeNames {
		if t&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return cmp.Or(strings.Join(names, " or "), "nothing")
}

var ofKind = [...]types{jsontree.Null: null, jsontree.Bool: boolean, jsontree.Number: numbers, jsontree.String: text, jsontree.Array: array, jsontree.Object: object}

func typeOf(v jsontree.Value) types {
	if v.Kind() != jsontree.Number {
		return ofKind[v.Kind()]
	}
	for _, c := range []byte(v.Text()) {
		if c == '.' || c > '9' {
			if _, exponent := jsontree.Split(v.Text()); exponent < 0 {
				return fraction
			}
			break
		}
	}
	return integer
}

// Schema is a schema or subschema. Nil allows everything. It doesn't change after Parse.
type Schema struct {
	types types
	enum  map[constant]bool // also for const

	lower, upper, multiple *number
	length, items, members span
	pattern                *pattern

	prefix         []*Schema
	rest, contains *Schema
	matches        span // of contains
	unique         bool

	properties        []property // declared or required
	places            map[string]int
	required          int
	patterns          []patterned
	additional, names *Schema
	dependencies      []dependency

	ref, standsFor             *Schema
	all, some, one             []*Schema // all includes ref
	not, when, then, otherwise *Schema
	laterItems, laterMembers   *Schema // for what is unevaluated

	own, combines bool // it has keywords for the value itself, or subschemas that apply to it
	hasDefault    bool
	draft         int
	weight        int // steps to compare its keywords
	place, doc    string
	format        string
	rules         []string
}

type span struct{ least, most int }

type property struct {
	name     string
	schema   *Schema // nil if it is only required
	required bool
}

type patterned struct {
	*pattern
	schema *Schema
}

type dependency struct {
	name   string
	names  []string
	schema *Schema
}

// constant is equal for equal values.
type constant struct {
	kind types
	text string
}

func constantOf(v jsontree.Value) constant {
	if v.Kind() == jsontree.String {
		return constant{text, v.Text()}
	}
	return constant{typeOf(v), string(v.Append(nil, true))}
}

func (c constant) String() string {
	if c.kind == text {
		return strconv.Quote(c.text)
	}
	return c.text
}

// symbols lists the values of the enum that have these types.
func (s *Schema) symbols(of types, except map[constant]bool) (all []string) {
	for c := range s.enum {
		if c.kind&of != 0 && !except[c] {
			all = append(all, c.String())
		}
	}
	slices.Sort(all)
	return all
}

// target follows references that have nothing beside them.
func (s *Schema) target() *Schema {
	if s.standsFor != nil {
		return s.standsFor
	}
	return s
}

func (s *Schema) onlyRefers() bool {
	return s.ref != nil && !s.own && s.rules == nil && s.format == "" && s.not == nil && s.when == nil && len(s.all)+len(s.some)+len(s.one) == 1
}

// inPlace returns the subschemas that apply to the same value.
func (s *Schema) inPlace() []*Schema {
	all := slices.Concat(s.all, s.some, s.one, []*Schema{s.not, s.when, s.then, s.otherwise})
	for _, d := range s.dependencies {
		all = append(all, d.schema)
	}
	return slices.DeleteFunc(all, func(s *Schema) bool { return s == nil })
}

func (s *Schema) item(i int) *Schema {
	if i < len(s.prefix) {
		return s.prefix[i]
	}
	return s.rest
}

func (s *Schema) property(name string) property {
	if i, ok := s.places[name]; ok {
		return s.properties[i]
	}
	return property{}
}

// number is an exact number, or a bound.
type number struct {
	text      string
	rounded   float64
	exclusive bool
}

func numberOf(text string) number {
	whole, i := 0, 0 // most are short and whole, and this is several times as fast
	for ; i < min(len(text), 9) && text[i]-'0' <= 9; i++ {
		whole = 10*whole + int(text[i]-'0')
	}
	if i == len(text) {
		return number{text: text, rounded: float64(whole)}
	}
	rounded, _ := strconv.ParseFloat(text, 64) // infinite if it is too large, which keeps the order
	return number{text: text, rounded: rounded}
}

func (n *number) exact() *big.Rat {
	r, _ := new(big.Rat).SetString(n.text)
	return r
}

// cost returns the steps that exact arithmetic with n takes.
func (n *number) cost() int {
	if n == nil {
		return 0
	} else if strings.ContainsAny(n.text, "eE") {
		return 200 + len(n.text)
	}
	return 10 + len(n.text)
}

// admits reports whether a lower bound (side 1) or an upper bound (side -1) allows a value, or all that another bound allows.
func (n *number) admits(other *number, side int) bool {
	if n == nil || other == nil {
		return n == nil
	}
	order := cmp.Compare(other.rounded, n.rounded)
	if order == 0 && other.text != n.text {
		order = other.exact().Cmp(n.exact())
	}
	return order == side || (order == 0 && (!n.exclusive || other.exclusive))
}

func (n *number) divides(other *number) bool {
	return n == nil || (other != nil && new(big.Rat).Quo(other.exact(), n.exact()).IsInt())
}
