package tunnel

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/internal/assignor"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Limits of one heartbeat.
const (
	maxSubscribedNames = 50_000
	maxMemberText      = 1024 // bytes of a member id, instance id or rack
)

// consumerGroupHeartbeat answers ConsumerGroupHeartbeat.
//
// A member of the consumer protocol joins, stays, gets its partitions and leaves with this one request. An answer that changes
// something comes after the change is in the log. From version 1 the client chooses its member id, and may subscribe with a regular
// expression. The group's config sets the session timeout and the interval of heartbeats.
//
// A topic that the ACLs don't let the client describe is answered 29 if the client names it. A topic that grants hide doesn't exist.
//
// Left out: racks are stored and shown, but the assignors ignore them, as Kafka's do.
func (t *Tunnel) consumerGroupHeartbeat(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.ConsumerGroupHeartbeatRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	h := coordinator.ConsumerHeartbeat{}
	var timing groupconfig.Timing
	var f *fault
	t.backend.Peek(func(s *control.State) {
		f, timing, h.View = t.authorizeConsumer(s, c, req), s.GroupConfig(req.Group).Consumer, c.view(s)
		h.AgentGroup = c.who.Group
		h.MaxGroups = int(s.MaxConsumerGroups(h.AgentGroup))
	})
	if f == nil {
		f = checkConsumerHeartbeat(req)
	}
	if f == nil {
		if f, err = t.authorizeNames(ctx, c, req.SubscribedTopicNames); err != nil {
			return nil, err
		}
	}
	if f != nil {
		return refuseConsumer(f), nil
	}
	fillHeartbeat(&h, req, c, timing)
	reply, err := tm.waitWithTopics(ctx, c, h.MaxGroups > 0, h.View, func(m *coordinator.Machine, now int64, id coordinator.RequestID, v coordinator.View) {
		h.Request, h.View = id, v
		m.ConsumerHeartbeat(now, h)
	})
	var invalid *invalidRegex
	switch {
	case errors.As(err, &invalid):
		return refuseConsumer(&fault{kafka.InvalidRegularExpression, invalid.Error()}), nil
	case errors.Is(err, ErrAway):
		// The agent must not repeat the request: the client has to know that it may have missed an assignment.
		return refuseConsumer(&fault{code: kafka.CoordinatorNotAvailable}), nil
	case err != nil:
		return nil, err
	}
	r := reply.Consumer
	if r.Reason != "" && (r.Code == 0 || r.Code == kafka.CoordinatorNotAvailable || r.Code == kafka.GroupMaxSizeReached) {
		t.rate.Warn("join "+req.Group, "consumer group is at a limit", "group", req.Group, "client_id", h.ClientID, "client_host", h.ClientHost, "code", r.Code, "reason", r.Reason)
	}
	if r.Code != 0 {
		return refuseConsumer(&fault{r.Code, r.Reason}), nil
	}
	return answerConsumer(r, timing), nil
}

// authorizeConsumer checks whether the caller may be a member of a group of the consumer protocol.
func (t *Tunnel) authorizeConsumer(s *control.State, c *call, req *kmsg.ConsumerGroupHeartbeatRequest) *fault {
	if f := t.groupFault(s, c, req.Group); f != nil {
		return f
	}
	if s.IsShareGroup(req.Group) {
		return &fault{kafka.GroupIDNotFound, fmt.Sprintf("Group %s is not a consumer group.", req.Group)}
	}
	return nil
}

// authorizeNames checks the ACLs for the topics that a member names.
func (t *Tunnel) authorizeNames(ctx context.Context, c *call, names []string) (f *fault, err error) {
	if len(names) == 0 || c.rules == nil { // the authorizer is off
		return nil, nil
	}
	err = paced.ReadFor(ctx, &t.readers, t.backend.Peek, func(s *control.State, visited func(int)) {
		for _, name := range names {
			if f = t.checkACLs(s, c, acl.OnTopic(name)); f != nil {
				return
			}
			visited(1)
		}
	})
	return f, err
}

