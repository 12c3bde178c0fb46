package tunnel

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// addPartitionsToTxn answers AddPartitionsToTxn.
//
// Adds partitions to the transaction of an older client, and begins it. If one of them is unknown or not
// granted, none is added, and the others are answered 55. Versions 4 and 5 are for brokers.
func (t *Tunnel) addPartitionsToTxn(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.AddPartitionsToTxnRequest)
	add := &controlpb.JoinTransactionCommand{Id: req.TransactionalID, ProducerId: req.ProducerID, Epoch: int32(req.ProducerEpoch)}
	if code := t.authorizeTransactional(c, req.TransactionalID); code != 0 {
		return addedPartitions(req, func(int, int) int16 { return code }), nil
	}
	codes, failed := make(commitCodes, len(req.Topics)), false
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for i, rt := range req.Topics {
			visited(1)
			codes[i] = make([]int16, len(rt.Partitions))
			tp, f := t.findTopic(s, c, rt.Topic)
			for j, p := range rt.Partitions {
				switch {
				case f != nil:
					codes[i][j] = f.code
				case p < 0 || p >= tp.Partitions:
					codes[i][j] = kafka.UnknownTopicOrPartition
				case tp.Internal:
					codes[i][j] = kafka.TopicAuthorizationFailed // as in Kafka
				}
				failed = failed || codes[i][j] != 0
				add.Partitions = append(add.Partitions, &controlpb.Partition{TopicId: tp.ID[:], Index: p})
				visited(1)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	if failed {
		return addedPartitions(req, func(topic, partition int) int16 {
			return cmp.Or(codes.at(topic, partition), kafka.OperationNotAttempted)
		}), nil
	}
	rs, err := t.propose(ctx, &controlpb.Command{Op: &controlpb.Command_JoinTransaction{JoinTransaction: add}})
	if err != nil {
		return nil, err
	}
	if why := rs[0].Reason; why != "" {
		t.rate.Warn("add "+c.who.Group, "partitions of a transaction refused", "transactional_id", req.TransactionalID, "reason", why)
	}
	code := fencedCode(rs[0].Code, req.Version, 2)
	return addedPartitions(req, func(int, int) int16 { return code }), nil
}

func addedPartitions(req *kmsg.AddPartitionsToTxnRequest, code func(topic, partition int) int16) *kmsg.AddPartitionsToTxnResponse {
	resp := kmsg.NewPtrAddPartitionsToTxnResponse()
	for i, rt := range req.Topics {
		at := kmsg.NewAddPartitionsToTxnResponseTopic()
		at.Topic = rt.Topic
		for j, p := range rt.Partitions {
			ap := kmsg.NewAddPartitionsToTxnResponseTopicPartition()
			ap.Partition, ap.ErrorCode = p, code(i, j)
			at.Partitions = append(at.Partitions, ap)
		}
		resp.Topics = append(resp.Topics, at)
	}
	return resp
}

// fencedCode is the code for a client whose process is fenced. Versions before since know only INVALID_PRODUCER_EPOCH.
func fencedCode(code, version, since int16) int16 {
	if code == kafka.ProducerFenced && version < since {
		return kafka.InvalidProducerEpoch
	}
	return code
}

// authorizeTransactional checks access to a transactional id with the current state.
func (t *Tunnel) authorizeTransactional(c *call, id string) (code int16) {
	if id == "" {
		return kafka.InvalidRequest
	}
	t.backend.Peek(func(s *control.State) {
		if t.checkACLs(s, c, onTransactional(id)) != nil || t.authorize(s, c, access.Call{Transactional: id}, kafka.TransactionalIDAuthorizationFailed) != nil {
			code = kafka.TransactionalIDAuthorizationFailed
		}
	})
	return code
}
