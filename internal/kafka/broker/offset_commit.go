package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// OffsetCommit, key 8, versions 0 to 10: tunnelled. The answer comes after the offsets are in the control plane's log.
func (b *broker) offsetCommit() wire.API {
	return withConsumerProtocol(9, b.tunnelled(kmsg.OffsetCommit, 0, 10, kafka.CoordinatorNotAvailable, offsetCommitFailed))
}

func offsetCommitFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrOffsetCommitResponse()
	for _, t := range r.(*kmsg.OffsetCommitRequest).Topics {
		rt := kmsg.NewOffsetCommitResponseTopic()
		rt.Topic, rt.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			rp := kmsg.NewOffsetCommitResponseTopicPartition()
			rp.Partition, rp.ErrorCode = p.Partition, f.code
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