// checkConsumerHeartbeat checks the form of a request. The messages are Kafka's, where it has the same check.
func checkConsumerHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest) *fault {
	blank := func(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }
	invalid := func(text string) *fault { return &fault{kafka.InvalidRequest, text} }
	joins, name := req.MemberEpoch == 0, text(req.ServerAssignor)
	switch longest := max(len(req.MemberID), len(text(req.InstanceID)), len(text(req.RackID))); {
	case blank(&req.MemberID) && (req.Version >= 1 || req.MemberEpoch > 0 || req.MemberEpoch == coordinator.EpochLeft):
		return invalid("MemberId can't be empty.")
	case blank(&req.Group):
		return invalid("GroupId can't be empty.")
	case blank(req.InstanceID):
		return invalid("InstanceId can't be empty.")
	case blank(req.RackID):
		return invalid("RackId can't be empty.")
	case joins && req.RebalanceTimeoutMillis == -1:
		return invalid("RebalanceTimeoutMs must be provided in first request.")
	case joins && (req.Topics == nil || len(req.Topics) > 0):
		return invalid("TopicPartitions must be empty when (re-)joining.")
	case joins && req.SubscribedTopicNames == nil && req.SubscribedTopicRegex == nil:
		return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
	case req.MemberEpoch < coordinator.EpochPause:
		return invalid("MemberEpoch is invalid.")
	case req.ServerAssignor != nil && name != assignor.Uniform && name != assignor.Range:
		return &fault{kafka.UnsupportedAssignor, fmt.Sprintf("ServerAssignor %s is not supported. Supported assignors: uniform,range.", safe(name))}
	case checkGroupName(req.Group, false) != 0:
		return &fault{kafka.InvalidGroupID, fmt.Sprintf("the name of a consumer group must be UTF-8 of at most %d bytes", coordinator.MaxGroupName)}
	case longest > maxMemberText:
		return invalid(limittext.Fixed(maxMemberText, "shorten it", "a member id, instance id or rack has %d bytes", longest))
	case len(req.SubscribedTopicNames) > maxSubscribedNames:
		return invalid(limittext.Fixed(maxSubscribedNames, "subscribe with a regular expression", "the member names %d topics", len(req.SubscribedTopicNames)))
	case !storable(req.MemberID, text(req.InstanceID), text(req.RackID), text(req.SubscribedTopicRegex)), !storable(req.SubscribedTopicNames...):
		return invalid("the request has text that is not UTF-8")
	}
	return nil
}

func fillHeartbeat(h *coordinator.ConsumerHeartbeat, req *kmsg.ConsumerGroupHeartbeatRequest, c *call, timing groupconfig.Timing) {
	h.Group, h.Member, h.Epoch = req.Group, req.MemberID, req.MemberEpoch
	h.ClientID, h.ClientHost = c.from.GetClientId(), c.from.GetClientHost()
	h.Instance, h.Rack, h.Assignor = text(req.InstanceID), text(req.RackID), text(req.ServerAssignor)
	h.RebalanceTimeoutMs, h.Regex = req.RebalanceTimeoutMillis, req.SubscribedTopicRegex
	h.SessionTimeoutMs, h.AssignmentIntervalMs = int32(timing.SessionTimeout.Milliseconds()), int32(timing.AssignmentInterval.Milliseconds())
	if h.Member == "" {
		id := randomID()
		h.Member = base64.RawURLEncoding.EncodeToString(id[:])
	}
	slices.Sort(req.SubscribedTopicNames)
	h.Names = slices.Compact(req.SubscribedTopicNames)
	if req.Topics == nil {
		return
	}
	h.Owned = []topic.Partition{}
	for _, rt := range req.Topics {
		for _, index := range rt.Partitions {
			h.Owned = append(h.Owned, topic.Partition{Topic: rt.TopicID, Index: index})
		}
	}
	slices.SortFunc(h.Owned, topic.Partition.Compare)
	h.Owned = slices.Compact(h.Owned)
}

func refuseConsumer(f *fault) *kmsg.ConsumerGroupHeartbeatResponse {
	resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	resp.ErrorCode, resp.ErrorMessage = f.code, f.message()
	return resp
}

func answerConsumer(r *coordinator.ConsumerReply, timing groupconfig.Timing) *kmsg.ConsumerGroupHeartbeatResponse {
	resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	resp.MemberID, resp.MemberEpoch = &r.Member, r.Epoch
	if r.Epoch > 0 {
		resp.HeartbeatIntervalMillis = int32(timing.HeartbeatInterval.Milliseconds())
	}
	if r.Assignment == nil {
		return resp
	}
	resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{}
	for id, indexes := range indexesByTopic(r.Assignment) {
		resp.Assignment.Topics = append(resp.Assignment.Topics, kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: id, Partitions: indexes})
	}
	return resp
}

// indexesByTopic yields the indexes of sorted partitions for each topic.
func indexesByTopic(partitions []topic.Partition) iter.Seq2[topic.ID, []int32] {
	return func(yield func(topic.ID, []int32) bool) {
		var indexes []int32
		for i, p := range partitions {
			indexes = append(indexes, p.Index)
			if i+1 < len(partitions) && partitions[i+1].Topic == p.Topic {
				continue
			}
			if !yield(p.Topic, indexes) {
				return
			}
			indexes = nil
		}
	}
}
