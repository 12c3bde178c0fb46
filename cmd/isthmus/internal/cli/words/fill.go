package words

import (
	"strings"

	"github.com/mitchellh/go-wordwrap"
)

// Fill breaks a text into lines of at most width columns. Indented lines stay as they are, unless they are too long. If one has an
// explanation in a column, as in "  json   an object", the explanation stays in that column.
func Fill(text string, width int) string {
	type paragraph struct{ head, text string }
	var all []paragraph
	column := -1 // of the text that the next line may continue; -1 if there is none
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		indent := len(line) - len(strings.TrimLeft(line, " "))
		gap := strings.LastIndex(line, "   ")
		switch {
		case indent == len(line):
			all, column = append(all, paragraph{}), -1
		case indent == column:
			all[len(all)-1].text += " " + line
		case indent == 0:
			all, column = append(all, paragraph{"", line}), 0
		case gap > indent:
			all, column = append(all, paragraph{line[:gap+3], line[gap+3:]}), gap+3
		default: // a line of code
			all, column = append(all, paragraph{line[:indent], line}), -1
		}
	}
	lines := make([]string, len(all))
	for i, p := range all {
		wrapped := wordwrap.WrapString(strings.Join(strings.Fields(p.text), " "), uint(max(width-len(p.head), 2)))
		lines[i] = p.head + strings.ReplaceAll(wrapped, "\n", "\n"+strings.Repeat(" ", len(p.head)))
	}
	return strings.Join(lines, "\n")
}
