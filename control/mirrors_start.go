package control

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A mirror with a start has nothing from before its source's first record of that time (I16). The index knows times only for whole entries,
// and nothing of Kafka's. So the agents that copy find the offsets, and until then the mirror neither copies nor serves records.

// startTime returns the time that a request names as a mirror's start.
func (s *State) startTime(asked int64) (int64, base.Status) {
	switch {
	case asked != 0 && s.rules < base.RecopyRules:
		return 0, base.Refuse(kafka.UnsupportedVersion, "a mirror with a later start %s", base.NeedsUpgrade)
	case asked == mirroring.StartNow:
		return s.clock.StateTime, base.Status{}
	case asked < 0:
		return 0, base.Refuse(kafka.InvalidRequest, "a mirror can't start before 1970")
	}
	return asked, base.Status{}
}

// endsOfSource returns the end of each partition of a mirror's source. seen describes it if it is at Kafka.
func (s *State) endsOfSource(source *topicEntry, seen *mirrorpb.SourceTopic) (ends []int64) {
	for _, p := range seen.GetPartitions() {
		ends = append(ends, min(p.GetEnd(), maxMirrorOffset))
	}
	if source == nil {
		return ends
	}
	ends = nil
	for _, slot := range source.slots {
		ends = append(ends, s.index.partitions.At(slot).shownEnd())
	}
	return ends
}

// startLater lets a new mirror begin where a person has chosen. It never reads what is before that.
func (s *State) startLater(q *controlpb.CreateMirror, n *newMirror) (why base.Status) {
	if n.mirror.Start, why = s.startTime(q.GetStart()); why.Code != 0 {
		return why
	}
	starts, ends := q.GetStarts(), s.endsOfSource(n.source, seenTopic(q.GetSeen(), q.GetSource()))
	if q.GetStart() == mirroring.StartNow {
		starts = ends
	}
	n.seeks = q.GetStart() > 0 || (q.GetStart() == mirroring.StartNow && s.lags(n.source))
	if len(starts) > 0 && s.rules < base.FilterRules {
		return base.Refuse(kafka.UnsupportedVersion, "a mirror with a later start %s", base.NeedsUpgrade)
	}
	if len(starts) > len(n.starts) {
		return base.Refuse(kafka.InvalidRequest, "the source has %d partitions, and the request has starts for %d", len(n.starts), len(starts))
	}
	for i, start := range starts {
		if start < 0 || start > ends[i] {
			return base.Refuse(kafka.OffsetOutOfRange, "partition %d of the source ends at offset %d, so its mirror can't start at %d", i, ends[i], start)
		}
		n.skipped = min(n.skipped+max(start-n.starts[i].GetOffset(), 0), maxMirrorOffset-1)
		n.starts[i].Offset = max(start, n.starts[i].GetOffset())
	}
	return base.Status{}
}

// lags reports whether a topic is a mirror that is known to lack records of its source. Its end is then no place to start from now on.
func (s *State) lags(t *topicEntry) bool {
	if t == nil || s.mirrors.of(t.topic.ID).GetState() != following {
		return false
	}
	source := s.sourceOf(s.mirrors.of(t.topic.ID))
	for i := range t.topic.Partitions {
		at := s.mirrors.position(t.topic.ID, i)
		end := mirroring.KnownEnd(at)
		if source != nil {
			end = s.index.partitions.At(source.slots[i]).shownStable()
		}
		if at.GetSeeksStart() || at.GetNext() < end {
			return true
		}
	}
	return s.lags(source)
}

// checkStart returns the later start that a change gives a mirror, or 0 if its start stays.
func (s *State) checkStart(m *mirrorpb.Mirror, q *controlpb.AlterMirror) (int64, base.Status) {
	switch start, why := s.startTime(q.GetStart()); {
	case why.Code != 0 || start == 0 || start == m.GetStart():
		return 0, why
	case m.GetState() != following:
		return 0, base.Refuse(kafka.PolicyViolation, "mirror %s no longer follows its source, so it can't get another start", q.GetTopic())
	case start < m.GetStart():
		return 0, base.Refuse(kafka.PolicyViolation, "mirror %s starts at %s, and an earlier start needs a new mirror", q.GetTopic(), base.FormatTime(m.GetStart()))
	default:
		return start, why
	}
}

// moveStart gives a mirror a later start, and deletes the records before it. now says that it starts at its source's present end.
func (c mirrorChange) moveStart(t *topicEntry, start int64, now bool, r *Result) {
	s := c.s
	m := proto.CloneOf(s.mirrors.of(t.topic.ID))
	m.Start = start
	s.recordMirror(c.by, m, "alter mirror %s: start at %s", t.topic.Name, base.FormatTime(start))
	source := s.sourceOf(m)
	if !now || source == nil || s.lags(source) {
		s.seekStart(m, t, r)
		return
	}
	s.putMirror(m)
	var starts []*controlpb.LogStart
	for i, end := range s.endsOfSource(source, nil)[:len(t.slots)] {
		starts = append(starts, &controlpb.LogStart{Index: int32(i), Offset: end})
	}
	c.trim(m, t, starts, r)
}

