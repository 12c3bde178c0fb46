package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// clusterAdmin returns the requests with which tools manage Kafka's brokers. All are tunnelled, and package control/tunnel describes
// them. If the control plane doesn't answer, the code is REQUEST_TIMED_OUT (7).
func (b *broker) clusterAdmin() []wire.API {
	return []wire.API{
		b.tunnelled(kmsg.ElectLeaders, electLeadersFailed),
		b.tunnelled(kmsg.AlterPartitionAssignments, func(_ kmsg.Request, f fault) kmsg.Response {
			resp := kmsg.NewPtrAlterPartitionAssignmentsResponse()
			resp.ErrorCode, resp.ErrorMessage = f.code, f.text
			return resp
		}),
		b.tunnelled(kmsg.ListPartitionReassignments, func(_ kmsg.Request, f fault) kmsg.Response {
			return &kmsg.ListPartitionReassignmentsResponse{ErrorCode: f.code, ErrorMessage: f.text}
		}),
		b.tunnelled(kmsg.DescribeQuorum, func(_ kmsg.Request, f fault) kmsg.Response {
			return &kmsg.DescribeQuorumResponse{ErrorCode: f.code, ErrorMessage: f.text}
		}),
		b.tunnelled(kmsg.UpdateFeatures, func(_ kmsg.Request, f fault) kmsg.Response {
			return &kmsg.UpdateFeaturesResponse{ErrorCode: f.code, ErrorMessage: f.text}
		}),
		b.tunnelled(kmsg.ListConfigResources, func(_ kmsg.Request, f fault) kmsg.Response {
			return &kmsg.ListConfigResourcesResponse{ErrorCode: f.code}
		}),
	}
}

// electLeadersFailed repeats the code for each partition, because version 0 has none at the top.
func electLeadersFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := &kmsg.ElectLeadersResponse{ErrorCode: f.code}
	for _, asked := range r.(*kmsg.ElectLeadersRequest).Topics {
		t := kmsg.ElectLeadersResponseTopic{Topic: asked.Topic}
		for _, p := range asked.Partitions {
			t.Partitions = append(t.Partitions, kmsg.ElectLeadersResponseTopicPartition{Partition: p, ErrorCode: f.code})
		}
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}
