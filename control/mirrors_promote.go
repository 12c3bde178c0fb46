package control

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file has the two changes that move clients over from Kafka: importing consumers' positions, and promoting mirrors. Both carry what
// an agent has just seen at Kafka, which the state compares with the mirrors. NOT_ENOUGH_REPLICAS means that a retry may soon succeed.

// seenMirror is a mirror of Kafka, and what an agent has seen of its source.
type seenMirror struct {
	mirror *mirrorpb.Mirror
	topic  *topicEntry
	source []*mirrorpb.SourcePartition
	config map[string]string
}

func (c mirrorChange) findSeen(names []string, seen *mirrorpb.Answer) (all []seenMirror, _ base.Status) {
	if len(names) == 0 || len(names) > mirroring.MaxOfGroup {
		return nil, base.Refuse(kafka.InvalidRequest, "name 1 to %d mirrors", mirroring.MaxOfGroup)
	}
	for _, name := range base.Sorted(names) {
		m, t, why := c.find(name)
		if why.Code != 0 {
			return nil, why
		}
		source := seenTopic(seen, m.GetSource().GetTopic())
		switch why := c.mayDirect(t.topic.Share, m.GetSource(), m.GetSettings().GetGroup()); {
		case why.Code != 0:
			return nil, why
		case !fromKafka(m):
			return nil, base.Refuse(kafka.PolicyViolation, "the source of mirror %s is in this cluster, not at Kafka", name)
		case source.GetFault() != "":
			return nil, base.Refuse(kafka.PolicyViolation, "the source of mirror %s: %s", name, shortReason(source.GetFault()))
		case seen.GetClusterId() != m.GetSource().GetClusterId() || !bytes.Equal(source.GetId(), m.GetSource().GetTopicId()) || len(source.GetPartitions()) < len(t.slots):
			return nil, base.Refuse(kafka.PolicyViolation, "%s is no longer the topic that mirror %s has copied", mirroring.Name(m.GetSource()), name)
		case len(source.GetPartitions()) > len(t.slots):
			return nil, behind(m, "mirror %s has %d partitions, and its source %d", name, len(t.slots), len(source.GetPartitions()))
		}
		all = append(all, seenMirror{m, t, source.GetPartitions(), source.GetConfig()})
	}
	return all, base.Status{}
}

// behind refuses a change because a mirror is behind its source. The refusal can be retried, unless the mirror no longer copies.
func behind(m *mirrorpb.Mirror, format string, args ...any) base.Status {
	if m.GetState() != following {
		return base.Refuse(kafka.PolicyViolation, "%s, and the mirror no longer follows", fmt.Sprintf(format, args...))
	}
	return base.Refuse(kafka.NotEnoughReplicas, format, args...)
}

func (c mirrorChange) promote(q *controlpb.PromoteMirrors) (func(*Result), base.Status) {
	all, why := c.findSeen(q.GetTopics(), q.GetSeen())
	// Mirrors that are already promoted are skipped, so the request can be repeated.
	all = slices.DeleteFunc(all, func(x seenMirror) bool { return x.mirror.GetState() == promoted })
	for _, x := range all {
		why = cmp.Or(why, c.s.checkPromotion(x))
	}
	return func(r *Result) {
		for _, x := range all {
			// Copy Kafka's current configs first. Otherwise an outdated retention could begin to delete records after the promotion.
			if len(x.config) > 0 && c.s.rules >= base.SourceHistoryRules {
				c.s.followShape(x.mirror, x.topic, x.topic.topic.Partitions, x.config, r)
			}
			m := c.s.makeWritable(x.topic, false)
			c.s.recordMirror(c.by, m, "promote mirror %s of %s", x.topic.topic.Name, mirroring.Name(m.GetSource()))
		}
	}, why
}

// makeWritable turns a mirror into an ordinary topic, whose source agents go on watching.
func (s *State) makeWritable(t *topicEntry, failedOver bool) *mirrorpb.Mirror {
	before := s.mirrors.of(t.topic.ID)
	m := proto.CloneOf(before)
	m.State, m.Ended, m.FailedOver = promoted, s.clock.StateTime, failedOver
	s.putMirror(m)
	s.schedule.Set(watchTimer(m))
	followed := s.followedFor(m)
	s.leaveOut(before)
	s.watchPatterns(followed, m)
	return m
}

func (s *State) checkPromotion(x seenMirror) base.Status {
	m, name := x.mirror, x.topic.topic.Name
	if !promotable(m) {
		return base.Refuse(kafka.PolicyViolation, "mirror %s has stopped or has had a filter, so it may lack records of its source", name)
	}
	for i, p := range x.source {
		at, start := s.mirrors.position(idOfMirror(m), int32(i)), s.index.partitions.At(x.topic.slots[i]).logStart
		meant := m.GetSettings().GetRetentionMs() > 0 || start <= max(p.GetStart(), at.GetSourceStart(), at.GetTrimmed())
		switch next := at.GetNext(); {
		case !meant && s.rules >= base.SourceHistoryRules:
			return base.Refuse(kafka.PolicyViolation, "partition %d of mirror %s starts at offset %d, and its source at %d: delete the mirror and create "+
				"it again, or give those records up with isthmus topic trim %[2]s --partition %[1]d --to %[3]d", i, name, start, p.GetStart())
		case p.GetStable() != p.GetEnd():
			return behind(m, "partition %d of %s has an open transaction", i, mirroring.Name(m.GetSource()))
		case next != p.GetStable():
			return behind(m, "partition %d of mirror %s is at offset %d, and its source at %d", i, name, next, p.GetStable())
		}
	}
	// After a promotion, schemas are looked up by the mirror's name, not its source's. If those differ, all schemas must be copied first.
	for _, w := range s.schemas.Of(idOfMirror(m)).GetWanted() {
		if !w.GetMissing() && name != m.GetSource().GetTopic() {
			return behind(m, "mirror %s has yet to get schema %v from the registry of its source: isthmus schema show %[1]s", name, registry.TagOf(w))
		}
	}
	return base.Status{}
}

