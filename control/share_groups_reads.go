package control

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ShareGroup describes a share group.
type ShareGroup struct {
	Name       string
	AgentGroup string // the agent group whose budgets pay for the share group; may be empty
	Epoch      int32
	Members    int
}

func (g *shareGroup) export() ShareGroup {
	return ShareGroup{Name: g.name, AgentGroup: g.owner, Epoch: g.epoch, Members: g.members.Len()}
}

// ShareGroup finds a share group.
func (s *State) ShareGroup(name string) (ShareGroup, bool) {
	g, ok := s.shareGroups.byName.Get(name)
	if !ok {
		return ShareGroup{}, false
	}
	return g.export(), true
}

// IsShareGroup reports whether a share group has the name. If so, no consumer group can have that name.
func (s *State) IsShareGroup(name string) bool {
	_, ok := s.shareGroups.byName.Get(name)
	return ok
}

// ShareGroups yields the share groups, sorted by name.
func (s *State) ShareGroups() iter.Seq[ShareGroup] {
	return func(yield func(ShareGroup) bool) {
		for _, g := range base.Each(&s.shareGroups.byName, "") {
			if !yield(g.export()) {
				return
			}
		}
	}
}

// ShareGroupMembers returns the members of a share group, sorted by id.
func (s *State) ShareGroupMembers(name string) []*ShareGroupMember {
	g, ok := s.shareGroups.byName.Get(name)
	if !ok {
		return nil
	}
	return g.members.Values()
}

// QueueProgress says how far a share group has got in a partition.
type QueueProgress struct {
	Start topic.Offset // the share group has finished with all records before this offset; -1: no member has fetched yet
	Lag   int64        // how many offsets the share group hasn't finished with; -1: no member has fetched yet
}

// Queue returns the progress of a share group in a partition that exists.
func (s *State) Queue(name string, at topic.Partition) (_ QueueProgress, ok bool) {
	none := QueueProgress{Start: noStart, Lag: -1}
	g, ok := s.shareGroups.byName.Get(name)
	p, _ := s.partition(at)
	if !ok || p == nil {
		return none, false
	}
	q, ok := g.queues.Get(partitionKey(at))
	if !ok || q.Start == noStart {
		return none, ok
	}
	return QueueProgress{Start: topic.Offset(max(q.Start, p.logStart)), Lag: q.Lag(p.logStart, p.shownEnd())}, true
}

// Queues yields the progress of a share group in the partitions that exist, sorted by topic id and index.
func (s *State) Queues(name string) iter.Seq2[topic.Partition, QueueProgress] {
	return func(yield func(topic.Partition, QueueProgress) bool) {
		g, ok := s.shareGroups.byName.Get(name)
		if !ok {
			return
		}
		for key := range base.Each(&g.queues, "") {
			at := partitionOfKey(key)
			if progress, ok := s.Queue(name, at); ok && !yield(at, progress) {
				return
			}
		}
	}
}

// ShareGroupSizes counts the share groups and the records that they have in flight.
func (s *State) ShareGroupSizes() (groups, inFlight int) {
	return s.shareGroups.byName.Len(), s.shareGroups.total
}
