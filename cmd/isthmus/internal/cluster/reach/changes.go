package reach

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Change says that somebody gains or loses an access.
type Change struct {
	Who    string `json:"who"`
	Change string `json:"change"` // gains or loses
	Access string `json:"access"`
}

// The values of Change.Change.
const Gains, Loses = "gains", "loses"

func (c Change) String() string { return fmt.Sprintf("%s %s: %s", c.Who, c.Change, c.Access) }

// Sorted sorts changes, and drops those that are repeated.
func Sorted(all []Change) []Change {
	slices.SortFunc(all, func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.Who, b.Who), cmp.Compare(a.Change, b.Change), cmp.Compare(a.Access, b.Access))
	})
	return slices.Compact(all)
}

// Changes returns who gains or loses access. What another grant also gives is no gain and no loss, so a new name changes nothing.
func Changes(before, after *Map) []Change { return comparison{}.changes(before, after) }

// BriefChanges is Changes for a person who has just made them. It says each once, with days and without ARNs, and leaves out what the
// owner's own groups need to fill a new mirror.
func BriefChanges(before, after *Map) []Change { return comparison{brief: true}.changes(before, after) }

// comparison finds and words the changes between two maps.
type comparison struct{ brief bool }

func (c comparison) changes(before, after *Map) []Change {
	all := slices.Concat(c.grantsBeyond(after, before, Gains), c.grantsBeyond(before, after, Loses), c.atBucket(before, after))
	groups := map[string]bool{}
	for _, x := range all {
		groups[strings.TrimPrefix(x.Who, "group ")] = true
	}
	return Sorted(slices.Concat(all, c.mirrorsBeyond(after, before, Gains, groups), c.mirrorsBeyond(before, after, Loses, groups)))
}

func changeOf(group, change, format string, args ...any) Change {
	return Change{"group " + group, change, fmt.Sprintf(format, args...)}
}

func (c comparison) time(at time.Time) string {
	if c.brief {
		return words.LastDay(at)
	}
	return words.End(at)
}

func (c comparison) until(end time.Time) string {
	if end.IsZero() {
		return ""
	}
	return " until " + c.time(end)
}

// grantsBeyond returns what the grants of a map give, and no single one of the others does.
func (c comparison) grantsBeyond(m, others *Map, change string) (all []Change) {
	for _, g := range m.Grants {
		if Ended(g, m.Now) || (c.brief && change == Gains && m.servesNewMirror(others, g)) {
			continue
		}
		if g.CopyOf != "" && others.lacksOriginal(g) { // which says it for all its copies
			continue
		}
		if _, found := others.Longest(g); g.Create && !found {
			what := words.Topics(g.Share, g.Topic, g.Prefix)
			if g.Share == controlpb.AllShares {
				what = "topics in " + what
			}
			all = append(all, changeOf(g.Group, change, "create %s", what))
		}
		g.Create = false
		switch other, found := others.Longest(g); {
		case !found:
			var part string
			if x, _ := m.Mirror(g.Topic); c.brief && x.Filter != nil && g.Access == controlpb.RoleFetch && !g.Prefix {
				part = " (" + x.Filter.Short() + ")"
			}
			all = append(all, changeOf(g.Group, change, "%s%s%s", Allows(g), c.until(g.Until), part))
		case EndsBefore(other.Until, g.Until):
			all = append(all, changeOf(g.Group, change, "%s from %s%s", Allows(g), c.time(other.Until), cmp.Or(c.until(g.Until), " on")))
		}
	}
	return all
}

// lacksOriginal reports whether no grant for all shares gives as much as the one that a copy follows.
func (m *Map) lacksOriginal(g client.AccessGrant) bool {
	g.Share = controlpb.AllShares
	other, found := m.Longest(g)
	return !found || EndsBefore(other.Until, g.Until)
}

// servesNewMirror reports whether a grant lets a group fill or maintain a mirror that was not there before. That shows the group no
// records but those that it copies, or whose source it could read already.
func (m *Map) servesNewMirror(before *Map, g client.AccessGrant) bool {
	if g.Access != controlpb.RoleJobs {
		_, existed := before.mirrors[g.Topic]
		return !existed && !g.Prefix && m.copier(g.Topic) == g.Group
	}
	if slices.ContainsFunc(before.Shares, func(s client.Share) bool { return s.Name == g.Share }) { // it may have other topics
		return false
	}
	return slices.ContainsFunc(m.Mirrors, func(x mirrortext.Mirror) bool {
		return x.Share == g.Share && (x.Group == g.Group || before.hasSource(g.Group, x))
	})
}

