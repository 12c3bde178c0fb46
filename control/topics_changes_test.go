package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestTopicsChangedSince(t *testing.T) {
	s := NewState(base.DefaultLimits())
	quiet, busy := topic.ID{1}, topic.ID{2}
	for name, id := range map[string]topic.ID{"quiet": quiet, "busy": busy} {
		s.putTopic(s.grow(&topicEntry{topic: topic.Topic{Name: name, Share: name, ID: id, Config: topic.DefaultConfig()}}, 1))
	}
	since := s.TopicsVersion()
	for n := 1; n <= recentTopics+1; n++ {
		if why := s.alterTopicConfig(&controlpb.AlterTopicConfigCommand{Id: busy[:], Config: map[string]string{"max.message.bytes": "5000"}}); why.Code != 0 {
			t.Fatal(why)
		}
		if changed, latest, known := s.TopicsChangedSince(since, []string{"quiet"}); len(changed) > 0 || latest != since || !known {
			t.Fatalf("%d changes show in another share: %+v, version %d, %t", n, changed, latest, known)
		}
		changed, latest, known := s.TopicsChangedSince(since, []string{"busy", "quiet"})
		if latest != s.TopicsVersion() {
			t.Fatalf("after %d changes: version %d, want %d", n, latest, s.TopicsVersion())
		}
		if known != (n <= recentTopics) || (known && (len(changed) != 1 || changed[0].ID != busy || changed[0].Config.MaxMessageBytes != 5000)) {
			t.Fatalf("after %d changes: %+v, %t", n, changed, known)
		}
	}
	if _, _, known := s.TopicsChangedSince(s.TopicsVersion()+1, nil); known {
		t.Error("a version of another state counts")
	}
}
