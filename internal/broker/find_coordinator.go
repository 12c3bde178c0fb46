package broker

import (
	"context"
	"regexp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/acl"
	"github.com/isthmusdata/isthmus/internal/aclgate"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// FindCoordinator, key 10, versions 0 to 6: every agent names itself as the coordinator of every consumer group and
// transactional id, because it forwards these requests to the control plane. An agent that has lost the control plane
// names another one. Version 4 asks for several keys. The client needs an ACL to describe the key. Share groups have
// the type of consumer groups. Type 2 is for the state of one of their partitions: only Kafka's brokers ask for it, from version 6.
func (b *broker) findCoordinator() wire.API {
	return withWeight(localWeight, b.api(kmsg.FindCoordinator, 0, 6, func(_ context.Context, r *wire.Request) (kmsg.Response, error) {
		client := b.ACLs.Client(r)
		return findCoordinator(r.Body.(*kmsg.FindCoordinatorRequest), &client, b.brokersOf(r).Coordinator()), nil
	}))
}

const (
	coordinatorGroup = 0
	coordinatorTxn   = 1
	coordinatorShare = 2
)

// sharePartitionKey matches a share group, the id of a topic and a partition.
var sharePartitionKey = regexp.MustCompile(`^.+:[\w-]{22}:\d{1,10}$`)

func findCoordinator(req *kmsg.FindCoordinatorRequest, client *aclgate.Client, who Member) kmsg.Response {
	resp := kmsg.NewPtrFindCoordinatorResponse()
	if req.Version < 4 {
		c := coordinator(req.CoordinatorKey, req, client, who)
		resp.ErrorCode, resp.ErrorMessage = c.ErrorCode, c.ErrorMessage
		resp.NodeID, resp.Host, resp.Port = c.NodeID, c.Host, c.Port
		return resp
	}
	for _, key := range req.CoordinatorKeys {
		resp.Coordinators = append(resp.Coordinators, coordinator(key, req, client, who))
	}
	return resp
}

func coordinator(key string, req *kmsg.FindCoordinatorRequest, client *aclgate.Client, who Member) kmsg.FindCoordinatorResponseCoordinator {
	c := kmsg.NewFindCoordinatorResponseCoordinator()
	c.Key, c.NodeID, c.Port = key, -1, -1
	op, about := acl.Describe, acl.Resource{Type: acl.ConsumerGroup, Name: key}
	switch kind := req.CoordinatorType; {
	case kind == coordinatorGroup:
	case kind == coordinatorTxn:
		about.Type = acl.TransactionalID
	case kind == coordinatorShare && req.Version >= 6 && sharePartitionKey.MatchString(key):
		op, about = acl.ClusterAction, acl.TheCluster
	default:
		c.ErrorCode, c.ErrorMessage = kafka.InvalidRequest, ptr("only groups, transactions and the partitions of share groups have a coordinator")
		return c
	}
	if denied := client.Check(op, about); denied != nil {
		c.ErrorCode, c.ErrorMessage = denied.Code(), ptr(denied.Refusal())
		return c
	}
	c.NodeID, c.Host, c.Port = who.NodeID, who.Host, who.Port
	return c
}