// mirrorsBeyond returns the readers of a map's mirrors who have no way to them in the other map. Of a mirror that both maps have, it
// looks only at the groups whose access has changed.
func (c comparison) mirrorsBeyond(m, other *Map, change string, changed map[string]bool) (all []Change) {
	for _, x := range m.Mirrors {
		_, exists := other.mirrors[x.Topic]
		groups := changed
		if !exists && x.State == mirrortext.Promoted { // the watch of its source has ended, and the topic stays
			continue
		} else if !exists {
			groups = map[string]bool{"": true}
		}
		for group := range groups {
			for _, w := range m.readers(group, x.Share, x.Topic) {
				if x.Source == "" || w.Group == x.Group || (exists && len(other.readers(w.Group, x.Share, x.Topic)) > 0) {
					continue
				}
				switch {
				case !c.brief:
					all = append(all, changeOf(w.Group, change, "get %s in the mirror %s: %s", x.Source, x.Topic, x.Filter))
				case !m.grantBeyond(other, w.Group, x) && !(w.Maintains && other.hasSource(w.Group, x)):
					all = append(all, changeOf(w.Group, change, "get %s in the mirror %s: %s", x.Source, x.Topic, x.Filter.Short()))
				}
			}
		}
	}
	return all
}

func (m *Map) hasSource(group string, x mirrortext.Mirror) bool {
	_, atBucket := m.AtBucket(group, x.SourceShare)
	_, granted := m.Longest(client.AccessGrant{Group: group, Share: x.SourceShare, Access: controlpb.RoleFetch, Topic: x.Source})
	return atBucket || granted
}

// grantBeyond reports whether a group has a grant for just this mirror, and none in the other map. That is a change of its own.
func (m *Map) grantBeyond(other *Map, group string, x mirrortext.Mirror) bool {
	asked := client.AccessGrant{Group: group, Share: x.Share, Access: controlpb.RoleFetch, Topic: x.Topic}
	_, inBoth := other.Longest(asked)
	return !inBoth && len(m.grants[useOf(asked)][scopeOf(asked)]) > 0
}

// atBucket returns the shares that groups get whole although their grants name less, and the roles that were closed.
func (c comparison) atBucket(before, after *Map) (all []Change) {
	for share, groups := range after.users {
		for group := range groups {
			_, had := before.AtBucket(group, share)
			w, has := after.AtBucket(group, share)
			_, whole := after.Longest(client.AccessGrant{Group: group, Share: share, Access: controlpb.RoleFetch})
			_, maintains := after.last[use{group: group, share: share, access: controlpb.RoleJobs}]
			if has && !had && !whole && !maintains {
				all = append(all, changeOf(group, Gains, "read all topics of %s at the bucket, because %s", share, w.Reason()))
			}
		}
	}
	for u, r := range after.roles {
		was, is := before.closed[u], after.closed[u]
		switch change := map[bool]string{true: Gains, false: Loses}[was]; {
		case was == is:
		case c.brief:
			all = append(all, changeOf(u.group, change, "its %s role at the bucket of %s", topic.AccessWord(u.access), u.share))
		default:
			all = append(all, changeOf(u.group, change, "use the bucket of %s for %s, as %s", u.share, u.access, r.ARN))
		}
	}
	return all
}

// LeftoverRoles returns the roles that still open the bucket although their groups have no valid grant for that.
func (m *Map) LeftoverRoles() (all []Way) {
	for u := range m.roles {
		if m.outlasts(u) {
			all = append(all, m.way(Bucket, u, "", client.AccessGrant{}))
		}
	}
	slices.SortFunc(all, func(a, b Way) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Share, b.Share), cmp.Compare(a.Role, b.Role))
	})
	return all
}

// Leftovers describes the LeftoverRoles.
func (m *Map) Leftovers() (all []string) {
	for _, w := range m.LeftoverRoles() {
		all = append(all, w.Advice())
	}
	slices.Sort(all)
	return all
}
