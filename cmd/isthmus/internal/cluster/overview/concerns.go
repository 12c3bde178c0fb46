package overview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Concern is a finding for which an alarm should notify the cluster's owner: a problem, or a grant or certificate that ends.
type Concern struct {
	Finding

	// Key stays the same while the cause lasts, although ages, counts and reasons change. It has no text that an agent reports.
	Key string
}

// Concerns returns the concerns among the findings of Judge. A finding about several groups or grants gives one concern for each.
//
// It leaves out the trouble of invited groups. Such a group can stop its agents or report any fault, and could otherwise wake the
// owner whenever it likes. A guest's agents are the owner's, so only its budgets are left out, which its clients can use up.
func (r *Report) Concerns(invited func(group string) bool) (all []Concern) {
	alike := map[string]int{}
	for _, f := range r.Findings {
		if f.Severity != Problem && !slices.Contains([]string{KindGrantEnds, KindGrantEnded, KindCertificate}, f.Kind) {
			continue
		}
		if budget := usedUpBudget.FindStringSubmatch(f.Text); budget != nil && r.isGuest(budget[1]) {
			continue
		}
		for _, s := range subjectsOf(f) {
			if s.group != "" && invited(s.group) {
				continue
			}
			key := fmt.Sprint(f.Severity, "/", f.Kind, "/", s.name)
			alike[key]++
			all = append(all, Concern{Finding: f, Key: fmt.Sprint(key, "/", alike[key])})
		}
	}
	return all
}

// subject is one of the things that a finding is about.
type subject struct {
	name  string
	group string // that can cause the finding by itself; empty: none
}

func subjectsOf(f Finding) (all []subject) {
	switch {
	case len(f.About) == 0:
		cause, _, _ := strings.Cut(f.Text, ": ") // quotes of other accounts come after a colon
		return []subject{{name: figures.ReplaceAllString(cause, ""), group: groupOf(f.Text)}}
	case f.Kind == KindShare:
		for _, group := range f.About[1:] {
			all = append(all, subject{name: f.About[0] + "/" + group, group: group})
		}
	case f.Kind == KindNoAgents:
		for _, group := range f.About {
			all = append(all, subject{name: group, group: group})
		}
	default:
		for _, name := range f.About {
			all = append(all, subject{name: name})
		}
	}
	return all
}

// figures finds the counts, durations and times in a text.
var figures = lazyregexp.New(`(^| )\d\S*`)

var usedUpBudget = lazyregexp.New(`^a budget is used up: group "([^"]+)" `)

// groupsOwn match the control plane's findings that a group causes by itself. Each is anchored where only the control plane writes.
var groupsOwn = []lazyregexp.Regexp{
	lazyregexp.New(`^agents of group ([^\s:]+): the certificate `),
	lazyregexp.New(`^\d+ more certificates of agents of group (\S+) `),
	usedUpBudget,
	lazyregexp.New(`^group (\S+) locks out every client: `),
	lazyregexp.New(`^share "[^"]+": an object of group .* \(group (\S+) reports offset \d+ of \S+\)$`), // a worker's finding replaces it, if it is true
}

func groupOf(text string) string {
	for _, pattern := range groupsOwn {
		if parts := pattern.FindStringSubmatch(text); parts != nil {
			return parts[1]
		}
	}
	return ""
}
