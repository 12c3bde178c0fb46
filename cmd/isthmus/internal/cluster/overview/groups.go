package overview

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
)

// judgeEmptyGroups finds the groups whose agents have all stopped. The latest get findings of their own, so that a new outage doesn't
// disappear among old ones.
func (r *Report) judgeEmptyGroups() {
	var latest, rest []string
	granted := r.grantedGroups()
	for _, group := range r.empty {
		if r.isGuest(group) && !granted[group] { // judgeGuests has advised to stop them
			continue
		}
		if slices.Contains(r.Reach().Suspension.GetGroups(), group) { // its agents may well run, and the control plane reports why they wait
			continue
		}
		if _, lately := r.stopped[group]; lately {
			latest = append(latest, group)
		} else if !slices.Contains(r.unstarted, group) {
			rest = append(rest, group)
		}
	}
	slices.SortStableFunc(latest, func(a, b string) int { return cmp.Compare(r.stopped[a], r.stopped[b]) })
	own := min(len(latest), maxListed)
	for _, group := range latest[:own] {
		text := fmt.Sprintf("group %s has no agents, so clients can't connect there: the last one left %s ago", group, Duration(r.stopped[group]))
		r.add(Problem, KindNoAgents, text, r.startHelp(group), group)
	}
	switch rest = slices.Concat(latest[own:], rest); len(rest) {
	case 0:
	case 1:
		r.add(Problem, KindNoAgents, fmt.Sprintf("group %s has no agents, so clients can't connect there", rest[0]), r.startHelp(rest[0]), rest...)
	default:
		text := fmt.Sprintf("%s groups have no agents, so clients can't connect there: %s", humanize.Comma(int64(len(rest))), words.Some(rest))
		r.add(Problem, KindNoAgents, text, r.startHelp(rest[0]), rest...)
	}
}

// unstartedNotes names the groups whose agents have never started. Nothing has stopped there, and often only another account can start them.
func (r *Report) unstartedNotes() []Remark {
	groups := slices.DeleteFunc(slices.Clone(r.unstarted), func(group string) bool { return r.joining(group) || r.isGuest(group) })
	switch len(groups) {
	case 0:
		return nil
	case 1:
		return []Remark{note(fmt.Sprintf("group %s has not started an agent yet", groups[0]), r.startHelp(groups[0]))}
	}
	return []Remark{note(fmt.Sprintf("%s groups have not started an agent yet (%s)", humanize.Comma(int64(len(groups))), words.Some(groups)), r.startHelp(groups[0]))}
}
