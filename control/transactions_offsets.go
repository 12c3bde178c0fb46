package control

import (
	"encoding/binary"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// As in Kafka, the last write to a consumer group's offset wins. An offset in a transaction counts as written when the client sends it, and
// CommittedOffset.sent records that order. So the end of the transaction doesn't undo a later commit, or a later deletion of the offset or
// of its consumer group.

// pendingKey identifies a consumer group's offset in a partition. The partition's key has a fixed length, so the result is unambiguous.
func pendingKey(group, partition string) string { return partition + group }

// heldBy encodes a consumer group's name as a key prefix for transactionTable.held, the offsets that open transactions will commit. The
// name's length comes first, so no prefix begins with another. In a full key, the partition and the transaction's number follow.
func heldBy(group string) string {
	return string([]byte{byte(len(group) >> 8), byte(len(group))}) + group
}

func heldKey(t *transactional, o pendingOffset) string {
	return heldBy(o.group) + o.partition + string(binary.BigEndian.AppendUint64(nil, t.number))
}

func (tx *transactionTable) hold(t *transactional, o pendingOffset) {
	tx.heldCount++
	tx.budgets.of(t.group).add(offsetsBudget, 1)
	tx.held.Set(heldKey(t, o), t.id)
}

func (tx *transactionTable) unhold(t *transactional, o pendingOffset) {
	tx.heldCount--
	tx.budgets.of(t.group).add(offsetsBudget, -1)
	tx.held.Delete(heldKey(t, o))
}

// holdsOffset reports whether an open transaction holds an offset of a consumer group in a partition (empty: in any partition).
func (tx *transactionTable) holdsOffset(group, partition string) (held bool) {
	prefix := heldBy(group) + partition
	tx.held.Ascend(prefix, func(key, _ string) bool { held = strings.HasPrefix(key, prefix); return false })
	return held
}

// dropHeld removes a consumer group's offsets from open transactions, because the consumer group or its offset in a partition is deleted.
func (tx *transactionTable) dropHeld(group, partition string, gen uint64) {
	prefix := heldBy(group) + partition
	var keys, ids []string
	tx.held.Ascend(prefix, func(key, id string) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		keys, ids = append(keys, key), append(ids, id)
		return true
	})
	for i, key := range keys {
		t, _ := tx.byID.Get(ids[i])
		t = tx.mut(t, gen)
		held, _ := t.offsets.Delete(pendingKey(group, key[len(heldBy(group)):][:partitionBytes]))
		tx.unhold(t, held)
	}
}

// nextSent returns the next value of a counter that records the order in which clients have sent their offsets.
func (gt *groupTable) nextSent(rules uint32) int64 {
	if rules >= base.OffsetLifeRules {
		gt.lastSent++
	}
	return gt.lastSent
}

// holdOffset keeps an offset until its transaction ends. The offset already counts against the limits, so committing it can't exceed them.
func (s *State) holdOffset(t *transactional, o *controlpb.GroupOffset) base.Status {
	id, _ := topicID(o.GetTopicId())
	partition := partitionKey(topic.Partition{Topic: id, Index: o.GetPartition()})
	if _, known := s.partition(partitionOfKey(partition)); !known {
		return base.Status{Code: kafka.UnknownTopicOrPartition}
	}
	s.commitsHere(o)
	key := pendingKey(o.GetGroup(), partition)
	_, replaces := t.offsets.Get(key)
	switch {
	case len(o.GetMetadata()) > s.limits.MaxOffsetMetadata:
		return base.OverLimit(kafka.OffsetMetadataTooLarge, limittext.OffsetMetadata, s.limits.MaxOffsetMetadata, "the metadata of an offset has %d bytes", len(o.GetMetadata()))
	case !replaces && s.allOffsets() >= s.limits.MaxOffsets:
		return base.OverLimit(kafka.CoordinatorNotAvailable, limittext.Offsets, s.limits.MaxOffsets, "%d offsets of consumer groups are committed, or wait for their transaction", s.groups.offsets+s.transactions.heldCount)
	case !replaces && !s.hasRoomForOffsets(t.group, 1):
		return s.overBudget(kafka.CoordinatorNotAvailable, t.group, offsetsBudget)
	}
	g, why := s.openGroup(o.GetGroup(), o.GetAgentGroup())
	if why.Code != 0 {
		return why
	}
	if !replaces {
		s.makeRoomForOffsets(t.group, 1)
	}
	if s.rules >= base.OffsetLifeRules {
		// If the transaction creates the consumer group and then aborts, the empty consumer group must expire.
		s.groups.scheduleExpiry(g, s.clock.StateTime, s.limits.OffsetsRetention)
	}
	held := pendingOffset{group: o.GetGroup(), partition: partition, offset: CommittedOffset{
		Offset: topic.Offset(o.GetOffset()), LeaderEpoch: o.GetLeaderEpoch(), Metadata: o.GetMetadata(), sent: s.groups.nextSent(s.rules),
	}}
	if !replaces {
		s.transactions.hold(t, held)
	}
	t.offsets.Set(key, held)
	return base.Status{}
}

// releaseOffset commits or drops an offset whose transaction has ended.
func (s *State) releaseOffset(t *transactional, o pendingOffset, commit bool) {
	s.transactions.unhold(t, o)
	if !commit {
		return
	}
	if _, known := s.partition(partitionOfKey(o.partition)); !known {
		if s.rules >= base.OffsetLifeRules {
			p := partitionOfKey(o.partition)
			s.deleted.keepOffset(p.Topic, s.newKeptOffset(o.group, t.group, p.Index, o.offset), s.gen)
		}
		return
	}
	g, exists := s.groups.byName.Get(o.group)
	if !exists {
		// Before rules version 6, the consumer group may have been deleted meanwhile. Recreate it, ignoring limits: a transaction commits whole.
		g = s.groups.add(o.group, "", s.gen)
	}
	if before, _ := g.offsets.Get(o.partition); before.sent > o.offset.sent {
		return
	}
	s.groups.setOffset(s.groups.mut(o.group, s.gen), o.partition, s.pastGap(o.partition, o.offset), s.clock.StateTime, s.limits.OffsetsRetention)
}

// Unstable reports whether an open transaction will commit an offset of a consumer group in a partition.
func (s *State) Unstable(group string, p topic.Partition) bool {
	return s.transactions.holdsOffset(group, partitionKey(p))
}
