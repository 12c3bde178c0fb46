package tunnel

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// shareAssignor is the name of Kafka's only assignor for share groups.
const shareAssignor = "simple"

// shareGroupDescribe answers ShareGroupDescribe.
//
// Describes the members with the assignment that they get at their next heartbeat. A name that isn't a share group's is answered 69.
// If the ACLs don't let the client describe an assigned topic, the answer is 29, as in Kafka. Topics that grants hide are left out.
func (t *Tunnel) shareGroupDescribe(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.ShareGroupDescribeRequest)
	resp := kmsg.NewPtrShareGroupDescribeResponse()
	names, _ := deduplicate(req.GroupIDs, func(name string) string { return name })
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, name := range names {
			out, f := t.describeShareGroup(s, c, name, visited)
			if f != nil {
				out = kmsg.NewShareGroupDescribeResponseGroup()
				out.GroupID, out.ErrorCode, out.ErrorMessage = name, f.code, f.message()
			} else if req.IncludeAuthorizedOperations {
				out.AuthorizedOperations = t.groupOperations(s, c, name)
			}
			resp.Groups = append(resp.Groups, out)
			visited(1)
		}
	})
	return resp, err
}

func (t *Tunnel) describeShareGroup(s *control.State, c *call, name string, visited func(int)) (kmsg.ShareGroupDescribeResponseGroup, *fault) {
	out := kmsg.NewShareGroupDescribeResponseGroup()
	if f := t.checkShareGroup(s, c, name); f != nil {
		return out, f
	}
	g, ok := s.ShareGroup(name)
	if !ok {
		return out, noShareGroup(s, name)
	}
	out.GroupID, out.GroupState, out.GroupEpoch, out.AssignmentEpoch, out.Assignor = name, string(shareGroupState(g)), g.Epoch, g.Epoch, shareAssignor
	if s.HidesMembers(c.who, name) {
		return out, nil
	}
	for _, m := range s.ShareGroupMembers(name) {
		member := kmsg.NewShareGroupDescribeResponseGroupMember()
		member.MemberID, member.RackID, member.MemberEpoch, member.ClientID, member.ClientHost = m.ID, optional(m.Rack), g.Epoch, m.ClientID, m.ClientHost
		member.SubscribedTopicNames = slices.Clone(m.Subscription)
		partitions := 0
		for _, a := range s.ShareGroupAssignment(name, m) {
			if f := t.checkACLs(s, c, acl.OnTopic(a.Topic.Name)); f != nil {
				return out, &fault{f.code, "The group has described topic(s) that the client is not authorized to describe."}
			}
			if partitions += len(a.Partitions); !t.mayDescribe(s, c, a.Topic) {
				member.SubscribedTopicNames = slices.DeleteFunc(member.SubscribedTopicNames, func(name string) bool { return name == a.Topic.Name })
				continue
			}
			member.Assignment.TopicPartitions = append(member.Assignment.TopicPartitions,
				kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition{TopicID: a.Topic.ID, Topic: a.Topic.Name, Partitions: a.Partitions})
		}
		out.Members = append(out.Members, member)
		visited(1 + len(m.Subscription) + partitions/16)
	}
	return out, nil
}
