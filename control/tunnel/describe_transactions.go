package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// describeTransactions answers DescribeTransactions.
//
// An unknown transactional id is answered 105. The partition __consumer_offsets-0 stands for the offsets that a
// transaction commits. Topics that the caller may not describe are left out.
func (t *Tunnel) describeTransactions(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeTransactionsRequest)
	resp := kmsg.NewPtrDescribeTransactionsResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, id := range req.TransactionalIDs {
			x := kmsg.NewDescribeTransactionsResponseTransactionState()
			x.TransactionalID = id
			found, known := s.Transaction(id)
			switch {
			case id == "":
				x.ErrorCode = kafka.InvalidRequest
			case t.checkACLs(s, c, onTransactional(id)) != nil, t.authorize(s, c, access.Call{Transactional: id}, kafka.TransactionalIDAuthorizationFailed) != nil:
				x.ErrorCode = kafka.TransactionalIDAuthorizationFailed
			case !known:
				x.ErrorCode = kafka.TransactionalIDNotFound
			default:
				t.fillTransaction(s, c, &x, &found, visited)
			}
			resp.TransactionStates = append(resp.TransactionStates, x)
			visited(1)
		}
	})
	return resp, err
}

func (t *Tunnel) fillTransaction(s *control.State, c *call, x *kmsg.DescribeTransactionsResponseTransactionState, found *control.Transaction, visited func(int)) {
	x.State, x.TimeoutMillis = string(found.State), int32(found.Timeout)
	x.ProducerID, x.ProducerEpoch, x.StartTimestamp = found.Producer, found.Epoch, -1
	if found.State != control.TransactionEmpty {
		x.StartTimestamp = found.Began
	}
	if found.State != control.TransactionOngoing {
		return
	}
	at := map[topic.ID]int{}
	for _, p := range found.Partitions {
		visited(1)
		tp, ok := s.TopicByID(p.Topic)
		if !ok || !c.aclsShow(s, acl.OnTopic(tp.Name)) || !t.mayDescribe(s, c, tp) {
			continue
		}
		i, listed := at[p.Topic]
		if !listed {
			i = len(x.Topics)
			at[p.Topic] = i
			xt := kmsg.NewDescribeTransactionsResponseTransactionStateTopic()
			xt.Topic = tp.Name
			x.Topics = append(x.Topics, xt)
		}
		x.Topics[i].Partitions = append(x.Topics[i].Partitions, p.Index)
	}
	if found.Offsets && c.aclsShow(s, acl.OnTopic(control.OffsetsTopic)) {
		xt := kmsg.NewDescribeTransactionsResponseTransactionStateTopic()
		xt.Topic, xt.Partitions = control.OffsetsTopic, []int32{0}
		x.Topics = append(x.Topics, xt)
	}
}
