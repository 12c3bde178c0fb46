package tunnel

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxValidated limits the topics of a request with validate_only. Each gets all configs, and uses up no budget.
const maxValidated = 10_000

// newTopic is one requested topic.
type newTopic struct {
	name         string
	partitions   int32
	replicas     int32   // replicas of each partition, the replication factor
	assigned     []int32 // brokers in a manual assignment
	share        string
	chosen       bool // the request names the share
	concealed    bool // the ACLs don't let the client see its configs
	overrides    map[string]string
	tableConfigs map[string]string
	table        *controlpb.ChangeTableRequest // nil: it gets none
	fault        *fault
	id           topic.ID
}

// createTopics answers CreateTopics.
//
// -1 partitions or replicas mean the cluster's defaults. The replication factor may exceed the
// number of agents and is only reported back, because the bucket makes records durable. A manual
// assignment to agents of the caller's group sets both numbers and has no other effect.
// topic.ParseConfig checks the configs (40). isthmus.share sets the topic's share, which cannot
// change later. A name must not differ from another topic's only in . and _ (17). validate_only
// (v1+) checks everything and changes nothing. Answers have the reason (v1+), partitions and
// configs with their sources (v5+), and the topic's id (v7+). A name that is listed twice gets one
// answer.
//
// Left out: the timeout. A topic is visible everywhere when it is answered.
func (t *Tunnel) createTopics(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.CreateTopicsRequest)
	asked, again := deduplicate(req.Topics, func(rt kmsg.CreateTopicsRequestTopic) string { return rt.Topic })
	topics := make([]*newTopic, len(asked))
	for i, rt := range asked {
		if topics[i] = t.parseNewTopic(rt); again[rt.Topic] {
			topics[i].fault = duplicateTopic()
		}
		if req.ValidateOnly && i >= maxValidated {
			topics[i].fault = &fault{kafka.PolicyViolation, limittext.Fixed(maxValidated, "send several requests", "the request validates %d topics", len(asked))}
		}
	}
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, n := range topics {
			t.checkNew(s, c, n)
			visited(1 + len(n.assigned))
		}
	})
	if err != nil {
		return nil, err
	}
	if !req.ValidateOnly {
		if err := t.create(ctx, c, topics); err != nil {
			return nil, err
		}
		for _, n := range topics {
			if n.fault != nil {
				continue
			}
			if n.fault, err = t.changeTable(ctx, c, n.table); err != nil {
				return nil, err
			}
		}
	}
	return answerCreate(req, topics), nil
}

// parseNewTopic checks everything that does not depend on the state.
func (t *Tunnel) parseNewTopic(rt kmsg.CreateTopicsRequestTopic) *newTopic {
	n := &newTopic{name: rt.Topic, partitions: rt.NumPartitions, replicas: int32(rt.ReplicationFactor), share: topic.DefaultShare, id: randomID()}
	if n.fault = checkAssignment(rt, n); n.fault != nil {
		return n
	}
	switch {
	case n.partitions == -1:
		n.partitions = t.cfg.NumPartitions
	case n.partitions < 1:
		n.fault = &fault{kafka.InvalidPartitions, "Number of partitions must be larger than 0, or -1 to use the default value."}
		return n
	}
	switch {
	case n.replicas == -1:
		n.replicas = 1
	case n.replicas < 1:
		n.fault = &fault{kafka.InvalidReplicationFactor, "Replication factor must be larger than 0, or -1 to use the default value."}
		return n
	case n.replicas > topic.MaxReplicationFactor:
		n.fault = &fault{kafka.InvalidReplicationFactor, fmt.Sprintf("Replication factor must be at most %d; here every topic is as durable as the bucket, whatever its replication factor.", topic.MaxReplicationFactor)}
		return n
	}
	n.overrides, n.tableConfigs, n.fault = overridesOf(rt.Configs)
	if share, ok := n.overrides[topic.ShareConfig]; ok && n.fault == nil {
		// The share is a property of the topic, not a config that can change.
		n.share, n.chosen = share, true
		delete(n.overrides, topic.ShareConfig)
	}
	return n
}

