package tunnel

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The epochs with which a member joins and leaves.
const shareJoinEpoch, shareLeaveEpoch = 0, -1

// shareHeartbeat is a request while it is answered.
type shareHeartbeat struct {
	*kmsg.ShareGroupHeartbeatRequest
	c      *call
	resp   *kmsg.ShareGroupHeartbeatResponse
	fault  *fault
	change *controlpb.Command // nil: none
	until  int64              // when its session ends
}

// shareGroupHeartbeat answers ShareGroupHeartbeat.
//
// A member joins with epoch 0 and leaves with -1. It gets the epoch of its share group, and its assignment whenever its own epoch is
// another or it names its subscription. Every epoch since it joined is valid, so lost answers cost nothing. Each heartbeat looks up the
// subscribed topics, and so notices new topics and partitions and changed grants. Only a change goes into the log.
func (t *Tunnel) shareGroupHeartbeat(ctx context.Context, c *call) (kmsg.Response, error) {
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	h := &shareHeartbeat{ShareGroupHeartbeatRequest: c.req.(*kmsg.ShareGroupHeartbeatRequest), c: c, resp: kmsg.NewPtrShareGroupHeartbeatResponse()}
	err = t.peekOrView(ctx, func(s *control.State, _ func(int)) bool {
		h.fault = t.readShareHeartbeat(s, h)
		return h.fault != nil
	})
	if err == nil && h.fault == nil && h.MemberEpoch == shareJoinEpoch && !t.isShareGroup(h.GroupID) {
		h.fault, err = tm.checkNoConsumerGroup(h.GroupID)
	}
	if err == nil && h.fault == nil {
		err = tm.finishShareHeartbeat(ctx, h)
	}
	if h.fault != nil {
		h.resp = kmsg.NewPtrShareGroupHeartbeatResponse()
		h.resp.ErrorCode, h.resp.ErrorMessage = h.fault.code, h.fault.message()
	}
	return h.resp, err
}

// readShareHeartbeat answers a heartbeat, or finds what it changes.
func (t *Tunnel) readShareHeartbeat(s *control.State, h *shareHeartbeat) *fault {
	if f := t.checkShareGroup(s, h.c, h.GroupID); f != nil && h.GroupID != "" {
		return f
	}
	if why := h.invalid(); why != "" {
		return &fault{kafka.InvalidRequest, why}
	}
	g, exists := s.ShareGroup(h.GroupID)
	m, current := s.ShareGroupMember(h.GroupID, h.MemberID)
	switch {
	case h.MemberEpoch == shareJoinEpoch:
	case !exists:
		return noShareGroup(s, h.GroupID)
	case m == nil:
		return h.unknownMember()
	case h.MemberEpoch == shareLeaveEpoch:
		h.change = shareMember{h.GroupID, h.MemberID}.leave()
		return nil
	case h.MemberEpoch > g.Epoch || h.MemberEpoch < m.Joined:
		return &fault{kafka.FencedMemberEpoch, fmt.Sprintf("The member has epoch %d, but those since it joined are %d to %d. It must rejoin.", h.MemberEpoch, m.Joined, g.Epoch)}
	}
	want, f := t.wantedShareMember(s, h, m)
	if f != nil {
		return f
	}
	h.until = t.now() + s.GroupConfig(h.GroupID).Share.SessionTimeout.Milliseconds()
	if h.change = nil; current && sameShareMember(m, want) {
		return h.answer(s)
	}
	h.change = shareGroupCommand(&controlpb.ShareGroupCommand{Group: h.GroupID, AgentGroup: h.c.who.Group, Op: &controlpb.ShareGroupCommand_Join{Join: want}})
	return nil
}

// invalid returns what is wrong with the request, in Kafka's words where it has some.
func (h *shareHeartbeat) invalid() string {
	switch {
	case strings.TrimSpace(h.MemberID) == "":
		return "MemberId can't be empty."
	case strings.TrimSpace(h.GroupID) == "":
		return "GroupId can't be empty."
	case h.RackID != nil && strings.TrimSpace(*h.RackID) == "":
		return "RackId can't be empty."
	case h.MemberEpoch == shareJoinEpoch && len(h.SubscribedTopicNames) == 0:
		return "SubscribedTopicNames must be set in first request."
	case h.MemberEpoch < shareLeaveEpoch:
		return "MemberEpoch is invalid."
	case len(h.MemberID) > queuepb.MaxMember || !storable(h.MemberID):
		return fmt.Sprintf("the id of a member must be a text of at most %d bytes", queuepb.MaxMember)
	case len(h.SubscribedTopicNames) > control.MaxShareGroupTopics:
		return limittext.Fixed(control.MaxShareGroupTopics, "use several share groups", "the member subscribes to %d topics", len(h.SubscribedTopicNames))
	}
	return ""
}

