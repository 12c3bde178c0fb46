package control

import (
	"maps"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Assignments returns the mirrors that an agent may copy, and the promoted mirrors whose sources it must check for late records. It reports
// its progress to visited, which may pause it to let commands run (see paced.Read).
func (s *State) Assignments(session uint64, visited func(int)) (all []*mirrorpb.Assignment) {
	x, ok := s.sessions.byID.Get(session)
	if !ok {
		return nil
	}
	for m, t := range s.eachMirror(s.mirrors.ofGroup[s.names.ByID[x.group]]) {
		if share, _ := s.access.Share(t.topic.Share); s.attends(x, m, t) {
			all = append(all, &mirrorpb.Assignment{
				Mirror: m, Topic: t.topic.Name, Share: t.topic.Share, Partitions: t.topic.Partitions, Config: t.topic.Overrides,
				Registry: s.schemas.Of(t.topic.ID).GetRegistry(), ShareId: share.ID(), NumbersByValue: s.hashesByValue(t.topic.Share),
			})
		}
		visited(10)
	}
	return all
}

func (s *State) attends(x *session, m *mirrorpb.Mirror, t *topicEntry) bool {
	return !x.ended && m.GetState() != stopped && s.copies(x, m, t)
}

// assigned returns an agent's session, a mirror and the mirror's topic. All results are nil unless the mirror is assigned to the agent.
func (s *State) assigned(session uint64, id []byte) (*session, *mirrorpb.Mirror, *topicEntry) {
	x, known := s.sessions.byID.Get(session)
	if t, _ := s.topics.lookup(id); known && t != nil && s.attends(x, s.mirrors.of(t.topic.ID), t) {
		return x, s.mirrors.of(t.topic.ID), t
	}
	return nil, nil, nil
}

// MirrorPositions returns how far a mirror has got in the partitions that an agent asks for, or nil unless it is assigned to the agent.
func (s *State) MirrorPositions(session uint64, p *mirrorpb.Progress) *mirrorpb.Positions {
	_, m, t := s.assigned(session, p.GetTopicId())
	if m == nil {
		return nil
	}
	answer := &mirrorpb.Positions{TopicId: m.GetTopicId(), Version: m.GetVersion()}
	for _, x := range p.GetPartitions() {
		if (x.GetWantsPosition() || x.GetGap() != nil) && x.GetIndex() >= 0 && x.GetIndex() < t.topic.Partitions {
			answer.Partitions = append(answer.Partitions, s.mirrors.position(t.topic.ID, x.GetIndex()))
			answer.Bounds = append(answer.Bounds, s.boundsOf(t, x.GetIndex()))
		}
	}
	return answer
}

// MirrorNews returns the part of an agent's progress report on a mirror that would change the state, or nil. So an idle mirror writes
// nothing to the log. The result fault says why the mirror can't get the new partitions or configs of its source.
func (s *State) MirrorNews(session uint64, p *mirrorpb.Progress, now int64) (news *mirrorpb.Progress, fault string) {
	_, m, t := s.assigned(session, p.GetTopicId())
	if m == nil {
		return nil, ""
	}
	news = &mirrorpb.Progress{}
	if m.GetState() == following {
		news.Stop, fault = shortReason(p.GetStop()), s.shapeNews(m, t, p, news)
		news.Listed = s.listedNews(m, p.GetListed())
	}
	for _, x := range p.GetPartitions() {
		if x = s.partitionNews(m, t, x, now); x != nil {
			news.Partitions = append(news.Partitions, x)
		}
	}
	if proto.Size(news) == 0 {
		return nil, fault
	}
	news.TopicId = m.GetTopicId()
	return news, fault
}

func (s *State) shapeNews(m *mirrorpb.Mirror, t *topicEntry, p, news *mirrorpb.Progress) (fault string) {
	partitions, config := p.GetSourcePartitions(), p.GetSourceConfig()
	if source := s.sourceOf(m); source != nil {
		partitions, config = source.topic.Partitions, nil
	}
	if partitions > t.topic.Partitions {
		if why := s.roomToGrow(t, partitions); why.Code != 0 {
			fault = "it can't get the new partitions of its source: " + why.Reason
		} else {
			news.SourcePartitions = partitions
		}
	}
	if len(config) == 0 || maps.Equal(config, t.topic.Overrides) {
		return fault
	}
	if _, why := s.parseConfig(config); why.Code != 0 {
		return "it can't get the configs of its source: " + why.Reason
	}
	if !maps.Equal(mirrorConfig(config, m.GetSettings()), t.topic.Overrides) {
		news.SourceConfig = config
	}
	return fault
}

func (s *State) partitionNews(m *mirrorpb.Mirror, t *topicEntry, p *mirrorpb.PartitionProgress, now int64) *mirrorpb.PartitionProgress {
	index := p.GetIndex()
	if index < 0 || index >= t.topic.Partitions {
		return nil
	}
	at := s.mirrors.position(t.topic.ID, index)
	if m.GetState() == promoted {
		// An agent repeats the last end of a lost source. That must not look as if the source were back.
		if m.GetFailedOver() && p.GetSeenAt() > 0 && p.GetSeenAt() < m.GetEnded() {
			return nil
		}
		if p.GetSourceEnd() > at.GetNext()+at.GetLate() && p.GetSourceEnd() <= maxMirrorOffset {
			return &mirrorpb.PartitionProgress{Index: index, SourceEnd: p.SourceEnd}
		}
		return nil
	}
	gap := validSpan(p.GetGap()) && s.checkSpan(m, index, p.GetGap()) == 0
	start := fromKafka(m) && p.GetSourceStart() > at.GetSourceStart() && p.GetSourceStart() <= maxMirrorOffset
	complete := completeIsDue(&t.topic.Config, at, p, now) || s.wholeChanges(m, t, at, p, now)
	end := s.endIsDue(m, at, p, now)
	found := p.GetFoundStart() != nil && s.startIsNews(m, at, p.GetFoundStart())
	if !gap && !start && !complete && !end && !found {
		return nil
	}
	news := &mirrorpb.PartitionProgress{Index: index}
	if gap {
		news.Gap = p.GetGap()
	}
	if found {
		news.FoundStart = p.GetFoundStart()
	}
	if start {
		news.SourceStart = p.GetSourceStart()
	}
	if complete {
		news.CompleteMsAgo = p.CompleteMsAgo
	}
	if end {
		news.SourceEnd, news.SeenAt = p.SourceEnd, min(p.GetSeenAt(), now)
	}
	return news
}

// completeIsDue reports whether to update the stored time at which the mirror of a compacted topic last caught up (complete_at). An update
// is due once it would advance that time by a tenth of delete.retention.ms, and by at least a second.
func completeIsDue(c *topic.Config, at *mirrorpb.Position, p *mirrorpb.PartitionProgress, now int64) bool {
	ago := p.GetCompleteMsAgo()
	return c.Cleanup.Keyed() && p.CompleteMsAgo != nil && at.GetCompleteAt() != 0 && ago >= 0 && ago <= now &&
		now-ago-at.GetCompleteAt() >= max(c.DeleteRetentionMs/10, 1000)
}

// wholeChanges reports whether to flip Position.Whole. While that flag is set, a mirror stops if an offset is missing at its Kafka source,
// because the offset may have held a tombstone. While it is clear, the mirror stops for that only after a lag of more than
// delete.retention.ms. The flag is updated once the partition has caught up after a change of the source's cleanup configs: it is set if
// compaction is off, and cleared if compaction is on.
func (s *State) wholeChanges(m *mirrorpb.Mirror, t *topicEntry, at *mirrorpb.Position, p *mirrorpb.PartitionProgress, now int64) bool {
	ago := p.GetCompleteMsAgo()
	return s.rules >= base.SourceHistoryRules && at.GetWhole() == t.topic.Config.Cleanup.Keyed() &&
		p.CompleteMsAgo != nil && at.GetCompleteAt() != 0 && ago >= 0 && ago <= now-m.GetCleanupChanged()
}

// noteProgress applies an agent's report on how far it has copied its mirrors.
func (s *State) noteProgress(c *controlpb.MirrorsCommand, r *Result) {
	for _, reported := range c.GetProgress() {
		// The state doesn't store why a mirror can't get its source's partitions or configs. The leader gets that from MirrorNews itself.
		news, _ := s.MirrorNews(c.GetSession(), reported, s.clock.StateTime)
		x, m, t := s.assigned(c.GetSession(), news.GetTopicId())
		switch {
		case m == nil:
		// The agent stops the mirror. Ignore its progress: the source may have been deleted and created again under the same name.
		case news.GetStop() != "":
			s.failMirror(m, t, news.GetStop(), r)
		case news.GetListed() != nil: // the agent hasn't copied with this filter, so it has no other news that can't wait
			s.list(m, t, news.GetListed().GetKeep())
		default:
			s.noteNews(x, m, t, news, r)
		}
	}
}

func (s *State) endIsDue(m *mirrorpb.Mirror, at *mirrorpb.Position, p *mirrorpb.PartitionProgress, now int64) bool {
	return s.rules >= base.FailoverRules && promotable(m) && validEnd(p) && mirroring.EndIsDue(at, p.GetSourceEnd(), min(p.GetSeenAt(), now), now)
}

func validEnd(p *mirrorpb.PartitionProgress) bool {
	return p.SourceEnd != nil && p.GetSourceEnd() >= 0 && p.GetSourceEnd() <= maxMirrorOffset && p.GetSeenAt() > 0
}

// noteEnd keeps the end of a source's partition: for the gap of a failover, or after a promotion to count the records that the topic lacks.
func (s *State) noteEnd(m *mirrorpb.Mirror, p *mirrorpb.PartitionProgress) {
	s.mirrors.move(idOfMirror(m), p.GetIndex(), func(at *mirrorpb.Position) {
		if m.GetState() != promoted {
			mirroring.NoteEnd(at, p.GetSourceEnd(), min(p.GetSeenAt(), s.clock.StateTime))
			return
		}
		if at.GetLate() > 0 && s.rules >= base.FailoverRules {
			at.LateGrew = s.clock.StateTime
		}
		at.Late = p.GetSourceEnd() - at.GetNext()
	})
}

func (s *State) noteNews(x *session, m *mirrorpb.Mirror, t *topicEntry, news *mirrorpb.Progress, r *Result) {
	s.startsFound(m, t, news.GetPartitions(), r)
	var starts []*controlpb.LogStart
	for _, p := range news.GetPartitions() {
		if p.GetGap() != nil {
			s.placeGap(x, m, t, p.GetIndex(), p.GetGap(), r)
		}
		if p.GetSourceStart() > 0 {
			starts = append(starts, &controlpb.LogStart{Index: p.GetIndex(), Offset: p.GetSourceStart()})
		}
		if p.CompleteMsAgo != nil {
			s.mirrors.move(t.topic.ID, p.GetIndex(), func(at *mirrorpb.Position) {
				at.Whole = at.GetWhole() != s.wholeChanges(m, t, at, p, s.clock.StateTime)
				at.CompleteAt = max(at.GetCompleteAt(), s.clock.StateTime-p.GetCompleteMsAgo())
			})
		}
		if p.SourceEnd != nil {
			s.noteEnd(m, p)
		}
	}
	if len(starts) > 0 {
		s.followStarts(m, t, starts, atKafka, r)
	}
	if config := news.GetSourceConfig(); config != nil {
		s.followShape(m, t, news.GetSourcePartitions(), config, r)
	} else if news.GetSourcePartitions() > 0 {
		s.followShape(m, t, news.GetSourcePartitions(), t.topic.Overrides, r)
	}
}
