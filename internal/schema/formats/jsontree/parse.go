package jsontree

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

var trees = sync.Pool{New: func() any { return new(Value) }}

// With is Parse for records. It uses the value's memory again after use has returned.
func With(text string, use func(Value)) error {
	tree := trees.Get().(*Value)
	defer trees.Put(tree)
	v, err := Parse(text, *tree)
	if err != nil {
		return err
	}
	if len(v) <= 1<<14 {
		*tree = v
	}
	use(v)
	clear(v) // else the pool keeps the text
	return nil
}

// Parse reads one value, and uses the memory of reuse, which may be nil.
func Parse(text string, reuse Value) (Value, error) {
	p := parser{text: text, nodes: reuse[:0]}
	if p.value("", 0) {
		if p.peek(); p.at == len(text) {
			return p.nodes, nil
		}
		p.fault = "expected the end of the JSON text"
	}
	before := text[:min(p.at, len(text))]
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])
	return nil, fmt.Errorf("line %d, column %d: %s", strings.Count(before, "\n")+1, column+1, p.fault)
}

// stringOrComment also matches what doesn't end, or else each search could read the whole text.
var stringOrComment = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.?)*"?|//[^\r\n]*|/\*.*?(?:\*/|$)`)

// ParseCommented is Parse for a text that may have the comments of Java. They become spaces, so errors name the right place.
func ParseCommented(text string) (Value, error) {
	if v, err := Parse(text, nil); err == nil {
		return v, nil
	}
	return Parse(stringOrComment.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '"' || (found[1] == '*' && !strings.HasSuffix(found[2:], "*/")) {
			return found
		}
		lines := strings.Split(found, "\n")
		return strings.Repeat("\n", len(lines)-1) + strings.Repeat(" ", utf8.RuneCountInString(lines[len(lines)-1]))
	}), nil)
}

type parser struct {
	text  string
	at    int
	nodes Value
	fault string
}

func (p *parser) fail(why string) bool {
	p.fault = why
	return false
}

// peek skips spaces and returns the next byte, or 0 at the end.
func (p *parser) peek() byte {
	for ; p.at < len(p.text); p.at++ {
		if c := p.text[p.at]; c > ' ' || (c != ' ' && c != '\n' && c != '\t' && c != '\r') {
			return c
		}
	}
	return 0
}

func (p *parser) take(c byte) bool {
	if p.peek() != c {
		return false
	}
	p.at++
	return true
}

func (p *parser) value(key string, depth int) (ok bool) {
	if len(p.nodes) == bounded.MaxValues {
		return p.fail(fmt.Sprintf("the text has more than %d values", bounded.MaxValues))
	}
	p.nodes = append(p.nodes, Node{})
	n, c := &p.nodes[len(p.nodes)-1], p.peek()
	n.key, n.size = key, 1
	switch rest := p.text[p.at:]; {
	case c == '"':
		n.kind = String
		n.text, ok = p.quoted()
		return ok
	case c == '{':
		return p.children(Object, '}', depth)
	case c == '[':
		return p.children(Array, ']', depth)
	case c == '-' || ('0' <= c && c <= '9'):
		if n.kind, n.text = Number, rest[:numberLength(rest)]; n.text == "" {
			return p.fail(fmt.Sprintf("expected a JSON number, with a length and an exponent of at most %d", MaxDigits))
		}
	case strings.HasPrefix(rest, "null"):
		n.kind, n.text = Null, "null"
	case strings.HasPrefix(rest, "true"):
		n.kind, n.text = Bool, "true"
	case strings.HasPrefix(rest, "false"):
		n.kind, n.text = Bool, "false"
	case strings.HasPrefix(rest, "\ufeff"):
		return p.fail("expected a JSON value, found a byte order mark (BOM)")
	default:
		return p.fail("expected a JSON value")
	}
	p.at += len(n.text)
	return true
}

func (p *parser) children(kind Kind, end byte, depth int) bool {
	if depth == bounded.MaxDepth {
		return p.fail(bounded.ErrDeep.Error())
	}
	first, count := len(p.nodes)-1, int32(0)
	for p.at++; !p.take(end); count++ {
		if count > 0 && !p.take(',') {
			return p.fail("expected a comma or " + string(end))
		}
		var key string
		if kind == Object {
			if p.peek() != '"' {
				return p.fail("expected a name in double quotes")
			}
			var ok bool
			if key, ok = p.quoted(); !ok {
				return false
			}
			if !p.take(':') {
				return p.fail("expected a colon")
			}
		}
		if !p.value(key, depth+1) {
			return false
		}
	}
	n := &p.nodes[first]
	n.kind, n.count, n.size = kind, count, int32(len(p.nodes)-first)
	return true
}

// quoted reads a string. Most are plain ASCII, so it looks at eight bytes at once for the first that isn't.
func (p *parser) quoted() (string, bool) {
	const ones = 0x0101010101010101
	s := p.text[p.at+1:]
	for i := 0; i+8 <= len(s); i += 8 {
		b := s[i : i+8]
		w := uint64(b[0]) | uint64(b[1])<<8 | uint64(b[2])<<16 | uint64(b[3])<<24 | uint64(b[4])<<32 | uint64(b[5])<<40 | uint64(b[6])<<48 | uint64(b[7])<<56
		if special := (w | (w - ' '*ones) | ((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones)) & (0x80 * ones); special != 0 {
			if i += bits.TrailingZeros64(special) / 8; s[i] != '"' {
				break
			}
			p.at += i + 2
			return s[:i], true
		}
	}
	return p.anyString()
}

func (p *parser) anyString() (string, bool) {
	s, escaped := p.text[p.at:], false
	for i := 1; i < len(s); i++ {
		c := s[i]
		switch {
		case c > '"' && c != '\\':
		case c == '\\':
			escaped = true
			i++
		case c < ' ':
			return "", p.fail("the string has a line break or another control character")
		case c == '"':
			content := s[1:i]
			if !utf8.ValidString(content) {
				return "", p.fail("the string is not UTF-8")
			}
			if escaped {
				var plain string
				if json.Unmarshal([]byte(s[:i+1]), &plain) != nil {
					return "", p.fail("the string has an escape that JSON doesn't know")
				}
				content = plain
			}
			p.at += i + 1
			return content, true
		}
	}
	return "", p.fail("the string doesn't end")
}

// numberLength returns the length of the number that s begins with, or 0 if it is malformed or huge.
func numberLength(s string) int {
	i := 0
	take := func(a, b byte) bool {
		if i < len(s) && (s[i] == a || s[i] == b) {
			i++
			return true
		}
		return false
	}
	digits := func() bool {
		from := i
		for i < len(s) && s[i]-'0' <= 9 {
			i++
		}
		return i > from
	}
	if take('-', '-'); (!take('0', '0') && !digits()) || (take('.', '.') && !digits()) {
		return 0
	}
	if take('e', 'E') {
		take('+', '-')
		from := i
		digits()
		if exponent, err := strconv.Atoi(s[from:i]); err != nil || exponent > MaxDigits {
			return 0
		}
	}
	if i > MaxDigits {
		return 0
	}
	return i
}
