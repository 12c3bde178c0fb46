package tunnel

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestNewPartitionsWaitLikeOtherChanges(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "t", 1)
	for range 100 { // hours of changes
		f.topicChanges.of(f.who.Group, topicChangesASecond, topicChangesAtOnce).ReserveN(time.Now(), topicChangesAtOnce)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if resp, err := f.ask(ctx, &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "t", Count: 2}}}); err == nil {
		t.Errorf("it didn't wait: %+v", resp)
	}
}

// closing gives the cluster its first binding after each confirmed read, which locks the fixture's caller out.
type closing struct{ *memory }

func (m closing) View(ctx context.Context, read func(*control.State)) error {
	if err := m.memory.View(ctx, read); err != nil {
		return err
	}
	_, err := m.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{
		Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{Name: "a", Admin: true, Match: &controlpb.Match{Method: access.MethodMTLS, Uri: "spiffe://test/a"}}},
	}}}})
	return err
}

func TestAChangeOfConfigsNeedsAccessWhenItsTurnComes(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "t", 1)
	f = &fixture{New(closing{f.m}, Default(), slog.New(slog.DiscardHandler)), f.m, f.who}
	got := get[*kmsg.AlterConfigsResponse](t, f, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t", Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("1000")}},
	}}})
	if got.Resources[0].ErrorCode == 0 {
		t.Error("a caller who had lost its access has changed the topic")
	}
}
