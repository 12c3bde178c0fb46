package overview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/finding"
)

// Short returns what is wrong with one remark for each cause, the health in one line, and the partners. The report must be judged.
func (r *Report) Short() string {
	found, delays := r.joinedFindings()
	counts := map[string]int64{}
	for _, x := range found {
		counts[x.Mark]++
	}
	facts := words.CountOf(int64(len(r.Agents)), "agent") + ", " + words.CountOf(r.Topics, "topic")
	if r.Throughput != nil {
		facts += ", " + r.traffic()
	}
	if r.Version != "" {
		facts += ", v" + strings.TrimPrefix(r.Version, "v")
	}
	health := Remark{Mark: MarkYes, Text: r.Cluster + " is healthy: " + facts}
	if len(found) > 0 {
		health = Remark{Mark: found[0].Mark, Text: fmt.Sprintf("%s has %s: %s", r.Cluster, sum(counts[MarkNo], counts[MarkCaution]), facts)}
	}
	parts := []string{Join(found) + Join(delays), health.String() + Join(r.PairRemarks()) + Join(r.StandbyRemarks()), r.shortPartnerTable()}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "\n")
}

// StandbyRemarks says for each followed source what a failover would lose. What is wrong has findings too.
func (r *Report) StandbyRemarks() (all []Remark) {
	for _, s := range r.Standbys {
		x := Remark{Mark: MarkCaution, Text: s.String()}
		switch {
		case s.Problem != "":
			x.Mark = MarkNo
		case s.Whole():
			x.Mark = MarkYes
		case !s.Follows: // the source may only feed some mirrors
			x.Mark = MarkNote
		}
		all = append(all, x)
	}
	return all
}

// joinedFindings returns the findings, the worst first, and apart from them the delays that explain no finding.
func (r *Report) joinedFindings() (found, delays []Remark) {
	rest := slices.Clone(r.Findings)
	for _, d := range r.Delays {
		explained := take(&rest, func(f Finding) bool { return r.explains(d, f) })
		if len(explained) > 0 {
			d.Mark = markOf(explained[0])
			found = append(found, d.Remark)
		} else if d.Transaction == "" || len(d.Mirrors)+len(d.ConsumerGroups) > 0 { // some jobs keep transactions open, and nobody waits
			delays = append(delays, d.Remark)
		}
	}
	// These are said anew, in the words of partners' terms.
	take(&rest, func(f Finding) bool { return f.Is(finding.GrantEnds, finding.GrantEnded) })
	for _, f := range joinConsequences(joinMirrors(rest)) {
		found = append(found, f.Remark())
	}
	found = slices.Concat(found, r.endRemarks(r.Reminders.Ended), r.endRemarks(r.Reminders.Ends))
	slices.SortStableFunc(found, func(a, b Remark) int { return strings.Compare(b.Mark, a.Mark) }) // MarkNo sorts after MarkCaution
	return found, delays
}

// take removes the findings that match, and returns them.
func take(from *[]Finding, matches func(Finding) bool) (taken []Finding) {
	*from = slices.DeleteFunc(*from, func(f Finding) bool {
		is := matches(f)
		if is {
			taken = append(taken, f)
		}
		return is
	})
	return taken
}

func (r *Report) explains(d Delay, f Finding) bool {
	switch mirrors := f.Found.Names(finding.Mirror); {
	case f.Is(finding.ConsumerBehind):
		return !slices.ContainsFunc(f.Found.Names(finding.ConsumerGroup), func(name string) bool { return !slices.Contains(d.ConsumerGroups, name) })
	case d.Transaction == "":
		return false
	case f.Is(finding.MirrorWaits, finding.MirrorStalled) && len(mirrors) > 0:
		return slices.Contains(d.Mirrors, mirrors[0])
	case f.Is(finding.MirrorWaits): // it counts further ones
		return !slices.ContainsFunc(r.Mirrors, func(m mirrortext.Mirror) bool { return m.Delay != "" && !slices.Contains(d.Mirrors, m.Topic) })
	}
	return f.Is(finding.LongTransaction) && slices.Contains(f.Found.Names(finding.Transaction), d.Transaction)
}

// joinMirrors makes one finding of the mirrors that wait for the same reason.
func joinMirrors(all []Finding) (joined []Finding) {
	at := map[string]int{}
	for _, f := range all {
		reason := f.Found.Reason
		if !f.Is(finding.MirrorWaits, finding.MirrorStalled) || reason == "" {
			joined = append(joined, f)
			continue
		}
		i, known := at[reason]
		if !known {
			at[reason], joined = len(joined), append(joined, f)
			continue
		}
		first := &joined[i]
		first.Found = first.Found.Of(finding.Mirror, f.Found.Names(finding.Mirror)...)
		first.short = fmt.Sprintf("the mirrors %s don't advance: %s", words.Some(first.Found.Names(finding.Mirror)), reason)
	}
	return joined
}

