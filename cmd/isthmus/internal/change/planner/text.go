package planner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// width is that of a terminal.
const width = 80

// mostUnchanged limits the topics that a difference repeats.
const mostUnchanged = 10

func (p *Plan) warn(format string, args ...any) {
	if text := printable.Line(fmt.Sprintf(format, args...)); !slices.Contains(p.warnings, text) {
		p.warnings = append(p.warnings, text)
	}
}

// warnFirst adds a warning that defeats what the user probably wants.
func (p *Plan) warnFirst(format string, args ...any) {
	if text := printable.Line(fmt.Sprintf(format, args...)); !slices.Contains(p.first, text) {
		p.first = append(p.first, text)
	}
}

// Warnings returns what a person must know before the plan is applied.
func (p *Plan) Warnings() []string { return slices.Concat(p.first, p.warnings) }

// Describe says what the partner will get, what is lost, and what is created. samples has one for some of the Mirrors, by name.
func (p *Plan) Describe(samples map[string]Sample) string {
	warnings := slices.Clone(p.warnings)
	for _, m := range p.Mirrors {
		warnings = append(warnings, samples[m.Name].Doubts...)
	}
	terms := p.Difference()
	if after := withoutCopies(p.After.Topics); len(p.Before.Topics) == 0 && len(after) == 1 {
		terms = p.card(after[0], samples)
	}
	for _, w := range p.wanted {
		if !partners.IsTerm(w.AccessGrant) {
			terms = append(terms, fmt.Sprintf("Its agents also get to %s, and so all records there.", reach.Allows(w.AccessGrant)))
		}
	}
	var parts []string
	for _, lines := range [][]string{Marked(p.first...), terms, append(Marked(warnings...), p.creates()...)} {
		if len(lines) > 0 {
			parts = append(parts, strings.Join(lines, "\n")+"\n")
		}
	}
	if len(warnings)+len(p.creates()) == 0 {
		parts = append(parts, "")
	}
	return strings.Join(parts, "\n")
}

// Marked returns the lines of warnings. A command stands on a line of its own, so that it can be pasted.
func Marked(texts ...string) (lines []string) {
	for _, text := range texts {
		command := ""
		if at := max(strings.LastIndex(text, ": isthmus "), strings.LastIndex(text, ": "+play.Variable+"=")); at > 0 {
			text, command = text[:at+1], text[at+2:]
		}
		for i, line := range strings.Split(words.Fill(text, width-2), "\n") {
			lines = append(lines, map[bool]string{true: "! ", false: "  "}[i == 0]+line)
		}
		if command != "" {
			lines = append(lines, "    "+command)
		}
	}
	return lines
}

// card describes a partner's first topic.
func (p *Plan) card(x partners.Topic, samples map[string]Sample) []string {
	what := words.Topics(x.Share, x.Name, x.Grant.Prefix)
	if x.Name != "" && !x.Grant.Prefix {
		what = x.Name
	}
	filtered := x.Mirror != nil && x.Mirror.Filter != nil
	switch {
	case x.Grant.Access == grants.Table && x.Name != "" && !x.Grant.Prefix:
		what = "query the table of " + map[bool]string{true: "a filtered copy of "}[filtered] + what
	case x.IsCopy() && filtered:
		what = "read a filtered copy of " + what
	case x.IsCopy():
		what = "read a copy of " + what
	default:
		what = words.Verb(x.Grant.Access) + " " + what
	}
	lines := []string{words.Fill(printable.Line(fmt.Sprintf("%s will %s %s.", p.After.Who(), what, partners.Until(x.Grant.Until))), width)}
	if !filtered {
		return lines
	}
	f, s := x.Mirror.Filter, samples[x.Mirror.Topic]
	rows := cmp.Or(strings.Join(f.Where, " and "), "all")
	if s.Records > 0 && len(f.Where) > 0 {
		rows += fmt.Sprintf(" (%d of the newest %d)", s.Passed, s.Records)
	}
	older := map[string]string{mirrortext.OlderPresent: "show more", mirrortext.OlderPossible: "may show more"}[f.Older]
	lines = append(lines, "")
	for _, row := range [][2]string{
		{"rows", rows}, {"fields", f.ShortFields()}, {"hidden", strings.Join(s.Hidden, ", ")}, {"older", older}, {"example", cmp.Or(s.Example, "not checked")},
	} {
		if row[1] != "" {
			lines = append(lines, words.Fill(fmt.Sprintf("  %-7s   %s", row[0], strings.Join(strings.Fields(printable.Line(row[1])), " ")), width))
		}
	}
	return lines
}

