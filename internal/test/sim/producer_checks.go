package sim

import (
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// oracle checks the responses to idempotent batches against the placements that it has seen (I5). Like the state, it sees every
// command in order, but it never forgets anything.
type oracle struct {
	w       *World
	placed  map[producerKey][]placedBatch
	refused map[producerKey]map[int16]int64 // by epoch: state time of the first refusal since a placement
	elected int64
	at      map[producerKey]int64 // state time of the last row
	silent  map[producerKey]int64 // the longest idle time since a placement, in ms, after which a producer may have expired
	time    int64                 // of the last command
	when    time.Duration         // when it was stamped
	lead    int64                 // the furthest that a trusted clock was ahead of the true time
	full    bool                  // the index may be full, in which case nothing new is placed
}

// producerKey identifies one producer in one partition.
type producerKey struct {
	group     string // the group that brought the id, if it is from another cluster
	producer  int64
	partition topic.Partition
}

// placedBatch is one batch that was placed.
type placedBatch struct {
	epoch       int16
	first, last int32
	offset      topic.Offset
}

// remembered is the number of batches per producer and partition for which a retry gets the original offset.
const remembered = 5

func newOracle(w *World) *oracle {
	return &oracle{w: w, placed: map[producerKey][]placedBatch{}, refused: map[producerKey]map[int16]int64{}, at: map[producerKey]int64{}, silent: map[producerKey]int64{}, time: epoch}
}

func (o *oracle) applied(group string, c *controlpb.Command, r segment.Reply) {
	q := c.GetCommit()
	if q == nil || len(q.GetManifest()) == 0 || r.Outcome != segment.Answered {
		return
	}
	m, err := segment.ParseManifest(q.GetManifest())
	if err != nil || len(m.Rows) != len(r.Answers) {
		o.w.violated("I2: %d answers to a manifest of %d rows (%v)", len(r.Answers), len(m.Rows), err)
		return
	}
	for i := range m.Rows {
		if m.Rows[i].Producer.ID != segment.NoProducer {
			o.row(group, &m.Rows[i], r.Answers[i], c.GetTime())
		}
	}
}

// times checks the leader's clock: it must start from a trusted clock, and then run no faster than real time (I4).
func (o *oracle) times(c *controlpb.Command, stamped time.Duration) {
	jump := clockJump.Milliseconds()
	now, truth, passed := c.GetTime(), epoch+stamped.Milliseconds(), (stamped-o.when).Milliseconds()+1
	if now < o.time {
		o.w.violated("I4: a command is stamped %d ms before the last one", o.time-now)
	}
	switch e := c.GetElect(); {
	case e != nil && e.GetFrozen() && now > o.time+passed && now-truth > o.lead:
		o.w.violated("I4: the clock is not trusted but advances by %d ms", now-o.time)
	case e != nil && now > o.time+passed+jump && now > truth+jump:
		o.w.violated("I4: at an election the time advances by %d ms to %d ms after the true time", now-o.time, now-truth)
	case e == nil && c.GetConfirmClock() == nil && now > o.time+passed:
		o.w.violated("I4: within a term the time advances by %d ms in %d ms", now-o.time, passed)
	}
	if e := c.GetElect(); e != nil {
		o.elected = now
		o.full = e.GetLimits().GetMaxIndexEntries() != int64(base.DefaultLimits().MaxIndexEntries)
	}
	o.time, o.when, o.lead = now, stamped, max(o.lead, now-truth)
}

func (o *oracle) row(group string, r *segment.Row, a segment.Answer, now int64) {
	p := r.Producer
	at := producerKey{group, p.ID, r.Partition}
	if _, ours := o.w.checks.access.owner[p.ID]; ours {
		at.group = ""
	}
	before, known := o.at[at]
	if known || a.Verdict != segment.Refused || (!o.full && o.w.control.latestState().Stats().Producers < o.w.control.limits.MaxProducers) {
		o.at[at] = now // otherwise there was no room for an entry or for the batch, and the state keeps nothing about it
	}
	if known {
		o.silent[at] = max(o.silent[at], now-before)
	}
	if o.silent[at] < o.w.control.limits.ProducerIdle.Milliseconds() {
		o.remembered(at, p, a)
	}
	switch {
	case a.Verdict == segment.Placed:
		o.placed[at] = append(o.placed[at], placedBatch{p.Epoch, p.First, p.Last, a.Offset})
		delete(o.refused, at)
		delete(o.silent, at)
	case a.Verdict == segment.Duplicate:
		o.duplicate(at, p, a)
	case a.Code == kafka.OutOfOrderSequenceNumber && p.ID != o.w.byzantine.producer:
		since, refused := o.refused[at][p.Epoch]
		if timeout := o.w.control.limits.GapPatience.Milliseconds(); !refused || now-max(since, o.elected) < timeout {
			o.w.violated("I5: producer %d is told 45 in %s for %d-%d of epoch %d, too soon", p.ID, r.Partition, p.First, p.Last, p.Epoch)
		}
	case a.Code == kafka.UnknownProducerID:
		o.w.violated("I5: producer %d is told 59 in %s: no client asks for another id, and some lose a batch", p.ID, r.Partition)
	case a.Code == kafka.InvalidProducerEpoch:
		o.w.violated("I5: producer %d, which is not transactional, is told 47", p.ID)
	default:
		if o.refused[at] == nil {
			o.refused[at] = map[int16]int64{}
		}
		if _, refused := o.refused[at][p.Epoch]; !refused {
			o.refused[at][p.Epoch] = now
		}
	}
}

// remembered checks that a recently active producer is not refused: its next batch is placed, and a late one is answered as a
// duplicate.
func (o *oracle) remembered(at producerKey, p segment.Producer, a segment.Answer) {
	all := o.placed[at]
	if a.Code == kafka.UnknownTopicOrPartition || a.Code == kafka.TopicAuthorizationFailed {
		return // sent to the wrong place
	}
	if a.Verdict != segment.Refused || len(all) == 0 || all[len(all)-1].epoch != p.Epoch {
		return
	}
	next := p.First == all[len(all)-1].last+1 && !o.full
	for _, b := range all[max(0, len(all)-remembered):] {
		if next || (b.epoch == p.Epoch && b.first == p.First && b.last == p.Last) {
			o.w.violated("I5: producer %d is refused %d-%d of epoch %d in %s with %d, and was placed up to %d", p.ID, p.First, p.Last, p.Epoch, at.partition, a.Code, all[len(all)-1].last)
			return
		}
	}
}

// duplicate checks that a duplicate was placed at the reported offset, or so long ago that its offset is no longer known.
func (o *oracle) duplicate(at producerKey, p segment.Producer, a segment.Answer) {
	for i, b := range o.placed[at] {
		if b.epoch != p.Epoch || b.first != p.First || b.last != p.Last {
			continue
		}
		later := len(o.placed[at]) - 1 - i
		if (a.Code == 0 && a.Offset != b.offset) || (a.Code == kafka.DuplicateSequenceNumber && later < remembered) {
			o.w.violated("I5: producer %d is told that %d-%d of %s is a duplicate of %d (code %d): it is at %d, %d batches back",
				p.ID, p.First, p.Last, at.partition, a.Offset, a.Code, b.offset, later)
		}
		return
	}
	o.w.violated("I5: producer %d is told that %d-%d of %s is a duplicate, and it was never placed", p.ID, p.First, p.Last, at.partition)
}
