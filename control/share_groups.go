package control

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// shareGroupTable holds Kafka's share groups (KIP-932), with their members and queues. A queue is a share group's state in one partition.
// Share groups use the same namespace, limits and budgets as consumer groups. Each queue, each member and each topic that a member
// subscribes to counts as one committed offset.
type shareGroupTable struct {
	byName cow.Map[string, *shareGroup]

	// These fields are derived from byName.
	offsets  int                       // how many partitions, members and subscribed topics the share groups have; each counts as an offset
	inFlight base.Counts               // how many records are in flight, by agent group
	total    int                       // how many records are in flight in all share groups
	byTopic  cow.Map[string, struct{}] // which share groups have state in which topics. A key is a topic id and a share group's name

	// State owns the budgets and the timers. These are references to them.
	budgets  *budgets
	schedule cow.Sorted[base.Timer]
}

type shareGroup struct {
	gen     uint64
	name    string
	owner   string // the agent group whose budgets pay for the share group; empty: an operator has created it
	epoch   int32  // rises whenever an assignment may change
	members cow.Map[string, *ShareGroupMember]
	queues  cow.Map[string, shareQueue] // the share group's state in each partition, keyed by partitionKey
	opened  cow.Map[string, int32]      // by topic id: the share group has state for at least this many of the first partitions

	// These fields are derived from members and queues.
	readers cow.Map[string, []int32] // by topic id: the epoch at which each member that reads it joined, ascending. The slices are immutable
	offsets int
}

// shareQueue is a share group's state in one partition. Its start offset may not be known yet.
type shareQueue struct {
	queue.Queue
	startTime int64 // while the start offset is unknown: the timestamp from which the share group will read; 0: not chosen yet
}

// noStart is a share group's start offset in a partition from which no member has fetched yet.
const noStart = -1

// mut returns a share group for writing. If a snapshot may use the share group, mut replaces it with a copy.
func (st *shareGroupTable) mut(g *shareGroup, gen uint64) *shareGroup {
	if g.gen == gen {
		return g
	}
	c := &shareGroup{
		gen: gen, name: g.name, owner: g.owner, epoch: g.epoch, offsets: g.offsets,
		members: *g.members.Copy(), queues: *g.queues.Copy(), opened: *g.opened.Copy(), readers: *g.readers.Copy(),
	}
	st.byName.Set(g.name, c)
	return c
}

// changeShareGroup applies a ShareGroupCommand.
func (s *State) changeShareGroup(c *controlpb.ShareGroupCommand, r *Result) {
	if s.rules < base.ShareGroupRules {
		r.setStatus(base.Refuse(kafka.UnsupportedVersion, "a share group %s", base.NeedsUpgrade))
		return
	}
	switch op := c.GetOp().(type) {
	case *controlpb.ShareGroupCommand_Join:
		r.setStatus(s.joinShareGroup(c.GetGroup(), c.GetAgentGroup(), op.Join))
		return
	case *controlpb.ShareGroupCommand_ResetStarts:
		s.resetStarts(c.GetGroup(), c.GetAgentGroup(), op.ResetStarts.GetStarts(), r)
		return
	}
	g, ok := s.shareGroups.byName.Get(c.GetGroup())
	if !ok {
		r.setStatus(s.noShareGroup(c.GetGroup()))
		return
	}
	g = s.shareGroups.mut(g, s.gen)
	switch op := c.GetOp().(type) {
	case *controlpb.ShareGroupCommand_Leave:
		r.Code = s.shareGroups.leave(g, op.Leave)
	case *controlpb.ShareGroupCommand_Call:
		r.Queues = s.callQueues(g, op.Call, func(key string, _ int, q shareQueue) { s.shareGroups.setQueue(g, key, q) })
	case *controlpb.ShareGroupCommand_DeleteStarts:
		s.deleteStarts(g, op.DeleteStarts.GetTopicIds(), r)
	case *controlpb.ShareGroupCommand_Delete:
		r.setStatus(s.shareGroups.remove(g))
	default:
		r.Code = kafka.InvalidRequest
	}
}

func (s *State) noShareGroup(name string) base.Status {
	if _, ok := s.groups.byName.Get(name); ok {
		return base.Refuse(kafka.GroupIDNotFound, "Group %s is not a share group.", name)
	}
	return base.Refuse(kafka.GroupIDNotFound, "Group %s not found.", name)
}

