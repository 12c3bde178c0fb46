package tunnel

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// offsetForLeaderEpoch answers OffsetForLeaderEpoch.
//
// The leader epoch of every partition is the incarnation of the cluster. For the current
// epoch the answer is the log end. For an earlier epoch it is the epoch and offset at
// which a restore ended it, so that consumers notice lost records. For a later epoch the answer
// is "unknown" (-1, -1). If the request's current leader epoch (v2+) is too low, the
// answer is 74; if it is too high, 75.
//
// No record has epoch 0. But in Apache Kafka it is the first one of a topic, so programs send it with offsets that they choose themselves.
// Its end is the log end: any other answer would tell their consumers that the records before the offset are lost, and they would start
// over.
func (t *Tunnel) offsetForLeaderEpoch(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.OffsetForLeaderEpochRequest)
	resp := kmsg.NewPtrOffsetForLeaderEpochResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, rt := range req.Topics {
			at := kmsg.NewOffsetForLeaderEpochResponseTopic()
			at.Topic = rt.Topic
			denied := t.checkACLs(s, c, acl.OnTopic(rt.Topic))
			tp, known := s.TopicByName(rt.Topic)
			for _, rp := range rt.Partitions {
				ap := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
				ap.Partition, ap.LeaderEpoch, ap.EndOffset = rp.Partition, -1, -1
				switch {
				case denied != nil:
					ap.ErrorCode = denied.code
				case !known || !t.mayDescribe(s, c, tp) || rp.Partition < 0 || rp.Partition >= tp.Partitions:
					ap.ErrorCode = kafka.UnknownTopicOrPartition
				case t.authorizeTopic(s, c, tp) != nil:
					ap.ErrorCode = kafka.TopicAuthorizationFailed
				default:
					endOfEpoch(s, topic.Partition{Topic: tp.ID, Index: rp.Partition}, req.Version, rp, &ap)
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

func endOfEpoch(s *control.State, p topic.Partition, version int16, asked kmsg.OffsetForLeaderEpochRequestTopicPartition, answer *kmsg.OffsetForLeaderEpochResponseTopicPartition) {
	now := int32(s.Meta().Incarnation)
	if known := asked.CurrentLeaderEpoch; version >= 2 && known >= 0 && known != now {
		answer.ErrorCode = kafka.FencedLeaderEpoch
		if known > now {
			answer.ErrorCode = kafka.UnknownLeaderEpoch
		}
		return
	}
	if asked.LeaderEpoch < 0 || asked.LeaderEpoch > now {
		return
	}
	upTo := cmp.Or(asked.LeaderEpoch, now)
	epoch, end, ok := s.EndOfEpoch(p, uint32(upTo))
	if !ok {
		answer.ErrorCode = kafka.UnknownTopicOrPartition
		return
	}
	answer.LeaderEpoch, answer.EndOffset = min(int32(epoch), asked.LeaderEpoch), int64(end)
}
