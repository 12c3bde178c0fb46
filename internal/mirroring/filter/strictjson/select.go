package strictjson

import (
	"bytes"
	"encoding/hex"
	"encoding/json"

	"github.com/isthmusdata/isthmus/internal/field"
)

func (d *Document) raw(i int) []byte { return d.text[d.nodes[i].start:d.nodes[i].end] }

// Find returns the field at the end of a path. If the path meets a list without naming a position, it returns that list.
func (d *Document) Find(path field.Path) (field.Value, error) {
	if at := d.locate(path); at >= 0 {
		return d.valueOf(at)
	}
	return field.Value{}, nil
}

// Members returns the values in the object at the end of a path.
func (d *Document) Members(path field.Path) (all []field.Value, _ error) {
	at := d.locate(path)
	for i := at + 1; at >= 0 && i < int(d.nodes[at].after); i = int(d.nodes[i].after) {
		v, err := d.valueOf(i)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}

// Has reports whether a path of a selection leads to a field. Such a path goes through lists by itself.
func (d *Document) Has(path field.Path) bool { return d.has(0, path) }

func (d *Document) has(at int, path field.Path) bool {
	if len(path) == 0 || path[0] == "*" {
		return true
	}
	list := d.raw(at)[0] == '['
	for i := at + 1; i < int(d.nodes[at].after); i = int(d.nodes[i].after) {
		if !list && string(d.name(i)) == path[0] {
			return d.has(i, path[1:])
		}
		if list && d.has(i, path) {
			return true
		}
	}
	return false
}

// Leaves yields the path of each value that has no other inside it, and its text. A path goes through lists by itself, and
// is valid until the next one.
func (d *Document) Leaves(yield func(path field.Path, text []byte) bool) { d.leaves(0, nil, yield) }

func (d *Document) leaves(at int, path field.Path, yield func(field.Path, []byte) bool) bool {
	object := d.raw(at)[0] == '{'
	if int(d.nodes[at].after) == at+1 {
		return yield(path, d.raw(at))
	}
	for i := at + 1; i < int(d.nodes[at].after); i = int(d.nodes[i].after) {
		inner := path
		if object {
			inner = append(inner, string(d.name(i)))
		}
		if !d.leaves(i, inner, yield) {
			return false
		}
	}
	return true
}

// locate returns the node for Find, or -1.
func (d *Document) locate(path field.Path) (at int) {
	for _, part := range path {
		opening := d.raw(at)[0]
		index, numbered := field.Index(part)
		if opening == '[' && !numbered {
			break
		}
		end := int(d.nodes[at].after)
		for at++; at < end && ((opening == '[' && index > 0) || (opening == '{' && string(d.name(at)) != part)); index-- {
			at = int(d.nodes[at].after)
		}
		if at == end {
			return -1
		}
	}
	return at
}

func (d *Document) valueOf(i int) (field.Value, error) {
	v := field.Value{Kind: field.Number, Text: d.raw(i)}
	switch v.Text[0] {
	case '{', '[':
		v.Kind = field.Composite
	case 't', 'f':
		v.Kind = field.Bool
	case 'n':
		v.Kind = field.Null
	case '"':
		if bytes.IndexByte(v.Text, '\\') < 0 {
			return field.Value{Kind: field.String, Text: v.Text[1 : len(v.Text)-1]}, nil
		}
		var text string
		if json.Unmarshal(v.Text, &text) != nil {
			return field.Value{}, errSyntax
		}
		return field.Value{Kind: field.String, Text: []byte(text)}, nil
	}
	return v, nil
}

// Select appends what passes of the document. It stops soon after out has more than field.MaxBytes. hash gets the texts of
// strings, and hashNumber numbers as they are written.
func (d *Document) Select(out []byte, s *field.Selection, hash, hashNumber field.Hasher) ([]byte, error) {
	w := selector{d, out, hash, hashNumber}
	err := w.write(0, s)
	return w.out, err
}

type selector struct {
	*Document
	out              []byte
	hash, hashNumber field.Hasher
}

var found = [...]string{field.Bool: "a boolean", field.Number: "a number", field.String: "a string"}

func (w *selector) write(i int, s *field.Selection) error {
	switch raw := w.raw(i); {
	case len(w.out) > field.MaxBytes:
		return field.TooLarge
	case s.Action == field.Replace:
		w.out = append(w.out, s.With...)
		return nil
	case raw[0] == '[' && s.Numbered:
		return s.Unexpected("a list")
	case raw[0] == 'n', s.Whole(), s.Action == field.Keep && raw[0] != '[' && raw[0] != '{':
		w.out = append(w.out, raw...)
		return nil
	case raw[0] == '[', raw[0] == '{' && s.Action == field.Open:
		return w.members(i, s)
	case raw[0] == '{':
		return s.Unexpected("an object")
	}
	v, err := w.valueOf(i)
	if err != nil {
		return err
	}
	if s.Action != field.Hash || v.Kind == field.Bool {
		return s.Unexpected(found[v.Kind])
	}
	hash := w.hash
	if v.Kind == field.Number {
		hash = w.hashNumber
	}
	digest := hash(v.Text)
	w.out = append(hex.AppendEncode(append(w.out, '"'), digest[:]), '"')
	return nil
}

// members writes an object or a list.
func (w *selector) members(i int, s *field.Selection) error {
	raw := w.raw(i)
	w.out = append(w.out, raw[0])
	empty := len(w.out)
	for member := i + 1; member < int(w.nodes[i].after); member = int(w.nodes[member].after) {
		inner := s
		if raw[0] == '{' {
			if inner = s.Of(string(w.name(member))); inner == nil {
				continue
			}
		}
		if len(w.out) > empty {
			w.out = append(w.out, ',')
		}
		if raw[0] == '{' {
			w.out = append(append(append(w.out, '"'), w.spelled(member)...), '"', ':')
		}
		if err := w.write(member, inner); err != nil {
			return err
		}
	}
	w.out = append(w.out, raw[len(raw)-1])
	return nil
}