// openShareGroup returns a share group that may be modified, and creates it if necessary. It refuses if the limits have no room for the
// share group, or for the given number of additional offsets.
func (s *State) openShareGroup(name, agentGroup string, more int) (*shareGroup, base.Status) {
	g, exists := s.shareGroups.byName.Get(name)
	owner := agentGroup
	if exists && g.owner != "" {
		owner = g.owner
	}
	switch _, taken := s.groups.byName.Get(name); {
	case taken:
		return nil, s.noShareGroup(name)
	case name == "" || len(name) > base.MaxGroupName:
		return nil, base.Refuse(kafka.InvalidGroupID, "the name of a share group has %d bytes: it may have 1 to %d", len(name), base.MaxGroupName)
	case !exists && s.allGroups() >= s.limits.MaxGroups:
		return nil, base.OverLimit(kafka.GroupMaxSizeReached, limittext.Groups, s.limits.MaxGroups, "there are %d consumer groups", s.allGroups())
	case !exists && !s.hasRoom(owner, consumerGroupsBudget, 1):
		return nil, s.overBudget(kafka.GroupMaxSizeReached, owner, consumerGroupsBudget)
	case more > 0 && s.allOffsets()+more > s.limits.MaxOffsets:
		return nil, base.OverLimit(kafka.GroupMaxSizeReached, limittext.Offsets, s.limits.MaxOffsets, "%d offsets of consumer groups are committed, and the share group needs %d", s.allOffsets(), more)
	case more > 0 && agentGroup != "" && !s.hasRoomForOffsets(owner, int64(more)):
		return nil, s.overBudget(kafka.GroupMaxSizeReached, owner, offsetsBudget)
	case more > 0 && agentGroup != "":
		s.makeRoomForOffsets(owner, int64(more))
	}
	if !exists {
		return s.shareGroups.add(name, owner, s.gen), base.Status{}
	}
	g = s.shareGroups.mut(g, s.gen)
	if g.owner != owner {
		s.shareGroups.adopt(g, owner)
	}
	return g, base.Status{}
}

// allGroups returns the number of consumer groups and share groups, which both count against MaxGroups.
func (s *State) allGroups() int { return s.groups.byName.Len() + s.shareGroups.byName.Len() }

func (st *shareGroupTable) add(name, owner string, gen uint64) *shareGroup {
	g := &shareGroup{gen: gen, name: name, owner: owner}
	st.byName.Set(name, g)
	st.budgets.of(owner).add(consumerGroupsBudget, 1)
	return g
}

// adopt charges a share group that an operator has created to the budgets of the agent group that now uses it.
func (st *shareGroupTable) adopt(g *shareGroup, owner string) {
	from, to := st.budgets.of(g.owner), st.budgets.of(owner)
	from.add(consumerGroupsBudget, -1)
	to.add(consumerGroupsBudget, 1)
	from.add(offsetsBudget, -int64(g.offsets))
	to.add(offsetsBudget, int64(g.offsets))
	g.queues.Scan(func(_ string, q shareQueue) bool {
		st.inFlight.Add(g.owner, -int(q.InFlight()))
		st.inFlight.Add(owner, int(q.InFlight()))
		return true
	})
	g.owner = owner
}

func (st *shareGroupTable) chargeOffsets(g *shareGroup, n int) {
	g.offsets += n
	st.offsets += n
	st.budgets.of(g.owner).add(offsetsBudget, int64(n))
}

var errShareGroupHasMembers = base.Status{Code: kafka.NonEmptyGroup, Reason: "The group is not empty."}

func (st *shareGroupTable) remove(g *shareGroup) base.Status {
	if g.members.Len() > 0 {
		return errShareGroupHasMembers
	}
	st.clear(g)
	return base.Status{}
}

// clear removes a share group's state in all partitions. If the share group has no members, clear removes the share group too.
func (st *shareGroupTable) clear(g *shareGroup) {
	for _, key := range slices.CompactFunc(g.queues.Keys(), func(a, b string) bool { return a[:idBytes] == b[:idBytes] }) {
		st.dropTopic(g, partitionOfKey(key).Topic)
	}
	if g.members.Len() == 0 {
		st.byName.Delete(g.name)
		st.budgets.of(g.owner).add(consumerGroupsBudget, -1)
	}
}

// setQueue adds or replaces a share group's state in one partition.
func (st *shareGroupTable) setQueue(g *shareGroup, key string, q shareQueue) {
	if old, replaced := g.queues.Set(key, q); replaced {
		st.untrack(g, key, &old)
	} else {
		st.chargeOffsets(g, 1)
		st.byTopic.Set(key[:idBytes]+g.name, struct{}{})
	}
	st.countInFlight(g, int(q.InFlight()))
	if at := q.Expiry(); at != queue.Never {
		st.schedule.Set(lockTimer(at, g, key))
	}
}

func (st *shareGroupTable) untrack(g *shareGroup, key string, q *shareQueue) {
	st.countInFlight(g, -int(q.InFlight()))
	if at := q.Expiry(); at != queue.Never {
		st.schedule.Delete(lockTimer(at, g, key))
	}
}

