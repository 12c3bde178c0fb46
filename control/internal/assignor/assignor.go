// Package assignor divides the partitions of a consumer group among its members, as the server-side assignors of Kafka's consumer
// protocol do. It is pure, and its results don't depend on the order of a map.
//
// Every partition that a member may read goes to exactly one member that may read it.
//
//   - Uniform gives all members the same number of partitions, as far as their subscriptions allow, and moves few.
//   - Range gives each member a run of partitions of each topic. Members with equal subscriptions get the same partitions of topics
//     of equal size, which joins need.
package assignor

import (
	"bytes"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Names of the assignors, as clients set them in group.remote.assignor.
const (
	Uniform = "uniform"
	Range   = "range"
)

// Group is the input of an assignor.
type Group struct {
	Partitions    map[topic.ID]int32
	Subscriptions [][]topic.ID // each without duplicates
	Members       []Member     // Range assigns in this order
}

// Member is a member of a Group.
type Member struct {
	Subscription int               // index in Group.Subscriptions
	Former       []topic.Partition // its last assignment. No two members have the same partition
}

// Assign returns the sorted partitions of each member. work estimates the effort, in steps of less than a microsecond.
func Assign(name string, g Group) (assigned [][]topic.Partition, work int) {
	a := newAssignment(g)
	if name == Range {
		a.byRange()
	} else {
		a.uniformly()
	}
	for _, partitions := range a.of {
		slices.SortFunc(partitions, topic.Partition.Compare)
		a.work += len(partitions)
	}
	return a.of, a.work
}

// assignment is a result in the making.
type assignment struct {
	Group
	pools   []*pool
	poolOf  map[topic.ID]*pool
	members [][]int // by subscription, ascending
	of      [][]topic.Partition
	work    int
}

// pool is a set of topics that the same members read. Most groups have a single pool.
type pool struct {
	subscriptions []int // ascending
	topics        []topic.ID
	partitions    int
	readers       int
	shares        []share // of Uniform, by member
}

func newAssignment(g Group) *assignment {
	a := &assignment{
		Group: g, poolOf: map[topic.ID]*pool{}, members: make([][]int, len(g.Subscriptions)), of: make([][]topic.Partition, len(g.Members)),
		work: len(g.Members),
	}
	for i, m := range g.Members {
		a.members[m.Subscription] = append(a.members[m.Subscription], i)
	}
	readBy := map[topic.ID][]int{}
	for s, topics := range g.Subscriptions {
		if len(a.members[s]) == 0 {
			continue
		}
		for _, id := range topics {
			readBy[id] = append(readBy[id], s)
		}
		a.work += len(topics)
	}
	pools := map[string]*pool{}
	var key []byte
	for _, id := range slices.SortedFunc(maps.Keys(readBy), func(x, y topic.ID) int { return bytes.Compare(x[:], y[:]) }) {
		key = key[:0]
		for _, s := range readBy[id] {
			key = append(key, byte(s), byte(s>>8), byte(s>>16), byte(s>>24))
		}
		p := pools[string(key)]
		if p == nil {
			p = &pool{subscriptions: readBy[id]}
			for _, s := range p.subscriptions {
				p.readers += len(a.members[s])
			}
			pools[string(key)], a.pools = p, append(a.pools, p)
		}
		p.topics, p.partitions = append(p.topics, id), p.partitions+int(g.Partitions[id])
		a.poolOf[id] = p
	}
	return a
}

// firstReaders returns up to n of the members that read a pool, ascending.
func (a *assignment) firstReaders(p *pool, n int) []int {
	var all []int
	for _, s := range p.subscriptions {
		all = append(all, a.members[s][:min(n, len(a.members[s]))]...)
	}
	slices.Sort(all)
	a.work += len(all)
	return all[:min(n, len(all))]
}

func (a *assignment) byRange() {
	for _, p := range a.pools {
		readers := a.firstReaders(p, p.partitions) // later ones get nothing
		for _, id := range p.topics {
			n, next := int(a.Partitions[id]), int32(0)
			for i, m := range readers[:min(n, len(readers))] {
				run := n / p.readers
				if i < n%p.readers {
					run++
				}
				for range run {
					a.of[m] = append(a.of[m], topic.Partition{Topic: id, Index: next})
					next++
				}
			}
		}
	}
}
