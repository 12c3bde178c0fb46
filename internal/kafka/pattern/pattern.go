// Package pattern measures and compiles the regular expressions that Kafka's clients send. They have RE2's syntax, and match whole names.
// The memory of an expression, and the time to match one byte, grow with its size, which can be a thousand times its length.
package pattern

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// MaxSize limits the Size of an expression.
const MaxSize = 16 << 10

// classSize is the size of a class of Unicode, or of a range beyond ASCII. The parser lists their characters.
const classSize = 256

// Size returns the size of an expression with all repetitions written out, but at least its length. Above MaxSize, it may be too low.
func Size(expr string) int {
	classes := strings.Count(expr, `\p`) + strings.Count(expr, `\P`) + strings.Count(expr, `-\x{`)
	for i := 1; i < len(expr); i++ {
		if expr[i-1] == '-' && expr[i] >= utf8.RuneSelf {
			classes++
		}
	}
	size := len(expr) + classes*classSize
	if size > MaxSize { // even parsing it costs too much
		return size
	}
	if parsed, err := syntax.Parse(expr, syntax.Perl); err == nil {
		return max(size, writtenOut(parsed))
	}
	return size
}

func writtenOut(re *syntax.Regexp) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += writtenOut(sub)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return size
}

// CheckSize returns an error for a size above MaxSize.
func CheckSize(size int) error {
	if size > MaxSize {
		return errors.New(limittext.Fixed(MaxSize, "use a simpler one", "its size is %d", size))
	}
	return nil
}

// Compile returns a function that reports whether a whole name matches an expression.
func Compile(expr string) (matches func(name string) bool, _ error) {
	if err := CheckSize(Size(expr)); err != nil {
		return nil, err
	}
	re, err := regexp.Compile(expr)
	if err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "error parsing regexp: "))
	}
	re.Longest()
	return func(name string) bool {
		at := re.FindStringIndex(name)
		return at != nil && at[0] == 0 && at[1] == len(name)
	}, nil
}
