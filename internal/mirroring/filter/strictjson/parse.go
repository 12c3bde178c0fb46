// Package strictjson reads JSON that every parser reads alike, and writes selected fields of it. It refuses a name that an object has
// twice, also in two spellings. Its errors are of the type field.Unreadable.
package strictjson

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math/bits"
	"slices"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/field"
)

const (
	maxDepth  = 200
	maxValues = 1 << 20
)

const (
	errSyntax field.Unreadable = "the value is not JSON"
	errUTF8   field.Unreadable = "the value is not UTF-8"
	errTwice  field.Unreadable = "an object has a name twice"
	errLarge  field.Unreadable = "the value has more than 200 levels, or more than a million fields"
)

// Document is one parsed text, of less than 2 GiB. The zero value is ready for Parse, which reuses its memory.
type Document struct {
	text  []byte
	nodes []node // each before those inside it
	names [][]byte
	err   field.Unreadable
	loose bool // it only checks the syntax, and has no nodes

	decoded map[int32][]byte // the names that have escapes, by where they start
}

// node is a value. The first of its fields or items is the next node, and each leads to the following one by after.
type node struct {
	nameStart, nameEnd int32 // without quotes; zero in a list
	start, end         int32
	after              int32
}

// Parse reads a text, which must not change while the document is used.
func (d *Document) Parse(text []byte) error {
	d.text, d.nodes, d.err = bytes.TrimPrefix(text, []byte("\ufeff")), d.nodes[:0], errSyntax
	d.decoded = nil
	if end := d.value(d.space(0), 0, 0, 0); end < 0 || d.space(end) < len(d.text) {
		return d.err
	}
	if !utf8.Valid(d.text) {
		return errUTF8
	}
	return nil
}

// The following methods take a position in the text, and return the one after what they have read, or failed.
const failed = -1

func (d *Document) fail(why field.Unreadable) int {
	d.err = why
	return failed
}

// peek returns 0 outside the text, which is valid nowhere.
func (d *Document) peek(at int) byte {
	if uint(at) < uint(len(d.text)) {
		return d.text[at]
	}
	return 0
}

func (d *Document) space(at int) int {
	for c := d.peek(at); c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r'); c = d.peek(at) {
		at++
	}
	return at
}

func (d *Document) value(at, nameStart, nameEnd, depth int) (end int) {
	self := len(d.nodes)
	if !d.loose {
		if self == maxValues || depth > maxDepth {
			return d.fail(errLarge)
		}
		d.nodes = append(d.nodes, node{nameStart: int32(nameStart), nameEnd: int32(nameEnd), start: int32(at)})
	}
	switch d.peek(at) {
	case '"':
		end = d.quoted(at)
	case '{':
		if end = d.members(at, '}', depth); end >= 0 && !d.loose && d.repeats(self) {
			return d.fail(errTwice)
		}
	case '[':
		end = d.members(at, ']', depth)
	case 't':
		end = d.word(at, "true")
	case 'f':
		end = d.word(at, "false")
	case 'n':
		end = d.word(at, "null")
	default:
		end = d.number(at)
	}
	if !d.loose {
		d.nodes[self].end, d.nodes[self].after = int32(end), int32(len(d.nodes))
	}
	return end
}

func (d *Document) members(at int, closing byte, depth int) int {
	if depth == MaxLooseDepth {
		return failed
	}
	if at = d.space(at + 1); d.peek(at) == closing {
		return at + 1
	}
	for {
		var nameStart, nameEnd int
		if closing == '}' {
			if d.peek(at) != '"' {
				return failed
			}
			if nameStart, nameEnd = at+1, d.plain(at+1); d.peek(nameEnd) == '\\' {
				if nameEnd = d.escapedName(at) - 1; nameEnd < 0 {
					return failed
				}
			}
			if at = d.space(nameEnd + 1); d.peek(nameEnd) != '"' || d.peek(at) != ':' {
				return failed
			}
			at = d.space(at + 1)
		}
		switch at = d.space(d.value(at, nameStart, nameEnd, depth+1)); d.peek(at) {
		case ',':
			at = d.space(at + 1)
		case closing:
			return at + 1
		default:
			return failed
		}
	}
}

func (d *Document) escapedName(at int) int {
	end := d.quoted(at)
	if d.loose {
		return end
	}
	var name string
	if end < 0 || json.Unmarshal(d.text[at:end], &name) != nil {
		return failed
	}
	if d.decoded == nil {
		d.decoded = map[int32][]byte{}
	}
	d.decoded[int32(at+1)] = []byte(name)
	return end
}

// repeats reports whether the object that was read last has a name twice.
func (d *Document) repeats(object int) bool {
	const few = 24
	d.names = d.names[:0]
	for i := object + 1; i < len(d.nodes); i = int(d.nodes[i].after) {
		d.names = append(d.names, d.name(i))
	}
	if len(d.names) > few {
		slices.SortFunc(d.names, bytes.Compare)
		return len(slices.CompactFunc(d.names, bytes.Equal)) < len(d.names)
	}
	for i, name := range d.names {
		for _, earlier := range d.names[:i] {
			if bytes.Equal(name, earlier) {
				return true
			}
		}
	}
	return false
}

// spelled returns a name as the text has it.
func (d *Document) spelled(i int) []byte { return d.text[d.nodes[i].nameStart:d.nodes[i].nameEnd] }

func (d *Document) name(i int) []byte {
	if d.decoded != nil {
		if name, escaped := d.decoded[d.nodes[i].nameStart]; escaped {
			return name
		}
	}
	return d.spelled(i)
}

// plain reads up to the next quote, backslash or control character. Most of a text is strings, so it takes eight bytes at a time.
func (d *Document) plain(at int) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for text := d.text; at+8 <= len(text); at += 8 {
		w := binary.LittleEndian.Uint64(text[at:])
		// Subtracting sets the high bit of a byte that was smaller. A borrow can only spoil the bytes after the first of those.
		if stops := (((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones) | (w - ' '*ones)) &^ w & highs; stops != 0 {
			return at + bits.TrailingZeros64(stops)/8
		}
	}
	for c := d.peek(at); c >= ' ' && c != '"' && c != '\\'; c = d.peek(at) {
		at++
	}
	return at
}

func (d *Document) quoted(at int) int {
	for at = d.plain(at + 1); d.peek(at) == '\\'; at = d.plain(at) {
		switch d.peek(at + 1) {
		case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
			at += 2
		case 'u':
			for i := range 4 {
				if c := d.peek(at + 2 + i); !isDigit(c) && (c|0x20 < 'a' || c|0x20 > 'f') {
					return failed
				}
			}
			at += 6
		default:
			return failed
		}
	}
	return d.word(at, `"`)
}

func (d *Document) word(at int, word string) int {
	if len(d.text)-at < len(word) || string(d.text[at:at+len(word)]) != word {
		return failed
	}
	return at + len(word)
}

func (d *Document) number(at int) int {
	if d.peek(at) == '-' {
		at++
	}
	if d.peek(at) == '0' {
		at++
	} else {
		at = d.digits(at)
	}
	if d.peek(at) == '.' {
		at = d.digits(at + 1)
	}
	if c := d.peek(at); c == 'e' || c == 'E' {
		if at++; d.peek(at) == '+' || d.peek(at) == '-' {
			at++
		}
		at = d.digits(at)
	}
	return at
}

func (d *Document) digits(at int) int {
	if !isDigit(d.peek(at)) {
		return failed
	}
	for isDigit(d.peek(at)) {
		at++
	}
	return at
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
