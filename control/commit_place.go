package control

import (
	"math"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// placement assigns offsets to the rows of one segment.
//
// Rows are sorted by partition. Adjacent rows of a partition become one index entry, up to MaxExtentBytes.
// A refused row leaves a hole in the bytes and therefore splits the entry, but offsets stay dense.
type placement struct {
	state       *State
	commit      *controlpb.CommitRequest
	session     *session
	binding     *binding // of the session; nil if the cluster is open
	incarnation uint32   // in which the object was stored
	share       uint16
	group       uint16
	size        uint32
	segmentSlot uint32 // valid once a row is placed
	placed      bool
	events      []segment.Event

	// What the group has, and its budgets. usage is nil if they don't apply.
	usage                     *usage
	mostEntries, mostSegments int64

	// The last topic that was checked, and whether the caller may write to it. Rows of a topic are
	// adjacent.
	lastTopic   *topicEntry
	lastGranted bool

	// The partition whose rows are being placed.
	partition     topic.Partition
	started       bool
	code          int16 // refuses every row of the partition; 0: rows are placed
	partitionSlot uint32
	topic         *topicEntry
	log           *partition
	pending       extent // placed rows that are not an index entry yet; no records: none
	locations     []segment.Location
}

func (pl *placement) place(rows []segment.Row) []segment.Answer {
	answers := make([]segment.Answer, len(rows))
	for i := range rows {
		r := &rows[i]
		if !pl.started || r.Partition != pl.partition {
			pl.finishPartition()
			pl.startPartition(r.Partition)
		}
		answers[i] = pl.answerRow(r)
	}
	pl.finishPartition()
	pl.queueUnused()
	return answers
}

// startPartition checks whether the rows of a partition may be placed.
func (pl *placement) startPartition(at topic.Partition) {
	s := pl.state
	pl.partition, pl.started, pl.code, pl.log, pl.locations = at, true, 0, nil, nil
	t, known := s.topicByID[at.Topic]
	switch {
	case at.Topic == offsetsTopic().ID:
		pl.code = kafka.InvalidTopicException
		return
	case !known || int(at.Index) >= len(t.slots):
		pl.code = kafka.UnknownTopicOrPartition
		return
	}
	if t != pl.lastTopic {
		pl.lastTopic = t
		pl.lastGranted = t.topic.Share == pl.commit.GetShare() && s.mayPlace(pl.session, pl.binding, t)
	}
	if !pl.lastGranted {
		pl.code = kafka.TopicAuthorizationFailed
		return
	}
	pl.partitionSlot, pl.topic = t.slots[at.Index], t
	pl.log = s.partitions.Mut(pl.partitionSlot)
}

func (pl *placement) answerRow(r *segment.Row) segment.Answer {
	p := pl.log
	if p == nil {
		return segment.Answer{Verdict: segment.Refused, Code: pl.code, Offset: topic.NoOffset, LogStart: topic.NoOffset}
	}
	logStart := topic.Offset(p.logStart)
	refused := func(code int16) segment.Answer {
		return segment.Answer{Verdict: segment.Refused, Code: code, Offset: topic.NoOffset, LogStart: logStart}
	}
	end := p.end + int64(pl.pending.records) // pending records have offsets already
	a := segment.Answer{Verdict: segment.Placed, Offset: topic.Offset(end), LogStart: logStart}
	switch {
	case end > math.MaxInt64-int64(r.Records):
		return refused(kafka.PolicyViolation) // only an agent that sends false record counts gets here
	case r.Producer.ID == segment.NoProducer && pl.full(0):
		return refused(kafka.NotEnoughReplicas)
	case r.Producer.ID != segment.NoProducer:
		v := pl.sequence(r, end)
		if v.verdict == segment.Refused {
			return refused(v.code)
		}
		a.Verdict, a.Code, a.Offset = v.verdict, v.code, topic.Offset(v.offset)
	}
	if a.Verdict == segment.Placed {
		pl.add(r, end)
	}
	return a
}

// sequence decides on a row with a producer id. If the index is full it places nothing and records no gap,
// but a repeated batch still gets its first answer.
func (pl *placement) sequence(r *segment.Row, end int64) verdict {
	s := pl.state
	t, code := s.transactionOf(r, pl.log.number)
	switch owned := s.ownedByOther(r.Producer.ID, pl.group); {
	case code != 0:
		return refusal(code)
	case t != nil && owned:
		return refusal(kafka.ClusterAuthorizationFailed)
	case t != nil && pl.full(t.room(pl.log.number)):
		return s.repeatIn(t, pl.log.number, r.Producer)
	case t != nil:
		return s.sequenceIn(t, pl.partitionSlot, pl.group, r.Producer, end)
	case pl.full(0) && !owned:
		return s.answerRepeat(pl.log.number, pl.group, r.Producer)
	}
	return s.sequence(pl.log.number, pl.group, r.Producer, end)
}

// useBudgets makes the group's budgets apply to the rows.
func (pl *placement) useBudgets() {
	s, group := pl.state, pl.state.names[pl.group]
	pl.usage, pl.mostEntries, pl.mostSegments = s.usageOf(pl.group), s.budgetOf(group, entriesBudget), s.budgetOf(group, segmentsBudget)
}

// full reports whether the index, or the group's part of it, has no room for another entry, and more besides.
func (pl *placement) full(more int64) bool {
	s := pl.state
	if pl.pending.records > 0 {
		more++
	}
	if u := pl.usage; u != nil && (u.of[entriesBudget]+more >= pl.mostEntries || !pl.placed && u.of[segmentsBudget] >= pl.mostSegments) {
		return true
	}
	return s.entries+s.reserved()+more >= int64(s.limits.MaxIndexEntries) || (!pl.placed && s.segments.used >= s.limits.MaxSegments)
}

// add places a row at offset end.
func (pl *placement) add(r *segment.Row, end int64) {
	if !pl.placed {
		pl.placed = true
		pl.segmentSlot = pl.state.segments.add(pl.segment())
		pl.state.chargeSegment(pl.state.segments.at(pl.segmentSlot), 1)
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
		base: end, maxTime: r.MaxTimestamp, committed: pl.state.time, segment: pl.segmentSlot,
		position: r.Position, length: r.Length, records: r.Records, epoch: pl.state.limits.Meta.Incarnation,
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
	pl.locations = append(pl.locations, s.location(pl.log, &e))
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
	pl.state.scheduleRetention(pl.partitionSlot, pl.topic)
}

// queueUnused queues unused objects for deletion: the losers of hedged uploads, and the segment itself if
// none of its rows was placed.
func (pl *placement) queueUnused() {
	s := pl.state
	o := s.object(&segmentEntry{share: pl.share, group: pl.group, incarnation: pl.incarnation,
		session: pl.commit.GetSession(), sequence: pl.commit.GetSequence()})
	if !pl.placed {
		o.Nonce = segment.Nonce(pl.commit.GetNonce())
		s.queueDeletion(DeadObject{Object: o, Size: pl.size, Since: s.time})
	}
	for _, loser := range pl.commit.GetLosers() {
		o.Nonce = segment.Nonce(loser)
		s.queueDeletion(DeadObject{Object: o, Since: s.time})
	}
}

func (pl *placement) segment() segmentEntry {
	return segmentEntry{
		nonce: segment.Nonce(pl.commit.GetNonce()), share: pl.share, group: pl.group,
		incarnation: pl.incarnation, size: pl.size, next: cow.None,
		session: pl.commit.GetSession(), sequence: pl.commit.GetSequence(),
	}
}
