package control

import "github.com/isthmusdata/isthmus/control/base"

// A share's owner can invite any number of groups. If each group had a default budget, together they would fill the cluster. So the groups
// that the owners of one share have invited share a pool. The pool is a quarter of each limit, like the default budget of a single group.
// Each group may use half of the pool, so that it can't starve the others. If an operator sets a budget for a group, the group leaves the
// pool for that limit.

const poolsPart, pooledGroupsPart = 4, 8

// add adds n to a group's usage of a budget, and to the usage of the group's pool.
func (u *usage) add(b budget, n int64) {
	u.of[b] += n
	if pool := u.pools[b]; pool != nil {
		pool.of[b] += n
	}
}

// assignPool puts a group that a share's owner has invited into that share's pool. Call it when the inviting share or a budget changes.
func (s *State) assignPool(group string) {
	sponsor := s.access.Sponsor(group)
	if sponsor == "" && s.budgets.usage[group] == nil {
		return
	}
	u := s.budgets.of(group)
	g := s.access.Group(group)
	for b := range budgetKinds {
		used := u.of[b]
		u.add(b, -used)
		if u.pools[b] = nil; sponsor != "" && s.setBudget(g, b) == nil {
			u.pools[b] = s.budgets.poolOf(sponsor)
		}
		u.add(b, used)
	}
}

func (s *State) assignPools() {
	for _, group := range s.access.GroupsWithID() {
		s.assignPool(group)
	}
}

func (bs *budgets) poolOf(share string) *usage {
	if bs.pools[share] == nil {
		bs.pools[share] = &usage{}
	}
	return bs.pools[share]
}

// poolFor returns the share whose pool a group uses for a budget, or "" if the group uses no pool for that budget.
func (s *State) poolFor(group string, b budget) string {
	if u := s.budgets.usage[group]; u == nil || u.pools[b] == nil {
		return ""
	}
	return s.access.Sponsor(group)
}

// roomInPool returns how much is left of a resource that has no budget of its own, but that the groups of a pool share. The pool is the one
// that the given group uses for budget b. used has each group's usage of the resource, and size is the amount for the whole pool. For a
// group without a pool, the result is unlimited.
func (s *State) roomInPool(group string, b budget, used base.Counts, size int) int64 {
	u := s.budgets.usage[group]
	if u == nil || u.pools[b] == nil {
		return unlimited
	}
	for other, n := range used {
		if o := s.budgets.usage[other]; o != nil && o.pools[b] == u.pools[b] {
			size -= n
		}
	}
	return int64(size)
}

// poolFloorKey returns the key in budgets.floors under which the minimum size of a pool is stored. If group isn't empty, the key is for the
// minimum size of that group's part of the pool. These keys never collide with the results of floorKey.
func poolFloorKey(b budget, share, group string) string {
	return "pool/" + floorKey(b, base.UseKey(group, share))
}

// dropFloorsOf forgets the minimum sizes of a group's budgets and of its part of a share's pool. An empty group means the pool itself.
func (bs *budgets) dropFloorsOf(group, share string) {
	for b := range budgetKinds {
		bs.floors.Delete(floorKey(b, group))
		bs.floors.Delete(poolFloorKey(b, share, group))
	}
	bs.floors.Delete(timeoutFloorKey(group))
}

// beginPools puts the invited groups of an upgraded cluster into pools. Each group and each pool may grow to twice its current usage.
func (s *State) beginPools() {
	s.assignPools()
	for group, u := range s.budgets.usage {
		for b := range budgetKinds {
			if pool, sponsor := u.pools[b], s.access.Sponsor(group); pool != nil {
				s.budgets.raiseFloor(poolFloorKey(b, sponsor, group), 2*u.of[b])
				s.budgets.raiseFloor(poolFloorKey(b, sponsor, ""), 2*pool.of[b])
			}
		}
	}
}

// pooledBudget returns the budget of a group in a pool. That is the group's part of the pool, or less if the pool has too little left.
func (s *State) pooledBudget(group string, u *usage, b budget) int64 {
	limit, sponsor := int64(s.limitOf(b)), s.access.Sponsor(group)
	ofGroup, _ := s.budgets.floors.Get(poolFloorKey(b, sponsor, group))
	return min(max(limit/pooledGroupsPart, ofGroup, 1), u.of[b]+max(s.leftOfPool(group, b), 0))
}

// leftOfPool returns how much of a budget is left in a group's pool. The result can be negative after a limit was lowered. It is unlimited
// for a group without a pool.
func (s *State) leftOfPool(group string, b budget) int64 {
	u := s.budgets.usage[group]
	if u == nil || u.pools[b] == nil {
		return unlimited
	}
	return s.poolSize(s.access.Sponsor(group), b) - u.pools[b].of[b]
}

func (s *State) poolSize(share string, b budget) int64 {
	floor, _ := s.budgets.floors.Get(poolFloorKey(b, share, ""))
	return max(int64(s.limitOf(b))/poolsPart, floor, 1)
}
