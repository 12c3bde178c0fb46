package files

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
)

func printPlan(o *cli.Operator, p *reconcile.Plan) error {
	var rows [][]any
	for _, line := range linesOf(p) {
		rows = append(rows, []any{line})
	}
	return o.Print(p, "", rows)
}

var signs = map[string]string{reconcile.Create: "+", reconcile.Alter: "~", reconcile.Delete: "-"}

func linesOf(p *reconcile.Plan) (lines []string) {
	for _, c := range p.Changes {
		line := fmt.Sprintf("%s %s %s %s", signs[c.Action], c.Action, c.Kind, c.Name) + risks(c.DeletesRecords, c.Widens)
		if c.CreatedBy != "" {
			line += ", from " + c.CreatedBy
		}
		lines = append(lines, line)
		for _, f := range c.Fields {
			lines = append(lines, fmt.Sprintf("    %s: %s -> %s", f.Name, cmp.Or(f.From, "(not set)"), cmp.Or(f.To, "(not set)")))
		}
	}
	widens := slices.ContainsFunc(p.Changes, func(c *reconcile.Change) bool { return c.Widens != "" })
	for _, x := range p.Partners {
		lines, widens = append(lines, "", x.Difference[0]+risks(x.DeletesRecords, x.Widens)), widens || x.Widens != ""
		for _, text := range x.Difference[1:] {
			lines = append(lines, strings.Split(text, "\n")...)
		}
	}
	switch {
	case len(p.Changes) == 0:
		lines = append(lines, "nothing to change in "+words.CountOf(int64(p.Unchanged), "object"))
	case len(p.Access) == 0 && widens:
		lines = append(lines, "", "No grant changes, but the readers of a wider filter get more.")
	case len(p.Access) == 0 && len(p.Partners) > 0: // their terms say what changes
	case len(p.Access) == 0:
		lines = append(lines, "", "Nobody gains or loses access.")
	default:
		lines = append(lines, "", "Access:")
	}
	for _, a := range p.Access {
		lines = append(lines, "  "+a.String())
	}
	return slices.Concat(lines, section("No longer in the files, but kept:", p.Kept), section("In the files, but withheld:", p.Withheld))
}

func risks(deletesRecords bool, widens string) (text string) {
	if deletesRecords {
		text += " (DELETES RECORDS)"
	}
	if widens != "" {
		text += " (WIDENS THE FILTER: " + widens + ")"
	}
	return text
}

func section(heading string, all []reconcile.Kept) (lines []string) {
	if len(all) > 0 {
		lines = append(lines, "", heading)
	}
	for _, k := range all {
		lines = append(lines, fmt.Sprintf("  %s %s: %s", k.Kind, k.Name, k.Reason))
	}
	return lines
}
