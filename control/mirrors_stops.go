package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Readers of a stopped mirror get an error at its end. So do those of its own mirrors, once these have copied everything. Such a mirror
// doesn't stop itself, because a failover can resume its source.

// FollowsStop reports whether a topic is a mirror that has stopped, or gets its records from one.
func (s *State) FollowsStop(id topic.ID) bool {
	m := s.mirrors.of(id)
	if source := s.sourceOf(m); m.GetState() == following && source != nil {
		return s.FollowsStop(source.topic.ID)
	}
	return m.GetState() == stopped
}

// TellsOfStop reports whether an agent's watch must say that a partition follows a stop. An agent of 0.6 takes that for a removal, and watches
// again unless a read at the end is refused. So it is told only once that is so, or it would spin.
func (s *State) TellsOfStop(session uint64, at topic.Partition) bool {
	x, known := s.sessions.byID.Get(session)
	return s.FollowsStop(at.Topic) && ((known && x.level >= filterLevel) || s.getsNoMore(at))
}

// getsNoMore reports whether a stop keeps a partition from getting more records.
func (s *State) getsNoMore(at topic.Partition) bool {
	m := s.mirrors.of(at.Topic)
	source := s.sourceOf(m)
	if m.GetState() != following || source == nil {
		return m.GetState() == stopped
	}
	from := topic.Partition{Topic: source.topic.ID, Index: at.Index}
	_, end, _ := s.Ends(from)
	return s.mirrors.position(at.Topic, at.Index).GetNext() >= int64(end) && s.getsNoMore(from)
}

// RefuseAtStop returns the plan for a consumer: an error at the end of a partition that gets no more records, and otherwise the given plan.
func (s *State) RefuseAtStop(q segment.PlanQuery, plan segment.PartitionPlan) segment.PartitionPlan {
	if plan.Code == 0 && q.Offset == plan.HighWatermark && s.getsNoMore(q.Partition) {
		plan.Code, plan.Stopped = kafka.TopicAuthorizationFailed, true
	}
	return plan
}

// announceStop wakes the readers that wait at the end of a mirror, and of its own mirrors.
func (s *State) announceStop(t *topicEntry, r *Result) {
	if s.rules < base.StoppedMirrorRules {
		return
	}
	for _, slot := range t.slots {
		r.Events = append(r.Events, s.index.partitions.At(slot).event())
	}
	for _, next := range s.mirrorsOf(t.topic.ID) {
		s.announceStop(next, r)
	}
}
