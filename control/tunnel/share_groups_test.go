package tunnel

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
)

func (f *fixture) shareBeat(t testing.TB, group, member string, epoch int32, topics ...string) *kmsg.ShareGroupHeartbeatResponse {
	t.Helper()
	return get[*kmsg.ShareGroupHeartbeatResponse](t, f, &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: group, MemberID: member, MemberEpoch: epoch, SubscribedTopicNames: topics})
}

func queueCallFor(group string, ids ...[16]byte) []byte {
	c := &queuepb.Call{Group: group, Member: "m", Number: 1, MaxRecords: 10}
	for _, id := range ids {
		c.Partitions = append(c.Partitions, &queuepb.Partition{TopicId: id[:], Acquire: true})
	}
	body, _ := proto.Marshal(c) // it has only valid text
	return body
}

// queueCodes acquires from partition 0 of topics, and returns the code of the call and those of the partitions.
func (f *fixture) queueCodes(t testing.TB, group string, ids ...[16]byte) string {
	t.Helper()
	got, err := f.Call(t.Context(), f.who, &controlpb.CallRequest{Key: int32(kafka.KeyShareFetch), Body: queueCallFor(group, ids...)})
	answer := &queuepb.Answer{}
	if err := errors.Join(err, proto.Unmarshal(got.GetBody(), answer)); err != nil {
		t.Fatal(err)
	}
	codes := []int32{answer.GetCode()}
	for _, p := range answer.GetPartitions() {
		codes = append(codes, p.GetCode())
	}
	return fmt.Sprint(codes)
}

func (f *fixture) withShareGroups(t testing.TB) *fixture {
	f.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	return f
}

func TestI6ShareGroupsNeedGrants(t *testing.T) {
	w := newSecured(t)
	w.withShareGroups(t)
	w.shareBeat(t, "analytics-q", "operator", 0, "events", "hidden", "other") // so all three have queues
	w.who = analytics
	if got := w.shareBeat(t, "analytics-q", "m", 0, "events", "hidden", "other").Assignment.TopicPartitions; len(got) != 1 || got[0].TopicID != w.ids["events"] {
		t.Errorf("assigned %v, want only events", got)
	}
	if got := w.queueCodes(t, "analytics-q", w.ids["hidden"], w.ids["events"], w.ids["other"], [16]byte{9}); got != "[0 29 0 29 100]" {
		t.Errorf("codes %s", got)
	}
	offsets := get[*kmsg.DescribeShareGroupOffsetsResponse](t, w.fixture, &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "analytics-q"}}})
	if got := offsets.Groups[0].Topics; len(got) != 1 || got[0].Topic != "events" {
		t.Errorf("described %v, want only events", got)
	}
	for _, x := range []struct {
		who   access.Caller
		group string
	}{{analytics, "prod-q"}, {production, "prod-q"}, {production, "analytics-q"}, {stranger, "analytics-q"}} {
		w.who = x.who
		got := fmt.Sprintf("%d %s %d %d %d", w.shareBeat(t, x.group, "m", 0, "events").ErrorCode, w.queueCodes(t, x.group, w.ids["events"]),
			get[*kmsg.ShareGroupDescribeResponse](t, w.fixture, &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{x.group}}).Groups[0].ErrorCode,
			get[*kmsg.AlterShareGroupOffsetsResponse](t, w.fixture, &kmsg.AlterShareGroupOffsetsRequest{GroupID: x.group}).ErrorCode,
			get[*kmsg.DeleteShareGroupOffsetsResponse](t, w.fixture, &kmsg.DeleteShareGroupOffsetsRequest{GroupID: x.group}).ErrorCode)
		if got != "30 [30] 30 30 30" {
			t.Errorf("%s uses %s: codes %s", x.who.Binding, x.group, got)
		}
	}
}

func TestShareGroupsNeedKafkasOperations(t *testing.T) {
	g := newGuarded(t)
	group, orders := onGroup("q"), acl.OnTopic("orders")
	g.only(may(acl.Read, group))
	if code := g.shareBeat(t, "q", "m", 0, "orders").ErrorCode; code != kafka.TopicAuthorizationFailed {
		t.Errorf("joins without Describe on the topic: code %d", code)
	}
	g.only(may(acl.Read, group), may(acl.Describe, orders))
	id := g.shareBeat(t, "q", "m", 0, "orders").Assignment.TopicPartitions[0].TopicID
	for want, allowed := range map[string][]acl.Attempt{
		"[0 29]": {may(acl.Read, group), may(acl.Describe, orders)},
		"[30]":   {may(acl.Describe, group), may(acl.Read, orders)},
		"[0 0]":  {may(acl.Read, group), may(acl.Read, orders)},
	} {
		if g.only(allowed...); g.queueCodes(t, "q", id) != want {
			t.Errorf("with %v, the codes aren't %s", allowed, want)
		}
	}
}

