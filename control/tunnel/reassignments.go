package tunnel

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// alterReassignments answers AlterPartitionReassignments, and listReassignments answers ListPartitionReassignments.
//
// Every agent of a group can serve every partition. So a valid reassignment succeeds and moves nothing, none is ever in progress, and
// cancelling one gets NO_REASSIGNMENT_IN_PROGRESS (85). Metadata goes on naming leaders by the client's zone.
func (t *Tunnel) alterReassignments(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.AlterPartitionAssignmentsRequest)
	resp := kmsg.NewPtrAlterPartitionAssignmentsResponse()
	resp.AllowReplicationFactorChange = req.AllowReplicationFactorChange
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		refused := t.authorizeCluster(s, c)
		if refused != nil {
			resp.ErrorCode, resp.ErrorMessage = refused.code, refused.message()
		}
		for _, asked := range req.Topics {
			tp := t.visibleTopic(s, c, asked.Topic)
			rt := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: asked.Topic}
			for _, p := range asked.Partitions {
				rp := kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition}
				if refused != nil {
					rp.ErrorCode = refused.code
				} else if f := checkReassignment(s, c, tp, p, req.AllowReplicationFactorChange); f != nil {
					rp.ErrorCode, rp.ErrorMessage = f.code, f.message()
				}
				rt.Partitions = append(rt.Partitions, rp)
				visited(1 + len(p.Replicas))
			}
			resp.Topics = append(resp.Topics, rt)
			visited(1)
		}
	})
	return resp, err
}

// checkReassignment has short texts, because a request of a few bytes for each partition gets one for each.
func checkReassignment(s *control.State, c *call, tp topic.Topic, p kmsg.AlterPartitionAssignmentsRequestTopicPartition, mayChangeFactor bool) *fault {
	switch {
	case !hasPartition(tp, p.Partition):
		return &fault{code: kafka.UnknownTopicOrPartition}
	case p.Replicas == nil:
		return &fault{code: kafka.NoReassignmentInProgress}
	case len(p.Replicas) == 0:
		return &fault{kafka.InvalidReplicaAssignment, "it names no broker"}
	}
	for i, id := range p.Replicas {
		if _, known := c.broker(s, id); !known {
			return &fault{kafka.InvalidReplicaAssignment, "it names an unknown broker"}
		}
		if slices.Contains(p.Replicas[:i], id) {
			return &fault{kafka.InvalidReplicaAssignment, "it names a broker twice"}
		}
	}
	if !mayChangeFactor && len(p.Replicas) != max(int(tp.ReplicationFactor), 1) {
		return &fault{kafka.InvalidReplicationFactor, "it changes the replication factor"}
	}
	return nil
}

func (t *Tunnel) listReassignments(ctx context.Context, c *call) (kmsg.Response, error) {
	resp := kmsg.NewPtrListPartitionReassignmentsResponse()
	err := t.backend.View(ctx, func(s *control.State) {
		if f := t.authorizeCluster(s, c); f != nil {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message()
		}
	})
	return resp, err
}
