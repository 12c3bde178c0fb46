package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// metadataTopic is the name of Kafka's metadata log.
const metadataTopic = "__cluster_metadata"

// QuorumNode is a control node.
type QuorumNode struct {
	Leader, Voter bool
	End           int64 // the index after its last entry, as it last reported it; -1: unknown
}

// SetQuorum sets the function that returns the control nodes, sorted by name. Set it before the first call.
func (t *Tunnel) SetQuorum(f func() ([]QuorumNode, error)) { t.quorum = f }

// alone is the quorum of a single node.
func alone() ([]QuorumNode, error) { return []QuorumNode{{Leader: true, Voter: true, End: -1}}, nil }

// describeQuorum answers DescribeQuorum.
//
// The control nodes are the quorum of Kafka's metadata log, numbered from 1 in the order of their names. Positions in the log show how
// much all accounts write, so only operators get them. For others they are unknown (-1).
//
// Left out: the nodes' addresses, which Kafka's clients can't use, and the times of their last fetches.
func (t *Tunnel) describeQuorum(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeQuorumRequest)
	resp := kmsg.NewPtrDescribeQuorumResponse()
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	var refused *fault
	operator := false
	err := t.backend.View(ctx, func(s *control.State) {
		refused, operator, p.LeaderEpoch = t.authorizeCluster(s, c), s.Rights(c.who).Admin, int32(s.Term())
	})
	if err != nil {
		return nil, err
	}
	if refused != nil {
		resp.ErrorCode, resp.ErrorMessage = refused.code, refused.message()
		return resp, nil
	}
	if len(req.Topics) != 1 || req.Topics[0].Topic != metadataTopic || len(req.Topics[0].Partitions) != 1 || req.Topics[0].Partitions[0].Partition != 0 {
		return unknownQuorums(req), nil
	}
	nodes, err := t.quorum()
	if err != nil {
		return nil, fmt.Errorf("list the control nodes: %w", err)
	}
	for i, n := range nodes {
		replica := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		if replica.ReplicaID, replica.LogEndOffset = int32(i+1), -1; operator {
			replica.LogEndOffset = n.End
		}
		if n.Leader {
			p.LeaderID, p.HighWatermark = replica.ReplicaID, replica.LogEndOffset
		}
		if n.Voter {
			p.CurrentVoters = append(p.CurrentVoters, replica)
			resp.Nodes = append(resp.Nodes, kmsg.DescribeQuorumResponseNode{NodeID: replica.ReplicaID})
		} else {
			p.Observers = append(p.Observers, replica)
		}
	}
	resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
	return resp, nil
}

func unknownQuorums(req *kmsg.DescribeQuorumRequest) kmsg.Response {
	resp := kmsg.NewPtrDescribeQuorumResponse()
	for _, asked := range req.Topics {
		rt := kmsg.DescribeQuorumResponseTopic{Topic: asked.Topic}
		for _, p := range asked.Partitions {
			rt.Partitions = append(rt.Partitions, kmsg.DescribeQuorumResponseTopicPartition{Partition: p.Partition, ErrorCode: kafka.UnknownTopicOrPartition})
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
