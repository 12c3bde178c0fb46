package jsonschema

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"
)

// maxPatterns limits the size of all different patterns of a bundle, with their repeats written out.
const maxPatterns = 100_000

var errPatterns = errors.New("the schema's patterns are too large")

type pattern struct {
	text string
	re   *regexp.Regexp // nil if it needs more than Go's engine has, which takes linear time
	size int
}

func (p *pattern) cost(s string) int { return 4 + p.size*(len(s)+1)/8 }

func (c *compiler) pattern(text string) (*pattern, error) {
	if p := c.patterns[text]; p != nil {
		return p, nil
	}
	// Unicode classes, and ranges without regard to case, are costly even to parse.
	c.patternSize += 10 + len(text) + 200*strings.Count(strings.ToLower(text), `\p`)
	if strings.Count(text, "(?") > strings.Count(text, "(?:")+strings.Count(text, "(?=")+strings.Count(text, "(?!") {
		c.patternSize += 1000 * strings.Count(text, "-")
	}
	if c.patternSize > maxPatterns {
		return nil, errPatterns
	}
	p := &pattern{text: text}
	c.patterns[text] = p
	tree, err := syntax.Parse(translate(text), syntax.Perl)
	if e, ok := errors.AsType[*syntax.Error](err); ok {
		switch e.Code {
		case syntax.ErrInvalidPerlOp, syntax.ErrInvalidNamedCapture, syntax.ErrInvalidEscape, syntax.ErrInvalidRepeatSize,
			syntax.ErrInvalidRepeatOp, syntax.ErrInvalidCharRange:
			return p, nil
		}
	}
	if err != nil {
		return nil, err
	}
	p.size = sizeOf(tree)
	if c.patternSize += p.size; c.patternSize > maxPatterns {
		return nil, errPatterns
	}
	p.re, err = regexp.Compile(translate(text))
	return p, err
}

// translate spells \u0041 as Go does.
func translate(s string) string {
	var b strings.Builder
	for {
		before, after, _ := strings.Cut(s, `\`)
		switch {
		case after == "":
			return b.String() + s
		case after[0] == 'u' && len(after) >= 5:
			b.WriteString(before + `\x{` + after[1:5] + "}")
			s = after[5:]
		default:
			b.WriteString(before + `\` + after[:1])
			s = after[1:]
		}
	}
}

func sizeOf(re *syntax.Regexp) int {
	size := 0
	for _, sub := range re.Sub {
		size += sizeOf(sub)
	}
	if re.Op == syntax.OpLiteral {
		return len(re.Rune)
	}
	return 1 + len(re.Rune)/128 + size*max(1, re.Min, re.Max)
}
