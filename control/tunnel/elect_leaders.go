package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// electLeaders answers ElectLeaders.
//
// The leader that Metadata names is always the first replica, and alive. So each partition gets ELECTION_NOT_NEEDED (84). As in Kafka,
// a request for all partitions leaves such partitions out.
func (t *Tunnel) electLeaders(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.ElectLeadersRequest)
	resp := kmsg.NewPtrElectLeadersResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		refused := t.authorizeCluster(s, c)
		if refused == nil && req.ElectionType != 0 && req.ElectionType != 1 {
			refused = &fault{kafka.InvalidRequest, fmt.Sprintf("Unknown election type %d", req.ElectionType)}
		}
		if refused != nil {
			resp.ErrorCode = refused.code
		} else if req.Topics == nil {
			for tp := range s.Topics() {
				if visited(1); t.mayDescribe(s, c, tp) {
					resp.Topics = append(resp.Topics, kmsg.ElectLeadersResponseTopic{Topic: tp.Name})
				}
			}
		}
		for _, asked := range req.Topics {
			tp := t.visibleTopic(s, c, asked.Topic)
			rt := kmsg.ElectLeadersResponseTopic{Topic: asked.Topic}
			for _, index := range asked.Partitions {
				rp := kmsg.ElectLeadersResponseTopicPartition{Partition: index, ErrorCode: kafka.ElectionNotNeeded}
				if refused != nil {
					rp.ErrorCode = refused.code
				} else if !hasPartition(tp, index) {
					rp.ErrorCode = kafka.UnknownTopicOrPartition
				}
				rt.Partitions = append(rt.Partitions, rp)
				visited(1)
			}
			resp.Topics = append(resp.Topics, rt)
			visited(1)
		}
	})
	return resp, err
}

// visibleTopic returns a topic that exists for the caller, or one without partitions.
func (t *Tunnel) visibleTopic(s *control.State, c *call, name string) topic.Topic {
	if tp, known := s.TopicByName(name); known && t.mayDescribe(s, c, tp) {
		return tp
	}
	return topic.Topic{}
}

func hasPartition(tp topic.Topic, index int32) bool { return index >= 0 && index < tp.Partitions }