func overridesOf(configs []kmsg.CreateTopicsRequestTopicConfig) (overrides, ofTable map[string]string, _ *fault) {
	overrides = map[string]string{}
	for _, cf := range configs {
		if cf.Value == nil {
			return nil, nil, &fault{kafka.InvalidConfig, "Null value not supported for topic configs: " + safe(cf.Name)}
		}
		overrides[cf.Name] = *cf.Value // the last one wins
	}
	ofTable = takeTableConfigs(overrides)
	if _, err := topic.ParseConfig(overrides); err != nil {
		return nil, nil, &fault{kafka.InvalidConfig, err.Error()}
	}
	return overrides, ofTable, nil
}

// checkAssignment applies Kafka's rules for manual assignments. Here they only set the
// number of partitions and the replication factor.
func checkAssignment(rt kmsg.CreateTopicsRequestTopic, n *newTopic) *fault {
	if len(rt.ReplicaAssignment) == 0 {
		return nil
	}
	if rt.NumPartitions != -1 || rt.ReplicationFactor != -1 {
		return &fault{kafka.InvalidRequest, "A manual assignment was given: the number of partitions and the replication factor must be -1."}
	}
	seen := map[int32]bool{}
	for _, a := range rt.ReplicaAssignment {
		if a.Partition < 0 || int(a.Partition) >= len(rt.ReplicaAssignment) || seen[a.Partition] {
			return &fault{kafka.InvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence"}
		}
		seen[a.Partition] = true
		if f := checkReplicas(a.Replicas, len(rt.ReplicaAssignment[0].Replicas)); f != nil {
			return f
		}
		n.assigned = append(n.assigned, a.Replicas...)
	}
	n.partitions, n.replicas = int32(len(rt.ReplicaAssignment)), int32(len(rt.ReplicaAssignment[0].Replicas))
	return nil
}

// checkReplicas checks that each partition has the same number of replicas, all
// different.
func checkReplicas(replicas []int32, factor int) *fault {
	sorted := slices.Sorted(slices.Values(replicas))
	switch {
	case len(sorted) == 0:
		return &fault{kafka.InvalidReplicaAssignment, "The manual partition assignment includes an empty replica list."}
	case len(slices.Compact(sorted)) != len(replicas):
		return &fault{kafka.InvalidReplicaAssignment, "The manual partition assignment includes a broker more than once."}
	case len(replicas) != factor:
		return &fault{kafka.InvalidReplicaAssignment, fmt.Sprintf("The manual partition assignment includes a partition with %d replica(s), but this is not consistent with other partitions, which have %d replica(s).", len(replicas), factor)}
	}
	return nil
}

// checkBrokers checks that the assignment names only agents of the caller's group.
func checkBrokers(s *control.State, c *call, ids []int32) *fault {
	for _, id := range ids {
		if _, ok := c.broker(s, id); !ok {
			return &fault{kafka.InvalidReplicaAssignment, fmt.Sprintf("The manual partition assignment includes broker %d, but no such broker is registered.", id)}
		}
	}
	return nil
}

func duplicateTopic() *fault { return &fault{kafka.InvalidRequest, "Duplicate topic name."} }

// checkNew checks access, names and limits in the state.
func (t *Tunnel) checkNew(s *control.State, c *call, n *newTopic) {
	if f := checkTopicName(n.name); f != nil {
		n.fault = f
		return
	}
	if f := t.checkACLs(s, c, acl.OnTopic(n.name)); f != nil {
		n.fault = f
		return
	}
	n.concealed = !c.aclsAllow(s, acl.DescribeConfigs, acl.OnTopic(n.name))
	if share, d := s.ShareFor(c.who, n.name); d.Allowed && !n.chosen {
		n.share = share
	}
	if d := t.authorize(s, c, access.Call{Topic: n.name, Share: n.share}, kafka.TopicAuthorizationFailed); d != nil {
		n.fault = d
		return
	}
	if have, exists := s.TopicByName(n.name); exists {
		n.fault, n.id = &fault{kafka.TopicAlreadyExists, fmt.Sprintf("Topic '%s' already exists.", n.name)}, have.ID
		return
	}
	if other, collides := s.Colliding(n.name); collides {
		if tp, _ := s.TopicByName(other); !c.aclsAllow(s, acl.Describe, acl.OnTopic(other)) || !t.mayDescribe(s, c, tp) {
			other = "one that differs only in . and _"
		}
		n.fault = &fault{kafka.InvalidTopicException, fmt.Sprintf("Topic '%s' collides with existing topic: %s", n.name, other)}
		return
	}
	if n.fault == nil {
		n.fault = checkBrokers(s, c, n.assigned)
	}
	if n.fault == nil && !s.HasShare(n.share) {
		n.fault = &fault{kafka.InvalidConfig, fmt.Sprintf("%s: there is no share %q", topic.ShareConfig, n.share)}
	}
	if n.fault == nil {
		n.table, n.fault = tableChange(s, c.who, topic.Topic{ID: n.id, Name: n.name, Share: n.share}, n.tableConfigs)
	}
	if n.fault == nil {
		if code, why := s.RoomForPartitions(int(n.partitions), int(n.partitions)); code != 0 {
			n.fault = &fault{code, why}
		} else if code, why := c.added.Take(s, c.who, n.share, 1, int(n.partitions)); code != 0 {
			n.fault = &fault{code, why}
		}
	}
}

// checkTopicName returns Kafka's error for an invalid name.
func checkTopicName(name string) *fault {
	if err := topic.CheckName(name); err != nil {
		return &fault{kafka.InvalidTopicException, "Topic name is invalid: " + err.Error()}
	}
	return nil
}

// commandsAtOnce is the maximum number of commands in a proposal.
const commandsAtOnce = 100

// create proposes the topics that have no fault.
func (t *Tunnel) create(ctx context.Context, c *call, topics []*newTopic) error {
	valid := make([]*newTopic, 0, len(topics))
	for _, n := range topics {
		if n.fault == nil {
			valid = append(valid, n)
		}
	}
	for chunk := range slices.Chunk(valid, commandsAtOnce) {
		commands := make([]*controlpb.Command, len(chunk))
		for i, n := range chunk {
			commands[i] = &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
				Name: n.name, Id: n.id[:], Partitions: n.partitions, Share: n.share, Config: n.overrides, Group: c.who.Group,
				ReplicationFactor: n.replicas,
			}}}
		}
		results, err := t.proposeAs(ctx, c, commands...)
		if err != nil {
			return fmt.Errorf("create topics: %w", err)
		}
		for i, n := range chunk {
			if results[i].Code != 0 {
				n.fault = faultOf(results[i])
				continue
			}
			n.id = results[i].TopicID
			t.log.Info("topic created", "topic", n.name, "id", n.id, "partitions", n.partitions, "share", n.share)
		}
	}
	return nil
}