// TestShareMembersFollowTopicsAndExpire: only changes go into the log, and a new leader still removes silent members.
func TestShareMembersFollowTopicsAndExpire(t *testing.T) {
	f := newFixture(t).withShareGroups(t)
	epoch := f.shareBeat(t, "q", "m", 0, "later").MemberEpoch
	commands := 0
	f.m.set(func() { f.m.seen = func(*controlpb.Command) { commands++ } })
	if got := f.shareBeat(t, "q", "m", epoch); got.ErrorCode != 0 || got.Assignment != nil || commands != 0 {
		t.Errorf("a heartbeat without a change gives %+v and %d commands", got, commands)
	}
	f.topic(t, "later", 2)
	for range 2 { // the first answer is lost
		if got := f.shareBeat(t, "q", "m", epoch); got.MemberEpoch != epoch+1 || len(got.Assignment.TopicPartitions[0].Partitions) != 2 {
			t.Errorf("a new topic gives %+v", got)
		}
	}
	if code := f.shareBeat(t, "q", "m", epoch+2).ErrorCode; code != kafka.FencedMemberEpoch {
		t.Errorf("an epoch that never was gives code %d", code)
	}
	if err := f.Elected(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := f.term.removeLateShareMembers(math.MaxInt64); err != nil {
		t.Fatal(err)
	}
	if code := f.shareBeat(t, "q", "m", epoch+1).ErrorCode; code != kafka.UnknownMemberID {
		t.Errorf("after its session, a member gets code %d", code)
	}
}

func TestOnlyOneOfTheWokenMembersWritesACommand(t *testing.T) {
	var a acquiring
	plan := func(end int64) *control.QueuePlan {
		return &control.QueuePlan{
			Call:   &queuepb.Call{Partitions: []*queuepb.Partition{{TopicId: make([]byte, 16), Acquire: true}}},
			Answer: &queuepb.Answer{Partitions: []*queuepb.PartitionAnswer{{Acquired: []*queuepb.Acquired{{Last: end - 1}}, Next: end, Drained: true}}},
			Logged: []int{0},
		}
	}
	first, second, newer, after := plan(5), plan(5), plan(6), plan(5)
	done := a.claim(first)
	a.claim(second)()
	a.claim(newer)()
	done()
	a.claim(after)()
	if got := fmt.Sprint(first.Logged, second.Logged, newer.Logged, after.Logged, second.Answer.GetPartitions()[0].GetAcquired()); got != "[0] [] [0] [0] []" {
		t.Errorf("logged and acquired: %s", got)
	}
}

func FuzzQueueCall(f *testing.F) {
	fx := newFixture(f).withShareGroups(f)
	id := fx.topic(f, "orders", 1)
	fx.shareBeat(f, "q", "m", 0, "orders")
	f.Add(queueCallFor("q", id))
	f.Add(queueCallFor("q", id, id))
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := fx.Call(t.Context(), fx.who, &controlpb.CallRequest{Key: int32(kafka.KeyShareFetch), Body: body})
		if err = errors.Join(err, proto.Unmarshal(got.GetBody(), &queuepb.Answer{})); err != nil && !errors.Is(err, ErrMalformed) {
			t.Fatal(err)
		}
	})
}

func TestAnAbandonedSessionIsReleasedWithoutItsClientsRights(t *testing.T) {
	g := newGuarded(t)
	g.only(may(acl.Read, onGroup("q")), may(acl.Read, acl.OnTopic("orders")))
	id := g.shareBeat(t, "q", "m", 0, "orders").Assignment.TopicPartitions[0].TopicID
	g.only()
	body, err := proto.Marshal(&queuepb.Call{Group: "q", Member: "m", Number: 1, Abandoned: true, MaxRecords: 10, Partitions: []*queuepb.Partition{{
		TopicId: id[:], Acquire: true, Start: new(int64(1)), Empty: []*queuepb.Range{{}}, RestOfBatch: &queuepb.Range{}, Acknowledgements: []*queuepb.Acknowledgement{{Type: 1}},
	}}})
	var read queueRequest
	if err := errors.Join(err, read.ReadFrom(body)); err != nil {
		t.Fatal(err)
	}
	if want := (&queuepb.Call{Group: "q", Member: "m", Number: 1, Abandoned: true, Close: true, Partitions: []*queuepb.Partition{{TopicId: id[:]}}}); !proto.Equal(read.call, want) {
		t.Errorf("without ACLs, the call may do %v", read.call)
	}
	codes := func(f *fixture) string {
		got, err := f.Call(t.Context(), f.who, &controlpb.CallRequest{Key: int32(kafka.KeyShareFetch), Body: body})
		answer := &queuepb.Answer{}
		if err := errors.Join(err, proto.Unmarshal(got.GetBody(), answer)); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(answer.GetCode(), slices.IndexFunc(answer.GetPartitions(), func(p *queuepb.PartitionAnswer) bool { return p.GetCode() == 0 }))
	}
	if got := codes(g.fixture); got != "0 0" {
		t.Errorf("without ACLs: code and first answered partition %s", got)
	}
	w := newSecured(t)
	w.withShareGroups(t).who = stranger
	if got := codes(w.fixture); got != "30 -1" {
		t.Errorf("without grants: code and first answered partition %s", got)
	}
}
