package tunnel

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// offsetFetch answers OffsetFetch.
//
// A partition without a committed offset, an unknown topic and an unknown group are
// answered with offset -1 and code 0, because consumers treat everything else as an
// error. Null topics request all offsets of the group (v2+). From version 8 a request
// can have several groups.
//
// If the request asks for stable offsets (v7+), a partition is answered 88 while an open
// transaction will commit an offset of it.
//
// A member of the consumer protocol names itself and its epoch (v9+). Version 10 names
// topics by id; an unknown one is answered 100.
func (t *Tunnel) offsetFetch(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.OffsetFetchRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	groups := req.Groups
	if req.Version < 8 {
		groups = []kmsg.OffsetFetchRequestGroup{asOneGroup(req)}
	}
	checked, err := tm.checkFetchers(groups)
	if err != nil {
		return nil, err
	}
	resp := kmsg.NewPtrOffsetFetchResponse()
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		f := offsetFetcher{t: t, s: s, c: c, version: req.Version, stable: req.RequireStable, visited: visited}
		for _, g := range checked {
			resp.Groups = append(resp.Groups, f.group(g.OffsetFetchRequestGroup, g.refused))
			visited(1)
		}
	})
	if err != nil {
		return nil, err
	}
	if req.Version < 8 {
		fromOneGroup(resp)
	}
	return resp, nil
}

// checkedGroup is a group of a request, with the code for a sender that isn't the member that it says.
type checkedGroup struct {
	kmsg.OffsetFetchRequestGroup
	refused int16
}

// checkFetchers checks the members that ask. It merges what they ask for repeatedly; see mergeRepeats.
func (tm *term) checkFetchers(groups []kmsg.OffsetFetchRequestGroup) ([]checkedGroup, error) {
	checked := make([]checkedGroup, len(groups))
	for i, g := range groups {
		checked[i].OffsetFetchRequestGroup = g
		who := coordinator.Identity{Group: g.Group, Member: text(g.MemberID), Generation: g.MemberEpoch}
		if who.Member == "" && who.Generation < 0 {
			continue
		}
		if err := tm.withMachine(func(m *coordinator.Machine, _ int64) { checked[i].refused = m.CheckFetch(who) }); err != nil {
			return nil, err
		}
	}
	type key struct {
		name    string
		id      topic.ID
		refused int16
	}
	type asked = kmsg.OffsetFetchRequestGroupTopic
	topics := func(g *checkedGroup) (key, *[]asked) { return key{name: g.Group, refused: g.refused}, &g.Topics }
	partitions := func(x *asked) (key, *[]int32) { return key{name: x.Topic, id: x.TopicID}, &x.Partitions }
	return merge(checked, topics, nullIsAll, func(all []asked) []asked { return merge(all, partitions, nullIsNone, unique) }), nil
}

// offsetFetcher reads offsets while the state changes. So it decides about each partition at one moment.
type offsetFetcher struct {
	t       *Tunnel
	s       *control.State
	c       *call
	version int16
	stable  bool // the client asks for stable offsets
	visited func(int)
}

func (f *offsetFetcher) group(g kmsg.OffsetFetchRequestGroup, refused int16) kmsg.OffsetFetchResponseGroup {
	out := kmsg.NewOffsetFetchResponseGroup()
	out.Group = g.Group
	if out.ErrorCode = checkGroupName(g.Group, true); out.ErrorCode == 0 {
		out.ErrorCode = cmp.Or(f.t.authorizeGroupIn(f.s, f.c, g.Group), refused)
	}
	switch {
	case out.ErrorCode != 0 && f.version < 2:
		// These versions have no field for an error of the whole group.
		out.Topics = f.topics(g.Topics, func(_ kmsg.OffsetFetchRequestGroupTopic, p int32) kmsg.OffsetFetchResponseGroupTopicPartition {
			return fetchedPartition(p, notCommitted, out.ErrorCode)
		})
	case out.ErrorCode != 0:
	case g.Topics == nil && f.version >= 2:
		out.Topics = f.all(g.Group)
	default:
		out.Topics = f.topics(g.Topics, func(rt kmsg.OffsetFetchRequestGroupTopic, partition int32) kmsg.OffsetFetchResponseGroupTopicPartition {
			tp, ok, code := f.t.topicOfOffsets(f.s, f.c, rt.Topic, rt.TopicID, func(tp topic.Topic) bool { return hasOffset(f.s, f.c, g.Group, tp, partition) })
			switch {
			case code != 0:
				return fetchedPartition(partition, notCommitted, code)
			case !ok, f.s.HidesOffsets(f.c.who, g.Group, tp.Share), !f.t.mayDescribe(f.s, f.c, tp) && !hasOffset(f.s, f.c, g.Group, tp, partition):
				return fetchedPartition(partition, notCommitted, 0)
			case !f.t.mayDescribe(f.s, f.c, tp), f.t.authorizeTopic(f.s, f.c, tp) != nil:
				return fetchedPartition(partition, notCommitted, kafka.TopicAuthorizationFailed)
			}
			return f.partition(g.Group, topic.Partition{Topic: tp.ID, Index: partition})
		})
	}
	return out
}

