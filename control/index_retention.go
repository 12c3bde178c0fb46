package control

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Retention removes whole index entries from the front of a partition, and raises its log start offset. Retention also removes the entries
// before a log start offset that DeleteRecords has raised.
//
// Retention by time uses the time of the commit, not the timestamps of records. Retention by size counts stored bytes and keeps at least
// retention.bytes: like Kafka, it removes an entry only if the rest is still that large.

// nextRetention returns the state time at which to remove a partition's oldest index entry. 0 means now, and base.Never means never.
func (ix *recordIndex) nextRetention(p *partition, t *topicEntry) int64 {
	if p.entries == 0 {
		return base.Never
	}
	first := p.first(&ix.blocks)
	if first.end() <= p.logStart {
		return 0
	}
	at := ix.expiry(p, &t.topic, &first)
	if at == base.Never {
		return at
	}
	return max(at, ix.heldUntil(p, &t.topic.Config, &first))
}

// expiry returns the state time at which a partition's first index entry expires, whether or not a table still needs it.
func (ix *recordIndex) expiry(p *partition, t *topic.Topic, first *extent) int64 {
	if ix.heldStart(p) > p.logStart {
		return 0
	}
	ms, bytes := ix.retentionOf(t)
	if bytes >= 0 && p.bytes-int64(first.length) >= bytes {
		return 0
	}
	if ms < 0 || ms > base.Never-first.committed {
		return base.Never
	}
	return first.committed + ms
}

// retentionOf returns a topic's retention limits by age and by size, for recordIndex.retentionOf. A mirror follows the log start of its
// source instead of applying the configs that it has copied, because those configs may be out of date.
func (s *State) retentionOf(t *topic.Topic) (ms, bytes int64) {
	switch m := s.mirrors.of(t.ID); {
	case !t.Config.Cleanup.Expires():
		return -1, -1
	case m.GetState() == following && s.rules >= base.SourceHistoryRules:
		return cmp.Or(m.GetSettings().GetRetentionMs(), -1), -1
	}
	return t.Config.RetentionMs, t.Config.RetentionBytes
}

// scheduleRetention schedules the next removal of expired index entries from a partition.
func (ix *recordIndex) scheduleRetention(slot uint32, t *topicEntry) {
	p := ix.partitions.At(slot)
	at := ix.nextRetention(p, t)
	if at == t.retention.get(int(p.index)) {
		return
	}
	before := ix.retentionTimer(t)
	t.retention.set(int(p.index), at)
	if ix.retentionTimer(t) != before {
		ix.schedule.Delete(before)
		ix.scheduleTopic(t)
	}
}

// retentionTimer returns a topic's timer, which belongs to the partition whose retention is due first. The schedule holds no other timer of
// the topic, so changing or deleting a topic with many partitions is fast.
func (ix *recordIndex) retentionTimer(t *topicEntry) base.Timer {
	index, at := t.retention.earliest()
	if at == base.Never {
		return base.Timer{At: base.Never, Kind: base.TimerRetention}
	}
	slot := t.slots[index]
	return base.Timer{At: at, Kind: base.TimerRetention, Number: ix.partitions.At(slot).number, Slot: slot}
}

func (ix *recordIndex) scheduleTopic(t *topicEntry) {
	if next := ix.retentionTimer(t); next.At != base.Never {
		ix.schedule.Set(next)
	}
}

// retain removes expired index entries of a partition, at most as many as the parameter work. It returns how many steps it took.
func (s *State) retain(slot uint32, work int, r *Result) (done int) {
	p := s.index.partitions.Mut(slot)
	t := s.topics.byID[p.topic]
	for done < work && s.index.nextRetention(p, t) <= s.clock.StateTime {
		first := p.first(&s.index.blocks)
		if start := s.heldStart(p); p.logStart < start && start < first.end() {
			if p.logStart = start; p.hasDeleted(&first) {
				s.trimmed(p)
			}
		} else {
			s.dropFirst(p)
			p.logStart = max(p.logStart, first.end())
		}
		done++
	}
	s.index.forgetAborted(p)
	s.index.scheduleRetention(slot, t)
	r.Events = append(r.Events, p.event())
	if mirrors := len(s.mirrors.ofSource[string(p.topic[:])]); mirrors > 0 {
		s.startsRaised(p.topic, []*controlpb.LogStart{{Index: p.index, Offset: p.logStart}}, byRetention, r)
		done += mirrors
	}
	return max(done, 1)
}

// freeDeleted removes index entries of the oldest purged partition, at most as many as the parameter work. It returns the steps it took.
func (s *State) freeDeleted(work int) (done int) {
	slot := s.index.purged[0]
	p := s.index.partitions.Mut(slot)
	for done < work && p.entries > 0 {
		s.dropFirst(p)
		done++
	}
	if p.entries == 0 {
		s.index.dropTransactions(p)
		s.index.partitions.Remove(slot)
		s.index.purged = s.index.purged[1:]
	}
	return max(done, 1)
}
