package control

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrorLevel is the first feature level at which agents read gaps in segments that have no offsets.
const mirrorLevel = 5

// The states of a mirror.
const (
	following = mirrorpb.State_STATE_FOLLOWING
	stopped   = mirrorpb.State_STATE_STOPPED
	promoted  = mirrorpb.State_STATE_PROMOTED
)

// mirrorTable says which topics are mirrors, and how far they have come. Its messages and slices are immutable.
type mirrorTable struct {
	byID      btree.Map[string, *mirrorpb.Mirror]   // also of deleted topics, which have stopped
	positions btree.Map[string, *mirrorpb.Position] // by partitionKey

	// Derived, and sorted by id. Deleted topics are left out.
	ofSource topicLists // by the id of a topic in this cluster
	ofGroup  topicLists // unless they have stopped
}

type topicLists map[string][]topic.ID

// set adds an id to a list, or removes it.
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

// readOnly returns the mirror with an id unless it was promoted, or nil.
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

// move changes a copy of a position, and stores it.
func (mt *mirrorTable) move(id topic.ID, index int32, change func(*mirrorpb.Position)) {
	p := proto.CloneOf(mt.position(id, index))
	change(p)
	mt.positions.Set(partitionKey(topic.Partition{Topic: id, Index: index}), p)
}

// sourceOf returns the source of a mirror if that is a topic of this cluster, or nil.
func (s *State) sourceOf(m *mirrorpb.Mirror) *topicEntry {
	if m == nil || fromKafka(m) {
		return nil
	}
	t, _ := s.topics.lookup(m.GetSource().GetTopicId())
	return t
}

// mirrorsOf yields the mirrors of a topic, with their own topics. The state may change between two of them.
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

// putMirror stores a mirror. Call it again when its topic has been deleted or restored.
func (s *State) putMirror(m *mirrorpb.Mirror) {
	if old, replaced := s.mirrors.byID.Set(string(m.GetTopicId()), m); replaced {
		s.listMirror(old, false)
	}
	if t := s.topics.byID[idOfMirror(m)]; t != nil {
		s.listMirror(m, true)
		s.putTopic(t) // its retention depends on the mirror
	}
}

// scheduleMirrors computes again when retention removes the records of mirrors.
func (s *State) scheduleMirrors() {
	for _, m := range base.Each(&s.mirrors.byID, "") {
		if t := s.topics.byID[idOfMirror(m)]; t != nil {
			s.putTopic(t)
		}
	}
}

func (s *State) listMirror(m *mirrorpb.Mirror, in bool) {
	s.mirrors.ofSource.set(string(m.GetSource().GetTopicId()), idOfMirror(m), in && !fromKafka(m))
	s.mirrors.ofGroup.set(m.GetSettings().GetGroup(), idOfMirror(m), in && m.GetState() != stopped)
}

// stopMirror ends a mirror that follows. Its records stay.
func (s *State) stopMirror(m *mirrorpb.Mirror, reason string) {
	if m = proto.CloneOf(m); m.GetState() == following {
		m.State, m.Reason, m.Ended = stopped, reason, s.clock.StateTime
	}
	s.putMirror(m)
}

// forgetMirror leaves an ordinary topic, if there still is a topic.
func (s *State) forgetMirror(id topic.ID) {
	m, had := s.mirrors.byID.Delete(string(id[:]))
	if !had {
		return
	}
	s.listMirror(m, false)
	s.schedule.Delete(watchTimer(m))
	for key := range base.Each(&s.mirrors.positions, string(id[:])) {
		if partitionOfKey(key).Topic != id {
			break
		}
		s.mirrors.positions.Delete(key)
	}
}

// watchTimer ends the watch on the source of a promoted mirror.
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

// recordMirror adds an event to the audit. The owners of the source get one too.
func (s *State) recordMirror(by *controlpb.Author, m *mirrorpb.Mirror, format string, args ...any) {
	s.recordTopic(by, s.topicWithID(m.GetTopicId()), format, args...)
	if source := s.sourceOf(m); source != nil {
		s.recordTopic(by, &source.topic, "source topic %s: %s", source.topic.Name, fmt.Sprintf(format, args...))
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

// ForgetGroup leaves the group's mirrors without a group. They wait until an owner names another.
func (p mirrorsPart) ForgetGroup(name string) {
	for _, m := range base.Each(&p.s.mirrors.byID, "") {
		if m.GetSettings().GetGroup() == name {
			m = proto.CloneOf(m)
			m.Settings.Group = ""
			p.s.putMirror(m)
		}
	}
}
