package registryapi

import (
	"errors"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const breaksInterval = 30 * time.Second

// WatchBreaks counts the recent breaks of the topics that the group may read, and logs each once, until the agent ends.
func (a *API) WatchBreaks() {
	var logged map[breakID]bool
	for again := true; again; again = sched.Pause(a.Life, breaksInterval) {
		topics, err := a.Control.ListTopicSchemas(a.Life, &controlpb.ListTopicSchemasRequest{RecentBreaks: true})
		switch {
		case err == nil:
			logged = a.announce(topics, logged)
		case unanswered(err), errors.Is(err, client.ErrDenied): // the session's log lines say so
		default:
			a.Log.Warn("cannot ask for changes of schemas, retrying", "error", err)
		}
	}
}

type breakID struct {
	topic  string
	schema int32
	key    bool
	time   int64
}

func (a *API) announce(topics []*controlpb.TopicSchemas, logged map[breakID]bool) map[breakID]bool {
	recent := map[breakID]bool{}
	for _, t := range topics {
		for _, b := range t.GetBreaks() {
			id := breakID{t.GetTopic(), b.GetId(), b.GetKey(), b.GetTime()}
			if recent[id] = true; !logged[id] {
				a.Log.Warn("a schema has changed in a way that may break readers", "topic", id.topic, "schema", id.schema, "of_keys", id.key,
					"at", time.UnixMilli(id.time).UTC(), "changes", strings.Join(b.GetChanges(), "; "), "reason", b.GetReason())
			}
		}
	}
	a.breaks.WithLabelValues().Set(float64(len(recent)))
	return recent
}
