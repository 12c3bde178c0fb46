package mirrors

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Somebody reads this during an outage. So its length doesn't depend on the number of mirrors, and what is in order isn't said.
const (
	linesOfAKind = 3
	longestCause = 160
)

// Title names the mirrors.
func (f *Failover) Title() string {
	return words.CountOf(int64(len(f.Mirrors)), "mirror") + " of " + f.Source
}

// String says what the failover loses, and what may keep clients from going on.
func (f *Failover) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Failover of %s: %s\n", f.Title(), words.Some(f.names(func(Failing) bool { return true })))
	for _, kind := range []struct {
		label string
		lines []string
	}{
		{"source", f.contact()},
		{"lost", append(f.lost(), f.unmirrored()...)},
		{"stopped", f.stopped()},
		{"gap", f.gap()},
		{"consumers", f.consumers()},
		{"schemas", f.schemas()},
		{"retention", lineIf(f.Retention.Notable(), "%s", f.Retention)},
		{"producers", f.producers()},
		{"partners", f.partners()},
		{"left alone", lineIf(len(f.LeftAlone) > 0, "still read-only afterwards: %s", words.Some(f.LeftAlone))},
		{"rights", lineIf(f.Lacks != "", "you can't fail over: that needs %s", f.Lacks)},
	} {
		for _, line := range kind.lines {
			fmt.Fprintf(&b, "  %-10s  %s\n", kind.label, printable.Line(line))
			kind.label = ""
		}
	}
	return b.String()
}

func lineIf(due bool, format string, args ...any) []string {
	if !due {
		return nil
	}
	return []string{fmt.Sprintf(format, args...)}
}

func fewLines(all []string) []string {
	if more := len(all) - linesOfAKind; more > 0 {
		return append(all[:linesOfAKind:linesOfAKind], fmt.Sprintf("and %s more (--output json has all)", humanize.Comma(int64(more))))
	}
	return all
}

func brief(cause string) string {
	if runes := []rune(cause); len(runes) > longestCause {
		return string(runes[:longestCause]) + "…"
	}
	return cause
}

func (f *Failover) contact() []string {
	text := "it is unknown when " + f.Source + " was last seen"
	switch {
	case f.Answers():
		return []string{fmt.Sprintf("%s answered %s ago, so isthmus mirror promote would lose nothing", f.Source, mirrortext.Span(*f.AnsweredMsAgo))}
	case f.AnsweredMsAgo != nil:
		text = fmt.Sprintf("%s was last seen %s ago", f.Source, mirrortext.Span(*f.AnsweredMsAgo))
	}
	// The cause may be here, such as an agent that doesn't run. The source then still takes records.
	if i := slices.IndexFunc(f.Mirrors, func(m Failing) bool { return m.Fault != "" }); i >= 0 {
		return []string{text, brief(f.Mirrors[i].Fault)}
	}
	return []string{text}
}

func (f *Failover) lost() (lines []string) {
	lag, behind := int64(-1), int64(0)
	for _, m := range f.Mirrors {
		if behind += m.Behind; m.LagMs != nil {
			lag = max(lag, *m.LagMs, m.SeenMsAgo)
		}
	}
	if lag >= 0 {
		since := f.At.Add(-time.Duration(lag) * time.Millisecond).Format("2 Jan 15:04:05 UTC")
		lines = append(lines, fmt.Sprintf("any records that %s received after about %s (%s ago)", f.Source, since, mirrortext.Span(lag)))
	}
	if unknown := f.names(func(m Failing) bool { return m.LagMs == nil && m.State == mirrortext.Following }); len(unknown) > 0 {
		lines = append(lines, "the newest records of "+words.Some(unknown)+", whose lag is unknown")
	}
	if behind > 0 {
		lines = append(lines, fmt.Sprintf("at least %s, in %s", words.CountOf(behind, "offset"), words.Some(f.names(func(m Failing) bool { return m.Behind > 0 }))))
	}
	holes := f.names(func(m Failing) bool { return m.Missed > 0 })
	return append(lines, lineIf(len(holes) > 0, "older records of %s that were gone before they were copied", words.Some(holes))...)
}

func (f *Failover) unmirrored() []string {
	var names []string
	unknown := false
	for _, s := range f.Followed {
		names, unknown = append(names, s.Unmirrored...), unknown || s.TopicsUnknown
	}
	if len(names) > 0 {
		return []string{"whole topics that have no mirror: " + words.Some(sorted(names))}
	}
	return lineIf(unknown, "any new topics that have no mirror yet")
}

