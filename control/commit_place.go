package control

import (
	"math"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// placement assigns offsets to the rows of one segment.
//
// Rows are sorted by partition. Adjacent rows of a partition become one index entry, up to MaxExtentBytes.
// A refused row leaves a hole in the bytes and therefore splits the entry, but offsets stay dense.
type placement struct {
	secret      segment.Secret
	state       *State
	commit      *controlpb.CommitRequest
	session     *session
	binding     *access.Binding // the session's binding; nil if the agent was admitted because the cluster had no bindings
	incarnation uint32          // the incarnation in which the segment was stored
	share       uint16
	group       uint16
	size        uint32
	segmentSlot uint32 // valid once a row is placed
	placed      bool
	events      []segment.Event

	// The group's usage, and its budgets for index entries and segments. usage is nil if no budgets apply.
	usage                   *usage
	maxEntries, maxSegments int64

	// notes lists the schemas that the rows' records use, or is nil if they use none. schemas is the group's view of the schema registry.
	notes   *registry.Notes
	schemas registry.View

	mirrored mirrorRows // what the commit says about rows of mirrors; see mirrors_rows.go

	// The last topic that was checked, and whether the caller may write to it. Rows of a topic are
	// adjacent.
	lastTopic   *topicEntry
	lastGranted bool
	recoveries  []string // of late records into that topic; see late_recover.go

	// The partition whose rows are being placed.
	partition     topic.Partition
	started       bool
	code          int16 // the error code for every row of the partition; 0: rows may be placed
	partitionSlot uint32
	topic         *topicEntry
	log           *partition
	pending       extent // placed rows that are not an index entry yet; pending.records is 0 if there are none
	locations     []segment.Location
	wasEmpty      bool      // the partition had no index entries before this commit
	run           *producer // the producer of the previous row, if that row took the fast path placeNext; otherwise nil
}

// useBudgets makes the group's budgets apply to the rows.
func (pl *placement) useBudgets() {
	s, group := pl.state, pl.state.names.ByID[pl.group]
	pl.usage, pl.maxEntries, pl.maxSegments = s.budgets.usageOf(pl.group), s.budgetOf(group, entriesBudget), s.budgetOf(group, segmentsBudget)
}

func (pl *placement) place(rows []segment.Row) []segment.Answer {
	answers := make([]segment.Answer, len(rows))
	pl.events = make([]segment.Event, 0, segment.Partitions(rows))
	for i := range rows {
		if i%prefetchRows == 0 {
			pl.state.prefetch(rows[i:min(i+prefetchRows, len(rows))])
		}
		r := &rows[i]
		if !pl.started || r.Partition != pl.partition {
			pl.finishPartition()
			pl.startPartition(r.Partition)
		}
		if a, decided := pl.answerMirrored(i, r); decided {
			answers[i] = a
		} else if pl.log == nil || (pl.fitsRecovery(r) && pl.schemasFit(i)) {
			answers[i] = pl.answerRow(r, pl.room())
		} else if answers[i] = pl.answerRow(r, 0); answers[i].Code == kafka.NotEnoughReplicas {
			// The topic doesn't accept the row. answerRow ran with no room, so it placed nothing, but a duplicate still got its offset.
			answers[i].Code = kafka.PolicyViolation
		}
	}
	pl.finishPartition()
	pl.leaveHoles(rows, answers)
	pl.queueUnused()
	return answers
}

// startPartition checks whether the rows of a partition may be placed.
func (pl *placement) startPartition(at topic.Partition) {
	s := pl.state
	pl.partition, pl.started, pl.code, pl.log, pl.locations, pl.run = at, true, 0, nil, nil, nil
	t := pl.lastTopic
	if t == nil || t.topic.ID != at.Topic {
		t = s.topics.byID[at.Topic]
	}
	switch {
	case at.Topic == offsetsTopicID():
		pl.code = kafka.InvalidTopicException
		return
	case t == nil || int(at.Index) >= len(t.slots):
		pl.code = kafka.UnknownTopicOrPartition
		return
	}
	if t != pl.lastTopic {
		pl.lastTopic = t
		pl.lastGranted = t.topic.Share == pl.commit.GetShare() && s.mayPlace(pl.session, pl.binding, t, s.clock.Now())
		pl.recoveries = s.late.byTarget[t.topic.ID]
		pl.startMirror(t)
	}
	if !pl.lastGranted {
		pl.code = kafka.TopicAuthorizationFailed
		return
	}
	pl.partitionSlot, pl.topic = t.slots[at.Index], t
	pl.log = s.index.partitions.Mut(pl.partitionSlot)
	pl.wasEmpty = pl.log.entries == 0
}

// mayPlace decides whether a session may write to a topic, as Allow does, but faster. A test checks that both give the same answer.
func (s *State) mayPlace(x *session, b *access.Binding, t *topicEntry, now int64) bool {
	if s.access.NeedsNoGrant(t.topic.Share) {
		return true
	}
	bindingAllows := b == nil || b.Covers(t.topic.Share)
	return bindingAllows && s.mayProduce(t, x.group, now)
}

// grantCacheSlots is the number of groups whose right to produce is cached per topic.
const grantCacheSlots = 4

// cachedGrant caches until when a group may produce to a topic. So commits look up grants once for each version of the access config, and
// not for each batch. Only Apply uses the cache, because concurrent readers would race on it.
type cachedGrant struct {
	version uint64 // the version of the access config for which until is valid
	group   uint16 // the group's number in base.Names
	until   int64  // when the group's last grant to produce ends, by the state's clock; 0: the group may not produce
}

// mayProduce reports whether a grant allows the group to produce to a topic at time now.
func (s *State) mayProduce(t *topicEntry, group uint16, now int64) bool {
	slot := &t.grantCache[int(group)%grantCacheSlots]
	if version := s.AccessVersion(); slot.version != version || slot.group != group {
		*slot = cachedGrant{version: version, group: group, until: s.access.ProduceUntil(s.names.ByID[group], t.topic.Share, t.topic.Name)}
	}
	return now < slot.until
}

// answerRow places a row, or refuses it. If the index has no room, it places nothing, but still recognizes duplicates.
func (pl *placement) answerRow(r *segment.Row, room int64) segment.Answer {
	p := pl.log
	if p == nil {
		return segment.Answer{Verdict: segment.Refused, Code: pl.code, Offset: topic.NoOffset, LogStart: topic.NoOffset}
	}
	logStart := topic.Offset(p.logStart)
	refused := func(code int16) segment.Answer {
		return segment.Answer{Verdict: segment.Refused, Code: code, Offset: topic.NoOffset, LogStart: logStart}
	}
	end := p.end + int64(pl.pending.records) // p.end doesn't include the rows that are placed but have no index entry yet
	a := segment.Answer{Verdict: segment.Placed, Offset: topic.Offset(end), LogStart: logStart}
	switch {
	case end > math.MaxInt64-int64(r.Records):
		return refused(kafka.PolicyViolation) // the offset would overflow, which takes an agent that sends false record counts
	case r.Producer.ID == segment.NoProducer:
		if room <= 0 {
			return refused(kafka.NotEnoughReplicas)
		}
	case room <= 0 || !pl.placeNext(r, end):
		v := pl.sequence(r, end, room)
		if v.verdict == segment.Refused {
			return refused(v.code)
		}
		a.Verdict, a.Code, a.Offset = v.verdict, v.code, topic.Offset(v.offset)
	}
	if a.Verdict == segment.Placed {
		pl.add(r, end)
		pl.countRecovered(r)
	}
	return a
}

// room returns how many more entries fit into both the index and the group's budget. At 0 or below, the index counts as full.
func (pl *placement) room() int64 {
	s := pl.state
	if !pl.placed && s.index.segments.used >= s.limits.MaxSegments {
		return 0
	}
	room := int64(s.limits.MaxIndexEntries) - s.index.entries - s.index.reserved()
	if u := pl.usage; u != nil {
		if !pl.placed && u.of[segmentsBudget] >= pl.maxSegments {
			return 0
		}
		room = min(room, pl.maxEntries-u.of[entriesBudget])
	}
	if pl.pending.records > 0 {
		room--
	}
	return room
}

// add places a row. end is the offset that the row's first record gets.
func (pl *placement) add(r *segment.Row, end int64) {
	if !pl.placed {
		pl.placed = true
		pl.segmentSlot = pl.state.index.segments.add(pl.segment())
		pl.state.budgets.chargeSegment(pl.state.index.segments.at(pl.segmentSlot), 1)
	}
	e := &pl.pending
	if e.records > 0 && e.position+e.length == r.Position &&
		int64(e.length)+int64(r.Length) <= pl.state.limits.MaxExtentBytes && r.Records <= math.MaxInt32-e.records {
		e.length += r.Length
		e.records += r.Records
		e.maxTime = max(e.maxTime, r.MaxTimestamp)
		return
	}
	pl.flush()
	pl.pending = extent{
		base: end, maxTime: r.MaxTimestamp, committed: pl.state.clock.StateTime, segment: pl.segmentSlot,
		position: r.Position, length: r.Length, records: r.Records, epoch: pl.state.limits.Meta.Incarnation,
	}
}

func (pl *placement) segment() segmentEntry {
	return segmentEntry{
		nonce: segment.Nonce(pl.commit.GetNonce()), share: pl.share, group: pl.group,
		incarnation: pl.incarnation, size: pl.size, next: cow.None, secret: pl.secret,
		session: pl.commit.GetSession(), sequence: pl.commit.GetSequence(),
	}
}

// flush turns the pending rows into an index entry.
func (pl *placement) flush() {
	e := pl.pending
	if e.records == 0 {
		return
	}
	s := pl.state
	pl.pending = extent{}
	s.append(pl.log, e)
	pl.locations = append(pl.locations, s.index.location(pl.log, &e))
}

// finishPartition publishes the new records of the partition to watchers and schedules its retention.
func (pl *placement) finishPartition() {
	if !pl.started || pl.log == nil {
		return
	}
	pl.flush()
	if len(pl.locations) == 0 {
		return
	}
	event := pl.log.event()
	event.Locations = pl.locations
	pl.events = append(pl.events, event)
	// Without retention by size, only the oldest index entry decides when retention is due. So an append matters only if the partition was
	// empty. A mirror that waits for its table also depends on the gaps before its source's log start, and a hold ends at a
	// number of entries.
	if pl.wasEmpty || pl.topic.topic.Config.RetentionBytes >= 0 || pl.log.entries > maxHeldEntries || pl.state.mirrors.readOnly(pl.log.topic) != nil {
		pl.state.index.scheduleRetention(pl.partitionSlot, pl.topic)
	}
}

// queueUnused queues unused objects for deletion: the hedged uploads that lost, and the segment itself if none of its rows was placed.
func (pl *placement) queueUnused() {
	s := pl.state
	o := s.index.object(&segmentEntry{share: pl.share, group: pl.group, incarnation: pl.incarnation,
		session: pl.commit.GetSession(), sequence: pl.commit.GetSequence()})
	if !pl.placed {
		o.Nonce = segment.Nonce(pl.commit.GetNonce())
		s.queueDeletion(DeadObject{Object: o, Size: pl.size, Since: s.clock.StateTime})
	}
	for _, loser := range pl.commit.GetLosers() {
		o.Nonce = segment.Nonce(loser)
		s.queueDeletion(DeadObject{Object: o, Since: s.clock.StateTime})
	}
}
