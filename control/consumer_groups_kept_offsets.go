package control

import (
	"cmp"
	"math"
	"strings"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// keptOffset is an offset of a consumer group in a deleted topic. It comes back if the topic is restored.
type keptOffset struct {
	group     string
	partition int32
	offset    CommittedOffset // without its time and record
}

func newKeptOffset(group string, partition int32, o CommittedOffset) keptOffset {
	o.At, o.record = 0, 0
	return keptOffset{group, partition, o}
}

// keptOffsets are the kept offsets of a deleted topic, by consumer group and partition.
type keptOffsets struct{ *btree.BTreeG[keptOffset] }

func newKeptOffsets(all []keptOffset) keptOffsets {
	less := func(a, b keptOffset) bool {
		return cmp.Or(strings.Compare(a.group, b.group), cmp.Compare(a.partition, b.partition)) < 0
	}
	t := btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
	for _, k := range all {
		t.Load(k)
	}
	return keptOffsets{t}
}

func readKeptOffsets(d *decoder) keptOffsets {
	var all []keptOffset
	for range d.count("offsets") {
		k := keptOffset{group: d.string("group"), partition: int32(d.upTo(math.MaxInt32, "partition"))}
		k.offset = CommittedOffset{Offset: topic.Offset(d.int()), LeaderEpoch: d.int32("epoch"), Metadata: d.string("metadata")}
		if d.version >= 9 {
			k.offset.sent = d.int()
		}
		if d.err == nil && len(k.group) > maxGroupName {
			d.fail("a consumer group's name has %d bytes", len(k.group))
		}
		if d.err != nil {
			break
		}
		all = append(all, k)
	}
	return newKeptOffsets(all)
}

// eachGroup calls f for every consumer group that has offsets.
func (t keptOffsets) eachGroup(f func(group string)) {
	for from, more := (keptOffset{}), true; more; {
		more = false
		t.Ascend(from, func(k keptOffset) bool {
			f(k.group)
			from, more = keptOffset{group: k.group + "\x00"}, true // the first possible name after it
			return false
		})
	}
}

// mutDeleted returns a deleted topic for writing. If a snapshot may use it, it is replaced by a copy.
func (s *State) mutDeleted(id topic.ID) (*deletedTopic, bool) {
	d, ok := s.deleted.Get(deletedKey(id))
	if !ok || d.gen == s.gen {
		return d, ok
	}
	c := *d
	c.gen, c.offsets = s.gen, keptOffsets{d.offsets.Copy()}
	s.deleted.Set(deletedKey(id), &c)
	return &c, true
}

// keepOffset commits an offset of a transaction in a deleted topic. Whoever restores the topic gets it back with the output
// of the transaction.
func (s *State) keepOffset(o pendingOffset) {
	p := partitionOfKey(o.partition)
	d, ok := s.mutDeleted(p.Topic)
	if !ok || int(p.Index) >= len(d.entry.slots) {
		return // purged
	}
	k := newKeptOffset(o.group, p.Index, o.offset)
	before, replaces := d.offsets.Get(k)
	if before.offset.sent > k.offset.sent {
		return
	}
	d.offsets.Set(k)
	if !replaces {
		s.keptOffsets++
		s.keptBy.Set(heldBy(o.group)+deletedKey(p.Topic), struct{}{})
	}
}

// dropKept removes the offsets of a deleted consumer group from all deleted topics.
func (s *State) dropKept(group string) {
	prefix := heldBy(group)
	var ids []topic.ID
	s.keptBy.Ascend(prefix, func(key string, _ struct{}) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		ids = append(ids, topic.ID([]byte(key[len(prefix):])))
		return true
	})
	for _, id := range ids {
		d, _ := s.deleted.Get(deletedKey(id))
		var partitions []int32
		d.offsets.Ascend(keptOffset{group: group}, func(k keptOffset) bool {
			if k.group != group {
				return false
			}
			partitions = append(partitions, k.partition)
			return true
		})
		for _, p := range partitions {
			s.dropKeptOffset(group, topic.Partition{Topic: id, Index: p})
		}
	}
}

// dropKeptOffset removes the offset of a consumer group in a partition, if its topic is deleted.
func (s *State) dropKeptOffset(group string, p topic.Partition) {
	k := keptOffset{group: group, partition: p.Index}
	d, ok := s.mutDeleted(p.Topic)
	if !ok {
		return
	}
	if _, had := d.offsets.Delete(k); !had {
		return
	}
	s.keptOffsets--
	others := false
	d.offsets.Ascend(keptOffset{group: group}, func(k keptOffset) bool { others = k.group == group; return false })
	if !others {
		s.keptBy.Delete(heldBy(group) + deletedKey(p.Topic))
	}
}
