package assignor

import (
	"cmp"
	"slices"
	"sort"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Uniform first decides how many partitions of each pool a member gets, and then which ones. So no partition moves back and forth
// while the numbers settle.

// share is a member's part of a pool.
type share struct {
	member int
	kept   []topic.Partition // of its former ones
	count  int               // how many it gets
}

// These limits bound the time of an assignment for a group with thousands of different subscriptions. Its result may then be less even.
const (
	maxShares = 200_000 // of all pools together. Each pool beyond that is divided among a part of its readers
	maxRounds = 20
)

func (a *assignment) uniformly() {
	// Pools with few readers have the least choice, so they are divided first.
	slices.SortStableFunc(a.pools, func(x, y *pool) int { return cmp.Compare(x.readers, y.readers) })
	room := maxShares
	for i, p := range a.pools {
		for _, m := range a.candidates(p, i, room) {
			p.shares = append(p.shares, share{member: m})
		}
		room -= len(p.shares)
	}
	load := a.keepFormer()
	for round, changed := 0, true; changed && round < maxRounds; round++ {
		changed = false
		for _, p := range a.pools {
			changed = p.level(load) || changed
			a.work += len(p.shares)
		}
	}
	for _, p := range a.pools {
		a.deal(p)
	}
}

// candidates returns the members among which a pool is divided: all its readers if there is room for them.
func (a *assignment) candidates(p *pool, number, room int) []int {
	if p.readers <= room {
		return a.firstReaders(p, p.readers)
	}
	members := a.members[p.subscriptions[number%len(p.subscriptions)]]
	some := make([]int, min(p.partitions, len(members)))
	for i := range some {
		some[i] = members[(number+i)%len(members)]
	}
	slices.Sort(some)
	return some
}

// keepFormer leaves members the partitions that they may still read, and returns how many each has.
func (a *assignment) keepFormer() (load []int) {
	load = make([]int, len(a.Members))
	for i, m := range a.Members {
		for _, x := range m.Former {
			p := a.poolOf[x.Topic]
			if p == nil || x.Index < 0 || x.Index >= a.Partitions[x.Topic] {
				continue
			}
			if at, reads := slices.BinarySearchFunc(p.shares, i, func(s share, i int) int { return cmp.Compare(s.member, i) }); reads {
				s := &p.shares[at]
				s.kept, s.count = append(s.kept, x), s.count+1
				load[i]++
			}
		}
	}
	return load
}

// level divides a pool so that the loads of its readers are as even as their other pools allow. It reports whether a number changed.
func (p *pool) level(load []int) (changed bool) {
	most := 0
	for _, s := range p.shares {
		load[s.member] -= s.count
		most = max(most, load[s.member])
	}
	// needed is how many partitions raise all readers to a load.
	needed := func(level int) (n int) {
		for _, s := range p.shares {
			n += max(level-load[s.member], 0)
		}
		return n
	}
	level := sort.Search(most+p.partitions, func(level int) bool { return needed(level+1) > p.partitions })
	// Some readers get one more. Those that have it already come first.
	left, having := p.partitions-needed(level), 0
	for _, s := range p.shares {
		if n := level - load[s.member]; n >= 0 && s.count > n {
			having++
		}
	}
	others := max(left-having, 0)
	having = left - others
	for i := range p.shares {
		s := &p.shares[i]
		n := level - load[s.member]
		switch {
		case n < 0:
			n = 0
		case s.count > n && having > 0:
			n, having = n+1, having-1
		case s.count <= n && others > 0:
			n, others = n+1, others-1
		}
		changed = changed || n != s.count
		s.count = n
		load[s.member] += n
	}
	return changed
}

// deal hands out the partitions of a pool. It spreads the partitions of each topic, because some topics are busier than others.
func (a *assignment) deal(p *pool) {
	first, n := make(map[topic.ID]int, len(p.topics)), 0
	for _, id := range p.topics {
		first[id] = n
		n += int(a.Partitions[id])
	}
	taken := make([]bool, n)
	var short []*share
	for i := range p.shares {
		s := &p.shares[i]
		if len(s.kept) > s.count {
			slices.SortStableFunc(s.kept, func(x, y topic.Partition) int { return cmp.Compare(x.Index, y.Index) })
			s.kept = s.kept[:s.count]
		}
		for _, x := range s.kept {
			taken[first[x.Topic]+int(x.Index)] = true
		}
		a.of[s.member] = append(a.of[s.member], s.kept...)
		if s.count -= len(s.kept); s.count > 0 {
			short = append(short, s)
		}
	}
	for _, id := range p.topics {
		for index := range a.Partitions[id] {
			if taken[first[id]+int(index)] {
				continue
			}
			s := short[0]
			a.of[s.member], short = append(a.of[s.member], topic.Partition{Topic: id, Index: index}), short[1:]
			if s.count--; s.count > 0 {
				short = append(short, s)
			}
		}
	}
}
