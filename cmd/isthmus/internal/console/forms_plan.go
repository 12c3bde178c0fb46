package console

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// plan is what a command would change, for the person to confirm.
type plan struct {
	Lines  []planLine
	Answer string // the value of the parameter sure that accepts this plan of this command, and no other
	Stale  bool   // the cluster has changed since the person has seen an earlier plan
}

// planLine is a paragraph, a warning, a command, or a row of a difference.
type planLine struct {
	Kind        string // the class that styles it
	Label, Text string
}

// answerPrefix ties an answer to the form's command, because the person can edit the fields below a plan.
func (f *form) answerPrefix() string { return "plan:" + sumOf(fmt.Sprintf("%q", f.Args())) + ":" }

// confirmedPlans returns the sums of the plans that the person has accepted for the form's command.
func (f *form) confirmedPlans() (sums []string) {
	prefix := f.answerPrefix()
	for _, answer := range f.values["sure"] {
		if sum, found := strings.CutPrefix(answer, prefix); found {
			sums = append(sums, sum)
		}
	}
	return sums
}

func (f *form) askAbout(u cli.Unconfirmed, out Output) {
	f.Plan = &plan{Lines: linesOf(u.Text + "\n\n" + out.Notes), Answer: f.answerPrefix() + u.Sum, Stale: u.Stale}
}

var (
	rowLine     = regexp.MustCompile(`^  (?:([-+ ]) )?(\S.*?) {3,}(\S.*)$`)
	commandOnly = regexp.MustCompile(`^ +(?:` + play.Variable + `=\S+ )?isthmus \S`) // in a row, several spaces follow a topic with that name
	rowKinds    = map[string]string{"-": "removed", "+": "added", " ": "kept", "": "kept"}
)

// linesOf undoes the layout for a terminal, whose 80 columns don't fit a phone. It drops no word.
func linesOf(text string) (all []planLine) {
	continues := false // the last item may go on
	for line := range strings.SplitSeq(printable.Lines(text), "\n") {
		trimmed := strings.TrimSpace(line)
		indent := len(line) - len(strings.TrimLeft(line, " "))
		switch row := rowLine.FindStringSubmatch(line); {
		case trimmed == "":
		case commandOnly.MatchString(line) && indent <= 4:
			all = append(all, planLine{Kind: "command", Text: trimmed})
		case strings.HasPrefix(line, "! "):
			all = append(all, planLine{Kind: "warning", Text: line[2:]})
		case row != nil:
			all = append(all, planLine{rowKinds[row[1]], row[2], row[3]})
		case continues && all[len(all)-1].goesOnWith(trimmed, indent):
			all[len(all)-1].Text += " " + trimmed
		default:
			all = append(all, planLine{Kind: "text", Text: trimmed})
		}
		continues = trimmed != ""
	}
	return all
}

func (l planLine) goesOnWith(text string, indent int) bool {
	switch l.Kind {
	case "command":
		return false
	case "warning":
		return indent == 2
	case "text":
		return !slices.ContainsFunc([]string{"✓ ", "note: ", "warning: "}, func(mark string) bool { return strings.HasPrefix(text, mark) })
	}
	return indent > 4
}

// leftBy describes what a command has not done. Its error may name the commands that do the rest. Otherwise, running it again does.
func (f *form) leftBy(err error) (all []planLine) {
	for line := range strings.SplitSeq(printable.Lines(err.Error()), "\n") {
		if text := strings.TrimSpace(line); commandOnly.MatchString(line) {
			all = append(all, planLine{Kind: "command", Text: text})
		} else if text != "" {
			all = append(all, planLine{Kind: "warning", Text: text})
		}
	}
	if len(all) > 0 && all[len(all)-1].Kind == "command" {
		return all
	}
	how := "Run this in a terminal that has credentials of the bucket's account:"
	if f.Planned {
		how = "In a terminal, this shows what is left, and asks before it goes on:"
	}
	return append(all, planLine{Kind: "text", Text: how}, planLine{Kind: "command", Text: shownCommand(f.Args())})
}

// addOutcome adds what the partner gets after a command. A failed reading leaves that out, because the person must see the command's output.
func (v *visit) addOutcome(f *form) {
	f.Partner, f.Result.Lines = nil, linesOf(f.Result.Notes)
	if v.err != nil {
		return
	}
	if r, _ := v.termsOf(f.group); v.err == nil {
		f.Partner = new(r.showing(partRows))
	}
}
