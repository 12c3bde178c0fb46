package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TrimsTogether reports whether all control nodes understand a DeleteRecordsCommand with several partitions.
func (s *State) TrimsTogether() bool { return s.rules >= base.TopicAuditRules }

// deleteRecords raises the log start offsets of partitions of one topic. A later tick removes the index entries before those offsets. One
// command covers many partitions, so that the state clones the topic's table only once, and adds only one audit event.
func (s *State) deleteRecords(c *controlpb.DeleteRecordsCommand, by *controlpb.Author, r *Result) {
	asked := slices.Concat([]*controlpb.LogStart{{Index: c.GetPartition().GetIndex(), Offset: c.GetOffset()}}, c.GetMore())
	codes, starts := make([]int16, len(asked)), make([]topic.Offset, len(asked))
	t, code := s.topics.lookup(c.GetPartition().GetTopicId())
	var done, raised []*controlpb.LogStart
	var records int64
	for i, x := range asked {
		slot, offset, why := s.checkTrim(t, code, x)
		if codes[i] = why.Code; i == 0 {
			r.setStatus(why)
		}
		if why.Code != 0 {
			continue
		}
		done = append(done, &controlpb.LogStart{Index: x.GetIndex(), Offset: offset})
		p := s.index.partitions.At(slot)
		if offset > p.logStart {
			records, raised = records+offset-p.logStart, append(raised, done[len(done)-1])
			p = s.index.partitions.Mut(slot)
			if p.logStart = offset; offset > p.end { // a mirror need not copy these records again
				s.mirrors.move(p.topic, p.index, func(at *mirrorpb.Position) { s.jumpTo(p, at, offset) })
			}
			s.index.scheduleRetention(slot, t)
			r.Events = append(r.Events, p.event())
		}
		s.trimmed(p)
		starts[i] = topic.Offset(p.logStart)
	}
	r.LogStart, r.LogStarts, r.Codes = starts[0], starts[1:], codes[1:]
	if len(done) == 0 {
		return
	}
	s.mirrorTrimmed(t.topic.ID, done)
	s.trimLate(t, done)
	s.keepDeleted(t.topic.ID, done)
	s.startsRaised(t.topic.ID, done, byTrim, r)
	// The topic's Iceberg table may keep rows longer than the topic. If it loses such rows, audit the deletion even if no log start has
	// risen.
	if inTable := s.recordsDeleted(t.topic.ID, done); len(raised) == 0 {
		raised = inTable
	}
	if len(raised) > 0 && s.rules >= base.TopicAuditRules {
		e := access.TopicEvent(by, &t.topic, describeTrim(t.topic.Name, raised))
		e.Records = records
		s.access.RecordTrim(e)
	}
}

// checkTrim checks a request to delete records of one partition. It returns the partition's position in the index, and its new log start.
// The caller passes the topic and the error code that topicTable.lookup has returned.
func (s *State) checkTrim(t *topicEntry, code int16, x *controlpb.LogStart) (slot uint32, offset int64, why base.Status) {
	switch index := x.GetIndex(); {
	case code == kafka.UnknownTopicID, code == 0 && (index < 0 || int(index) >= len(t.slots)):
		return 0, 0, base.Status{Code: kafka.UnknownTopicOrPartition}
	case code != 0:
		return 0, 0, base.Status{Code: code}
	case !t.topic.Config.Cleanup.Expires():
		return 0, 0, base.Refuse(kafka.PolicyViolation, "topic %s has cleanup.policy=compact: records can be deleted only if the policy has delete", t.topic.Name)
	}
	slot, offset = t.slots[x.GetIndex()], x.GetOffset()
	p := s.index.partitions.At(slot)
	if offset == segment.TimestampLatest {
		offset = p.shownEnd()
	}
	if offset < 0 || offset > p.shownEnd() {
		return 0, 0, base.Refuse(kafka.OffsetOutOfRange, "offset %d is not between 0 and the high watermark %d", x.GetOffset(), p.shownEnd())
	}
	return slot, offset, base.Status{}
}

// describeTrim describes new log start offsets for the audit. Its text is part of the replicated state and must not change.
func describeTrim(name string, starts []*controlpb.LogStart) string {
	const most = 8
	var parts []string
	for _, x := range starts[:min(len(starts), most)] {
		parts = append(parts, fmt.Sprintf("partition %d to offset %d", x.GetIndex(), x.GetOffset()))
	}
	if len(starts) > most {
		parts = append(parts, fmt.Sprintf("and %d more", len(starts)-most))
	}
	return fmt.Sprintf(access.TrimPrefix+"%s: %s", name, strings.Join(parts, ", "))
}
