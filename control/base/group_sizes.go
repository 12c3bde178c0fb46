package base

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// GroupSizes counts something for each agent group, and finds the groups that have the most of it.
type GroupSizes struct {
	Most   cow.Sorted[GroupSize] // the largest first, then by name
	Number Counts
}

// GroupSize is the number of one group.
type GroupSize struct {
	Number int
	Group  string
}

// NewGroupSizes returns sizes without any group.
func NewGroupSizes() GroupSizes {
	return GroupSizes{
		Most: cow.NewSorted(func(a, b GroupSize) bool {
			return cmp.Or(cmp.Compare(b.Number, a.Number), cmp.Compare(a.Group, b.Group)) < 0
		}),
		Number: Counts{},
	}
}

// Count changes the number of a group.
func (x *GroupSizes) Count(group string, change int) {
	x.Most.Delete(GroupSize{x.Number[group], group})
	if x.Number.Add(group, change); x.Number[group] != 0 {
		x.Most.Set(GroupSize{x.Number[group], group})
	}
}
