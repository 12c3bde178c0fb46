package control

import (
	"maps"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/internal/topic"
)

func (sn *Snapshot) writeTopics(e *encoder) {
	e.uint(uint64(sn.topics.Len()))
	sn.topics.Scan(func(_ string, t *topicEntry) bool {
		sn.writeTopic(e, t)
		return e.err == nil
	})
	e.uint(uint64(sn.deleted.Len()))
	sn.deleted.Scan(func(_ string, d *deletedTopic) bool {
		sn.writeTopic(e, d.entry)
		e.int(d.at)
		e.uint(uint64(d.offsets.Len()))
		d.offsets.Scan(func(k keptOffset) bool {
			e.string(k.group)
			e.uint(uint64(k.partition))
			e.int(int64(k.offset.Offset))
			e.int(int64(k.offset.LeaderEpoch))
			e.string(k.offset.Metadata)
			e.int(k.offset.sent)
			if e.version >= 13 {
				e.string(k.owner)
			}
			return e.err == nil
		})
		return e.err == nil
	})
	e.uint(uint64(len(sn.deletedPartitions)))
	for _, slot := range sn.deletedPartitions {
		p := sn.partitions.At(slot)
		e.raw(p.topic[:])
		e.uint(uint64(p.index))
		sn.writePartition(e, p)
	}
}

func (sn *Snapshot) writeTopic(e *encoder, t *topicEntry) {
	e.string(t.topic.Name)
	e.raw(t.topic.ID[:])
	e.string(t.topic.Share)
	e.string(t.creator)
	e.uint(uint64(t.topic.ReplicationFactor))
	e.uint(uint64(len(t.topic.Overrides)))
	for _, k := range slices.Sorted(maps.Keys(t.topic.Overrides)) {
		e.string(k)
		e.string(t.topic.Overrides[k])
	}
	e.uint(uint64(len(t.slots)))
	for _, slot := range t.slots {
		sn.writePartition(e, sn.partitions.At(slot))
	}
}

// topicReader reads topics and their partitions. It refuses duplicate ids and numbers: a timer would run for the
// wrong partition and never be done.
type topicReader struct {
	s         *State
	d         *decoder
	committed []int64           // see readSegments
	numbers   map[uint64]uint32 // slots of partitions
	ids       map[topic.ID]struct{}
}

func (s *State) readTopics(d *decoder, committed []int64) (slots map[uint64]uint32) {
	r := topicReader{s: s, d: d, committed: committed, numbers: map[uint64]uint32{}, ids: map[topic.ID]struct{}{}}
	r.read()
	return r.numbers
}

func (r *topicReader) read() {
	s, d := r.s, r.d
	for range d.count("topics") {
		t := r.topic()
		if d.err == nil {
			if _, twice := s.topics.byName.Get(t.topic.Name); twice {
				d.fail("topic %q comes twice", t.topic.Name)
			}
		}
		if d.err != nil {
			return
		}
		s.putTopic(t)
		s.budgets.chargeTopic(t, 1)
	}
	if d.version >= 5 {
		for range d.count("deleted topics") {
			x := &deletedTopic{entry: r.topic(), at: d.int(), offsets: readKeptOffsets(d)}
			if d.err != nil {
				return
			}
			s.deleted.set(x, s.limits.UndeleteWindow)
		}
	}
	for range d.count("purged partitions") {
		var id topic.ID
		d.raw(id[:])
		index := int32(d.upTo(math.MaxInt32, "partition"))
		slot := r.partition(id, index)
		if d.err != nil {
			return
		}
		s.index.purged = append(s.index.purged, slot)
	}
}

func (r *topicReader) topic() *topicEntry {
	d := r.d
	t := &topicEntry{topic: topic.Topic{Name: d.string("topic")}}
	d.raw(t.topic.ID[:])
	t.topic.Share = d.string("share")
	if d.version >= 2 {
		t.creator = d.string("group")
	}
	if t.topic.ReplicationFactor = 1; d.version >= 4 {
		t.topic.ReplicationFactor = int32(d.upTo(topic.MaxReplicationFactor, "replication factor"))
	}
	for range d.count("configs") {
		if t.topic.Overrides == nil {
			t.topic.Overrides = map[string]string{}
		}
		name := d.string("config")
		t.topic.Overrides[name] = d.string("config")
		if d.err != nil {
			return t
		}
	}
	config, err := topic.ParseConfig(t.topic.Overrides)
	if err != nil {
		d.fail("topic %q: %v", t.topic.Name, err)
	}
	t.topic.Config = config
	for i := range d.count("partitions") {
		slot := r.partition(t.topic.ID, int32(i))
		if d.err != nil {
			return t
		}
		t.slots = append(t.slots, slot)
	}
	if _, twice := r.ids[t.topic.ID]; twice {
		d.fail("topic %q has the id of another", t.topic.Name)
	}
	r.ids[t.topic.ID] = struct{}{}
	t.topic.Partitions = int32(len(t.slots))
	return t
}
