package control

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/limit"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Meta identifies the cluster and its incarnation.
func (s *State) Meta() Meta { return s.limits.Meta }

// Limits returns the limits in effect.
func (s *State) Limits() Limits { return s.limits }

// Time returns the state time in Unix milliseconds.
func (s *State) Time() int64 { return s.time }

// Frozen reports whether the clock is frozen. It stays so until a person confirms the leader's clock.
func (s *State) Frozen() bool { return s.frozen }

// Term returns the term of the last leader.
func (s *State) Term() uint64 { return s.term }

func (s *State) TopicByName(name string) (topic.Topic, bool) {
	if name == OffsetsTopic {
		return offsetsTopic(), true
	}
	t, ok := s.topics.Get(name)
	if !ok {
		return topic.Topic{}, false
	}
	return t.topic, true
}

func (s *State) TopicByID(id topic.ID) (topic.Topic, bool) {
	if t := offsetsTopic(); t.ID == id {
		return t, true
	}
	t, ok := s.topicByID[id]
	if !ok {
		return topic.Topic{}, false
	}
	return t.topic, true
}

// EachTopic calls f for every topic, sorted by name, until f returns false. It includes the internal topic.
func (s *State) EachTopic(f func(topic.Topic) bool) { s.Topics()(f) }

// partition finds a partition. It returns nil and true for the internal topic, which has no segments.
func (s *State) partition(p topic.Partition) (*partition, bool) {
	if t, ok := s.topicByID[p.Topic]; ok {
		if p.Index < 0 || int(p.Index) >= len(t.slots) {
			return nil, false
		}
		return s.partitions.At(t.slots[p.Index]), true
	}
	return nil, p.Topic == offsetsTopic().ID && p.Index == 0
}

// missing returns the error code for a partition that does not exist: 3 if its topic exists, else 100.
func (s *State) missing(p topic.Partition) int16 {
	if _, ok := s.TopicByID(p.Topic); ok {
		return kafka.UnknownTopicOrPartition
	}
	return kafka.UnknownTopicID
}

// Ends returns the log start offset and the high watermark.
func (s *State) Ends(p topic.Partition) (logStart, highWatermark topic.Offset, ok bool) {
	x, ok := s.partition(p)
	switch {
	case !ok:
		return 0, 0, false
	case x == nil:
		return 0, topic.Offset(s.nextRecord), true
	}
	return topic.Offset(x.logStart), topic.Offset(x.end), true
}

// Changed returns an event with the current ends of a partition.
func (s *State) Changed(p topic.Partition) (e segment.Event, ok bool) {
	x, ok := s.partition(p)
	switch {
	case !ok:
		return segment.Event{Partition: p, Removed: true}, false
	case x == nil:
		return segment.Event{Partition: p, HighWatermark: topic.Offset(s.nextRecord)}, true
	}
	return x.event(), true
}

// StoredBytes returns the size of a partition's records as they are stored.
func (s *State) StoredBytes(p topic.Partition) (bytes int64, ok bool) {
	x, ok := s.partition(p)
	if x == nil {
		return 0, ok
	}
	return x.bytes, true
}

// MaxPlanLocations is the maximum number of locations in a plan. The caller asks again for more.
const MaxPlanLocations = 4096

// Plan returns the locations of the records from offset on. It stops after the location that reaches
// maxBytes.
func (s *State) Plan(p topic.Partition, offset topic.Offset, maxBytes int64) segment.PartitionPlan {
	return s.PlanSome(p, offset, maxBytes, MaxPlanLocations)
}

// PlanSome is Plan for a number of locations at most, but at least one.
func (s *State) PlanSome(p topic.Partition, offset topic.Offset, maxBytes int64, most int) segment.PartitionPlan {
	x, ok := s.partition(p)
	if !ok {
		return segment.PartitionPlan{Code: s.missing(p), LogStart: topic.NoOffset, HighWatermark: topic.NoOffset, LastStable: topic.NoOffset}
	}
	if x == nil {
		return segment.PartitionPlan{}
	}
	plan := segment.PartitionPlan{
		LogStart: topic.Offset(x.logStart), HighWatermark: topic.Offset(x.end), LastStable: topic.Offset(x.stable()),
	}
	if int64(offset) < x.logStart || int64(offset) >= x.end {
		return plan
	}
	bytes := int64(0)
	for _, e := range x.from(&s.blocks, x.find(&s.blocks, int64(offset))) {
		plan.Locations = append(plan.Locations, s.location(x, e))
		if bytes += int64(e.length); bytes >= maxBytes || len(plan.Locations) >= min(most, MaxPlanLocations) {
			break
		}
	}
	// Not only those from offset on: agents keep the plan for other readers.
	plan.Aborted = s.abortedIn(x, int64(plan.Locations[0].Base), min(int64(plan.Locations[len(plan.Locations)-1].End()), x.stable()))
	return plan
}

