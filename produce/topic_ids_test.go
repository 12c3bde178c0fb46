package produce

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// topicsByID also knows the id 77, of a topic events that has been replaced by one with the same name.
type topicsByID struct{ *topics }

func (t topicsByID) LookupID(_ context.Context, id topic.ID) (topic.Topic, error) {
	if id == (topic.ID{1}) || id == (topic.ID{77}) {
		return aTopic("events", id[0]), nil
	}
	return topic.Topic{}, topic.ErrUnknown
}

func TestTopicIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		r.handler.topics = topicsByID{r.topics}
		for id, want := range map[byte]int16{1: 0, 77: kafka.UnknownTopicID, 78: kafka.UnknownTopicID} {
			req := request(-1, part{"", 0, batchOf(1)})
			req.Version, req.Topics[0].TopicID = topicIDVersion, topic.ID{id}
			if p := partitions(t, <-r.serve(req))[0]; p.ErrorCode != want {
				t.Errorf("id %d: code %d, want %d", id, p.ErrorCode, want)
			}
		}
		if got := r.seq.ends[topic.Partition{Topic: topic.ID{1}}]; got != 1 {
			t.Errorf("%d records are placed", got)
		}
	})
}
