package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// deleteRecords raises the log start offset of a partition. A tick removes the index entries before it.
func (s *State) deleteRecords(c *controlpb.DeleteRecordsCommand, r *Result) {
	t, code := s.topics.lookup(c.GetPartition().GetTopicId())
	index := c.GetPartition().GetIndex()
	switch {
	case code == kafka.UnknownTopicID, code == 0 && (index < 0 || int(index) >= len(t.slots)):
		r.Code = kafka.UnknownTopicOrPartition
		return
	case code != 0:
		r.Code = code
		return
	case !t.topic.Config.Cleanup.Expires():
		r.setStatus(refuse(kafka.PolicyViolation, "topic %s has cleanup.policy=compact: records can be deleted only if the policy has delete", t.topic.Name))
		return
	}
	slot := t.slots[index]
	p := s.index.partitions.At(slot)
	offset := c.GetOffset()
	if offset == segment.TimestampLatest {
		offset = p.end
	}
	if offset < 0 || offset > p.end {
		r.setStatus(refuse(kafka.OffsetOutOfRange, "offset %d is not between 0 and the high watermark %d", c.GetOffset(), p.end))
		return
	}
	if offset > p.logStart {
		p = s.index.partitions.Mut(slot)
		p.logStart = offset
		s.index.scheduleRetention(slot, t)
		r.Events = append(r.Events, p.event())
	}
	s.trimmed(p)
	s.recordsDeleted(t.topic.ID, index, offset)
	r.LogStart = topic.Offset(p.logStart)
}