// seekStart has agents find the offsets of a mirror's start. It stores m, which is the caller's own copy.
func (s *State) seekStart(m *mirrorpb.Mirror, t *topicEntry, r *Result) {
	m.AgentLevel = filterLevel
	s.putMirror(m)
	for i := range t.topic.Partitions {
		s.mirrors.move(t.topic.ID, i, func(at *mirrorpb.Position) { at.SeeksStart = true })
		r.Events = append(r.Events, segment.Event{Partition: topic.Partition{Topic: t.topic.ID, Index: i}, Removed: true}) // agents forget its locations
	}
}

// seeksStart reports whether it is still unknown which records of a partition are before its mirror's start.
func (s *State) seeksStart(at topic.Partition) bool {
	return s.mirrors.readOnly(at.Topic).GetStart() != 0 && s.mirrors.position(at.Topic, at.Index).GetSeeksStart()
}

// waitsForAgents reports whether some offsets of a mirror's partition can't be read until its agents have copied them, or found its start.
func (s *State) waitsForAgents(p *partition) bool {
	return p.copiesAgain() || s.seeksStart(topic.Partition{Topic: p.topic, Index: p.index})
}

// endsSearch reports whether what an agent has found is a mirror's start for good. The end of a source that is a mirror itself is not: older
// records may be on their way to it.
func (s *State) endsSearch(m *mirrorpb.Mirror, found *mirrorpb.FoundStart) bool {
	source := s.sourceOf(m)
	return !found.GetAtEnd() || source == nil || s.mirrors.of(source.topic.ID).GetState() != following
}

// startIsNews reports whether an agent has found the start that a mirror's partition waits for, or has got further towards it.
func (s *State) startIsNews(m *mirrorpb.Mirror, at *mirrorpb.Position, found *mirrorpb.FoundStart) bool {
	end := int64(maxMirrorOffset)
	if source := s.sourceOf(m); source != nil {
		end = s.index.partitions.At(source.slots[at.GetIndex()]).shownEnd()
	}
	valid := at.GetSeeksStart() && found.GetTime() == m.GetStart() && found.GetOffset() >= 0 && found.GetOffset() <= end
	return valid && (s.endsSearch(m, found) || found.GetOffset() > at.GetTrimmed())
}

// startsFound deletes what a mirror has before the offsets that an agent has found, and lets the partitions copy whose search is over.
func (s *State) startsFound(m *mirrorpb.Mirror, t *topicEntry, partitions []*mirrorpb.PartitionProgress, r *Result) {
	var starts []*controlpb.LogStart
	loses := false
	for _, p := range partitions {
		if found := p.GetFoundStart(); found != nil && s.mirrors.position(t.topic.ID, p.GetIndex()).GetSeeksStart() {
			s.mirrors.move(t.topic.ID, p.GetIndex(), func(at *mirrorpb.Position) { at.SeeksStart = !s.endsSearch(m, found) })
			starts = append(starts, &controlpb.LogStart{Index: p.GetIndex(), Offset: found.GetOffset()})
			loses = loses || s.index.partitions.At(t.slots[p.GetIndex()]).bytes > 0
		}
	}
	if loses {
		mirrorChange{s: s, by: authorOf(m)}.trim(m, t, starts, r)
	} else if len(starts) > 0 {
		s.deleteBefore(m, t, starts, r)
	}
}

// giveUpSeeking deletes the records of a stopped mirror in the partitions whose start nobody will find any more.
func (s *State) giveUpSeeking(t *topicEntry) {
	for _, slot := range t.slots {
		if p := s.index.partitions.At(slot); !s.seeksStart(topic.Partition{Topic: p.topic, Index: p.index}) {
			continue
		}
		p := s.index.partitions.Mut(slot)
		p.logStart = p.end
		s.trimmed(p)
		s.recordsDeleted(p.topic, []*controlpb.LogStart{{Index: p.index, Offset: p.end}})
		s.index.scheduleRetention(slot, t)
		s.mirrors.move(p.topic, p.index, func(at *mirrorpb.Position) { at.SeeksStart = false })
	}
}

// assumeStarts runs when the rules are raised. Version 0.6 stored no starts. A partner's mirror that lacks the oldest records of its source
// has begun at its creation or later, so the partner's new topics must not have more.
func (s *State) assumeStarts() {
	for _, m := range s.mirrors.byID.Values() {
		t, source := s.topics.byID[idOfMirror(m)], s.sourceOf(m)
		if t == nil || source == nil || !m.GetForPartner() || m.GetSettings().GetRetentionMs() > 0 {
			continue
		}
		if slices.ContainsFunc(s.logStarts(t), func(x *controlpb.LogStart) bool {
			return x.GetOffset() > s.index.partitions.At(source.slots[x.GetIndex()]).logStart
		}) {
			m = proto.CloneOf(m)
			m.Start = m.GetCreated()
			s.putMirror(m)
		}
	}
}
