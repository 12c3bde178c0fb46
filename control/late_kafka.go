package control

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// WatchedSource is a Kafka cluster at which a group has promoted mirrors.
type WatchedSource struct {
	Group, Kafka string
	Mirrors      []topic.ID
	Topics       []string // names and patterns of those that may get late records
}

// WatchedSources returns the sources that may get late records. It reports its progress to visited (see paced.Read).
func (s *State) WatchedSources(visited func(int)) (all []WatchedSource) {
	for _, m := range base.Each(&s.mirrors.byID, "") {
		group, kafka := m.GetSettings().GetGroup(), m.GetSource().GetKafka()
		if visited(1); m.GetState() != promoted || group == "" {
			continue
		}
		at := slices.IndexFunc(all, func(w WatchedSource) bool { return w.Group == group && w.Kafka == kafka })
		if at < 0 {
			at, all = len(all), append(all, WatchedSource{Group: group, Kafka: kafka})
			for _, p := range s.late.watchedAt(group, kafka).GetPatterns() {
				all[at].Topics = append(all[at].Topics, p.GetTopics())
			}
		}
		all[at].Mirrors, all[at].Topics = append(all[at].Mirrors, idOfMirror(m)), append(all[at].Topics, m.GetSource().GetTopic())
	}
	for i := range all {
		all[i].Topics = base.Sorted(all[i].Topics)
	}
	return all
}

func (lt *lateTable) watchedAt(group, kafka string) *mirrorpb.FollowedSource {
	f, _ := lt.watched.Get(followedKey(group, kafka))
	return f
}

func (s *State) followedFor(m *mirrorpb.Mirror) *mirrorpb.FollowedSource {
	return s.followedBy(m.GetSettings().GetGroup(), m.GetSource().GetKafka())
}

// watchPatterns keeps the patterns that the promotion of a source's last mirror has ended. The topics that match them are late, too.
func (s *State) watchPatterns(was *mirrorpb.FollowedSource, last *mirrorpb.Mirror) {
	if s.rules >= base.LateRules && len(was.GetPatterns()) > 0 && s.followedFor(last) == nil {
		s.late.watched.Set(followedKey(was.GetGroup(), was.GetKafka()), &mirrorpb.FollowedSource{
			Group: was.GetGroup(), Kafka: was.GetKafka(), Patterns: was.GetPatterns(),
			LeftOut: append(slices.Clip(was.GetLeftOut()), last.GetSource().GetTopicId()),
		})
	}
}

func (lt *lateTable) forgetPatternsIn(share string) {
	for _, f := range lt.watched.Values() {
		f = shallowCopy(f)
		f.Patterns = base.Those(f.GetPatterns(), func(p *mirrorpb.Pattern) bool { return p.GetShare() != share })
		lt.watched.Set(followedKey(f.GetGroup(), f.GetKafka()), f)
	}
}

// endWatch runs when the state has forgotten a mirror. A source is watched as long as any of its promoted mirrors.
func (s *State) endWatch(m *mirrorpb.Mirror) {
	group, kafka := m.GetSettings().GetGroup(), m.GetSource().GetKafka()
	if m.GetState() != promoted || s.rules < base.LateRules {
		return
	}
	if s.anyWatched(group, kafka) == nil {
		s.late.watched.Delete(followedKey(group, kafka))
		s.late.forget(kafkaKey(group, kafka))
		return
	}
	// A pattern must not find the topics again, without their progress.
	prefix := kafkaKey(group, kafka) + string(m.GetTopicId())
	if f := s.late.watchedAt(group, kafka); f != nil {
		f = shallowCopy(f)
		f.LeftOut = append(slices.Clip(f.GetLeftOut()), m.GetSource().GetTopicId())
		for _, r := range s.late.below(prefix) {
			f.LeftOut = append(f.LeftOut, r.GetOrigin().GetTopicId())
		}
		s.late.watched.Set(followedKey(group, kafka), f)
	}
	s.late.forget(prefix)
}

func (s *State) anyWatched(group, kafka string) *mirrorpb.Mirror {
	for m := range s.eachMirror(s.mirrors.ofGroup[group]) {
		if m.GetState() == promoted && m.GetSource().GetKafka() == kafka {
			return m
		}
	}
	return nil
}

