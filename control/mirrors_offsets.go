package control

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// An agent reports all committed offsets of a followed source again and again. Only those that have changed enter the log.

func (c mirrorChange) followOffsets(q *controlpb.FollowOffsets) (func(*Result), base.Status) {
	if !c.rights.Admin { // the copies have names under other groups' id prefixes
		return nil, base.Refuse(kafka.GroupAuthorizationFailed, "it needs a binding with admin")
	}
	f, why := c.s.toFollow(q.GetGroup(), q.GetKafka(), !q.GetStop())
	if q.GetMaxLagMs() < 0 {
		return nil, base.Refuse(kafka.InvalidRequest, "the limit of the lag can't be negative")
	}
	return func(*Result) {
		text := fmt.Sprintf("follow the committed offsets of %s: group %s, limit of the lag %d ms", f.GetKafka(), f.GetGroup(), q.GetMaxLagMs())
		if q.GetStop() {
			text = fmt.Sprintf("stop following the committed offsets of %s: group %s", f.GetKafka(), f.GetGroup())
		}
		if f.GetOffsets() == q.GetStop() || (f.GetOffsets() && f.GetMaxLagMs() != q.GetMaxLagMs()) {
			c.s.recordFollowed(c.by, "", text)
		}
		f.Offsets, f.MaxLagMs = !q.GetStop(), q.GetMaxLagMs()
		c.s.putFollowed(f)
	}, why
}

// OffsetNews is what an agent's report of committed offsets means for the state.
type OffsetNews struct {
	Changes *mirrorpb.SourceOffsets // for the log; nil: there are none
	Local   []string                // consumer groups that have members or their own offsets here
	Fault   string                  // why some others aren't copied
}

// OffsetNews compares an agent's report with the state. It reports its progress to visited, which may pause it to let commands run.
func (s *State) OffsetNews(session uint64, source string, report *mirrorpb.SourceOffsets, visited func(int)) (news OffsetNews) {
	f := s.followedIn(session, source)
	if !f.GetOffsets() {
		return news
	}
	changes, copied := &mirrorpb.SourceOffsets{ClusterId: report.GetClusterId()}, map[string]bool{}
	news.Fault = cmp.Or(report.GetFault(), s.unreadMirror(session, f, report.GetClusterId(), visited))
	complete := news.Fault == ""
	for _, g := range report.GetGroups() {
		if visited(1); s.isLocal(g.GetName()) {
			news.Local = append(news.Local, g.GetName())
			continue
		}
		changed, mirrored, why := s.changedOffsets(session, f, report.GetClusterId(), g, visited)
		_, listed := slices.BinarySearch(f.GetConsumerGroups(), g.GetName())
		if copied[g.GetName()] = mirrored; why.Code != 0 {
			news.Fault = cmp.Or(news.Fault, fmt.Sprintf("consumer group %.250q isn't copied in full: %s", g.GetName(), why.Reason))
		}
		if len(changed.GetTopics()) > 0 || (mirrored && !listed && s.hasCopies(g.GetName())) {
			changes.Groups = append(changes.Groups, changed)
		}
	}
	for _, name := range f.GetConsumerGroups() {
		if visited(1); s.isLocal(name) || (!copied[name] && complete) {
			changes.Ended = append(changes.Ended, name)
		}
	}
	if len(changes.GetGroups())+len(changes.GetEnded()) > 0 {
		news.Changes = changes
	}
	return news
}

// unreadMirror says why an agent can't have read the offsets for one of its group's mirrors, or returns "". Such an agent reports no
// fault, so its report would pass for one of a source without consumer groups.
func (s *State) unreadMirror(session uint64, f *mirrorpb.FollowedSource, cluster string, visited func(int)) string {
	for m, t := range s.eachMirror(s.mirrors.ofGroup[f.GetGroup()]) {
		switch _, assigned, _ := s.assigned(session, m.GetTopicId()); {
		case !promotable(m) || m.GetSource().GetKafka() != f.GetKafka():
		case assigned == nil:
			return fmt.Sprintf("the agent that reads them may not copy mirror %s: check the grants and bindings of group %s", t.topic.Name, f.GetGroup())
		case m.GetSource().GetClusterId() != cluster:
			return fmt.Sprintf("source %s is another cluster than that of mirror %s: correct brokers in the source's file", f.GetKafka(), t.topic.Name)
		}
		visited(10)
	}
	return ""
}

