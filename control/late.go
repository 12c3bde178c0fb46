package control

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Late records were committed only at an old cluster: an earlier incarnation of a pair (late_pair.go), or Kafka (late_kafka.go). The state
// keeps where the two clusters parted, and how far the records are recovered (late_recover.go). What is late follows from that, and from
// a look at the old cluster.

// lateTable holds immutable messages.
type lateTable struct {
	forks      cow.Map[string, *controlpb.Fork]          // by forkKey
	watched    cow.Map[string, *mirrorpb.FollowedSource] // what a promotion has stopped following, by followedKey
	recoveries cow.Map[string, *controlpb.Recovery]      // by originKey

	byTarget map[topic.ID][]string // derived: the sorted keys of the recoveries that append to a topic
}

func forkKey(incarnation uint32) string {
	return string(binary.BigEndian.AppendUint32(nil, incarnation))
}

// kafkaKey begins the keys of all topics at a source. Like theirs, it begins with the incarnation 0.
func kafkaKey(group, kafka string) string { return forkKey(0) + followedKey(group, kafka) + "/" }

func originKey(o *controlpb.LateOrigin) string {
	if o.GetIncarnation() != 0 {
		return forkKey(o.GetIncarnation()) + string(o.GetTopicId())
	}
	var mirror topic.ID
	copy(mirror[:], o.GetMirrorId())
	return kafkaKey(o.GetGroup(), o.GetKafka()) + string(mirror[:]) + string(o.GetTopicId())
}

// Recovery returns how far the late records of a topic are recovered, or nil. Callers must not change it.
func (s *State) Recovery(o *controlpb.LateOrigin) *controlpb.Recovery {
	r, _ := s.late.recoveries.Get(originKey(o))
	return r
}

// edit returns a copy of a topic's recovery, in which the caller may replace fields and steps.
func (lt *lateTable) edit(o *controlpb.LateOrigin) *controlpb.Recovery {
	r, _ := lt.recoveries.Get(originKey(o))
	return &controlpb.Recovery{
		Origin: o, Name: r.GetName(), TargetId: r.GetTargetId(), Producer: r.GetProducer(), Fenced: r.GetFenced(), Partitions: slices.Clone(r.GetPartitions()),
	}
}

func (lt *lateTable) put(r *controlpb.Recovery) {
	if old, replaced := lt.recoveries.Set(originKey(r.GetOrigin()), r); replaced {
		lt.list(old, false)
	}
	lt.list(r, true)
}

func (lt *lateTable) list(r *controlpb.Recovery, in bool) {
	id, some := topicID(r.GetTargetId())
	if !some {
		return
	}
	key := originKey(r.GetOrigin())
	keys := base.Those(lt.byTarget[id], func(other string) bool { return other != key })
	if in {
		keys = base.Sorted(append(keys, key))
	}
	if lt.byTarget[id] = keys; len(keys) == 0 {
		delete(lt.byTarget, id)
	}
}

// below returns the recoveries whose keys have a prefix.
func (lt *lateTable) below(prefix string) (all []*controlpb.Recovery) {
	for key, r := range base.Each(&lt.recoveries, prefix) {
		if !strings.HasPrefix(key, prefix) {
			break
		}
		all = append(all, r)
	}
	return all
}

func (lt *lateTable) forget(prefix string) {
	for _, r := range lt.below(prefix) {
		lt.recoveries.Delete(originKey(r.GetOrigin()))
		lt.list(r, false)
	}
}

func findStep(r *controlpb.Recovery, index int32) (int, bool) {
	return slices.BinarySearchFunc(r.GetPartitions(), index, func(x *controlpb.RecoveryStep, index int32) int { return cmp.Compare(x.GetIndex(), index) })
}

// stepOf returns the progress in a partition, or nil.
func stepOf(r *controlpb.Recovery, index int32) *controlpb.RecoveryStep {
	if at, found := findStep(r, index); found {
		return r.GetPartitions()[at]
	}
	return nil
}

// setStep changes a result of edit.
func setStep(r *controlpb.Recovery, index int32, next int64, ends []int64) *controlpb.RecoveryStep {
	step := &controlpb.RecoveryStep{Index: index, Next: next, Ends: ends, Trimmed: stepOf(r, index).GetTrimmed()}
	if at, found := findStep(r, index); found {
		r.Partitions[at] = step
	} else {
		r.Partitions = slices.Insert(r.Partitions, at, step)
	}
	return step
}

// trimLate drops the late records that a trim would have deleted if the topic had them.
func (s *State) trimLate(t *topicEntry, starts []*controlpb.LogStart) {
	if s.rules >= base.LateRules {
		s.trimLateAtKafka(t, starts)
		s.trimLateOfForks(t, starts)
	}
}

// Since implements base.Part.
func (*lateTable) Since() uint64 { return 20 }

// Snapshot implements base.Part.
func (lt *lateTable) Snapshot() func(*base.Encoder) {
	forks, watched, recoveries := lt.forks.Copy(), lt.watched.Copy(), lt.recoveries.Copy()
	return func(e *base.Encoder) {
		base.WriteMessages(e, forks, e.String)
		base.WriteMessages(e, watched, e.String)
		base.WriteMessages(e, recoveries, e.String)
	}
}

// Read implements base.Part.
func (lt *lateTable) Read(d *base.Decoder) {
	readKey := func() string { return d.String("origin of late records") }
	base.ReadMessages(d, &lt.forks, readKey)
	base.ReadMessages(d, &lt.watched, readKey)
	base.ReadMessages(d, &lt.recoveries, readKey)
	for key, r := range base.Each(&lt.recoveries, "") {
		if key != originKey(r.GetOrigin()) {
			d.Fail("the recovery %x has another origin", key)
			return
		}
		lt.list(r, true)
	}
}

// ForgetGroup implements base.Part.
func (lt *lateTable) ForgetGroup(name string) {
	lt.forget(forkKey(0) + followedKey(name, ""))
	for _, f := range lt.watched.Values() {
		if f.GetGroup() == name {
			lt.watched.Delete(followedKey(name, f.GetKafka()))
		}
	}
}
