package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestTopicsChangedSince(t *testing.T) {
	s := NewState(Default())
	quiet, busy := topic.ID{1}, topic.ID{2}
	for name, id := range map[string]topic.ID{"quiet": quiet, "busy": busy} {
		s.putTopic(s.grow(&topicEntry{topic: topic.Topic{Name: name, ID: id, Config: topic.DefaultConfig()}}, 1))
	}
	since := s.TopicsVersion()
	for n := 1; n <= recentTopics+1; n++ {
		if why := s.alterTopicConfig(&controlpb.AlterTopicConfigCommand{Id: busy[:], Config: map[string]string{"max.message.bytes": "5000"}}); why.code != 0 {
			t.Fatal(why)
		}
		changed, known := s.TopicsChangedSince(since)
		if known != (n <= recentTopics) || known && (len(changed) != 1 || changed[0].ID != busy || changed[0].Config.MaxMessageBytes != 5000) {
			t.Fatalf("after %d changes: %+v, %t", n, changed, known)
		}
	}
	if _, known := s.TopicsChangedSince(s.TopicsVersion() + 1); known {
		t.Error("a version of another state counts")
	}
}