// joinConsequences leaves out findings that follow from others: mirrors without agents, and failed requests to a bucket that refuses.
func joinConsequences(all []Finding) []Finding {
	for _, cause := range slices.Clone(all) {
		switch roles := cause.Found.Names(finding.Role); {
		case cause.Is(finding.BucketSilent, finding.BucketRefuses):
			take(&all, func(f Finding) bool { return f.Is(finding.Requests) && f.About[0] == cause.About[0] })
		case cause.Is(finding.NoAgents), cause.Found.Kind.StartsAgent && slices.Contains(roles, controlpb.RoleMirror):
			var mirrors []string
			for _, f := range take(&all, func(f Finding) bool { return cause.Found.Problem && waitsFor(f, cause.Found.Names(finding.Group)) }) {
				mirrors = append(mirrors, f.Found.Names(finding.Mirror)...)
			}
			if i := slices.IndexFunc(all, func(f Finding) bool { return f.Text == cause.Text }); len(mirrors) > 0 {
				all[i].short = cause.Text + ". Nothing is copied to " + words.Some(mirrors)
			}
		}
	}
	return all
}

// waitsFor reports whether a finding is about mirrors that lack the agents of some groups. Without groups, no agent runs at all.
func waitsFor(f Finding, groups []string) bool {
	rest, lacks := strings.CutPrefix(f.Found.Reason, "no agent of group ")
	group, _, _ := strings.Cut(rest, " ")
	return lacks && f.Is(finding.MirrorWaits, finding.MirrorStalled) && (len(groups) == 0 || slices.Contains(groups, group))
}

// groupBy returns lists of the items with the same key, in the order of their first items.
func groupBy[T any](all []T, key func(T) string) (lists [][]T) {
	at := map[string]int{}
	for _, x := range all {
		k := key(x)
		if _, known := at[k]; !known {
			at[k], lists = len(lists), append(lists, nil)
		}
		lists[at[k]] = append(lists[at[k]], x)
	}
	return lists
}

func appendNew(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// endRemarks describes grants that end soon, or have ended. It joins a partner's topics that one command renews.
func (r *Report) endRemarks(ends []client.GrantEnd) (all []Remark) {
	a := r.Adviser(r.rights)
	staysEnded := func(g client.AccessGrant) bool {
		return reach.Ended(g, a.Now) && ((!g.Prefix && r.missing[g.Topic]) || a.OpensTooMuch(g))
	}
	causes := groupBy(ends, func(e client.GrantEnd) string {
		g := e.Grant
		if _, found := a.termOf(g); !found || e.Renewal != 0 || !a.Rights.Decides(g.Share) {
			return g.Name
		}
		return strings.Join([]string{g.Group, g.Share, g.Access, words.Date(words.Last(g.Until))}, " ")
	})
	for _, same := range causes[:min(len(causes), maxAccessTexts)] {
		g, renewal := same[0].Grant, same[0].Renewal
		var topics, terms []string
		for _, e := range same {
			name, _ := a.termOf(e.Grant)
			topics, terms = appendNew(topics, words.Pattern(e.Grant.Topic, e.Grant.Prefix)), appendNew(terms, name)
		}
		if g.Topic == "" {
			topics = []string{"all of " + g.Share}
		}
		x := Remark{MarkCaution, fmt.Sprintf("%s may %s %s only until %s.", g.Group, words.ShortVerb(g.Access), words.Some(topics), words.LastDay(g.Until)), a.Renew(g)}
		if reach.Ended(g, a.Now) {
			x.Text = fmt.Sprintf("%s can no longer %s %s: its grant expired on %s.", g.Group, words.ShortVerb(g.Access), words.Some(topics), words.LastDay(g.Until))
		}
		switch {
		case staysEnded(g):
			x.Step = a.ByOwner(g.Share, Step{Purpose: "To keep it at that", Command: "isthmus grant delete " + g.Name})
		case renewal != 0:
			x.Step = a.ByOwner(g.Share, Step{Purpose: "To renew it as asked", Command: fmt.Sprint("isthmus request approve ", renewal)})
		case len(same) > 1:
			x.Step = a.renewTopics(g, terms...)
		}
		all = append(all, x)
	}
	if len(causes) > maxAccessTexts {
		text := "More grants expire within 14 days."
		if reach.Ended(ends[0].Grant, a.Now) {
			text = "More grants have expired in the last 14 days."
		}
		all = append(all, Remark{MarkCaution, text, Step{Command: "isthmus grant list"}})
	}
	return all
}
