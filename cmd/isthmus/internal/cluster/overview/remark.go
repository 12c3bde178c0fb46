package overview

import (
	"cmp"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// The marks with which remarks begin.
const (
	MarkYes     = "✓"
	MarkNo      = "✗"
	MarkCaution = "!"
	MarkUnsure  = "?"
	MarkNote    = "note:"
)

// Remark is one statement of a short answer, with at most one command. Other accounts may have chosen parts of it.
type Remark struct {
	Mark string `json:"-"`
	Text string `json:"text"`
	Step
}

// Step is what somebody can do about a remark.
type Step struct {
	Purpose string `json:"-"`                 // such as "To renew it"; empty: the command or page only tells more
	By      string `json:"by,omitempty"`      // such as "an owner"; empty: the person who has asked
	Command string `json:"command,omitempty"` // for a shell
}

// String returns the remark in lines of ScreenWidth columns. It cuts nothing, and leaves a long command in one line for pasting.
func (x Remark) String() string {
	lines := x.textLines()
	if x.Command != "" {
		lead, command := "  "+cmp.Or(x.Purpose, "See"), play.Advice(printable.Line(x.Command))
		if x.By != "" {
			lead += ", " + printable.Line(x.By) + " runs"
		}
		if widthOf(lead+": "+command) <= ScreenWidth {
			lines = append(lines, lead+": "+command)
		} else {
			lines = append(lines, lead+":", "    "+command)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func (x Remark) textLines() []string {
	return fill(x.Mark+" ", "  ", play.Advice(printable.Line(x.Text)), ScreenWidth)
}

// Join returns remarks one below the other.
func Join(remarks []Remark) string {
	var b strings.Builder
	for _, x := range remarks {
		b.WriteString(x.String())
	}
	return b.String()
}
