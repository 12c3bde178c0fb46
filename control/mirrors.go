package control

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrorLevel is the first feature level at which agents can read a mirror's gaps in segments that are not compacted.
const mirrorLevel = 5

// The states of a mirror.
const (
	following = mirrorpb.State_STATE_FOLLOWING
	stopped   = mirrorpb.State_STATE_STOPPED
	promoted  = mirrorpb.State_STATE_PROMOTED
)

// mirrorTable says which topics are mirrors, and how far they have copied their sources. Its messages and slices are immutable.
type mirrorTable struct {
	byID      cow.Map[string, *mirrorpb.Mirror]   // by topic id. It includes the stopped mirrors of deleted topics
	positions cow.Map[string, *mirrorpb.Position] // how far each partition is copied, keyed by partitionKey

	followed  cow.Map[string, *mirrorpb.FollowedSource] // by followedKey
	asWritten []string                                  // the shares that hash numbers as they are written, by shareKey; sorted

	// These lists of mirrors are derived, and sorted by topic id. They leave out deleted topics.
	ofSource topicLists // the mirrors of each source in this cluster, by the source's topic id
	ofGroup  topicLists // the mirrors of each group, except stopped mirrors
	ofKafka  topicLists // the mirrors of each source at Kafka, by sourceKey
	inShare  topicLists // the mirrors of each share

	failedOver topicLists // the mirrors whose lost source is watched, under the empty key
}

type topicLists map[string][]topic.ID

// set adds a topic id to the list that is stored under key. If the argument in is false, it removes the id instead.
func (l topicLists) set(key string, id topic.ID, in bool) {
	switch at, has := slices.BinarySearchFunc(l[key], id, func(a, b topic.ID) int { return bytes.Compare(a[:], b[:]) }); {
	case has == in:
	case in:
		l[key] = slices.Insert(slices.Clone(l[key]), at, id)
	case len(l[key]) == 1:
		delete(l, key)
	default:
		l[key] = slices.Delete(slices.Clone(l[key]), at, at+1)
	}
}

func idOfMirror(m *mirrorpb.Mirror) topic.ID { return topic.ID(m.GetTopicId()) }

func fromKafka(m *mirrorpb.Mirror) bool { return m.GetSource().GetKafka() != "" }

func (mt *mirrorTable) of(id topic.ID) *mirrorpb.Mirror {
	m, _ := mt.byID.Get(string(id[:]))
	return m
}

// readOnly returns the mirror that has a topic id. It returns nil if the topic is no mirror, or was promoted.
func (mt *mirrorTable) readOnly(id topic.ID) *mirrorpb.Mirror {
	if m := mt.of(id); m.GetState() != promoted {
		return m
	}
	return nil
}

func (mt *mirrorTable) position(id topic.ID, index int32) *mirrorpb.Position {
	if p, ok := mt.positions.Get(partitionKey(topic.Partition{Topic: id, Index: index})); ok {
		return p
	}
	return &mirrorpb.Position{Index: index, Epoch: mirroring.NoEpoch}
}

// move updates how far a mirror has copied a partition. It calls change on a copy of the stored Position, and stores that copy.
func (mt *mirrorTable) move(id topic.ID, index int32, change func(*mirrorpb.Position)) {
	p := proto.CloneOf(mt.position(id, index))
	change(p)
	mt.positions.Set(partitionKey(topic.Partition{Topic: id, Index: index}), p)
}

// sourceOf returns the source of a mirror, or nil unless the source is a topic of this cluster.
func (s *State) sourceOf(m *mirrorpb.Mirror) *topicEntry {
	if m == nil || fromKafka(m) {
		return nil
	}
	t, _ := s.topics.lookup(m.GetSource().GetTopicId())
	return t
}

// mirrorsOf yields each mirror of a source, together with the mirror's own topic. The state may change between two mirrors.
func (s *State) mirrorsOf(source topic.ID) iter.Seq2[*mirrorpb.Mirror, *topicEntry] {
	return s.eachMirror(s.mirrors.ofSource[string(source[:])])
}

func (s *State) eachMirror(ids []topic.ID) iter.Seq2[*mirrorpb.Mirror, *topicEntry] {
	return func(yield func(*mirrorpb.Mirror, *topicEntry) bool) {
		for _, id := range ids {
			if m, t := s.mirrors.of(id), s.topics.byID[id]; m != nil && t != nil && !yield(m, t) {
				return
			}
		}
	}
}

// putMirror stores a mirror. Call it again after the mirror's topic has been deleted or restored.
func (s *State) putMirror(m *mirrorpb.Mirror) {
	if m.GetState() != following { // no budget counts the lists of a deleted mirror
		m = mirroring.Brief(m)
	}
	if old, replaced := s.mirrors.byID.Set(string(m.GetTopicId()), m); replaced {
		s.listMirror(old, false)
	}
	if t := s.topics.byID[idOfMirror(m)]; t != nil {
		s.listMirror(m, true)
		s.putTopic(t) // reschedules the topic's retention, which depends on the mirror's state
	}
}

