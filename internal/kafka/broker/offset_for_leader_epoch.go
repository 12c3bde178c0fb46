package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// OffsetForLeaderEpoch is tunnelled. The epoch is the cluster's incarnation. Only a restore of the
// cluster begins a new one. The answer then tells clients where the log was truncated.
func (b *broker) offsetForLeaderEpoch() wire.API {
	return b.tunnelled(kmsg.OffsetForLeaderEpoch, offsetForLeaderEpochFailed)
}

func offsetForLeaderEpochFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrOffsetForLeaderEpochResponse()
	for _, t := range r.(*kmsg.OffsetForLeaderEpochRequest).Topics {
		rt := kmsg.NewOffsetForLeaderEpochResponseTopic()
		rt.Topic = t.Topic
		for _, p := range t.Partitions {
			rp := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			rp.Partition, rp.ErrorCode = p.Partition, f.code
			rp.LeaderEpoch, rp.EndOffset = -1, -1
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
