package data

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestAnImportPassesOverAPromotedTopicThatKafkaNoLongerHas(t *testing.T) {
	mirror := func(name string, state mirrorpb.State) *mirrorpb.Status {
		return &mirrorpb.Status{Topic: name, Mirror: &mirrorpb.Mirror{State: state, Source: &mirrorpb.Source{Topic: name, TopicId: []byte(name)}}}
	}
	for _, c := range []struct {
		state mirrorpb.State
		named bool
		want  string
	}{
		{mirrorpb.State_STATE_PROMOTED, false, "[orders] [old] false"},
		{mirrorpb.State_STATE_PROMOTED, true, "[] [] true"},
		{mirrorpb.State_STATE_FOLLOWING, false, "[] [] true"},
	} {
		seen := &mirrorpb.Answer{Topics: []*mirrorpb.SourceTopic{
			{Name: "old", Fault: "no such topic"}, {Name: "orders", Id: []byte("orders"), Partitions: []*mirrorpb.SourcePartition{{Position: new(int64(3))}}},
		}}
		done, err := choosePositions(seen, "billing", []*mirrorpb.Status{mirror("old", c.state), mirror("orders", mirrorpb.State_STATE_FOLLOWING)}, c.named)
		if got := fmt.Sprint(done.Topics, done.Unread, err != nil); got != c.want {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}
