package records

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf8"
)

// Pattern is a regular expression. Package regexp skips to the text with which every match begins, but not if that text ignores case.
// Pattern does so then, and leaves the verdict at each such place to regexp.
type Pattern struct {
	anywhere *regexp.Regexp
	atStart  *regexp.Regexp // nil: there is nothing to skip to
	prefix   []byte         // in one of its spellings
	varies   []byte         // for each of its bytes, the bits in which spellings of the same length differ
	longer   [][]byte       // its letters in cases that take more bytes, such as the Kelvin sign for k
}

// ParsePattern reads the syntax of package regexp.
func ParsePattern(text string) (*Pattern, error) {
	anywhere, err := regexp.Compile(text)
	if err != nil {
		return nil, err
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	program, err := syntax.Compile(tree.Simplify())
	if err != nil {
		return nil, err
	}
	p := &Pattern{anywhere: anywhere}
	runes := leadingRunes(program)
	if known, _ := anywhere.LiteralPrefix(); len(runes) > utf8.RuneCountInString(known) {
		for _, r := range runes {
			p.extend(r)
		}
		p.atStart, err = regexp.Compile(`\A(?:` + tree.String() + `)`) // the text itself may end inside \Q
	}
	return p, err
}

// leadingRunes returns the characters with which every match begins, in any case.
func leadingRunes(program *syntax.Prog) (runes []rune) {
	for i := &program.Inst[program.Start]; ; i = &program.Inst[i.Out] {
		switch {
		case i.Op == syntax.InstNop || i.Op == syntax.InstCapture:
		case (i.Op != syntax.InstRune && i.Op != syntax.InstRune1) || len(i.Rune) != 1:
			return runes
		case i.Rune[0] == utf8.RuneError || !utf8.ValidRune(i.Rune[0]): // U+FFFD also matches every byte that is not UTF-8
			return runes
		default:
			runes = append(runes, i.Rune[0])
		}
	}
}

// extend adds a character to the prefix.
func (p *Pattern) extend(r rune) {
	cases := []rune{r}
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		cases = append(cases, other)
	}
	shortest := []byte(string(slices.Min(cases)))
	varies := make([]byte, len(shortest))
	for _, c := range cases {
		spelled := []byte(string(c))
		if len(spelled) == len(shortest) {
			for i := range spelled {
				varies[i] |= spelled[i] ^ shortest[i]
			}
		} else if !slices.ContainsFunc(p.longer, func(known []byte) bool { return bytes.Equal(known, spelled) }) {
			p.longer = append(p.longer, spelled)
		}
	}
	p.prefix, p.varies = append(p.prefix, shortest...), append(p.varies, varies...)
}

// maxTries keeps a search linear in the length of a text: a try at one place may read to its end.
const maxTries = 8

// Match reports whether a text has a match.
func (p *Pattern) Match(text []byte) bool {
	if p.atStart == nil || slices.ContainsFunc(p.longer, func(letter []byte) bool { return bytes.Contains(text, letter) }) {
		return p.anywhere.Match(text)
	}
	for try := 0; ; try++ {
		at := p.index(text)
		switch {
		case at < 0:
			return false
		case try == maxTries:
			return p.anywhere.Match(text[at:])
		case p.atStart.Match(text[at:]):
			return true
		}
		text = text[at+1:]
	}
}

// index returns the first place of the prefix in any case of the same length, or -1. It compares two of its bytes at eight places at once.
func (p *Pattern) index(text []byte) int {
	const ones = 0x0101010101010101
	_, size := utf8.DecodeRune(p.prefix)
	n := len(p.prefix)
	first, last := size-1, n-1 // the letters of an alphabet differ most in their last bytes
	firstVaries, lastVaries := ones*uint64(p.varies[first]), ones*uint64(p.varies[last])
	firstWant, lastWant := ones*uint64(p.prefix[first])|firstVaries, ones*uint64(p.prefix[last])|lastVaries
	at := 0
	for ; at+last+8 <= len(text); at += 8 {
		differs := ((binary.LittleEndian.Uint64(text[at+first:]) | firstVaries) ^ firstWant) | ((binary.LittleEndian.Uint64(text[at+last:]) | lastVaries) ^ lastWant)
		for zeros := (differs - ones) &^ differs & (0x80 * ones); zeros != 0; zeros &= zeros - 1 { // all bytes that are 0, and maybe others
			if i := at + bits.TrailingZeros64(zeros)/8; bytes.EqualFold(text[i:i+n], p.prefix) {
				return i
			}
		}
	}
	for ; at+n <= len(text); at++ {
		if text[at+last]|byte(lastVaries) == byte(lastWant) && bytes.EqualFold(text[at:at+n], p.prefix) {
			return at
		}
	}
	return -1
}
