package protobuf

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// Limits of a schema with its imports.
const (
	maxTokens   = 100_000
	maxNesting  = 32
	maxOneofs   = 4000    // of a message, with its optional fields: the compiler reads all fields for each
	maxColumns  = 1 << 27 // the compiler finds each token's column by reading its line from the start
	maxSearches = 1 << 30 // tokens times the steps in which the compiler searches the imports for a name
	visitSteps  = 64      // to search one file
)

// meter refuses texts that would cost the compiler too much, before it sees them.
type meter struct {
	tokens, columns, searches int
	stored                    bool // the schema must still parse if it was stored before searches had a limit
}

func (m *meter) measure(text string) error {
	line, lineStart := 1, 0
	scopes, word, dots := []int{0}, 0, 0 // the lengths of the full names of open blocks, and of the statement's longest word
	var oneofs [maxNesting + 3]int       // of each open block
	for at := 0; at < len(text); {
		token := text[at : at+tokenLength(text[at:])]
		switch c := token[0]; {
		case c == '{' || c == '[' || c == '<':
			scopes, word, dots = append(scopes, scopes[len(scopes)-1]+word), 0, 0
			oneofs[len(scopes)] = 0
		case c == '}' || c == ']' || c == '>':
			scopes, word, dots = scopes[:max(1, len(scopes)-1)], 0, 0
		case c == ';' || c == ',' || c == ':' || c == '=':
			if dots = 0; c != '=' { // a group's name comes before its number
				word = 0
			}
		case c == '.': // an option's name can nest without brackets
			dots++
		case token == "optional" || token == "oneof":
			oneofs[len(scopes)]++
		case inWord(c):
			word = max(word, len(token))
		}
		if token[0] > ' ' {
			m.tokens, m.columns = m.tokens+1+len(token)/64, m.columns+at-lineStart
		}
		switch {
		case len(scopes) > maxNesting+1 || dots > 2*maxNesting:
			return fmt.Errorf("line %d: it is nested more than %d levels deep", line, maxNesting)
		case scopes[len(scopes)-1]+word > schema.MaxNameBytes:
			return fmt.Errorf("line %d: a full name or number has more than %d bytes", line, schema.MaxNameBytes)
		case oneofs[len(scopes)] > maxOneofs:
			return fmt.Errorf("line %d: a message has more than %d optional fields and oneofs", line, maxOneofs)
		case m.tokens > maxTokens:
			return schema.Errorf(schema.TooLarge, "line %d: the schema and its imports have more than %d words and signs", line, maxTokens)
		case m.columns > maxColumns:
			return fmt.Errorf("line %d is too long: add line breaks", line)
		}
		if i := strings.LastIndexByte(token, '\n'); i >= 0 {
			line, lineStart = line+strings.Count(token, "\n"), at+i+1
		}
		at += len(token)
	}
	return nil
}

func inWord(c byte) bool { return c == '_' || c-'0' <= 9 || (c|0x20)-'a' < 26 }

func tokenLength(s string) int {
	n := 1
	switch c := s[0]; {
	case strings.HasPrefix(s, "//"):
		comment, _, _ := strings.Cut(s, "\n")
		return len(comment)
	case strings.HasPrefix(s, "/*"):
		comment, _, _ := strings.Cut(s[2:], "*/")
		n = len(comment) + 4
	case c == '"' || c == '\'':
		for ; n < len(s) && s[n] != c && s[n] != '\n'; n++ {
			if s[n] == '\\' {
				n++
			}
		}
		n++
	case inWord(c):
		for n < len(s) && inWord(s[n]) {
			n++
		}
	}
	return min(n, len(s))
}
