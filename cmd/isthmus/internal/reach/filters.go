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
	// Unchecked means that it is unknown which of the source's filters are void. Only Source is set.
	Unchecked bool `json:"unchecked,omitempty"`
}

func (v Void) String() string {
	if v.Unchecked {
		return fmt.Sprintf("not all filters of %s and the other topics of its share were checked, because their mirrors have too many readers: some may be void", v.Source)
	}
	gets := "more of"
	if len(v.Way.Filters) == 0 {
		gets = "all of"
	}
	if v.Way.Obstacle == NoRole { // the command that warns may be about to create the role
		v.Way.Obstacle = ""
	}
	return fmt.Sprintf("the filter of mirror %s is void for group %s, which gets %s %s %s", v.Mirror, v.Way.Group, gets, v.Source, v.Way)
}

// Intended reports whether an owner has granted a second filtered mirror, which is a way to share two parts of a topic.
func (v Void) Intended() bool { return len(v.Way.Filters) > 0 && v.Way.By != Bucket }

// stepsOfShare limits the search for void filters of one share's topics, so that no owner can make an operator's commands slow. A step
// is a reader of a mirror, or a comparison of two ways.
const stepsOfShare = 100_000

// voidSearch finds void filters.
type voidSearch struct {
	*Map
	steps map[string]int // by the share of the source
	rules map[*mirrortext.Filter]*filter.Rules
	found []Void
}

// Voids returns the void filters, sorted by source and group. A filter is not meant for the group that copies its mirror.
func (m *Map) Voids() []Void {
	s := &voidSearch{Map: m, steps: map[string]int{}, rules: map[*mirrortext.Filter]*filter.Rules{}}
	for _, source := range slices.Sorted(maps.Keys(m.copies)) {
		share := m.copies[source][0].SourceShare
		if m.mirrors[source].Source != "" || s.steps[share] > stepsOfShare { // the ways to a mirror's own source include those to the mirror
			continue
		}
		if readers, filtered := m.below(source); filtered {
			s.steps[share] += readers + len(m.users[share])
			s.search(share, source)
		}
	}
	return s.found
}

// below counts the readers of a topic's mirrors, also of those in a chain, and reports whether any mirror has a filter.
func (m *Map) below(source string) (readers int, filtered bool) {
	for _, x := range m.copies[source] {
		more, filters := m.below(x.Topic)
		readers, filtered = readers+more+len(m.users[x.Share])+len(x.Readers), filtered || filters || x.Filter != nil
	}
	return readers, filtered
}

func (s *voidSearch) search(share, source string) {
	byGroup := map[string][]Way{}
	if s.steps[share] <= stepsOfShare {
		for _, w := range Besides(s.Ways("", share, source)) {
			byGroup[w.Group] = append(byGroup[w.Group], w)
		}
	}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		ways := byGroup[group]
		if s.needsNoGrant(share) { // then the group need not be among the share's users
			ways = append(ways, s.direct(group, share, source)[0])
		}
		s.compare(share, source, ways)
	}
	if s.steps[share] > stepsOfShare {
		s.found = append(s.found, Void{Source: source, Unchecked: true})
	}
}

// compare finds void filters among the ways of one group. It names each filter and each wider way at least once, but not every pair.
func (s *voidSearch) compare(share, source string, ways []Way) {
	meant := slices.DeleteFunc(slices.Clone(ways), func(w Way) bool { return len(w.Filters) == 0 || w.By == Bucket || s.mirrors[w.Topic].Group == w.Group })
	// A closed role is no way around a filter, so the command that opens the role is the one that must ask.
	ways = slices.DeleteFunc(ways, func(w Way) bool { return w.Obstacle == Closed })
	slices.SortStableFunc(ways, func(a, b Way) int { return cmp.Compare(len(a.Filters), len(b.Filters)) }) // the widest first
	known := map[[3]string]bool{}
	voids := func(limit, other Way) (done bool) {
		if s.steps[share]++; s.steps[share] > stepsOfShare {
			return true
		}
		if slices.ContainsFunc(other.Filters, func(f *mirrortext.Filter) bool { return s.within(f, limit.Filters[len(limit.Filters)-1]) }) {
			return false
		}
		if key := [3]string{limit.Topic, other.Topic, other.By}; !known[key] {
			known[key], s.found = true, append(s.found, Void{Mirror: limit.Topic, Source: source, Way: other})
		}
		return true
	}
	for _, limit := range meant {
		for _, other := range ways {
			if voids(limit, other) {
				break
			}
		}
	}
	for _, other := range ways {
		for _, limit := range meant {
			if voids(limit, other) {
				break
			}
		}
	}
}

// within is the opposite of Widens, and parses each filter once.
func (s *voidSearch) within(f, limit *mirrortext.Filter) bool {
	for _, x := range []*mirrortext.Filter{f, limit} {
		if _, parsed := s.rules[x]; !parsed {
			rules, err := filter.Parse(x.Proto())
			if err != nil { // a filter of a later version can't be compared, and so counts as wider
				rules = nil
			}
			s.rules[x] = rules
		}
	}
	return f == limit || (s.rules[limit] != nil && s.rules[f].Within(s.rules[limit]) == nil)
}

// NewVoids returns the filters that a change makes void, or void in another way.
func NewVoids(before, after *Map) []Void {
	key := func(v Void) [5]string { return [5]string{v.Source, v.Mirror, v.Way.Group, v.Way.Topic, v.Way.By} }
	known := map[[5]string]bool{}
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
