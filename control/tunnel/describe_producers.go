package tunnel

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// describeProducers answers DescribeProducers.
//
// Lists the idempotent and transactional producers that a partition remembers, and where their open transactions
// begin. The coordinator's epoch is that of the latest marker, which is always 0, or -1 if the producer's latest
// transaction has not ended or it has none.
func (t *Tunnel) describeProducers(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeProducersRequest)
	resp := kmsg.NewPtrDescribeProducersResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, rt := range req.Topics {
			at := kmsg.NewDescribeProducersResponseTopic()
			at.Topic = rt.Topic
			tp, f := t.findTopic(s, c, rt.Topic)
			f = cmp.Or(checkTopicName(rt.Topic), f)
			for i, p := range rt.Partitions {
				ap := kmsg.NewDescribeProducersResponseTopicPartition()
				ap.Partition = p
				switch {
				case f != nil:
					ap.ErrorCode, ap.ErrorMessage = f.code, f.messageOf(i)
				case p < 0 || p >= tp.Partitions:
					ap.ErrorCode = kafka.UnknownTopicOrPartition
				default:
					ap.ActiveProducers = activeProducers(s, topic.Partition{Topic: tp.ID, Index: p}, visited)
				}
				at.Partitions = append(at.Partitions, ap)
				visited(1)
			}
			resp.Topics = append(resp.Topics, at)
			visited(1)
		}
	})
	return resp, err
}

func activeProducers(s *control.State, p topic.Partition, visited func(int)) (all []kmsg.DescribeProducersResponseTopicPartitionActiveProducer) {
	list := s.ProducersOf(p)
	for done := false; !done; {
		before := len(all)
		done = list.Next(s, func(x control.ActiveProducer) {
			a := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
			a.ProducerID, a.ProducerEpoch, a.LastSequence, a.LastTimestamp = x.ID, int32(x.Epoch), x.Last, x.At
			if a.CurrentTxnStartOffset, a.CoordinatorEpoch = int64(x.Open), -1; x.Ended {
				a.CoordinatorEpoch = 0
			}
			all = append(all, a)
		})
		visited(len(all) - before)
	}
	return all
}