// isLocal reports whether a consumer group is in use here. Copies would undo what its consumers have decided.
func (s *State) isLocal(name string) bool {
	g, exists := s.groups.byName.Get(name)
	if !exists {
		return s.IsShareGroup(name)
	}
	// A cluster that becomes a standby deletes its topics first. The offsets in those decide nothing about the new mirrors.
	kept := s.rules < base.LostSourceRules && s.deleted.keepsOffsetsOf(name)
	return g.hasMembers() || (!g.copied && (g.offsets.Len() > 0 || s.transactions.holdsOffset(name, "") || kept))
}

func (s *State) hasCopies(name string) bool {
	g, exists := s.groups.byName.Get(name)
	return exists && g.copied
}

// changedOffsets returns the offsets of a consumer group that differ from their copies, as far as they fit. mirrored says whether it has
// any in the agent's mirrors.
func (s *State) changedOffsets(session uint64, f *mirrorpb.FollowedSource, cluster string, g *mirrorpb.GroupOffsets, visited func(int),
) (changed *mirrorpb.GroupOffsets, mirrored bool, why base.Status) {
	changed = &mirrorpb.GroupOffsets{Name: g.GetName()}
	var added int64
	for _, reported := range g.GetTopics() {
		visited(10 + len(reported.GetPartitions()))
		_, m, t := s.assigned(session, reported.GetTopicId())
		if !promotable(m) || m.GetSource().GetKafka() != f.GetKafka() || m.GetSource().GetClusterId() != cluster {
			continue
		}
		var partitions []*mirrorpb.PartitionOffset
		for _, p := range reported.GetPartitions() {
			if p.GetIndex() < 0 || p.GetIndex() >= t.topic.Partitions || p.GetOffset() < 0 {
				continue
			}
			mirrored, p = true, s.copyOf(t, p)
			have, exists := s.Offset(g.GetName(), topic.Partition{Topic: t.topic.ID, Index: p.GetIndex()})
			if exists && int64(have.Offset) == p.GetOffset() && have.Metadata == p.GetMetadata() {
				continue
			}
			if refusal := s.roomForCopy(f.GetGroup(), g.GetName(), p, exists, added+1); refusal.Code != 0 {
				why = refusal
				continue
			}
			if partitions = append(partitions, p); !exists {
				added++
			}
		}
		if len(partitions) > 0 {
			changed.Topics = append(changed.Topics, &mirrorpb.TopicOffsets{TopicId: reported.GetTopicId(), Partitions: partitions})
		}
	}
	return changed, mirrored, why
}

// copyOf returns an offset from which a consumer misses no record that the mirror has or will get. Outside the partition, its client
// would jump to the end by default.
func (s *State) copyOf(t *topicEntry, p *mirrorpb.PartitionOffset) *mirrorpb.PartitionOffset {
	here := s.index.partitions.At(t.slots[p.GetIndex()])
	return &mirrorpb.PartitionOffset{Index: p.GetIndex(), Offset: max(min(p.GetOffset(), here.end), here.logStart), Metadata: p.GetMetadata()}
}

