package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Types of members.
const (
	classicMember  int8 = 0
	consumerMember int8 = 1
)

// consumerGroupDescribe answers ConsumerGroupDescribe.
//
// Describes groups of the consumer protocol. Any other name is answered 69, and tools then ask with DescribeGroups. From version 1 the
// answer says which protocol each member uses. A group is answered 29 if the ACLs don't let the client describe all its topics.
// Topics that grants hide are left out. A group that the request names twice is described once.
func (t *Tunnel) consumerGroupDescribe(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.ConsumerGroupDescribeRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	names, _ := deduplicate(req.Groups, func(name string) string { return name })
	faults := make([]*fault, len(names))
	stored := make([]bool, len(names))
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		for i, name := range names {
			if f := t.groupFault(s, c, name); f != nil {
				faults[i] = f
			} else if name == "" {
				faults[i] = &fault{code: kafka.InvalidGroupID}
			}
			stored[i] = hasGroup(s, name) || s.IsShareGroup(name)
			visited(1)
		}
	})
	if err != nil {
		return nil, err
	}
	groups, room := make([]coordinator.ConsumerDescription, len(names)), maxDescribedNames
	for i, name := range names {
		if faults[i] != nil {
			continue
		}
		if err := tm.withMachine(func(m *coordinator.Machine, _ int64) { groups[i], faults[i] = findConsumers(m, name, stored[i]) }); err != nil {
			return nil, err
		}
		if faults[i] == nil {
			faults[i] = fitNames(&groups[i], &room)
		}
	}
	resp := kmsg.NewPtrConsumerGroupDescribeResponse()
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		for i, name := range names {
			g, f := kmsg.NewConsumerGroupDescribeResponseGroup(), faults[i]
			if f == nil {
				g, f = t.describeConsumers(s, c, name, groups[i], visited)
			}
			if g.Group = name; f != nil {
				g.ErrorCode, g.ErrorMessage = f.code, f.message()
			} else if req.IncludeAuthorizedOperations {
				g.AuthorizedOperations = t.groupOperations(s, c, name)
			}
			resp.Groups = append(resp.Groups, g)
			visited(1)
		}
	})
	return resp, err
}

// maxDescribedNames limits the bytes of subscribed topics in one answer. Equal subscriptions are stored once, but described for each member.
const maxDescribedNames = 64 << 20

// fitNames takes the room for the subscribed topics of a group's members.
func fitNames(d *coordinator.ConsumerDescription, room *int) *fault {
	for i := range d.Members {
		for _, name := range d.Members[i].Names {
			if *room -= 1 + len(name); *room < 0 {
				return &fault{kafka.MessageTooLarge, "The names of the subscribed topics don't fit into one answer. Describe fewer groups at once, or subscribe by a regular expression."}
			}
		}
	}
	return nil
}

func findConsumers(m *coordinator.Machine, name string, stored bool) (coordinator.ConsumerDescription, *fault) {
	d, ok := m.DescribeConsumers(name)
	switch {
	case ok:
		return d, nil
	case stored || m.Type(name) != "":
		return d, &fault{kafka.GroupIDNotFound, fmt.Sprintf("Group %s is not a consumer group.", safe(name))}
	}
	return d, &fault{kafka.GroupIDNotFound, fmt.Sprintf("Group %s not found.", safe(name))}
}

func (t *Tunnel) describeConsumers(s *control.State, c *call, name string, d coordinator.ConsumerDescription, visited func(int)) (kmsg.ConsumerGroupDescribeResponseGroup, *fault) {
	g := kmsg.NewConsumerGroupDescribeResponseGroup()
	g.State, g.Epoch, g.AssignmentEpoch, g.AssignorName = string(d.State), d.Epoch, d.AssignmentEpoch, d.Assignor
	if s.HidesMembers(c.who, name) {
		return g, nil
	}
	denied := false
	names := map[topic.ID]string{} // empty: the topic doesn't exist for the caller
	assignment := func(partitions []topic.Partition) (a kmsg.Assignment) {
		for id, indexes := range indexesByTopic(partitions) {
			if _, checked := names[id]; !checked {
				names[id] = ""
				if tp, ok := s.TopicByID(id); ok && t.mayDescribe(s, c, tp) {
					names[id], denied = tp.Name, denied || t.checkACLs(s, c, acl.OnTopic(tp.Name)) != nil
				}
			}
			if names[id] != "" {
				a.TopicPartitions = append(a.TopicPartitions, kmsg.AssignmentTopicPartition{TopicID: id, Topic: names[id], Partitions: indexes})
			}
			visited(1)
		}
		return a
	}
	for _, x := range d.Members {
		m := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		m.MemberID, m.InstanceID, m.RackID, m.MemberEpoch = x.ID, optional(x.Instance), optional(x.Rack), x.Epoch
		m.ClientID, m.ClientHost, m.SubscribedTopics, m.SubscribedTopicRegex = x.ClientID, x.ClientHost, x.Names, &x.Regex
		m.Assignment, m.TargetAssignment = assignment(x.Assigned), assignment(x.Target)
		if m.MemberType = consumerMember; x.Classic {
			m.MemberType = classicMember
		}
		g.Members = append(g.Members, m)
		visited(1)
	}
	if denied {
		return kmsg.NewConsumerGroupDescribeResponseGroup(), &fault{kafka.TopicAuthorizationFailed, "The group has described topic(s) that the client is not authorized to describe."}
	}
	return g, nil
}
