package control

import (
	"encoding/binary"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// CommittedOffset is the offset that a consumer group has committed in a partition.
type CommittedOffset struct {
	Offset      topic.Offset
	LeaderEpoch int32
	Metadata    string
	At          int64 // state time of the commit
	record      int64 // the offset of this commit's record in __consumer_offsets
	sent        int64 // rises in the order in which clients sent their offsets; 0: sent before version 6 of the log's rules
}

// idBytes is the length of a topic id. Each partitionKey and each key of groupTable.byTopic begins with a topic id.
const idBytes = len(topic.ID{})

// partitionBytes is the length of a partitionKey.
const partitionBytes = idBytes + 4

// partitionKey encodes a partition so that keys sort by topic id and index.
func partitionKey(p topic.Partition) string {
	var b [partitionBytes]byte
	copy(b[:], p.Topic[:])
	binary.BigEndian.PutUint32(b[16:], uint32(p.Index))
	return string(b[:])
}

func partitionOfKey(k string) (p topic.Partition) {
	copy(p.Topic[:], k)
	p.Index = int32(binary.BigEndian.Uint32([]byte(k[16:20])))
	return p
}

// commitOffsets stores offsets of any number of consumer groups. If a command has two offsets of a group for the same partition, the later
// offset wins. If limits refuse several offsets, the result has the reason for the last refusal.
func (s *State) commitOffsets(c *controlpb.CommitOffsetsCommand, r *Result) {
	r.Codes = make([]int16, len(c.GetOffsets()))
	for i, o := range c.GetOffsets() {
		s.commitsHere(o)
		why := s.commitOffset(o, s.groups.nextSent(s.rules))
		r.Codes[i] = why.Code
		if why.Reason != "" {
			r.Reason = why.Reason
		}
	}
}

func (s *State) commitOffset(o *controlpb.GroupOffset, sent int64) base.Status {
	id, _ := topicID(o.GetTopicId())
	p := topic.Partition{Topic: id, Index: o.GetPartition()}
	_, known := s.partition(p)
	switch {
	case !known, id == offsetsTopicID() && s.rules < base.KafkaNameRules:
		return base.Status{Code: kafka.UnknownTopicOrPartition}
	case len(o.GetMetadata()) > s.limits.MaxOffsetMetadata:
		return base.OverLimit(kafka.OffsetMetadataTooLarge, limittext.OffsetMetadata, s.limits.MaxOffsetMetadata, "the metadata of an offset has %d bytes", len(o.GetMetadata()))
	}
	key := partitionKey(p)
	owner, replaces := o.GetAgentGroup(), false
	if have, exists := s.groups.byName.Get(o.GetGroup()); exists {
		owner = have.owner
		_, replaces = have.offsets.Get(key)
	}
	switch {
	case replaces:
	case s.allOffsets() >= s.limits.MaxOffsets:
		return base.OverLimit(kafka.PolicyViolation, limittext.Offsets, s.limits.MaxOffsets, "%d offsets of consumer groups are committed", s.groups.offsets)
	case o.GetAgentGroup() != "" && !s.hasRoomForOffsets(owner, 1): // an operator names no agent group, and needs no budget
		return s.overBudget(kafka.PolicyViolation, owner, offsetsBudget)
	}
	g, why := s.openGroup(o.GetGroup(), o.GetAgentGroup())
	if why.Code != 0 {
		return why
	}
	if !replaces && o.GetAgentGroup() != "" {
		s.makeRoomForOffsets(owner, 1)
	}
	committed := CommittedOffset{Offset: topic.Offset(o.GetOffset()), LeaderEpoch: o.GetLeaderEpoch(), Metadata: o.GetMetadata(), sent: sent}
	s.groups.setOffset(g, key, s.pastGap(key, committed), s.clock.StateTime, s.limits.OffsetsRetention)
	return base.Status{}
}

// allOffsets returns how many offsets count against MaxOffsets.
func (s *State) allOffsets() int {
	return s.groups.offsets + s.deleted.offsets + s.transactions.heldCount + s.shareGroups.offsets
}

// setOffset stores a committed offset, with the current time.
func (gt *groupTable) setOffset(g *group, key string, o CommittedOffset, stateTime int64, offsetsRetention time.Duration) {
	before, replaces := g.offsets.Get(key)
	if !replaces {
		before.record = noRecord
		gt.offsets++
		gt.budgets.of(g.owner).add(offsetsBudget, 1)
		gt.byTopic.Set(key[:idBytes]+g.name, struct{}{})
	}
	o.At, o.record = stateTime, gt.logRecord(before.record, recordKey{group: g.name, partition: key})
	g.offsets.Set(key, o)
	gt.scheduleExpiry(g, stateTime, offsetsRetention)
}

// deleteOffsets removes offsets of one consumer group, also from open transactions. It succeeds for offsets that do not exist.
func (s *State) deleteOffsets(c *controlpb.DeleteOffsetsCommand) (int16, []int16) {
	if _, ok := s.groups.byName.Get(c.GetGroup()); !ok {
		return kafka.GroupIDNotFound, nil
	}
	g := s.groups.mut(c.GetGroup(), s.gen)
	codes := make([]int16, len(c.GetPartitions()))
	for i, p := range c.GetPartitions() {
		id, ok := topicID(p.GetTopicId())
		if !ok {
			codes[i] = kafka.UnknownTopicOrPartition
			continue
		}
		at := topic.Partition{Topic: id, Index: p.GetIndex()}
		s.groups.forgetOffset(g, partitionKey(at))
		if s.rules >= base.OffsetLifeRules {
			s.transactions.dropHeld(g.name, partitionKey(at), s.gen)
			s.deleted.dropOffset(g.name, at, s.gen) // the topic may have been deleted while the request was on its way
		}
	}
	s.groups.scheduleExpiry(g, s.clock.StateTime, s.limits.OffsetsRetention)
	return 0, codes
}

// dropOffsetsOfTopic removes the offsets that all consumer groups have committed for a topic, and returns them. It uses groupTable.byTopic
// to avoid a scan of all consumer groups.
func (s *State) dropOffsetsOfTopic(id topic.ID) (dropped []keptOffset) {
	prefix := string(id[:])
	var names []string
	s.groups.byTopic.Ascend(prefix, func(k string, _ struct{}) bool {
		if !strings.HasPrefix(k, prefix) {
			return false
		}
		names = append(names, k[idBytes:])
		return true
	})
	for _, name := range names {
		g := s.groups.mut(name, s.gen)
		var keys []string
		g.offsets.Ascend(prefix, func(k string, o CommittedOffset) bool {
			if !strings.HasPrefix(k, prefix) {
				return false
			}
			keys = append(keys, k)
			dropped = append(dropped, s.newKeptOffset(name, g.owner, partitionOfKey(k).Index, o))
			return true
		})
		for _, k := range keys {
			s.groups.forgetOffset(g, k)
		}
		s.groups.scheduleExpiry(g, s.clock.StateTime, s.limits.OffsetsRetention)
	}
	return dropped
}

// forgetOffset removes the committed offset of a partition.
func (gt *groupTable) forgetOffset(g *group, key string) {
	o, had := g.offsets.Delete(key)
	if !had {
		return
	}
	gt.offsets--
	gt.budgets.of(g.owner).add(offsetsBudget, -1)
	gt.unlogRecord(o.record)
	id, others := key[:idBytes], false
	g.offsets.Ascend(id, func(k string, _ CommittedOffset) bool {
		others = strings.HasPrefix(k, id)
		return false
	})
	if !others {
		gt.byTopic.Delete(id + g.name)
	}
}
