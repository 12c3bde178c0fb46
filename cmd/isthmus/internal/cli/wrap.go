package cli

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/mitchellh/go-wordwrap"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
)

// columns is the width of sentences on a terminal.
const columns = 80

// Fit prepares sentences for a stream: it wraps them if that is a terminal. In a file or a pipe each stays on one line, for grep.
func Fit(stream any, text string) string { return fit(IsTerminal(stream), text) }

// Fit is the function Fit for the command's standard error.
func (o *Operator) Fit(text string) string { return fit(o.onTerminal, text) }

func fit(wraps bool, text string) string {
	if !wraps {
		return text
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = wrap(play.Advice(line)) // the account in front of a command takes room too
	}
	return strings.Join(lines, "\n")
}

// quoted matches a shell's word in single quotes.
const quoted = `'(?:'\\''|[^'])*'`

// aroundCommand splits a text into what precedes its first command, the command with the rest of its clause, and what follows.
// Punctuation in quotes or before a flag doesn't end the clause.
var aroundCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(|.*? )` +
		`(\(?(?:` + play.Variable + `=\S+|isthmus|aws|az|echo|export|gcloud|jq|mlr|openssl|terraform|unset) (?:` + quoted + `)?` +
		`(?:[ =]` + quoted + `|.)*?(?:[.,;)]|$))( [^-].*|)$`)
})

// wrap breaks a line between words, and indents the rest. A command gets a line of its own and stays whole, so that it can be pasted.
func wrap(line string) string {
	text := strings.TrimLeft(line, " ")
	if utf8.RuneCountInString(line) <= columns || strings.Contains(text, "  ") { // that is a row of a table
		return line
	}
	indent := line[:len(line)-len(text)]
	width := uint(max(columns-len(indent)-2, 2))
	var lines []string
	for text != "" {
		prose, command, rest := text, "", ""
		if parts := aroundCommand().FindStringSubmatch(text); parts != nil {
			prose, command, rest = parts[1], parts[2], parts[3]
		}
		lines = append(lines, strings.Split(wordwrap.WrapString(strings.TrimSpace(prose), width), "\n")...)
		lines, text = append(lines, command), rest
	}
	return indent + strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n  "+indent)
}
