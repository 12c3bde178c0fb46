package tunnel

import (
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Bits of Kafka's operations in the authorized operations of an answer.
const (
	mayRead            int32 = 1 << 3
	mayWrite           int32 = 1 << 4
	mayCreate          int32 = 1 << 5
	mayDelete          int32 = 1 << 6
	mayAlter           int32 = 1 << 7
	mayDescribe        int32 = 1 << 8
	mayClusterAction   int32 = 1 << 9
	mayDescribeConfigs int32 = 1 << 10
	mayAlterConfigs    int32 = 1 << 11
	mayWriteIdempotent int32 = 1 << 12
)

// operation is a bit and the call that must be allowed for it.
type operation struct {
	bit  int32
	call access.Call
}

func (t *Tunnel) operations(s *control.State, c *call, of []operation) (bits int32) {
	for _, o := range of {
		if s.Allow(c.who, o.call).Allowed {
			bits |= o.bit
		}
	}
	return bits
}

func tunnelled(key int16) access.Call { return access.Call{Kind: access.CallTunnel, Key: key} }

// topicOperations returns the operations that the caller may do with a topic. For a
// topic that does not exist for the caller, they are those of a topic that it would
// create with that name.
func (t *Tunnel) topicOperations(s *control.State, c *call, name string) int32 {
	tp, known := s.TopicByName(name)
	if !known || !t.mayDescribe(s, c, tp) {
		share, _ := s.ShareFor(c.who, name)
		tp = topic.Topic{Name: name, Share: share}
	}
	all := []operation{
		{mayRead, access.Call{Kind: access.CallPlan}},
		{mayWrite, access.Call{Kind: access.CallCommit}},
		{mayCreate, access.Call{Kind: access.CallCreateTopic}},
		{mayDelete, tunnelled(kafka.KeyDeleteTopics)},
		{mayAlter, tunnelled(kafka.KeyCreatePartitions)},
		{mayDescribe, access.Call{Kind: access.CallTopics}},
		{mayDescribeConfigs, tunnelled(kafka.KeyDescribeConfigs)},
		{mayAlterConfigs, tunnelled(kafka.KeyIncrementalAlterConfigs)},
	}
	for i := range all {
		all[i].call.Topic, all[i].call.Share = tp.Name, tp.Share
	}
	return c.aclOperations(s, acl.OnTopic(name)) & t.operations(s, c, all)
}

// groupOperations returns the operations that the caller may do with a consumer group.
// A caller that may describe a group may also configure it, which concerns Kafka's newer
// groups.
func (t *Tunnel) groupOperations(s *control.State, c *call, group string) int32 {
	all := []operation{
		{mayRead, tunnelled(kafka.KeyJoinGroup)},
		{mayDelete, tunnelled(kafka.KeyDeleteGroups)},
		{mayDescribe | mayDescribeConfigs | mayAlterConfigs, tunnelled(kafka.KeyDescribeGroups)},
	}
	for i := range all {
		all[i].call.Group = group
	}
	return c.aclOperations(s, onGroup(group)) & t.operations(s, c, all)
}

// clusterOperations returns the operations that the caller may do with the cluster.
func (t *Tunnel) clusterOperations(s *control.State, c *call) int32 {
	granted := mayDescribe | t.operations(s, c, []operation{
		{mayDescribeConfigs, tunnelled(kafka.KeyDescribeConfigs)},
		{mayCreate, tunnelled(kafka.KeyCreateTopics)},
		{mayAlter | mayClusterAction | mayAlterConfigs, tunnelled(kafka.KeyIncrementalAlterConfigs)},
		{mayWriteIdempotent, tunnelled(kafka.KeyInitProducerID)},
	})
	return c.aclOperations(s, acl.TheCluster) & granted
}