func answerCreate(req *kmsg.CreateTopicsRequest, topics []*newTopic) *kmsg.CreateTopicsResponse {
	resp := kmsg.NewPtrCreateTopicsResponse()
	for _, n := range topics {
		at := kmsg.NewCreateTopicsResponseTopic()
		at.Topic, at.NumPartitions, at.ReplicationFactor = n.name, -1, -1
		at.Configs = []kmsg.CreateTopicsResponseTopicConfig{}
		if n.fault != nil {
			at.ErrorCode, at.ErrorMessage = n.fault.code, n.fault.message()
			resp.Topics = append(resp.Topics, at)
			continue
		}
		if at.TopicID = n.id; n.concealed {
			at.ConfigErrorCode = kafka.TopicAuthorizationFailed
			resp.Topics = append(resp.Topics, at)
			continue
		}
		at.NumPartitions, at.ReplicationFactor = n.partitions, int16(n.replicas)
		at.Configs = slices.Grow(at.Configs, len(configKeys))
		for _, cv := range topicConfigs(topic.Topic{Share: n.share, Overrides: n.overrides}) {
			cf := kmsg.NewCreateTopicsResponseTopicConfig()
			cf.Name, cf.Value, cf.ReadOnly, cf.Source = cv.key.Name, kmsg.StringPtr(cv.value), cv.key.ReadOnly, int8(cv.source)
			at.Configs = append(at.Configs, cf)
		}
		resp.Topics = append(resp.Topics, at)
	}
	return resp
}
