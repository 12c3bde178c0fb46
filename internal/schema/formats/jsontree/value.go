// Package jsontree reads JSON into one flat slice, which can be used again. It keeps the order of members and the digits of numbers, and
// bounds depth, size and exponents.
package jsontree

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Kind is a type of JSON.
type Kind uint8

// The kinds.
const (
	Missing Kind = iota
	Null
	Bool
	Number
	String
	Array
	Object
)

// Node is a value without its children. Its address identifies the value.
type Node struct {
	key, text   string
	size, count int32 // nodes of the whole value, and children
	kind        Kind
}

// Value is a node followed by all its descendants. Nil is a missing value.
type Value []Node

// Text returns a value that is a string.
func Text(s string) Value { return Value{{kind: String, text: s, size: 1}} }

// Kind returns the type.
func (v Value) Kind() Kind {
	if len(v) == 0 {
		return Missing
	}
	return v[0].kind
}

// Key returns the name of an object's member.
func (v Value) Key() string { return v[0].key }

// Text returns the content of a string, or another scalar as it was written.
func (v Value) Text() string {
	if len(v) == 0 {
		return ""
	}
	return v[0].text
}

// Str returns the content of a string, and "" for other kinds.
func (v Value) Str() string {
	if v.Kind() != String {
		return ""
	}
	return v[0].text
}

// Len returns the number of children.
func (v Value) Len() int {
	if len(v) == 0 {
		return 0
	}
	return int(v[0].count)
}

// All yields the items or members.
func (v Value) All() iter.Seq2[int, Value] {
	return func(yield func(int, Value) bool) {
		for i, at := 0, 1; at < len(v); i++ {
			end := at + int(v[at].size)
			if !yield(i, v[at:end]) {
				return
			}
			at = end
		}
	}
}

// Get searches an object for the last member with this name.
func (v Value) Get(key string) (found Value) {
	for _, member := range v.All() {
		if member.Key() == key {
			found = member
		}
	}
	return found
}

// Members returns an object's members, in their order or sorted. Of those with one name, the last counts.
func (v Value) Members(sorted bool) []Value {
	members, places := make([]Value, 0, v.Len()), map[string]int{}
	for _, member := range v.All() {
		if i, twice := places[member.Key()]; twice {
			members[i] = member
			continue
		}
		places[member.Key()] = len(members)
		members = append(members, member)
	}
	if sorted {
		slices.SortFunc(members, func(a, b Value) int { return strings.Compare(a.Key(), b.Key()) })
	}
	return members
}

// String describes the value for a message.
func (v Value) String() string {
	switch v.Kind() {
	case Missing:
		return "nothing"
	case String:
		return fmt.Sprintf("%q", bounded.Clip(v.Text(), 60))
	case Array:
		return "an array"
	case Object:
		return "an object"
	}
	return bounded.Clip(v.Text(), 60)
}

// Want returns the error for a value that should be something else.
func (v Value) Want(what string) error { return fmt.Errorf("expected %s, found %s", what, v) }

// Append appends the value without spaces. With normal, equal values give equal bytes.
func (v Value) Append(b []byte, normal bool) []byte {
	switch kind := v.Kind(); {
	case kind == String:
		return AppendString(b, v.Text())
	case kind == Number && normal:
		return append(b, NormalNumber(v.Text())...)
	case kind == Array:
		b = append(b, '[')
		for _, item := range v.All() {
			b = item.Append(Comma(b), normal)
		}
		return append(b, ']')
	case kind == Object:
		b = append(b, '{')
		for _, member := range v.Members(normal) {
			b = member.Append(AppendKey(b, member.Key()), normal)
		}
		return append(b, '}')
	}
	return append(b, v.Text()...)
}

// Comma appends a comma, unless an array or object has just begun.
func Comma(b []byte) []byte {
	if last := b[len(b)-1]; last == '[' || last == '{' {
		return b
	}
	return append(b, ',')
}

// AppendKey begins a member of an open object.
func AppendKey(b []byte, key string) []byte { return append(AppendString(Comma(b), key), ':') }

// AppendString appends a string with the fewest escapes.
func AppendString[T string | []byte](b []byte, s T) []byte {
	plain := 0
	for plain < len(s) && s[plain]-' ' < utf8.RuneSelf-' ' && s[plain] != '"' && s[plain] != '\\' {
		plain++
	}
	if b = append(append(b, '"'), s[:plain]...); plain == len(s) {
		return append(b, '"')
	}
	for _, c := range []byte(strings.ToValidUTF8(string(s[plain:]), "\ufffd")) {
		if c >= ' ' && c != '"' && c != '\\' {
			b = append(b, c)
		} else if i := strings.IndexByte("\"\\\n\r\t", c); i >= 0 {
			b = append(b, '\\', `"\nrt`[i])
		} else {
			b = fmt.Appendf(b, `\u%04x`, c)
		}
	}
	return append(b, '"')
}