// FindOffset finds an offset by time or by special timestamp. For a time it returns the first offset of the
// first entry that has a record at or after it, or the log start if that is later. That offset is never too high;
// the caller finds the exact record in the location In. The entry may have only deleted records that late. Then the
// caller asks again, from the end of the entry on.
func (s *State) FindOffset(q segment.OffsetQuery) segment.OffsetFound {
	x, ok := s.partition(q.Partition)
	found := segment.OffsetFound{Offset: topic.NoOffset, Timestamp: -1}
	if !ok {
		found.Code = s.missing(q.Partition)
		return found
	}
	if x == nil {
		return s.findRecord(q.Timestamp)
	}
	if int64(q.From) > x.logStart && (q.Timestamp >= 0 || q.Timestamp == segment.TimestampMax) {
		later := *x
		later.logStart = int64(q.From)
		x = &later
	}
	var e *extent
	some := false
	switch {
	case q.Timestamp >= 0:
		e, some = x.byTime(&s.blocks, q.Timestamp)
	case q.Timestamp == segment.TimestampMax:
		e, some = x.latest(&s.blocks)
	case q.Timestamp == segment.TimestampLatest && q.ReadCommitted:
		found.Offset = topic.Offset(x.stable())
	case q.Timestamp == segment.TimestampLatest:
		found.Offset = topic.Offset(x.end)
	case q.Timestamp == segment.TimestampEarliest, q.Timestamp == segment.TimestampEarliestLocal:
		found.Offset = topic.Offset(x.logStart)
	case q.Timestamp == segment.TimestampLatestTiered: // there is no tiered storage
	default:
		found.Code = kafka.InvalidRequest
	}
	if some && (!q.ReadCommitted || e.base < x.stable()) {
		l := s.location(x, e)
		found.Offset, found.Timestamp, found.In = topic.Offset(max(e.base, x.logStart)), l.MaxTimestamp, &l
		if q.ReadCommitted {
			found.Until = topic.Offset(x.stable())
		}
	}
	return found
}

// Group finds a stored consumer group.
func (s *State) Group(name string) (Group, bool) {
	g, ok := s.groups.Get(name)
	if !ok {
		return Group{}, false
	}
	return g.export(), true
}

// EachGroup calls f for every stored consumer group, sorted by name, until f returns false.
func (s *State) EachGroup(f func(Group) bool) {
	s.groups.Scan(func(_ string, g *group) bool { return f(g.export()) })
}

func (g *group) export() Group {
	return Group{
		Name: g.name, AgentGroup: g.owner, ProtocolType: g.protocolType, Protocol: g.protocol, Generation: g.generation,
		Leader: g.leader, Members: g.members, Packed: g.packed, Offsets: g.offsets.Len(),
	}
}

// Offset returns the committed offset of a group in a partition.
func (s *State) Offset(group string, p topic.Partition) (CommittedOffset, bool) {
	g, ok := s.groups.Get(group)
	if !ok {
		return CommittedOffset{}, false
	}
	return g.offsets.Get(partitionKey(p))
}

// EachOffset calls f for every offset of a group, sorted by topic id and partition, until f returns false.
func (s *State) EachOffset(group string, f func(topic.Partition, CommittedOffset) bool) {
	if g, ok := s.groups.Get(group); ok {
		g.offsets.Scan(func(k string, o CommittedOffset) bool { return f(partitionOfKey(k), o) })
	}
}

// Session describes an agent's lease.
type Session struct {
	ID      uint64
	Agent   string
	Group   string
	Roles   []string
	Zone    string
	Kafka   string
	Gossip  string
	Peer    string
	Version string
	Level   uint32 // see FeatureLevel
	NodeID  int32
	Started int64 // state time
	// Identity and Binding authenticated the login. Both are empty if the cluster is open.
	Identity string
	Binding  string
	Ended    bool
}

// Caller returns the session's agent as a caller for Allow. It never has Admin, which only a token gives.
func (x *Session) Caller() Caller {
	return Caller{
		Session: x.ID, Agent: x.Agent, Identity: x.Identity, Binding: x.Binding, Group: x.Group, Roles: x.Roles, Open: x.Binding == "",
	}
}

func (s *State) exportSession(x *session) Session {
	return Session{
		ID: x.id, Agent: x.agent, Group: s.names[x.group], Roles: x.roles, Zone: x.zone, Kafka: x.kafka,
		Gossip: x.gossip, Peer: x.peer, Version: x.version, Level: x.level, NodeID: x.node, Started: x.started, Ended: x.ended,
		Identity: x.identity, Binding: x.binding,
	}
}

// Session finds a session that is active or still has stored answers.
func (s *State) Session(id uint64) (Session, bool) {
	x, ok := s.sessions.Get(id)
	if !ok {
		return Session{}, false
	}
	return s.exportSession(x), true
}

// EachSession calls f for every session that is active or still has stored answers, oldest first, until f
// returns false.
func (s *State) EachSession(f func(Session) bool) {
	s.sessions.Scan(func(_ uint64, x *session) bool { return f(s.exportSession(x)) })
}

