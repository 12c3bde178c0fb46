package control

import "github.com/isthmusdata/isthmus/control/internal/base"

// An owner can invite any number of groups. If each had a default budget, together they would fill the cluster. So the groups that the
// owners of one share have invited share a pool: a quarter of each limit, like one group of an operator. Each of them may use half of the
// pool, so that no single one starves the others. A budget that an operator sets takes the group out of the pool, for that limit.

const poolsPart, pooledGroupsPart = 4, 8

// add changes a group's usage, and that of its pool.
func (u *usage) add(b budget, n int64) {
	u.of[b] += n
	if pool := u.pools[b]; pool != nil {
		pool.of[b] += n
	}
}

// assignPool is called after the sponsor or the budgets of a group have changed.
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
		if u.pools[b] = nil; sponsor != "" && budgetKindOf[b].set(g) == nil {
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

// poolFor returns the share whose pool a budget of a group counts against, or "".
func (s *State) poolFor(group string, b budget) string {
	if u := s.budgets.usage[group]; u == nil || u.pools[b] == nil {
		return ""
	}
	return s.access.Sponsor(group)
}

// roomInPool returns how much the pool of a group has left of something that is counted apart from the budgets, but shared like the budget
// b. It is unlimited for a group without a pool.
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

// poolFloorKey is the key of the floor of a pool or, with a group, of the group's part. It equals no floorKey.
func poolFloorKey(b budget, share, group string) string {
	return "pool/" + floorKey(b, base.UseKey(group, share))
}

// dropFloorsOf removes the floors of a group, which may be in the pool of a share. Without a group, it removes those of the pool.
func (bs *budgets) dropFloorsOf(group, share string) {
	for b := range budgetKinds {
		bs.floors.Delete(floorKey(b, group))
		bs.floors.Delete(poolFloorKey(b, share, group))
	}
	bs.floors.Delete(timeoutFloorKey(group))
}

// beginPools puts the invited groups of an upgraded cluster into pools. Each may grow to twice its usage.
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

// pooledBudget returns the budget of a group in a pool: its part, or less if the pool has no room for that.
func (s *State) pooledBudget(group string, u *usage, b budget) int64 {
	limit, sponsor := int64(budgetKindOf[b].limit(&s.limits)), s.access.Sponsor(group)
	ofGroup, _ := s.budgets.floors.Get(poolFloorKey(b, sponsor, group))
	return min(max(limit/pooledGroupsPart, ofGroup, 1), u.of[b]+max(s.leftOfPool(group, b), 0))
}

// leftOfPool returns what is left of a budget in the pool of a group. That is negative after a limit was lowered, and unlimited without a pool.
func (s *State) leftOfPool(group string, b budget) int64 {
	u := s.budgets.usage[group]
	if u == nil || u.pools[b] == nil {
		return unlimited
	}
	ofPool, _ := s.budgets.floors.Get(poolFloorKey(b, s.access.Sponsor(group), ""))
	return max(int64(budgetKindOf[b].limit(&s.limits))/poolsPart, ofPool, 1) - u.pools[b].of[b]
}
