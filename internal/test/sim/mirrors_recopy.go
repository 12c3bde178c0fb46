package sim

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// copyAgain gives the old records a version of the filter too. From then on, the mirror must equal a new one.
func (f *mirrorFilter) copyAgain(q *controlpb.AlterMirror) {
	m, facts := f.m, &f.m.facts
	if m.w.saw("mirror copies again"); facts.last.end < facts.last.shown {
		m.w.saw("mirror copies again before it is done")
	}
	q.HidesNothing, q.History = false, true
	m.must(changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: q}}))
	facts.changes = make([]int64, len(facts.changes))
	facts.formerEnd, facts.erased = facts.last.shown, facts.last.committed(m.w)
	facts.next, facts.misfits = m.position().GetNext(), 0
	facts.last = mirrorLog{start: facts.last.start, end: facts.last.start, shown: facts.last.shown}
}

// checkWaits checks what readers see while a mirror copies again: the end and the epochs that they have seen, and an error that they retry.
func (m *mirrors) checkWaits(mirror *mirrorLog, at *mirrorpb.Position) {
	w := m.w
	if mirror.shown < m.facts.last.shown {
		w.violated("I9: the mirror's end goes back from %d to %d", m.facts.last.shown, mirror.shown)
	}
	var ends []topic.Offset
	for epoch := range m.limits.Meta.Incarnation {
		_, end, _ := m.state.EndOfEpoch(mirrorPartition, epoch+1)
		if ends = append(ends, end); int(epoch) < len(m.facts.epochEnds) && end < m.facts.epochEnds[epoch] {
			w.violated("I9: the end of epoch %d goes back from %d to %d, so consumers would read again", epoch+1, m.facts.epochEnds[epoch], end)
		}
	}
	if m.facts.epochEnds = ends; mirror.end == mirror.shown {
		return
	}
	w.saw("readers wait for a mirror")
	byTime := m.state.FindOffset(segment.OffsetQuery{Partition: mirrorPartition, Timestamp: w.unix() + 1})
	codes := []int16{byTime.Code, m.state.Plan(mirrorPartition, topic.Offset(mirror.end), 1).Code, m.state.Plan(mirrorPartition, topic.Offset(mirror.shown-1), 1).Code}
	if slices.ContainsFunc(codes, func(code int16) bool { return code != kafka.KafkaStorageError }) {
		w.violated("readers between %d and %d get the codes %v, and don't wait", mirror.end, mirror.shown, codes)
	}
	if at.GetNext() >= mirror.shown || !m.is(mirrorpb.State_STATE_FOLLOWING) {
		w.violated("liveness: readers wait between %d and %d, although the mirror is at %d or has stopped", mirror.end, mirror.shown, at.GetNext())
	}
}

// seekStart leaves it to the agents to find the offset at which a new mirror starts.
func (m *mirrors) seekStart(q *controlpb.CreateMirror) {
	m.w.saw("agents find the start of a mirror")
	q.Starts, q.Start, m.facts.emptied = nil, 1, m.start
}

// foundStart returns what an agent reports about the mirror's start. While faults last, its search may take long.
func (m *mirrors) foundStart() *mirrorpb.FoundStart {
	if !m.position().GetSeeksStart() || (!m.w.quiet && m.w.chance(0.7)) {
		return nil
	}
	return &mirrorpb.FoundStart{Time: 1, Offset: m.start}
}
