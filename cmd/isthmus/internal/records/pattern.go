package records

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Pattern is a regular expression. Package regexp skips to the text with which every match begins, but not if that text ignores case or
// has alternatives. Pattern does so then, and leaves the verdict at each such place to regexp.
type Pattern struct {
	anywhere, atStart *regexp.Regexp
	prefixes          []prefix // every match begins with one; nil: there is nothing to skip to
}

// prefix is a text that is searched for in any case.
type prefix struct {
	text    []byte   // in one of its spellings
	varies  []byte   // for each of its bytes, the bits in which spellings of the same length differ
	longer  [][]byte // its letters in cases that take more bytes, such as the Kelvin sign for k
	overrun bool     // a try at one place may read past any number of others, so trying them all could take quadratic time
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
	simple := tree.Simplify()
	program, err := syntax.Compile(simple)
	if err != nil {
		return nil, err
	}
	p, all := &Pattern{anywhere: anywhere}, beginnings(program, uint32(program.Start), "", map[uint32]bool{})
	known, _ := anywhere.LiteralPrefix()
	if slices.ContainsFunc(all, func(beginning string) bool { return strings.HasPrefix(known, beginning) }) { // regexp skips as far
		return p, nil
	}
	for _, beginning := range all {
		first, _ := utf8.DecodeRuneInString(beginning)
		next := prefix{overrun: repeats(simple, casesOf(first), false)}
		for _, r := range beginning {
			next.extend(r)
		}
		p.prefixes = append(p.prefixes, next)
	}
	p.atStart, err = regexp.Compile(`\A(?:` + tree.String() + `)`) // the text itself may end inside \Q
	return p, err
}

// maxForks limits the prefixes of a pattern. Each takes a pass over a text.
const maxForks = 16

// beginnings returns the texts that a program reads next, in some case, each after what it has read.
func beginnings(program *syntax.Prog, at uint32, read string, forks map[uint32]bool) []string {
	for ; ; at = program.Inst[at].Out {
		switch i := &program.Inst[at]; {
		case i.Op == syntax.InstNop || i.Op == syntax.InstCapture:
		case i.Op == syntax.InstAlt && !forks[at] && len(forks) < maxForks:
			forks[at] = true
			return append(beginnings(program, i.Out, read, forks), beginnings(program, i.Arg, read, forks)...)
		case (i.Op != syntax.InstRune && i.Op != syntax.InstRune1) || len(i.Rune) != 1:
			return []string{read}
		case i.Rune[0] == utf8.RuneError || !utf8.ValidRune(i.Rune[0]): // U+FFFD also matches every byte that is not UTF-8
			return []string{read}
		default:
			read += string(i.Rune[0])
		}
	}
}

// repeats reports whether a loop may read one of some characters.
func repeats(re *syntax.Regexp, characters []rune, inLoop bool) bool {
	switch re.Op {
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL, syntax.OpLiteral:
		return inLoop
	case syntax.OpCharClass:
		return inLoop && slices.ContainsFunc(characters, (&syntax.Inst{Rune: re.Rune}).MatchRune)
	default:
		inLoop = inLoop || re.Op == syntax.OpStar || re.Op == syntax.OpPlus
		return slices.ContainsFunc(re.Sub, func(part *syntax.Regexp) bool { return repeats(part, characters, inLoop) })
	}
}

func casesOf(r rune) []rune {
	cases := []rune{r}
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		cases = append(cases, other)
	}
	return cases
}

// extend adds a character to the prefix.
func (p *prefix) extend(r rune) {
	cases := casesOf(r)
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
	p.text, p.varies = append(p.text, shortest...), append(p.varies, varies...)
}

// Match reports whether a text has a match.
func (p *Pattern) Match(text []byte) bool {
	if p.prefixes == nil {
		return p.anywhere.Match(text)
	}
	for i := range p.prefixes {
		start := &p.prefixes[i]
		if slices.ContainsFunc(start.longer, func(letter []byte) bool { return bytes.Contains(text, letter) }) {
			return p.anywhere.Match(text)
		}
		for place := start.find(text); place != nil; {
			next := start.find(place[1:])
			if next != nil && start.overrun {
				return p.anywhere.Match(text)
			} else if p.atStart.Match(place) {
				return true
			}
			place = next
		}
	}
	return false
}

// find returns the text from the first place of the prefix, in any case of the same length, or nil. It compares two of its bytes at eight
// places at once.
func (p *prefix) find(text []byte) []byte {
	const ones = 0x0101010101010101
	_, size := utf8.DecodeRune(p.text)
	n := len(p.text)
	first, last := size-1, n-1 // the letters of an alphabet differ most in their last bytes
	firstVaries, lastVaries := ones*uint64(p.varies[first]), ones*uint64(p.varies[last])
	firstWant, lastWant := ones*uint64(p.text[first])|firstVaries, ones*uint64(p.text[last])|lastVaries
	at := 0
	for ; at+last+8 <= len(text); at += 8 {
		differs := ((binary.LittleEndian.Uint64(text[at+first:]) | firstVaries) ^ firstWant) | ((binary.LittleEndian.Uint64(text[at+last:]) | lastVaries) ^ lastWant)
		for zeros := (differs - ones) &^ differs & (0x80 * ones); zeros != 0; zeros &= zeros - 1 { // all bytes that are 0, and maybe others
			if i := at + bits.TrailingZeros64(zeros)/8; bytes.EqualFold(text[i:i+n], p.text) {
				return text[i:]
			}
		}
	}
	for ; at+n <= len(text); at++ {
		if text[at+last]|byte(lastVaries) == byte(lastWant) && bytes.EqualFold(text[at:at+n], p.text) {
			return text[at:]
		}
	}
	return nil
}
