package reach

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Void is a filter that a reader of its mirror can get around.
type Void struct {
	Mirror string `json:"mirror"`
	Source string `json:"source"` // the first topic that the records come from
	Way    Way    `json:"way"`    // by which the reader gets more
}

func (v Void) String() string {
	gets := "more of"
	if v.Way.Obstacle == NoRole { // the command that warns may be about to create the role
		v.Way.Obstacle = ""
	}
	if len(v.Way.Filters) == 0 {
		gets = "all of"
	}
	return fmt.Sprintf("the filter of mirror %s is void for group %s, which gets %s %s %s", v.Mirror, v.Way.Group, gets, v.Source, v.Way)
}

// Intended reports whether an owner has granted a second filtered mirror, which is a way to share two parts of a topic.
func (v Void) Intended() bool { return len(v.Way.Filters) > 0 && v.Way.By != Bucket }

// Voids returns the void filters, sorted by source and group. A filter is not meant for the group that copies its mirror.
func (m *Map) Voids() (all []Void) {
	for _, source := range slices.Sorted(maps.Keys(m.copies)) {
		if m.mirrors[source].Source != "" {
			continue // the ways to its own source include these
		}
		byGroup := map[string][]Way{}
		for _, w := range Besides(m.Ways("", m.copies[source][0].SourceShare, source)) {
			byGroup[w.Group] = append(byGroup[w.Group], w)
		}
		for _, group := range slices.Sorted(maps.Keys(byGroup)) {
			all = append(all, m.voidsOf(source, byGroup[group])...)
		}
	}
	return all
}

// voidsOf compares the ways of one group to the records of a source. A closed role is no way around a filter, so the command that opens the
// role is the one that must ask.
func (m *Map) voidsOf(source string, ways []Way) (all []Void) {
	if share := m.copies[source][0].SourceShare; m.needsNoGrant(share) { // then the group need not be among the share's users
		ways = append(ways, m.direct(ways[0].Group, share, source)[0])
	}
	found := map[[3]string]bool{}
	for _, meant := range ways {
		if len(meant.Filters) == 0 || meant.By == Bucket || m.mirrors[meant.Topic].Group == meant.Group {
			continue
		}
		limit := meant.Filters[len(meant.Filters)-1]
		within := func(f *mirrortext.Filter) bool { return f == limit || Widens(limit.Proto(), f.Proto()) == nil }
		for _, other := range ways {
			if key := [3]string{meant.Topic, other.Topic, other.By}; !found[key] && other.Obstacle != Closed && !slices.ContainsFunc(other.Filters, within) {
				found[key], all = true, append(all, Void{meant.Topic, source, other})
			}
		}
	}
	return all
}

// NewVoids returns the filters that a change makes void, or void in another way.
func NewVoids(before, after *Map) []Void {
	key := func(v Void) [4]string { return [4]string{v.Mirror, v.Way.Group, v.Way.Topic, v.Way.By} }
	known := map[[4]string]bool{}
	for _, v := range before.Voids() {
		known[key(v)] = true
	}
	return slices.DeleteFunc(after.Voids(), func(v Void) bool { return known[key(v)] })
}

// Widens says how a filter tells readers more than another one did, or may. It is nil if it doesn't.
func Widens(was, next *mirrorpb.Filter) error {
	if was == nil {
		return nil
	}
	limit, wasErr := filter.Parse(was)
	rules, err := filter.Parse(next)
	if err = cmp.Or(err, wasErr); err != nil {
		return fmt.Errorf("it can't be compared: %w", err)
	}
	return rules.Within(limit)
}
