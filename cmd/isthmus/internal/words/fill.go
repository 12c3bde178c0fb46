package words

import "strings"

// Fill breaks a text into lines of at most width columns. Indented lines stay as they are, unless they are too long. If one has an
// explanation in a column, as in "  json   an object", the explanation stays in that column.
func Fill(text string, width int) string {
	var lines []string
	column := -1 // of the text that the next line may continue; -1 if there is none
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		words := strings.TrimLeft(line, " ")
		indent := len(line) - len(words)
		if words == "" {
			lines, column = append(lines, ""), -1
			continue
		}
		if indent != column {
			head := line[:indent]
			column = indent
			if at := strings.LastIndex(words, "   "); at > 0 && indent > 0 {
				column, head, words = indent+at+3, line[:indent+at+3], words[at+3:]
			}
			lines = append(lines, head)
		}
		for _, word := range strings.Fields(words) {
			last := &lines[len(lines)-1]
			switch {
			case len(*last) <= column:
				*last += word
			case len(*last)+1+len(word) <= width:
				*last += " " + word
			default:
				lines = append(lines, strings.Repeat(" ", column)+word)
			}
		}
		if indent > 0 && column == indent {
			column = -1 // a line of code
		}
	}
	return strings.Join(lines, "\n")
}
