package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// DeleteTopics is tunnelled. Version 6 can also delete by id. If the control plane doesn't answer,
// the code is REQUEST_TIMED_OUT (7), because the topic may have been deleted.
func (b *broker) deleteTopics() wire.API {
	return b.api(kmsg.DeleteTopics, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, deleteTopicsFailed)
		for _, t := range resp.(*kmsg.DeleteTopicsResponse).Topics {
			if t.Topic != nil {
				b.Topics.Forget(*t.Topic)
			}
		}
		return resp, nil
	})
}

func deleteTopicsFailed(r kmsg.Request, f fault) kmsg.Response {
	req := r.(*kmsg.DeleteTopicsRequest)
	resp := kmsg.NewPtrDeleteTopicsResponse()
	add := func(name *string, id [16]byte) {
		rt := kmsg.NewDeleteTopicsResponseTopic()
		rt.Topic, rt.TopicID, rt.ErrorCode, rt.ErrorMessage = name, id, f.code, f.text
		resp.Topics = append(resp.Topics, rt)
	}
	for _, name := range req.TopicNames {
		add(&name, [16]byte{})
	}
	for _, t := range req.Topics {
		add(t.Topic, t.TopicID)
	}
	return resp
}