func (st *shareGroupTable) countInFlight(g *shareGroup, n int) {
	st.inFlight.Add(g.owner, n)
	st.total += n
}

func lockTimer(at int64, g *shareGroup, key string) base.Timer {
	return base.Timer{At: at, Kind: base.TimerLock, Name: key + g.name}
}

// scheduleLocks sets the timers at which the record locks of all share groups expire.
func (st *shareGroupTable) scheduleLocks() {
	st.byName.Scan(func(_ string, g *shareGroup) bool {
		g.queues.Scan(func(key string, q shareQueue) bool {
			if at := q.Expiry(); at != queue.Never {
				st.schedule.Set(lockTimer(at, g, key))
			}
			return true
		})
		return true
	})
}

// expireLocks releases a share group's records in one partition whose locks have expired. It returns a measure of the work done, because
// one command may do only so much for expired timers.
func (s *State) expireLocks(t base.Timer) (work int) {
	key, name := t.Name[:partitionBytes], t.Name[partitionBytes:]
	g, _ := s.shareGroups.byName.Get(name)
	q, _ := g.queues.Get(key)
	work = 1 + len(q.Spans)/16
	q.Expire(s.clock.StateTime, queueRules(s.GroupConfig(name)))
	s.shareGroups.setQueue(s.shareGroups.mut(g, s.gen), key, q)
	return work
}

// dropTopic removes a share group's state in the partitions of a topic, and reports whether there was any.
func (st *shareGroupTable) dropTopic(g *shareGroup, id topic.ID) bool {
	prefix := string(id[:])
	var keys []string
	g.queues.Ascend(prefix, func(key string, _ shareQueue) bool {
		if key[:idBytes] != prefix {
			return false
		}
		keys = append(keys, key)
		return true
	})
	for _, key := range keys {
		q, _ := g.queues.Delete(key)
		st.untrack(g, key, &q)
	}
	st.chargeOffsets(g, -len(keys))
	g.opened.Delete(prefix)
	st.byTopic.Delete(prefix + g.name)
	return len(keys) > 0
}

// dropQueuesOf removes the state of all share groups in a purged topic. Until the purge, a deleted topic may be restored with that state.
func (s *State) dropQueuesOf(id topic.ID) {
	var names []string
	s.shareGroups.byTopic.Ascend(string(id[:]), func(key string, _ struct{}) bool {
		if key[:idBytes] != string(id[:]) {
			return false
		}
		names = append(names, key[idBytes:])
		return true
	})
	for _, name := range names {
		g, _ := s.shareGroups.byName.Get(name)
		s.shareGroups.dropTopic(s.shareGroups.mut(g, s.gen), id)
	}
}

// resetStarts sets new start offsets for a share group, which must have no members. Result.Codes has an error code for each partition.
func (s *State) resetStarts(name, agentGroup string, starts []*controlpb.ShareGroupStart, r *Result) {
	g, exists := s.shareGroups.byName.Get(name)
	if exists && g.members.Len() > 0 {
		r.setStatus(errShareGroupHasMembers)
		return
	}
	codes, keys, more := make([]int16, len(starts)), make([]string, len(starts)), 0
	for i, x := range starts {
		id, _ := topicID(x.GetTopicId())
		at := topic.Partition{Topic: id, Index: x.GetPartition()}
		keys[i] = partitionKey(at)
		switch p, _ := s.partition(at); {
		case p == nil:
			codes[i] = kafka.UnknownTopicOrPartition
		case x.GetOffset() < noStart || x.GetOffset() > queue.MaxOffset:
			codes[i] = kafka.InvalidRequest
		case !exists || !g.hasQueue(keys[i]):
			more++
		}
	}
	g, why := s.openShareGroup(name, agentGroup, more)
	if r.setStatus(why); why.Code != 0 {
		return
	}
	for i, x := range starts {
		if codes[i] == 0 {
			s.shareGroups.setQueue(g, keys[i], shareQueue{Queue: queue.Queue{Start: x.GetOffset()}})
		}
	}
	r.Codes = codes
}

func (g *shareGroup) hasQueue(key string) bool {
	_, ok := g.queues.Get(key)
	return ok
}

// deleteStarts removes a share group's state in some topics. The share group must have no members. Result.Codes has a code for each topic.
func (s *State) deleteStarts(g *shareGroup, ids [][]byte, r *Result) {
	if g.members.Len() > 0 {
		r.setStatus(errShareGroupHasMembers)
		return
	}
	r.Codes = make([]int16, len(ids))
	for i, b := range ids {
		if id, ok := topicID(b); !ok || !s.shareGroups.dropTopic(g, id) {
			r.Codes[i] = kafka.UnknownTopicOrPartition
		}
	}
}
