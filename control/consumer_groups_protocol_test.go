package control

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// consumerGroup returns changes of a group of the consumer protocol.
func (c *generator) consumerGroup() *controlpb.ConsumerGroupCommand {
	g := &controlpb.ConsumerGroupCommand{
		Group: c.group(), AgentGroup: c.one("", "prod", "analytics"), Replace: c.n(4) == 0, Epoch: int32(c.n(100)), AssignmentEpoch: int32(c.n(100)),
		RemovedMembers: []string{"m0", "m1", "m2"}[:c.n(4)], RemovedSubscriptions: []uint64{uint64(c.n(3))},
	}
	for range c.n(3) {
		number := uint64(c.n(3))
		g.Subscriptions = append(g.Subscriptions, &controlpb.ConsumerSubscription{Number: number, Regex: c.one("", "t.*")})
		g.Members = append(g.Members, &controlpb.ConsumerMember{Id: fmt.Sprint("m", c.n(3)), Epoch: int32(c.n(100)), Subscription: number})
	}
	if c.n(2) == 0 {
		g.Subscribed = &controlpb.SubscribedTopics{Topics: []uint64{topic.Hash("t1")}[:c.n(2)], Unknown: c.n(4) == 0}
	}
	return g
}

// describe returns everything in c, to compare states.
func (c *consumers) describe() string {
	if c == nil {
		return "classic"
	}
	return fmt.Sprint(c.assignmentEpoch, c.members.Keys(), c.members.Values(), c.subscriptions.Keys(), c.subscriptions.Values())
}

// TestConsumerGroupsInTheState follows a group through both protocols, until its offsets have expired.
func TestConsumerGroupsInTheState(t *testing.T) {
	s, now := NewState(testLimits()), int64(1_000_000)
	apply := func(c *controlpb.Command, want int16) {
		t.Helper()
		c.Time = now
		if r := s.Apply(c); r.Code != want {
			t.Fatalf("%v: code %d (%s), want %d", c, r.Code, r.Reason, want)
		}
	}
	change := func(c *controlpb.ConsumerGroupCommand, want int16) {
		t.Helper()
		c.Group = "g"
		apply(&controlpb.Command{Op: &controlpb.Command_ConsumerGroup{ConsumerGroup: c}}, want)
	}
	expect := func(offsets int, members ...string) {
		t.Helper()
		var have []string
		for _, m := range s.ConsumerGroup("g").GetMembers() {
			have = append(have, m.GetId())
		}
		if g, _ := s.Group("g"); !slices.Equal(have, members) || g.Offsets != offsets {
			t.Fatalf("members %q and %d offsets, want %q and %d", have, g.Offsets, members, offsets)
		}
	}
	wait := func(d time.Duration) {
		now += d.Milliseconds()
		for range 5 {
			apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}}, 0)
		}
	}
	members := func(ids ...string) (all []*controlpb.ConsumerMember) {
		for _, id := range ids {
			all = append(all, &controlpb.ConsumerMember{Id: id})
		}
		return all
	}
	classic := &controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: &controlpb.SyncGroupCommand{
		Group: "g", ProtocolType: "consumer", Generation: 3, Members: []*controlpb.GroupMember{{Id: "old"}},
	}}}

	change(&controlpb.ConsumerGroupCommand{}, kafka.UnsupportedVersion)
	apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}}, 0)
	apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default"}}}}, 0)
	for i, name := range []string{"read", "unread"} {
		id, before := topic.ID{byte(i + 1)}, s.TopicsVersion()
		apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: name, Id: id[:], Partitions: 1, Share: "default"}}}, 0)
		if s.TopicsVersion() <= before {
			t.Fatal("the version of the topics has not risen")
		}
		apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{{Group: "g", TopicId: id[:]}}}}}, 0)
	}
	apply(classic, 0)

	change(&controlpb.ConsumerGroupCommand{Members: members("a", "b"), Subscribed: &controlpb.SubscribedTopics{Topics: []uint64{topic.Hash("read")}}}, 0)
	change(&controlpb.ConsumerGroupCommand{Members: members("c"), RemovedMembers: []string{"a"}}, 0)
	expect(2, "b", "c")
	if g, _ := s.Group("g"); len(g.Members) > 0 || !g.HasMembers() {
		t.Fatalf("after the change of protocol: %+v", g)
	}
	apply(&controlpb.Command{Op: &controlpb.Command_DeleteGroup{DeleteGroup: &controlpb.DeleteGroupCommand{Group: "g"}}}, kafka.NonEmptyGroup)
	wait(s.limits.OffsetsRetention + time.Hour)
	expect(1, "b", "c")

	apply(classic, 0)
	expect(1)
	change(&controlpb.ConsumerGroupCommand{Members: members("d")}, 0)
	change(&controlpb.ConsumerGroupCommand{Members: members("e"), Replace: true}, 0)
	expect(1, "e")
	change(&controlpb.ConsumerGroupCommand{RemovedMembers: []string{"e"}}, 0)
	wait(s.limits.OffsetsRetention / 2)
	expect(1)
	wait(s.limits.OffsetsRetention)
	if _, ok := s.Group("g"); ok {
		t.Fatal("the group is still there after its offsets have expired")
	}
}