func (h *shareHeartbeat) unknownMember() *fault {
	return &fault{kafka.UnknownMemberID, fmt.Sprintf("Member %s is not a member of group %s.", h.MemberID, h.GroupID)}
}

// wantedShareMember returns the member as the heartbeat describes it. What the request leaves out stays as it is in m, which may be nil.
func (t *Tunnel) wantedShareMember(s *control.State, h *shareHeartbeat, m *control.ShareGroupMember) (*controlpb.ShareGroupMember, *fault) {
	m = cmp.Or(m, &control.ShareGroupMember{})
	want := &controlpb.ShareGroupMember{
		Id: h.MemberID, ClientId: safe(h.c.from.GetClientId()), ClientHost: safe(h.c.from.GetClientHost()), Rack: cmp.Or(safe(text(h.RackID)), m.Rack),
		Subscription: m.Subscription,
	}
	if h.SubscribedTopicNames != nil {
		want.Subscription = nil
		for _, name := range h.SubscribedTopicNames {
			if f := t.checkACLs(s, h.c, acl.OnTopic(name)); f != nil {
				return nil, f
			}
			want.Subscription = append(want.Subscription, safe(name))
		}
		slices.Sort(want.Subscription)
		want.Subscription = slices.Compact(want.Subscription)
	}
	for _, name := range want.GetSubscription() {
		tp, known := s.TopicByName(name)
		if !known || tp.Internal || !t.mayDescribe(s, h.c, tp) {
			continue
		}
		if f := t.authorizeTopic(s, h.c, tp); f != nil {
			return nil, &fault{kafka.TopicAuthorizationFailed, f.text}
		}
		want.TopicIds = append(want.TopicIds, tp.ID[:])
	}
	return want, nil
}

// sameShareMember ignores the client's id and host, so that a client can't fill the log by changing them.
func sameShareMember(m *control.ShareGroupMember, want *controlpb.ShareGroupMember) bool {
	return m.Rack == want.GetRack() && slices.Equal(m.Subscription, want.GetSubscription()) &&
		slices.EqualFunc(m.Topics, want.GetTopicIds(), func(id topic.ID, b []byte) bool { return id == topic.ID(b) })
}

// finishShareHeartbeat restarts the member's session, and logs its change.
func (tm *term) finishShareHeartbeat(ctx context.Context, h *shareHeartbeat) error {
	member := shareMember{h.GroupID, h.MemberID}
	if h.MemberEpoch != shareLeaveEpoch {
		tm.shareMembers.keep(member, h.until) // before the change, whose outcome may stay unknown
	}
	if h.change == nil {
		return nil
	}
	results, err := tm.t.propose(ctx, h.change)
	if err != nil {
		return err
	}
	h.fault = faultOf(results[0])
	tm.t.backend.Peek(func(s *control.State) {
		if m, _ := s.ShareGroupMember(h.GroupID, h.MemberID); m == nil {
			tm.shareMembers.forget(member, h.until)
		}
		switch {
		case h.fault != nil:
			tm.t.rate.Warn("join "+h.GroupID, "member of a share group refused", "group", h.GroupID, "code", h.fault.code, "reason", h.fault.text)
		case h.MemberEpoch == shareLeaveEpoch:
			h.resp.MemberID, h.resp.MemberEpoch = &h.MemberID, shareLeaveEpoch
		default:
			h.fault = h.answer(s)
		}
	})
	return nil
}

// answer fills the response for a member that stays.
func (h *shareHeartbeat) answer(s *control.State) *fault {
	g, _ := s.ShareGroup(h.GroupID)
	m, _ := s.ShareGroupMember(h.GroupID, h.MemberID)
	if m == nil {
		return h.unknownMember()
	}
	h.resp.MemberID, h.resp.MemberEpoch = &h.MemberID, g.Epoch
	h.resp.HeartbeatIntervalMillis = int32(s.GroupConfig(h.GroupID).Share.HeartbeatInterval.Milliseconds())
	if h.MemberEpoch == g.Epoch && h.SubscribedTopicNames == nil {
		return nil
	}
	h.resp.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{}
	for _, a := range s.ShareGroupAssignment(h.GroupID, m) {
		h.resp.Assignment.TopicPartitions = append(h.resp.Assignment.TopicPartitions,
			kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{TopicID: a.Topic.ID, Partitions: a.Partitions})
	}
	return nil
}
