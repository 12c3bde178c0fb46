package control

import (
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// A failover promotes mirrors whose source can't be reached. Only the leader knows whether the source still answers, and checks that first.

// lostSource is a mirror that fails over.
type lostSource struct {
	topic     *topicEntry
	positions []*mirrorpb.Position // as they will be
}

func (c mirrorChange) failOver(q *controlpb.FailOverMirrors) (func(*Result), base.Status) {
	s := c.s
	switch n := len(q.GetTopics()); {
	case s.rules < base.FailoverRules:
		return nil, base.Refuse(kafka.UnsupportedVersion, "a failover %s", base.NeedsUpgrade)
	case n == 0 || n > mirroring.MaxOfGroup:
		return nil, base.Refuse(kafka.InvalidRequest, "name 1 to %d mirrors", mirroring.MaxOfGroup)
	case q.GetSkip() < 0 || q.GetSkip() > mirroring.MaxSkip:
		return nil, base.Refuse(kafka.InvalidRequest, "a failover can skip 0 to %d offsets", mirroring.MaxSkip)
	}
	seen := map[string]*mirrorpb.Progress{}
	for _, p := range q.GetSeen() {
		seen[string(p.GetTopicId())] = p
	}
	var all []lostSource
	var entries int64
	watched := map[string]int{} // stopped mirrors, by group
	for _, name := range base.Sorted(q.GetTopics()) {
		m, t, why := c.findFailing(name)
		if why.Code != 0 {
			return nil, why
		}
		group := m.GetSettings().GetGroup()
		if m.GetState() == promoted { // so the request can be repeated
			continue
		} else if m.GetState() == stopped {
			watched[group]++
		}
		if len(s.mirrors.ofGroup[group])+watched[group] > mirroring.MaxOfGroup {
			return nil, base.Refuse(kafka.PolicyViolation, "group %s would watch more than %d sources: leave out the stopped mirror %s", group, mirroring.MaxOfGroup, name)
		}
		x := lostSource{t, s.resumed(t, seen[string(m.GetTopicId())], q.Skip)}
		for i, at := range x.positions {
			gap := at.GetResumed() - at.GetNext()
			if entries += (gap + gapOffsets - 1) / gapOffsets; gap > mirroring.MaxSkip {
				return nil, base.Refuse(kafka.PolicyViolation, "partition %d of mirror %s would skip %d offsets, and may skip %d", i, name, gap, mirroring.MaxSkip)
			}
		}
		all = append(all, x)
	}
	// No group's budget may stand in the way during an outage. Each partition gets these few entries only once.
	if entries > int64(s.limits.MaxIndexEntries)-s.index.entries-s.index.reserved() {
		return nil, base.Refuse(kafka.PolicyViolation, "the index has no room for %d entries of gaps, or for new records: isthmus status", entries)
	}
	return func(r *Result) {
		for _, x := range all {
			c.resume(x, r)
		}
	}, base.Status{}
}

func (c mirrorChange) findFailing(name string) (*mirrorpb.Mirror, *topicEntry, base.Status) {
	m, t, why := c.find(name)
	if why.Code == 0 {
		why = c.mayDirect(t.topic.Share, m.GetSource(), m.GetSettings().GetGroup())
	}
	switch {
	case why.Code != 0:
	case !fromKafka(m):
		why = base.Refuse(kafka.PolicyViolation, "the source of mirror %s is in this cluster, so it can't fail over", name)
	case everFiltered(m):
		why = base.Refuse(kafka.PolicyViolation, "mirror %s has had a filter, so it can't take the place of its source", name)
	}
	return m, t, why
}

// resumed returns the positions of a mirror after a failover. seen and skip may be nil.
func (s *State) resumed(t *topicEntry, seen *mirrorpb.Progress, skip *int64) (positions []*mirrorpb.Position) {
	for i := range t.slots {
		positions = append(positions, proto.CloneOf(s.mirrors.position(t.topic.ID, int32(i))))
	}
	for _, p := range seen.GetPartitions() {
		if i := int(p.GetIndex()); i >= 0 && i < len(positions) && validEnd(p) {
			mirroring.NoteEnd(positions[i], p.GetSourceEnd(), min(p.GetSeenAt(), s.clock.StateTime))
		}
	}
	for _, at := range positions {
		if at.Resumed = mirroring.ResumeAt(at, s.clock.StateTime); skip != nil {
			at.Resumed = mirroring.KnownEnd(at) + *skip
		}
	}
	return positions
}

// resume places the gaps of a mirror and promotes it, in one command: no client's record may get a skipped offset.
func (c mirrorChange) resume(x lostSource, r *Result) {
	s, t := c.s, x.topic
	var behind, skipped int64
	for i, at := range x.positions {
		s.mirrors.move(t.topic.ID, int32(i), func(stored *mirrorpb.Position) {
			stored.SourceEnds, stored.SourceTimes, stored.Resumed = at.GetSourceEnds(), at.GetSourceTimes(), at.GetResumed()
		})
		s.skipTo(t, i, at.GetResumed(), r)
		behind, skipped = behind+mirroring.KnownEnd(at)-at.GetNext(), skipped+at.GetResumed()-at.GetNext()
	}
	m := s.makeWritable(t, true)
	s.schemas.Promote(&t.topic)
	s.moveOffsetsPastGaps(t.topic.ID)
	s.recordMirror(c.by, m, "fail over mirror %s of %s: %d offsets were known to be missing, and %d are skipped",
		t.topic.Name, mirroring.Name(m.GetSource()), behind, skipped)
}

// skipTo extends a partition by offsets without records.
func (s *State) skipTo(t *topicEntry, index int, end int64, r *Result) {
	payer, known := s.names.IDs[t.creator]
	if !known { // its group was deleted
		payer = s.names.IDs[t.topic.Share]
	}
	pl := placement{state: s, group: payer, placed: true, started: true, topic: t, partitionSlot: t.slots[index], log: s.index.partitions.Mut(t.slots[index])}
	pl.wasEmpty = pl.log.entries == 0
	pl.addGap(end)
	pl.finishPartition()
	r.Events = append(r.Events, pl.events...)
}