// LateOfMirror compares a promoted mirror with what an agent has seen of its source, which may be nil. It returns the late records of the
// topic that it has copied, and of a later topic with that name. Either may be nil.
func (s *State) LateOfMirror(id topic.ID, seen *mirrorpb.Answer) (same, successor *controlpb.LateTopic) {
	m, t := s.mirrors.of(id), s.topics.byID[id]
	if m.GetState() != promoted || t == nil {
		return nil, nil
	}
	var there *mirrorpb.SourceTopic
	if seen.GetClusterId() == m.GetSource().GetClusterId() {
		there = seenTopic(seen, m.GetSource().GetTopic())
	}
	if len(there.GetId()) > 0 && !bytes.Equal(there.GetId(), m.GetSource().GetTopicId()) {
		if !s.hasMirrorOf(m.GetSettings().GetGroup(), there.GetId()) {
			successor = s.wholeTopic(lateAtSourceOf(m, t.topic.Share, there.GetId()), there)
		}
		there = nil
	}
	same = lateAtSourceOf(m, t.topic.Share, m.GetSource().GetTopicId())
	same.Config, same.PartitionCount = there.GetConfig(), max(t.topic.Partitions, int32(len(there.GetPartitions())))
	done := s.Recovery(same.GetOrigin())
	for i := range same.GetPartitionCount() {
		at := s.mirrors.position(id, i)
		end := at.GetNext() + at.GetLate()
		if int(i) < len(there.GetPartitions()) {
			end = max(end, there.GetPartitions()[i].GetEnd())
		}
		addOffsets(same, i, max(at.GetNext(), stepOf(done, i).GetNext()), end)
	}
	if len(same.GetPartitions()) == 0 {
		return nil, successor
	}
	return same, successor
}

func lateAtSourceOf(m *mirrorpb.Mirror, share string, id []byte) *controlpb.LateTopic {
	from := m.GetSource()
	return &controlpb.LateTopic{
		Origin: &controlpb.LateOrigin{Group: m.GetSettings().GetGroup(), Kafka: from.GetKafka(), TopicId: id, MirrorId: m.GetTopicId()},
		Name:   from.GetTopic(), Share: share, ClusterId: from.GetClusterId(),
	}
}

func addOffsets(late *controlpb.LateTopic, index int32, from, end int64) {
	if end = min(end, maxMirrorOffset); from < end {
		late.Partitions = append(late.Partitions, &controlpb.LatePartition{Index: index, From: from, End: end})
		late.Records = min(late.GetRecords(), maxMirrorOffset-(end-from)) + end - from
	}
}

// wholeTopic adds the records of a topic that was never copied. It returns nil if there are none.
func (s *State) wholeTopic(late *controlpb.LateTopic, there *mirrorpb.SourceTopic) *controlpb.LateTopic {
	late.Config, late.PartitionCount = there.GetConfig(), int32(len(there.GetPartitions()))
	done := s.Recovery(late.GetOrigin())
	for i, p := range there.GetPartitions() {
		addOffsets(late, int32(i), max(p.GetStart(), stepOf(done, int32(i)).GetNext(), 0), p.GetEnd())
	}
	if len(late.GetPartitions()) == 0 {
		return nil
	}
	return late
}

func (s *State) hasMirrorOf(group string, source []byte) bool {
	for m := range s.eachMirror(s.mirrors.ofGroup[group]) {
		if bytes.Equal(m.GetSource().GetTopicId(), source) && !everFiltered(m) {
			return true
		}
	}
	return false
}

