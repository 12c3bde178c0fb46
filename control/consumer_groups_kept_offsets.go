package control

import (
	"cmp"
	"math"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// keptOffset is an offset of a consumer group in a deleted topic. It comes back if the topic is restored.
type keptOffset struct {
	group     string
	partition int32
	offset    CommittedOffset // the offset as it was committed, but with its fields At and record set to zero
	// owner is the agent group whose budget is still charged for the offset. Without that charge, a group could fill the offset table by
	// deleting topics. owner is empty before version 10 of the log's rules.
	owner string
}

func (s *State) newKeptOffset(group, owner string, partition int32, o CommittedOffset) keptOffset {
	if o.At, o.record = 0, 0; s.rules < base.ConsentRules {
		owner = ""
	}
	return keptOffset{group, partition, o, owner}
}

// keptOffsets are the committed offsets that the state keeps for a deleted topic, sorted by consumer group and partition.
type keptOffsets struct{ cow.Sorted[keptOffset] }

func newKeptOffsets(all []keptOffset) keptOffsets {
	less := func(a, b keptOffset) bool {
		return cmp.Or(strings.Compare(a.group, b.group), cmp.Compare(a.partition, b.partition)) < 0
	}
	t := cow.NewSorted(less)
	for _, k := range all {
		t.Load(k)
	}
	return keptOffsets{t}
}

func readKeptOffsets(d *base.Decoder) keptOffsets {
	var all []keptOffset
	for range d.Count("offsets") {
		k := keptOffset{group: d.String("group"), partition: int32(d.UpTo(math.MaxInt32, "partition"))}
		k.offset = CommittedOffset{Offset: topic.Offset(d.Int()), LeaderEpoch: d.Int32("epoch"), Metadata: d.String("metadata")}
		if d.Version >= 9 {
			k.offset.sent = d.Int()
		}
		if d.Version >= 13 {
			k.owner = d.String("group of agents")
		}
		if d.Err == nil && len(k.group) > base.MaxGroupName {
			d.Fail("a consumer group's name has %d bytes", len(k.group))
		}
		if d.Err != nil {
			break
		}
		all = append(all, k)
	}
	return newKeptOffsets(all)
}

// eachGroup calls f for every consumer group that has offsets in this deleted topic.
func (t keptOffsets) eachGroup(f func(group string)) {
	for from, more := (keptOffset{}), true; more; {
		more = false
		t.Ascend(from, func(k keptOffset) bool {
			f(k.group)
			from, more = keptOffset{group: k.group + "\x00"}, true // continue with the next consumer group's name
			return false
		})
	}
}

// mut returns a deleted topic that the caller may change. If a snapshot may use the topic, mut first replaces it with a copy.
func (dt *deletedTopics) mut(id topic.ID, gen uint64) (*deletedTopic, bool) {
	d, ok := dt.byID.Get(deletedKey(id))
	if !ok || d.gen == gen {
		return d, ok
	}
	c := *d
	c.gen, c.offsets = gen, keptOffsets{d.offsets.Copy()}
	dt.byID.Set(deletedKey(id), &c)
	return &c, true
}

// charge counts a committed offset of a deleted topic (sign 1) or stops counting it (sign -1), in the totals and its agent group's usage.
func (dt *deletedTopics) charge(d *deletedTopic, k keptOffset, sign int) {
	if dt.offsets += sign; k.owner == "" {
		return
	}
	dt.budgets.of(k.owner).add(offsetsBudget, int64(sign))
	inShare := heldBy(k.owner) + heldBy(d.entry.topic.Share)
	for _, key := range []string{inShare, inShare + deletedKey(d.entry.topic.ID)} {
		if n, _ := dt.byOwner.Get(key); n+sign == 0 {
			dt.byOwner.Delete(key)
		} else {
			dt.byOwner.Set(key, n+sign)
		}
	}
}

// hasRoomForOffsets reports whether an agent group's budget allows more offsets, counting the room that makeRoomForOffsets can free.
func (s *State) hasRoomForOffsets(group string, more int64) bool {
	if s.hasRoom(group, offsetsBudget, more) {
		return true
	}
	n, _ := s.unaskedKeptOffsets(group)
	return n > 0 && s.hasRoom(group, offsetsBudget, more-n) && more-n <= s.leftOfPool(group, offsetsBudget)
}

// makeRoomForOffsets frees room in an agent group's full budget of offsets. It drops the group's offsets in deleted topics of shares that
// the group has not agreed to use. Otherwise a share's owner could fill the budget by creating and deleting topics. Call it after the new
// offsets have passed all checks.
func (s *State) makeRoomForOffsets(group string, more int64) {
	for !s.hasRoom(group, offsetsBudget, more) {
		_, d := s.unaskedKeptOffsets(group)
		if d == nil {
			return
		}
		for _, k := range d.offsets.Items() {
			if k.owner == group {
				s.deleted.dropOffset(k.group, topic.Partition{Topic: d.entry.topic.ID, Index: k.partition}, s.gen)
			}
		}
	}
}

// unaskedKeptOffsets counts an agent group's offsets in deleted topics of shares where the group has only unasked grants, or no grant. It
// also returns one of those topics.
func (s *State) unaskedKeptOffsets(group string) (n int64, one *deletedTopic) {
	for from := heldBy(group); ; {
		var keys []string // two keys of byOwner: for the group's offsets in the next share, and for those in that share's first deleted topic
		s.deleted.byOwner.Ascend(from, func(key string, _ int) bool { keys = append(keys, key); return len(keys) < 2 })
		if len(keys) < 2 || !strings.HasPrefix(keys[0], heldBy(group)) {
			return n, one
		}
		d, _ := s.deleted.byID.Get(keys[1][len(keys[0]):])
		if share := d.entry.topic.Share; s.IsUnasked(group, share) || (!s.HasGrantIn(group, []string{share}) && !s.access.NeedsNoGrant(share)) {
			inShare, _ := s.deleted.byOwner.Get(keys[0])
			n, one = n+int64(inShare), d
		}
		from = keys[0] + strings.Repeat("\xff", idBytes+1) // continue with the next share, past the keys of this share's deleted topics
	}
}

// keepOffset stores a consumer group's offset in a deleted topic, such as when a transaction commits the offset. Restoring the topic brings
// the offset back together with the transaction's records.
func (dt *deletedTopics) keepOffset(id topic.ID, k keptOffset, gen uint64) {
	d, ok := dt.mut(id, gen)
	if !ok || int(k.partition) >= len(d.entry.slots) {
		return // the topic was purged, or has no such partition
	}
	before, replaces := d.offsets.Get(k)
	if before.offset.sent > k.offset.sent {
		return
	}
	if replaces {
		dt.charge(d, before, -1)
	}
	d.offsets.Set(k)
	dt.charge(d, k, 1)
	dt.byGroup.Set(heldBy(k.group)+deletedKey(id), struct{}{})
}

// dropOwner removes the offsets of a deleted agent group from all deleted topics. If other agents may use an offset's consumer group, the
// offset stays and only loses its owner.
func (dt *deletedTopics) dropOwner(owner string, used func(id string) bool, gen uint64) {
	for _, d := range dt.byID.Values() {
		for _, k := range d.offsets.Items() {
			switch id := d.entry.topic.ID; {
			case k.owner != owner:
			case used(k.group):
				k.owner = ""
				dt.keepOffset(id, k, gen)
			default:
				dt.dropOffset(k.group, topic.Partition{Topic: id, Index: k.partition}, gen)
			}
		}
	}
}

// keepsOffsetsOf reports whether a consumer group has offsets in a deleted topic.
func (dt *deletedTopics) keepsOffsetsOf(group string) (keeps bool) {
	dt.byGroup.Ascend(heldBy(group), func(key string, _ struct{}) bool { keeps = strings.HasPrefix(key, heldBy(group)); return false })
	return keeps
}

// dropGroup removes the offsets of a deleted consumer group from all deleted topics.
func (dt *deletedTopics) dropGroup(group string, gen uint64) {
	prefix := heldBy(group)
	var ids []topic.ID
	dt.byGroup.Ascend(prefix, func(key string, _ struct{}) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		ids = append(ids, topic.ID([]byte(key[len(prefix):])))
		return true
	})
	for _, id := range ids {
		d, _ := dt.byID.Get(deletedKey(id))
		var partitions []int32
		d.offsets.Ascend(keptOffset{group: group}, func(k keptOffset) bool {
			if k.group != group {
				return false
			}
			partitions = append(partitions, k.partition)
			return true
		})
		for _, p := range partitions {
			dt.dropOffset(group, topic.Partition{Topic: id, Index: p}, gen)
		}
	}
}

// dropOffset removes the offset of a consumer group in a partition, if its topic is deleted.
func (dt *deletedTopics) dropOffset(group string, p topic.Partition, gen uint64) {
	d, ok := dt.mut(p.Topic, gen)
	if !ok {
		return
	}
	k, had := d.offsets.Delete(keptOffset{group: group, partition: p.Index})
	if !had {
		return
	}
	dt.charge(d, k, -1)
	others := false
	d.offsets.Ascend(keptOffset{group: group}, func(k keptOffset) bool { others = k.group == group; return false })
	if !others {
		dt.byGroup.Delete(heldBy(group) + deletedKey(p.Topic))
	}
}
