package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// topicDecisions is how many decisions the operations of a topic take.
const topicDecisions = 8

// authorizedTopics answers Metadata, and authorizedCluster answers DescribeCluster.
//
// Agents answer both. They forward them only to get the operations that the caller is
// authorized to do, for topics by name or, with null topics, for all topics that the
// caller may describe. All other fields are empty.
func (t *Tunnel) authorizedTopics(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.MetadataRequest)
	resp := kmsg.NewPtrMetadataResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		add := func(name string) {
			at := kmsg.NewMetadataResponseTopic()
			at.Topic, at.AuthorizedOperations = &name, t.topicOperations(s, c, name)
			resp.Topics = append(resp.Topics, at)
			visited(topicDecisions)
		}
		if req.Topics == nil {
			for tp := range s.Topics() {
				if visited(1); c.aclsAllow(s, acl.Describe, acl.OnTopic(tp.Name)) && t.mayDescribe(s, c, tp) {
					add(tp.Name)
				}
			}
		}
		for _, rt := range req.Topics {
			if rt.Topic != nil {
				add(*rt.Topic)
			}
		}
	})
	return resp, err
}

func (t *Tunnel) authorizedCluster(ctx context.Context, c *call) (kmsg.Response, error) {
	resp := kmsg.NewPtrDescribeClusterResponse()
	err := t.backend.View(ctx, func(s *control.State) { resp.ClusterAuthorizedOperations = t.clusterOperations(s, c) })
	return resp, err
}