func (f *Failover) stopped() (lines []string) {
	for _, m := range f.Mirrors {
		if m.State == mirrortext.Stopped {
			lines = append(lines, fmt.Sprintf("%s has copied nothing since %s: %s", m.Topic, words.Minute(m.Ended), brief(m.Reason)))
		}
	}
	forever := f.names(func(m Failing) bool { return m.State == mirrortext.Stopped && m.KeepsForever })
	return append(fewLines(lines), lineIf(len(forever) > 0, "no retention is left in %s (isthmus topic alter sets one)", words.Some(forever))...)
}

func (f *Failover) gap() []string {
	if f.Skip != nil {
		return append([]string{fmt.Sprintf("each partition skips %s after its source's last known end", words.CountOf(*f.Skip, "offset"))},
			lineIf(*f.Skip < f.estimate, "the estimate is up to %s: with less, jobs such as Flink's may miss new records", humanize.Comma(f.estimate))...)
	}
	widest := slices.MaxFunc(f.Mirrors, func(a, b Failing) int { return cmp.Compare(a.WidestGap, b.WidestGap) })
	if widest.WidestGap <= mirroring.MinSkip {
		return []string{fmt.Sprintf("each partition skips %s", words.CountOf(mirroring.MinSkip, "offset"))}
	}
	return []string{fmt.Sprintf("each partition skips %s to %s, the most in %s", humanize.Comma(mirroring.MinSkip), words.CountOf(widest.WidestGap, "offset"), widest.Topic)}
}

func (f *Failover) consumers() (lines []string) {
	var copied, unbound, local, faults []string
	for _, g := range f.Consumers {
		if g.Unbound {
			unbound = append(unbound, g.Name)
		}
		if g.Unread != nil {
			g.Name += " (lag " + humanize.Comma(*g.Unread) + ")"
		}
		copied = append(copied, g.Name)
	}
	oldest, aged, follows := int64(0), true, map[string]bool{}
	for _, s := range f.Followed {
		if follows[s.Group] = s.Follows; s.OffsetsMsAgo != nil {
			oldest = max(oldest, *s.OffsetsMsAgo)
		}
		aged, local = aged && (s.OffsetsMsAgo != nil || !s.Follows), append(local, s.LocalGroups...)
		if s.OffsetsFault != "" && (f.Answers() || s.OffsetsMsAgo == nil) { // otherwise the age says that the source is gone
			faults = append(faults, "not all are copied: "+brief(s.OffsetsFault))
		}
	}
	unfollowed := f.names(func(m Failing) bool { return !follows[m.Group] })
	switch {
	case f.unseenGroup != "":
		return []string{"only members of group " + f.unseenGroup + " can see whose offsets are copied"}
	case len(unfollowed) == len(f.Mirrors):
		return []string{"no offsets are followed, so they start where auto.offset.reset says"}
	case len(copied) == 0:
		lines = []string{"no offsets were copied, so they start where auto.offset.reset says"}
	case aged:
		lines = []string{fmt.Sprintf("continue from offsets copied %s ago: %s", mirrortext.Span(oldest), words.Some(copied))}
	default:
		lines = []string{"continue from copied offsets of unknown age: " + words.Some(copied)}
	}
	return slices.Concat(lines, fewLines(sorted(faults)),
		lineIf(len(local) > 0, "not copied, because they have members or their own offsets here: %s", words.Some(sorted(local))),
		lineIf(len(unfollowed) > 0, "no offsets are followed in %s", words.Some(unfollowed)),
		lineIf(len(unbound) > 0, "no reader's binding allows the name %s (isthmus binding alter --id-prefixes)", words.Some(unbound)))
}

func (f *Failover) schemas() []string {
	var ids []string
	for _, m := range f.Mirrors {
		ids = append(ids, m.MissingSchemas...)
	}
	lacking := f.names(func(m Failing) bool { return len(m.MissingSchemas) > 0 })
	return lineIf(len(ids) > 0, "records in %s need schemas that never arrived: %s", words.Some(lacking), words.Some(sorted(ids)))
}

func (f *Failover) producers() []string {
	if f.unseenShare != "" {
		return []string{"only owners of share " + f.unseenShare + " can see which producers and partners have access"}
	}
	closed := f.names(func(m Failing) bool { return len(m.Writers) == 0 })
	return append(lineIf(len(closed) > 0, "no producers have a grant for %s (isthmus grant create --access write)", words.Some(closed)), fewLines(f.Obstacles)...)
}

func (f *Failover) partners() []string {
	var groups []string
	for _, m := range f.Mirrors {
		groups = append(groups, m.Partners...)
	}
	return lineIf(len(groups) > 0, "have access here, even if you revoked it at %s: %s (isthmus access)", f.Source, words.Some(sorted(groups)))
}