// LateWithoutMirror returns the topics at a watched source that have records, match a pattern, and have never had a mirror. fault says
// why there may be more, also among those with mirrors.
func (s *State) LateWithoutMirror(group, kafka string, seen *mirrorpb.Answer, visited func(int)) (all []*controlpb.LateTopic, fault string) {
	f, watched := s.late.watchedAt(group, kafka), s.anyWatched(group, kafka)
	if seen == nil || watched == nil {
		return nil, ""
	}
	if seen.GetClusterId() != watched.GetSource().GetClusterId() {
		return nil, fmt.Sprintf("source %s is another cluster than that of its mirrors: correct brokers in the source's file", kafka)
	}
	mirrored := s.mirroredAt(f)
	for m := range s.eachMirror(s.mirrors.ofGroup[group]) {
		if m.GetState() == promoted && m.GetSource().GetKafka() == kafka {
			mirrored["/"+m.GetSource().GetTopic()] = true // LateOfMirror covers all topics of that name
		}
	}
	for _, there := range seen.GetTopics() {
		name, p := there.GetName(), mirroring.PatternOf(f, there.GetName())
		visited(10 + len(there.GetPartitions()))
		// A deleted source has nothing left to recover.
		if why := there.GetFault(); why != "" && (p != nil || mirrored["/"+name]) && why != mirroring.Absence(kafka, "topic "+name) {
			fault = fmt.Sprintf("topic %.250s: %s", name, shortReason(why))
		}
		if p == nil || mirrored["/"+name] || mirrored[string(there.GetId())] || topic.CheckName(name) != nil {
			continue
		}
		late := &controlpb.LateTopic{
			Origin: &controlpb.LateOrigin{Group: group, Kafka: kafka, TopicId: there.GetId()}, Name: name, Share: p.GetShare(), ClusterId: seen.GetClusterId(),
		}
		if seen.GetHasRegistry() {
			late.Registry, late.RegistryGroup = kafka, group
		}
		if !isLeftOut(f, there.GetId()) && s.wholeTopic(late, there) != nil {
			all = append(all, late)
		}
	}
	return all, fault
}

// homeAtKafka returns the name and the share that a topic at Kafka has here, and when the source last answered before it was given up.
// The name is empty if the topic isn't watched.
func (s *State) homeAtKafka(late *controlpb.LateTopic) (name, share string, since int64) {
	o := late.GetOrigin()
	m := s.anyWatched(o.GetGroup(), o.GetKafka())
	if t, _ := s.topics.lookup(o.GetMirrorId()); t != nil {
		m, name, share = s.mirrors.of(t.topic.ID), t.topic.Name, t.topic.Share
	} else if p := mirroring.PatternOf(s.late.watchedAt(o.GetGroup(), o.GetKafka()), late.GetName()); p != nil && len(o.GetMirrorId()) == 0 {
		name, share = strings.ReplaceAll(p.GetName(), "*", late.GetName()), p.GetShare()
	}
	if m.GetState() != promoted || m.GetSettings().GetGroup() != o.GetGroup() || m.GetSource().GetKafka() != o.GetKafka() {
		return "", "", 0
	}
	if !m.GetFailedOver() {
		return name, share, m.GetEnded()
	}
	for i := range s.topicWithID(m.GetTopicId()).Partitions {
		_, at := mirroring.LastEnd(s.mirrors.position(idOfMirror(m), i))
		since = max(since, at)
	}
	return name, share, since
}

// nameAtKafka returns the name of a topic at Kafka whose late records a topic gets, or "".
func (lt *lateTable) nameAtKafka(target topic.ID) string {
	for _, key := range lt.byTarget[target] {
		if r, _ := lt.recoveries.Get(key); r.GetOrigin().GetKafka() != "" {
			return r.GetName()
		}
	}
	return ""
}

// trimLateAtKafka drops only the late records that are known by now, because the source may still get new ones.
func (s *State) trimLateAtKafka(t *topicEntry, starts []*controlpb.LogStart) {
	m := s.mirrors.of(t.topic.ID)
	if !m.GetFailedOver() || m.GetSettings().GetGroup() == "" {
		return
	}
	r, changed := s.late.edit(lateAtSourceOf(m, "", m.GetSource().GetTopicId()).GetOrigin()), false
	for _, x := range starts {
		at := s.mirrors.position(t.topic.ID, x.GetIndex())
		end := at.GetNext() + at.GetLate()
		if x.GetOffset() > at.GetNext() && x.GetOffset() >= at.GetResumed() && end > max(at.GetNext(), stepOf(r, x.GetIndex()).GetNext()) {
			setStep(r, x.GetIndex(), end, nil)
			changed = true
		}
	}
	if changed {
		s.late.put(r)
	}
}
