// Package shell quotes the arguments of commands that messages suggest, so that people can paste them into a POSIX shell.
package shell

import "strings"

// Quote returns text as one word. It adds quotes only if they are necessary.
func Quote(text string) string {
	special := func(r rune) bool {
		return !((r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || strings.ContainsRune("._-/:@%+,=", r))
	}
	if text != "" && text[0] != '=' && !strings.ContainsFunc(text, special) { // zsh expands =NAME
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