// scheduleMirrors recomputes, for every mirror, when retention will next remove records.
func (s *State) scheduleMirrors() {
	for _, m := range base.Each(&s.mirrors.byID, "") {
		if t := s.topics.byID[idOfMirror(m)]; t != nil {
			s.putTopic(t)
		}
	}
}

func (s *State) listMirror(m *mirrorpb.Mirror, in bool) {
	s.mirrors.ofSource.set(string(m.GetSource().GetTopicId()), idOfMirror(m), in && !fromKafka(m))
	s.mirrors.ofKafka.set(sourceKey(m), idOfMirror(m), in && fromKafka(m))
	if t := s.topicWithID(m.GetTopicId()); t != nil { // a purged topic has left the list when it was deleted
		s.mirrors.inShare.set(t.Share, idOfMirror(m), in)
	}
	s.mirrors.failedOver.set("", idOfMirror(m), in && m.GetFailedOver())
	s.mirrors.ofGroup.set(m.GetSettings().GetGroup(), idOfMirror(m), in && m.GetState() != stopped)
}

// stopMirror makes a mirror stop copying its source. The mirror keeps its records.
func (s *State) stopMirror(m *mirrorpb.Mirror, reason string) {
	if m = proto.CloneOf(m); m.GetState() == following {
		m.State, m.Reason, m.Ended = stopped, reason, s.clock.StateTime
	}
	s.putMirror(m)
	s.endWaits(idOfMirror(m))
}

// endWaits lets the readers of a stopped mirror go on where they have waited for its agents.
func (s *State) endWaits(id topic.ID) {
	if t := s.topics.byID[id]; t != nil {
		s.giveUpCopying(t)
		s.giveUpSeeking(t)
	}
}

// forgetMirror removes a mirror and its positions from the state. If the mirror's topic still exists, it stays as an ordinary topic.
func (s *State) forgetMirror(id topic.ID) {
	m, had := s.mirrors.byID.Delete(string(id[:]))
	if !had {
		return
	}
	s.listMirror(m, false)
	s.schedule.Delete(watchTimer(m))
	s.endWatch(m)
	for key := range base.Each(&s.mirrors.positions, string(id[:])) {
		if partitionOfKey(key).Topic != id {
			break
		}
		s.mirrors.positions.Delete(key)
	}
}

// watchTimer returns the timer after which agents stop checking a promoted mirror's source for late records.
func watchTimer(m *mirrorpb.Mirror) base.Timer {
	return base.Timer{At: m.GetEnded() + mirroring.Watch.Milliseconds(), Kind: base.TimerMirror, Name: string(m.GetTopicId())}
}

func (s *State) scheduleWatches() {
	for _, m := range base.Each(&s.mirrors.byID, "") {
		if m.GetState() == promoted {
			s.schedule.Set(watchTimer(m))
		}
	}
}

// recordMirror adds an audit event about a mirror. If the source is in this cluster, it adds a second event for the source's owners.
func (s *State) recordMirror(by *controlpb.Author, m *mirrorpb.Mirror, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	s.recordWhole(by, s.topicWithID(m.GetTopicId()), text)
	if source := s.sourceOf(m); source != nil {
		s.recordWhole(by, &source.topic, fmt.Sprintf("source topic %s: %s", source.topic.Name, text))
	}
}

// mirrorsPart implements base.Part.
type mirrorsPart struct{ s *State }

func (mirrorsPart) Since() uint64 { return 16 }

func (p mirrorsPart) Snapshot() func(*base.Encoder) {
	all, positions := p.s.mirrors.byID.Copy(), p.s.mirrors.positions.Copy()
	return func(e *base.Encoder) {
		base.WriteMessages(e, all, e.String)
		base.WriteMessages(e, positions, e.String)
	}
}

func (p mirrorsPart) Read(d *base.Decoder) {
	s, readKey := p.s, func() string { return d.String("key of a mirror") }
	base.ReadMessages(d, &s.mirrors.byID, readKey)
	base.ReadMessages(d, &s.mirrors.positions, readKey)
	for key, m := range base.Each(&s.mirrors.byID, "") {
		if key != string(m.GetTopicId()) || len(key) != idBytes || s.topicWithID(m.GetTopicId()) == nil || m.GetSettings() == nil {
			d.Fail("mirror %x has no topic or no settings", key)
			return
		}
		s.listMirror(m, s.topics.byID[idOfMirror(m)] != nil)
	}
	for key := range base.Each(&s.mirrors.positions, "") {
		if len(key) != partitionBytes || s.mirrors.of(partitionOfKey(key).Topic) == nil {
			d.Fail("position %x has no mirror", key)
			return
		}
	}
	s.scheduleMirrors()
}

// ForgetGroup leaves a deleted group's mirrors without a group. They copy nothing until an owner names another group.
func (p mirrorsPart) ForgetGroup(name string) {
	for _, m := range base.Each(&p.s.mirrors.byID, "") {
		if m.GetSettings().GetGroup() == name {
			m = proto.CloneOf(m)
			m.Settings.Group = ""
			p.s.putMirror(m)
		}
	}
}
