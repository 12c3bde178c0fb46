package produce

import (
	"context"
	"errors"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// topicIDVersion is the first version of Produce that names topics by id. A batch for a deleted topic then can't get into a new one with
// the same name.
const topicIDVersion = 13

// TopicsByID finds topics by id. A Topics must also implement it to serve Produce version 13. Otherwise every id is unknown.
type TopicsByID interface {
	LookupID(ctx context.Context, id topic.ID) (topic.Topic, error)
}

// nameOf returns the name of the topic with the given id. If the lookup fails, it returns the id as text, and a refusal.
func (h *Handler) nameOf(ctx context.Context, id topic.ID) (string, *refusal) {
	topics, ok := h.topics.(TopicsByID)
	if !ok {
		return id.String(), unknownID(id)
	}
	t, err := topics.LookupID(ctx, id)
	switch {
	case err == nil:
		return t.Name, nil
	case errors.Is(err, topic.ErrUnknown):
		return id.String(), unknownID(id)
	}
	r := h.notFound(id.String(), err)
	if r.code == kafka.TopicAuthorizationFailed {
		r = refuse(r.code, "group %q has no grant for the topic with the id %s (isthmus grant list shows its grants)", h.runner.deps.Group, id)
	}
	return id.String(), r
}

func unknownID(id topic.ID) *refusal {
	return refuse(kafka.UnknownTopicID, "no topic has the id %s", id)
}
