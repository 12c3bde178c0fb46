package control

import (
	"maps"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (sn *Snapshot) writeTopics(e *base.Encoder) {
	e.Uint(uint64(sn.topics.Len()))
	sn.topics.Scan(func(_ string, t *topicEntry) bool {
		sn.writeTopic(e, t)
		return e.Err == nil
	})
	e.Uint(uint64(sn.deleted.Len()))
	sn.deleted.Scan(func(_ string, d *deletedTopic) bool {
		sn.writeTopic(e, d.entry)
		e.Int(d.at)
		e.Uint(uint64(d.offsets.Len()))
		d.offsets.Scan(func(k keptOffset) bool {
			e.String(k.group)
			e.Uint(uint64(k.partition))
			e.Int(int64(k.offset.Offset))
			e.Int(int64(k.offset.LeaderEpoch))
			e.String(k.offset.Metadata)
			e.Int(k.offset.sent)
			if e.Version >= 13 {
				e.String(k.owner)
			}
			return e.Err == nil
		})
		return e.Err == nil
	})
	e.Uint(uint64(len(sn.deletedPartitions)))
	for _, slot := range sn.deletedPartitions {
		p := sn.partitions.At(slot)
		e.Raw(p.topic[:])
		e.Uint(uint64(p.index))
		sn.writePartition(e, p)
	}
}

func (sn *Snapshot) writeTopic(e *base.Encoder, t *topicEntry) {
	e.String(t.topic.Name)
	e.Raw(t.topic.ID[:])
	e.String(t.topic.Share)
	e.String(t.creator)
	e.Uint(uint64(t.topic.ReplicationFactor))
	e.Uint(uint64(len(t.topic.Overrides)))
	for _, k := range slices.Sorted(maps.Keys(t.topic.Overrides)) {
		e.String(k)
		e.String(t.topic.Overrides[k])
	}
	e.Uint(uint64(len(t.slots)))
	for _, slot := range t.slots {
		sn.writePartition(e, sn.partitions.At(slot))
	}
}

// topicReader reads topics and their partitions from a snapshot. It refuses duplicate topic ids and partition numbers, because a retention
// timer would then run for the wrong partition and never finish.
type topicReader struct {
	s         *State
	d         *base.Decoder
	committed []int64           // when each segment was committed, for snapshots before version 5; see readSegments
	numbers   map[uint64]uint32 // each partition's position in the index, by its cluster-wide number
	ids       map[topic.ID]struct{}
}

func (s *State) readTopics(d *base.Decoder, committed []int64) (slots map[uint64]uint32) {
	r := topicReader{s: s, d: d, committed: committed, numbers: map[uint64]uint32{}, ids: map[topic.ID]struct{}{}}
	r.read()
	return r.numbers
}

func (r *topicReader) read() {
	s, d := r.s, r.d
	for range d.Count("topics") {
		t := r.topic()
		if d.Err == nil {
			if _, twice := s.topics.byName.Get(t.topic.Name); twice {
				d.Fail("topic %q comes twice", t.topic.Name)
			}
		}
		if d.Err != nil {
			return
		}
		s.putTopic(t)
		s.budgets.chargeTopic(t, 1)
	}
	if d.Version >= 5 {
		for range d.Count("deleted topics") {
			x := &deletedTopic{entry: r.topic(), at: d.Int(), offsets: readKeptOffsets(d)}
			if d.Err != nil {
				return
			}
			s.deleted.set(x, s.limits.UndeleteWindow)
		}
	}
	for range d.Count("purged partitions") {
		var id topic.ID
		d.Raw(id[:])
		index := int32(d.UpTo(math.MaxInt32, "partition"))
		slot := r.partition(id, index)
		if d.Err != nil {
			return
		}
		s.index.purged = append(s.index.purged, slot)
	}
}

func (r *topicReader) topic() *topicEntry {
	d := r.d
	t := &topicEntry{topic: topic.Topic{Name: d.String("topic")}}
	d.Raw(t.topic.ID[:])
	t.topic.Share = d.String("share")
	if d.Version >= 2 {
		t.creator = d.String("group")
	}
	if t.topic.ReplicationFactor = 1; d.Version >= 4 {
		t.topic.ReplicationFactor = int32(d.UpTo(topic.MaxReplicationFactor, "replication factor"))
	}
	for range d.Count("configs") {
		if t.topic.Overrides == nil {
			t.topic.Overrides = map[string]string{}
		}
		name := d.String("config")
		t.topic.Overrides[name] = d.String("config")
		if d.Err != nil {
			return t
		}
	}
	config, err := topic.ParseConfig(t.topic.Overrides)
	if err != nil {
		d.Fail("topic %q: %v", t.topic.Name, err)
	}
	t.topic.Config = config
	for i := range d.Count("partitions") {
		slot := r.partition(t.topic.ID, int32(i))
		if d.Err != nil {
			return t
		}
		t.slots = append(t.slots, slot)
	}
	if _, twice := r.ids[t.topic.ID]; twice {
		d.Fail("topic %q has the id of another", t.topic.Name)
	}
	r.ids[t.topic.ID] = struct{}{}
	t.topic.Partitions = int32(len(t.slots))
	return t
}
