package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// CreateTopics is tunnelled, so any agent can be the controller. After the answer, every agent
// shows the topic, because each asks the control plane. If the control plane doesn't answer, the code is
// REQUEST_TIMED_OUT (7), because the topic may have been created.
func (b *broker) createTopics() wire.API {
	return b.api(kmsg.CreateTopics, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		req := r.Body.(*kmsg.CreateTopicsRequest)
		resp := b.call(ctx, r, createTopicsFailed)
		for _, t := range req.Topics {
			b.Topics.Forget(t.Topic)
		}
		return resp, nil
	})
}

func createTopicsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrCreateTopicsResponse()
	for _, t := range r.(*kmsg.CreateTopicsRequest).Topics {
		rt := kmsg.NewCreateTopicsResponseTopic()
		rt.Topic, rt.ErrorCode, rt.ErrorMessage = t.Topic, f.code, f.text
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