// roomForCopy foretells whether a copy would be refused, which would otherwise enter the log with every report.
func (s *State) roomForCopy(payer, name string, p *mirrorpb.PartitionOffset, replaces bool, added int64) base.Status {
	g, exists := s.groups.byName.Get(name)
	if exists && g.copied {
		payer = cmp.Or(g.owner, payer)
	}
	switch {
	case len(p.GetMetadata()) > s.limits.MaxOffsetMetadata:
		return base.OverLimit(kafka.OffsetMetadataTooLarge, limittext.OffsetMetadata, s.limits.MaxOffsetMetadata, "the metadata of an offset has %d bytes", len(p.GetMetadata()))
	case replaces:
		return base.Status{}
	case int64(s.allOffsets())+added > int64(s.limits.MaxOffsets):
		return base.OverLimit(kafka.PolicyViolation, limittext.Offsets, s.limits.MaxOffsets, "%d offsets of consumer groups are committed", s.groups.offsets)
	case !s.hasRoom(payer, offsetsBudget, added):
		return s.overBudget(kafka.PolicyViolation, payer, offsetsBudget)
	case !exists:
		return s.checkNewGroup(name, payer)
	case !g.copied:
		return s.roomForGroup(payer)
	}
	return base.Status{}
}

// copyOffsets applies the changes from OffsetNews. It checks them again, because other commands may have come in between.
func (s *State) copyOffsets(session uint64, source string, changes *mirrorpb.SourceOffsets) {
	f := s.followedIn(session, source)
	if !f.GetOffsets() {
		return
	}
	var added []string
	for _, g := range changes.GetGroups() {
		if s.isLocal(g.GetName()) {
			continue
		}
		changed, _, _ := s.changedOffsets(session, f, changes.GetClusterId(), g, func(int) {}) // the next report learns of a refusal
		s.storeCopies(f.GetGroup(), changed)
		if _, listed := slices.BinarySearch(f.GetConsumerGroups(), g.GetName()); !listed && s.hasCopies(g.GetName()) {
			added = append(added, g.GetName())
		}
	}
	if ended := base.Sorted(changes.GetEnded()); len(added)+len(ended) > 0 {
		f = shallowCopy(f)
		f.ConsumerGroups = slices.DeleteFunc(base.Sorted(append(added, f.GetConsumerGroups()...)), func(name string) bool {
			_, ends := slices.BinarySearch(ended, name)
			_, exists := s.groups.byName.Get(name)
			return ends || !exists
		})
		s.endCopies(ended)
		s.putFollowed(f)
	}
}

// storeCopies commits offsets without a leader epoch: with that of the source, Java's consumer would read nothing.
func (s *State) storeCopies(payer string, changed *mirrorpb.GroupOffsets) {
	name := changed.GetName()
	if g, exists := s.groups.byName.Get(name); exists && !g.copied && len(changed.GetTopics()) > 0 { // it is empty, and would soon expire
		s.groups.handOver(s.groups.mut(name, s.gen), payer)
	}
	for _, t := range changed.GetTopics() {
		for _, p := range t.GetPartitions() {
			o := &controlpb.GroupOffset{
				Group: name, AgentGroup: payer, TopicId: t.GetTopicId(), Partition: p.GetIndex(), Offset: p.GetOffset(), LeaderEpoch: mirroring.NoEpoch, Metadata: p.GetMetadata(),
			}
			if s.commitOffset(o, s.groups.nextSent(s.rules)).Code == 0 {
				s.groups.mut(name, s.gen).copied = true
			}
		}
	}
}

// commitsHere runs before a client's or an operator's commit. From then on, the consumer group gets no copies, and is the client's.
func (s *State) commitsHere(o *controlpb.GroupOffset) {
	if !s.hasCopies(o.GetGroup()) {
		return
	}
	g := s.groups.mut(o.GetGroup(), s.gen)
	g.copied, g.copiedUntil = false, s.clock.StateTime
	s.groups.handOver(g, cmp.Or(o.GetAgentGroup(), g.owner))
}

// endCopies lets the offsets of consumer groups expire, counting from now. An idle one may have got its last copy long ago.
func (s *State) endCopies(names []string) {
	for _, name := range names {
		if s.hasCopies(name) {
			s.groups.mut(name, s.gen).copiedUntil = s.clock.StateTime
		}
	}
}

func (s *State) isFollowed(consumerGroup string) bool {
	return slices.ContainsFunc(s.mirrors.followed.Values(), func(f *mirrorpb.FollowedSource) bool {
		_, listed := slices.BinarySearch(f.GetConsumerGroups(), consumerGroup)
		return listed
	})
}