// Difference shows the terms before and after the plan.
func (p *Plan) Difference() []string {
	ends, endOf := map[string]bool{}, lastDayOf
	if p.movesEndWithinDay() {
		endOf = lastSecondOf
	}
	for _, x := range slices.Concat(p.Before.Topics, p.After.Topics) {
		ends[endOf(x)] = true
	}
	heading := p.After.Who()
	if len(ends) == 1 {
		heading += ", " + slices.Collect(maps.Keys(ends))[0]
	}
	type row struct{ sign, label, text string }
	rowsOf := func(sign string, t partners.Terms) (all []row) {
		for _, x := range withoutCopies(t.Topics) {
			r := row{sign, x.Label(), gets(x)}
			if len(ends) > 1 {
				r.text += "; " + endOf(x)
			}
			if !slices.Contains(all, r) {
				all = append(all, r)
			}
		}
		return all
	}
	rows, unchanged, column := rowsOf("-", p.Before), 0, 0
	for _, r := range rowsOf("+", p.After) {
		if at := slices.Index(rows, row{"-", r.label, r.text}); at >= 0 {
			rows[at].sign = " "
		} else {
			rows = append(rows, r)
		}
	}
	rows = slices.DeleteFunc(rows, func(r row) bool {
		if column = max(column, len(r.label)); r.sign == " " {
			unchanged++
		}
		return r.sign == " " && unchanged > mostUnchanged
	})
	slices.SortStableFunc(rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(a.label, b.label), cmp.Compare(strings.Index(" -+", a.sign), strings.Index(" -+", b.sign)))
	})
	lines := []string{printable.Line(heading) + ":", ""}
	for _, r := range rows {
		lines = append(lines, words.Fill(fmt.Sprintf("  %s %-*s   %s", r.sign, column, r.label, strings.Join(strings.Fields(printable.Line(r.text)), " ")), width))
	}
	if unchanged > mostUnchanged {
		lines = append(lines, fmt.Sprintf("    and %d more", unchanged-mostUnchanged))
	}
	if len(rows) == 0 {
		lines = append(lines, "    no topics")
	}
	return lines
}

// withoutCopies leaves out the topics that a grant for all shares stands for.
func withoutCopies(all []partners.Topic) []partners.Topic {
	return slices.DeleteFunc(slices.Clone(all), func(x partners.Topic) bool { return x.Grant.CopyOf != "" })
}

// movesEndWithinDay reports whether days alone would hide that a grant gets another end.
func (p *Plan) movesEndWithinDay() bool {
	was := map[string]partners.Topic{}
	for _, x := range p.Before.Topics {
		was[x.Grant.Name] = x
	}
	return slices.ContainsFunc(p.After.Topics, func(x partners.Topic) bool {
		old, had := was[x.Grant.Name]
		return had && !old.Grant.Until.Equal(x.Grant.Until) && lastDayOf(old) == lastDayOf(x)
	})
}

func lastSecondOf(x partners.Topic) string {
	if x.Ended || x.Grant.Until.IsZero() {
		return lastDayOf(x)
	}
	return "until " + untilFlag(x.Grant.Until)
}

func lastDayOf(x partners.Topic) string {
	if x.Ended {
		return "expired on " + words.LastDay(x.Grant.Until)
	}
	return partners.Until(x.Grant.Until)
}

func gets(x partners.Topic) string {
	switch x.Grant.Access {
	case controlpb.RoleProduce:
		return "may write"
	case grants.Table:
		return "its table: " + x.Gets()
	}
	return x.Gets()
}

func (p *Plan) creates() (lines []string) {
	var parts []string
	names := slices.Clone(p.newTopics)
	for _, m := range p.Mirrors {
		if m.Created {
			names = append(names, m.Name)
		}
	}
	if len(names) > 0 {
		parts = append(parts, map[bool]string{true: "the topic ", false: "the topics "}[len(names) == 1]+schemas.Few(names))
	}
	if len(p.newTables) > 0 {
		parts = append(parts, map[bool]string{true: "the table of ", false: "the tables of "}[len(p.newTables) == 1]+schemas.Few(p.newTables))
	}
	if p.roles > p.rewritten {
		parts = append(parts, p.someRoles(p.roles-p.rewritten))
	}
	if len(parts) > 0 {
		lines = append(lines, words.Fill("This creates "+strings.Join(parts, ", and ")+".", width))
	}
	if p.rewritten > 0 {
		lines = append(lines, words.Fill("This updates "+p.someRoles(p.rewritten)+".", width))
	}
	return lines
}

func (p *Plan) someRoles(n int) string {
	if account, atAWS := strings.CutPrefix(p.where, "your account "); atAWS {
		return words.Plural(int64(n), "IAM role") + " in " + account
	}
	return words.Plural(int64(n), "role") + " in " + cmp.Or(p.where, "the bucket's account")
}
