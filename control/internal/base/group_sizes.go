package control

import (
	"cmp"

	"github.com/tidwall/btree"
)

// groupSizes counts something for each agent group, and finds the groups that have the most of it.
type groupSizes struct {
	most   *btree.BTreeG[groupSize] // the largest first, then by name
	number counts
}

type groupSize struct {
	number int
	group  string
}

func newGroupSizes() groupSizes {
	return groupSizes{
		most: btree.NewBTreeGOptions(func(a, b groupSize) bool {
			return cmp.Or(cmp.Compare(b.number, a.number), cmp.Compare(a.group, b.group)) < 0
		}, btree.Options{NoLocks: true}),
		number: counts{},
	}
}

func (x *groupSizes) count(group string, change int) {
	x.most.Delete(groupSize{x.number[group], group})
	if x.number.add(group, change); x.number[group] != 0 {
		x.most.Set(groupSize{x.number[group], group})
	}
}
