package overview

import (
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// columns is how many columns of a terminal a printable character takes.
func columns(r rune) int {
	switch {
	case unicode.In(r, unicode.Mn, unicode.Me):
		return 0
	case width.LookupRune(r).Kind() == width.EastAsianWide, width.LookupRune(r).Kind() == width.EastAsianFullwidth:
		return 2
	}
	return 1
}

func widthOf(s string) (n int) {
	for _, r := range s {
		n += columns(r)
	}
	return n
}

// fit shortens a printable text to a width. It leaves out the middle, because long names often differ at the end.
func fit(s string, most int) string {
	if widthOf(s) <= most {
		return s
	}
	if most < 1 {
		return ""
	}
	runes := []rune(s)
	tail, used := len(runes), 0
	for used+columns(runes[tail-1]) <= (most-1)/2 {
		tail--
		used += columns(runes[tail])
	}
	head := 0
	for used+columns(runes[head]) <= most-1 {
		used += columns(runes[head])
		head++
	}
	return string(runes[:head]) + "…" + string(runes[tail:])
}

// wrap breaks a printable text into a limited number of lines. The last one has all the rest, for the caller to cut.
func wrap(s string, most, lines int) []string {
	all := fill("", "", s, most)
	if len(all) > lines {
		all = append(all[:lines-1], strings.Join(all[lines-1:], " "))
	}
	return all
}

// fill breaks a printable text into lines that begin with first and then with indent. It cuts nothing, so a long word exceeds the width.
// It counts columns, where wordwrap counts characters, so that the cells of a table stay aligned.
func fill(first, indent, s string, most int) []string {
	lines, fresh := []string{first}, true
	for words := strings.Fields(s); len(words) > 0; words = words[1:] {
		if len(words) > 1 && strings.Contains(words[0], play.Variable+"=") { // apart from it, a command would reach a real cluster
			words[1] = words[0] + " " + words[1]
			continue
		}
		switch last := &lines[len(lines)-1]; {
		case fresh:
			*last, fresh = *last+words[0], false
		case widthOf(*last)+1+widthOf(words[0]) <= most:
			*last += " " + words[0]
		default:
			lines = append(lines, indent+words[0])
		}
	}
	return lines
}

// cut shortens a printable text at its end.
func cut(s string, most int) string {
	if widthOf(s) <= most {
		return s
	}
	used := 0
	for i, r := range s {
		if used += columns(r); used > most-1 {
			return s[:i] + "…"
		}
	}
	return s
}

// argument quotes a name for a shell, if necessary. It must be the last argument of its command.
func argument(s string) string {
	if strings.HasPrefix(s, "-") {
		return "-- " + shell.Quote(s)
	}
	return shell.Quote(s)
}