// MaxSeeds is the maximum number of gossip addresses in an answer. An agent needs only one that works.
const MaxSeeds = 32

// Seeds returns gossip addresses of a group's active agents, latest login first.
func (s *State) Seeds(group string) []string {
	var seeds []string
	w, ok := s.nameIDs[group]
	if !ok {
		return nil
	}
	for _, id := range slices.Backward(s.index.seeds[w][max(0, len(s.index.seeds[w])-MaxSeeds):]) {
		x, _ := s.sessions.Get(id)
		seeds = append(seeds, x.gossip)
	}
	return seeds
}

// HasShare reports whether a share exists.
func (s *State) HasShare(name string) bool { _, ok := s.shares.Get(name); return ok }

// EachShare calls f for every share, sorted by name, until f returns false.
func (s *State) EachShare(f func(name, bucket string) bool) {
	s.shares.Scan(func(name string, sh share) bool { return f(name, sh.pb.GetBucket()) })
}

// EachSegment calls f for every object that the index refers to, with its size, until f returns false.
func (s *State) EachSegment(f func(o segment.Object, size uint32) bool) {
	for i := range s.segments.slab.Len() {
		if g := s.segments.at(uint32(i)); g.used && !f(s.object(g), g.size) {
			return
		}
	}
}

// ObjectList lists the objects of a share that the state knows, part by part, while the state changes.
type ObjectList struct {
	Share string
	slot  int    // the next slot of the segment table
	dead  uint64 // the next key of the deletion queue
}

// Next calls f for the objects of the next part. live means that the index refers to the object. Others wait for
// deletion. An object that becomes garbage meanwhile may come twice. done means that there are no more.
func (l *ObjectList) Next(s *State, f func(o segment.Object, live bool)) (done bool) {
	id, ok := s.nameIDs[l.Share]
	if !ok {
		return true
	}
	for end := min(l.slot+searchPart, s.segments.slab.Len()); l.slot < end; l.slot++ {
		if g := s.segments.at(uint32(l.slot)); g.used && g.share == id {
			f(s.object(g), true)
		}
	}
	if l.slot < s.segments.slab.Len() {
		return false
	}
	n := 0
	s.dead.Ascend(max(l.dead, garbageKey(id, 0)), func(key uint64, o DeadObject) bool {
		if key>>48 != uint64(id) || n == searchPart {
			return false
		}
		f(o.Object, false)
		l.dead = key + 1
		n++
		return true
	})
	return n < searchPart
}

// EachDeadObject calls f for every object that waits for deletion, until f returns false. Those of a share come
// together, oldest first.
func (s *State) EachDeadObject(f func(DeadObject) bool) {
	s.dead.Scan(func(_ uint64, o DeadObject) bool { return f(o) })
}

// NearlyFull describes the limits that are used to more than nine tenths. It covers only those whose Kafka
// error has no text.
func (s *State) NearlyFull() []string {
	var near []string
	for _, x := range []struct {
		used, most int
		option     limit.Option
		what       string
	}{
		{int(s.entries + s.reserved()), s.limits.MaxIndexEntries, limit.IndexEntries, "the index has %d entries"},
		{s.segments.used, s.limits.MaxSegments, limit.Segments, "%d segments hold records"},
		{s.producers.Len(), s.limits.MaxProducers, limit.Producers, "%d idempotent producers are remembered"},
		{s.open.Len(), s.limits.MaxTransactionalIDs, limit.TransactionalIDs, "%d transactional ids have an open transaction"},
		{s.offsets, s.limits.MaxOffsets, limit.Offsets, "%d offsets of consumer groups are committed"},
	} {
		if x.used > x.most/10*9 {
			near = append(near, limit.Over(x.option, int64(x.most), x.what, x.used))
		}
	}
	return near
}

type Stats struct {
	Topics, Partitions, Segments, DeadObjects int
	IndexEntries, LiveBytes                   int64
	Producers, ProducerIDs                    int
	Sessions, Groups, Offsets                 int
	Tasks                                     int // that workers have
	Transactional, OpenTransactions           int // transactional ids, and those with an open transaction
}

// Stats returns the sizes of the state. Deleted topics don't count, but their index entries and bytes do until they are freed.
func (s *State) Stats() Stats {
	return Stats{
		Topics: s.topics.Len(), Partitions: s.partitions.Len() - s.deletedCount, Segments: s.segments.used, DeadObjects: s.dead.Len(),
		IndexEntries: s.entries, LiveBytes: s.liveBytes,
		Producers: s.producers.Len(), ProducerIDs: s.producerIDs.Len(),
		Sessions: s.live, Groups: s.groups.Len(), Offsets: s.offsets, Tasks: s.tasks.Len(),
		Transactional: s.transactionals.Len(), OpenTransactions: s.open.Len(),
	}
}
