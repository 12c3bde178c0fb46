// Package printable keeps untrusted text from controlling a terminal. Agents and clients choose their names, and an escape
// sequence, a line break or a change of direction in one could hide or forge what an operator reads.
package printable

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Line writes everything that a terminal would interpret or not show as a Go escape sequence, such as \n or \u202e.
func Line(s string) string { return escape(s, "", asGo) }

// Lines is like Line, but keeps line breaks and tabs.
func Lines(s string) string { return escape(s, layout, asGo) }

const layout = "\n\t"

func escape(s, keep string, as func(character string) string) string {
	var b strings.Builder
	done := 0
	for at := 0; at < len(s); {
		r, n := utf8.DecodeRuneInString(s[at:])
		if invalid := r == utf8.RuneError && n == 1; invalid || (!strconv.IsPrint(r) && !strings.ContainsRune(keep, r)) {
			b.WriteString(s[done:at])
			b.WriteString(as(s[at : at+n]))
			done = at + n
		}
		at += n
	}
	if done == 0 {
		return s
	}
	return b.String() + s[done:]
}

func asGo(character string) string { return strings.Trim(strconv.Quote(character), `"`) }

func asJSON(character string) (escaped string) {
	for _, unit := range utf16.Encode([]rune(character)) {
		escaped += fmt.Sprintf(`\u%04x`, unit)
	}
	return escaped
}

// Writer writes as Lines does. Each write must end with a whole character.
type Writer struct {
	To io.Writer
	// JSON means that the text is JSON. It gets JSON escapes, so its values stay the same.
	JSON bool
}

func (w Writer) Write(p []byte) (int, error) {
	as := asGo
	if w.JSON {
		as = asJSON
	}
	if _, err := io.WriteString(w.To, escape(string(p), layout, as)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Error returns an error whose message is escaped by Lines. It is nil if err is.
func Error(err error) error {
	if err == nil {
		return nil
	}
	return escapedError{err}
}

type escapedError struct{ err error }

func (e escapedError) Error() string { return Lines(e.err.Error()) }
func (e escapedError) Unwrap() error { return e.err }