func (c mirrorChange) importPositions(q *controlpb.ImportPositions) (func(*Result), base.Status) {
	if !c.rights.Admin {
		return nil, base.Refuse(kafka.GroupAuthorizationFailed, "it needs a binding with admin")
	}
	s, group := c.s, q.GetConsumerGroup()
	all, why := c.findSeen(q.GetTopics(), q.GetSeen())
	if here, _ := s.Group(group); here.HasMembers() {
		return nil, base.Refuse(kafka.NonEmptyGroup, "consumer group %.250q has members here: stop them first", group)
	}
	if q.GetSeen().GetMembers() > 0 {
		return nil, base.Refuse(kafka.NonEmptyGroup, "consumer group %.250q has members at Kafka: stop them first", group)
	}
	var offsets []*controlpb.GroupOffset
	for _, x := range all {
		more, refusal := s.positionsIn(x, group)
		offsets, why = append(offsets, more...), cmp.Or(why, refusal)
	}
	switch {
	case why.Code != 0:
	case len(offsets) == 0:
		why = base.Refuse(kafka.GroupIDNotFound, "consumer group %.250q has no position in these topics at Kafka", group)
	case s.allOffsets()+len(offsets) > s.limits.MaxOffsets:
		why = base.OverLimit(kafka.PolicyViolation, limittext.Offsets, s.limits.MaxOffsets, "%d offsets of consumer groups are committed", s.groups.offsets)
	}
	return func(r *Result) {
		// Each offset was checked above, so commitOffsets can only fail for a reason that concerns the whole consumer group. All offsets
		// then get the same error code, and checking the first is enough.
		s.commitOffsets(&controlpb.CommitOffsetsCommand{Offsets: offsets}, r)
		if r.Code = r.Codes[0]; r.Code != 0 {
			return
		}
		for _, x := range all {
			s.recordMirror(c.by, x.mirror, "import positions into mirror %s: consumer group %.250q", x.topic.topic.Name, group)
		}
	}, why
}

// positionsIn returns the offsets that a consumer group has committed at a mirror's Kafka source, so that they can be committed in this
// cluster. They get no leader epoch: with Kafka's leader epoch, Java's consumer would read nothing.
func (s *State) positionsIn(x seenMirror, group string) (offsets []*controlpb.GroupOffset, _ base.Status) {
	id, name := x.topic.topic.ID, x.topic.topic.Name
	for i, p := range x.source {
		_, hasPosition := s.Offset(group, topic.Partition{Topic: id, Index: int32(i)})
		hasPosition = hasPosition && !s.hasCopies(group) // an import makes the move exact
		here := s.index.partitions.At(x.topic.slots[i])
		switch next := s.mirrors.position(id, int32(i)).GetNext(); {
		case hasPosition:
			return nil, base.Refuse(kafka.PolicyViolation, "consumer group %.250q already has a position in %s, and an import could move it back", group, name)
		case p.Position == nil || p.GetPosition() < 0:
			continue
		case p.GetPosition() > p.GetEnd():
			return nil, base.Refuse(kafka.OffsetOutOfRange, "the position %d in partition %d of %s is beyond its end: reset it at Kafka", p.GetPosition(), i, name)
		case x.mirror.GetState() == stopped: // the source may have been truncated, so its offsets may no longer match the mirror's
			return nil, base.Refuse(kafka.PolicyViolation, "mirror %s has stopped, so the consumer group would miss records: isthmus mirror describe %[1]s", name)
		case max(p.GetPosition(), p.GetStart()) < here.logStart:
			return nil, base.Refuse(kafka.PolicyViolation, "partition %d of mirror %s starts at offset %d, and the consumer group is at %d: let it catch up at Kafka first",
				i, name, here.logStart, p.GetPosition())
		case p.GetPosition() > next:
			return nil, behind(x.mirror, "partition %d of mirror %s is at offset %d, and the consumer group at %d", i, name, next, p.GetPosition())
		case len(p.GetMetadata()) > s.limits.MaxOffsetMetadata:
			return nil, base.OverLimit(kafka.OffsetMetadataTooLarge, limittext.OffsetMetadata, s.limits.MaxOffsetMetadata, "the metadata of an offset has %d bytes", len(p.GetMetadata()))
		}
		offsets = append(offsets, &controlpb.GroupOffset{
			Group: group, TopicId: id[:], Partition: int32(i), LeaderEpoch: mirroring.NoEpoch, Metadata: p.GetMetadata(),
			Offset: min(p.GetPosition(), here.end), // a filtered mirror may end before the offset that was committed at Kafka
		})
	}
	return offsets, base.Status{}
}