// partition returns the offset of a partition, or an error that clients retry if an open transaction will change it.
func (f *offsetFetcher) partition(group string, p topic.Partition) kmsg.OffsetFetchResponseGroupTopicPartition {
	if f.stable && f.s.Unstable(group, p) {
		return fetchedPartition(p.Index, notCommitted, kafka.UnstableOffsetCommit)
	}
	return fetchedPartition(p.Index, offsetOf(f.s, group, p), 0)
}

func (f *offsetFetcher) topics(topics []kmsg.OffsetFetchRequestGroupTopic, find func(rt kmsg.OffsetFetchRequestGroupTopic, partition int32) kmsg.OffsetFetchResponseGroupTopicPartition) []kmsg.OffsetFetchResponseGroupTopic {
	var out []kmsg.OffsetFetchResponseGroupTopic
	for _, rt := range topics {
		at := kmsg.NewOffsetFetchResponseGroupTopic()
		at.Topic, at.TopicID = rt.Topic, rt.TopicID
		for _, p := range rt.Partitions {
			at.Partitions = append(at.Partitions, find(rt, p))
			f.visited(1)
		}
		out = append(out, at)
		f.visited(1)
	}
	return out
}

// all returns all offsets that a group has committed in topics that the caller may describe.
func (f *offsetFetcher) all(group string) []kmsg.OffsetFetchResponseGroupTopic {
	var out []kmsg.OffsetFetchResponseGroupTopic
	var last topic.ID
	visible := false
	for p := range f.s.Offsets(group) {
		if p.Topic != last {
			last = p.Topic
			tp, known := f.s.TopicByID(last)
			known = known && !f.s.HidesOffsets(f.c.who, group, tp.Share)
			if visible = known && f.c.aclsShow(f.s, acl.OnTopic(tp.Name)) && f.t.mayDescribe(f.s, f.c, tp) && f.t.authorizeTopic(f.s, f.c, tp) == nil; visible {
				at := kmsg.NewOffsetFetchResponseGroupTopic()
				at.Topic, at.TopicID = tp.Name, tp.ID
				out = append(out, at)
			}
		}
		if visible {
			at := &out[len(out)-1]
			at.Partitions = append(at.Partitions, f.partition(group, p))
		}
		f.visited(1)
	}
	return out
}

func fetchedPartition(p int32, c committed, code int16) kmsg.OffsetFetchResponseGroupTopicPartition {
	out := kmsg.NewOffsetFetchResponseGroupTopicPartition()
	out.Partition, out.Offset, out.LeaderEpoch, out.Metadata, out.ErrorCode = p, c.offset, c.epoch, kmsg.StringPtr(c.metadata), code
	return out
}

// asOneGroup and fromOneGroup convert between the older format and the newer one.
func asOneGroup(req *kmsg.OffsetFetchRequest) kmsg.OffsetFetchRequestGroup {
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = req.Group
	if req.Topics != nil {
		g.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for _, rt := range req.Topics {
		gt := kmsg.NewOffsetFetchRequestGroupTopic()
		gt.Topic, gt.Partitions = rt.Topic, rt.Partitions
		g.Topics = append(g.Topics, gt)
	}
	return g
}

func fromOneGroup(resp *kmsg.OffsetFetchResponse) {
	g := resp.Groups[0]
	resp.Groups, resp.ErrorCode = nil, g.ErrorCode
	for _, gt := range g.Topics {
		at := kmsg.NewOffsetFetchResponseTopic()
		at.Topic = gt.Topic
		for _, gp := range gt.Partitions {
			ap := kmsg.NewOffsetFetchResponseTopicPartition()
			ap.Partition, ap.Offset, ap.LeaderEpoch, ap.Metadata, ap.ErrorCode = gp.Partition, gp.Offset, gp.LeaderEpoch, gp.Metadata, gp.ErrorCode
			at.Partitions = append(at.Partitions, ap)
		}
		resp.Topics = append(resp.Topics, at)
	}
}
