package tunnel

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// TestJoinedCommits: an agent joins commits by listing their topics one after another. Each entry gets its own code, the last valid one
// counts, and a leader that fails can't leave only the earlier ones in the log.
func TestJoinedCommits(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "orders", 1)
	const commits = 250 // more than fit into one command
	req := commitRequest(f, "g", "", -1, 0, 0).(*kmsg.OffsetCommitRequest)
	for offset := int64(1); offset < commits; offset++ {
		partition := int32(offset % 2) // 1 doesn't exist
		req.Topics = append(req.Topics, commitRequest(f, "g", "", -1, partition, offset).(*kmsg.OffsetCommitRequest).Topics...)
	}
	proposals := 0
	f.m.set(func() { f.m.proposed = func(int) { proposals++ } })
	resp := get[*kmsg.OffsetCommitResponse](t, f, req)
	if len(resp.Topics) != commits || proposals != 1 {
		t.Fatalf("%d answers after %d proposals", len(resp.Topics), proposals)
	}
	for i, rt := range resp.Topics {
		if code := rt.Partitions[0].ErrorCode; code != int16(i%2*3) {
			t.Errorf("commit %d: code %d", i, code)
		}
	}
	if got := f.committed(t, "g", 0).Offset; got != commits-2 {
		t.Errorf("the offset is %d", got)
	}
}

// commitJoined sends commits in one call, and returns their codes. A commit is a list of topics, in whose partition 0 it commits its number.
func (f *fixture) commitJoined(t *testing.T, member string, generation int32, commits ...string) string {
	t.Helper()
	req := &kmsg.OffsetCommitRequest{Version: 9, Group: "g", MemberID: member, Generation: generation}
	call := &controlpb.CallRequest{Key: int32(kafka.KeyOffsetCommit), Version: 9}
	for i, names := range commits {
		for name := range strings.FieldsSeq(names) {
			req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: int64(i + 1)}}})
		}
		call.Joined = append(call.Joined, uint32(len(strings.Fields(names))))
	}
	call.Body = req.AppendTo(nil)
	got, err := f.Call(t.Context(), f.who, call)
	resp := req.ResponseKind()
	if err := errors.Join(err, resp.ReadFrom(got.GetBody())); err != nil {
		t.Fatal(err)
	}
	return codesOf(resp)
}

// TestEachJoinedCommitIsJudged: with an old epoch, a member may commit only for partitions that it had then. Each commit gets the answer
// that it would get alone, and a refused commit hides no earlier offset.
func TestEachJoinedCommitIsJudged(t *testing.T) { bubble(t, eachJoinedCommitIsJudged) }

func eachJoinedCommitIsJudged(t *testing.T, f *fixture) {
	f.topic(t, "new", 1)
	f.withNewestRules(t)
	old, _ := f.joinConsumers(t, "g", "", "orders")
	time.Sleep(10 * time.Second) // virtual: a group isn't assigned again at once
	now := get[*kmsg.ConsumerGroupHeartbeatResponse](t, f, &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: "g", MemberID: "m", MemberEpoch: old.MemberEpoch, RebalanceTimeoutMillis: -1, SubscribedTopicNames: []string{"orders", "new"},
	})
	if now.MemberEpoch <= old.MemberEpoch {
		t.Fatalf("the epoch has not risen: %+v", now)
	}
	proposals := 0
	f.m.set(func() { f.m.proposed = func(int) { proposals++ } })
	for _, c := range []struct {
		member string
		epoch  int32
		want   string
	}{
		{"m", old.MemberEpoch, "0 113 0 3 113 113 3"},
		{"m", now.MemberEpoch + 1, "113 113 113 3 113 113 3"},
		{"stranger", now.MemberEpoch, "25 25 25 3 25 25 3"},
	} {
		got := f.commitJoined(t, c.member, c.epoch, "orders", "new", "orders nowhere", "", "orders new nowhere")
		if offset := f.committed(t, "g", 0).Offset; got != c.want || offset != 3 || proposals != 1 {
			t.Errorf("%+v: codes %s, offset %d, %d proposals", c, got, offset, proposals)
		}
	}
}

func TestJoinedCommitsOfAnOldGeneration(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		m := &member{f: f, group: "g"}
		if err := m.settle(t.Context()); err != nil {
			t.Fatal(err)
		}
		got := f.commitJoined(t, m.id, m.generation-1, "orders", "nowhere", "orders")
		if offset := f.committed(t, "g", 0).Offset; got != "22 3 22" || offset != -1 {
			t.Errorf("codes %s, offset %d", got, offset)
		}
	})
}

func TestJoinedCommitsMustFitTheirRequest(t *testing.T) {
	f := newFixture(t)
	body := commitRequest(f, "g", "", -1, 0, 0).AppendTo(nil)
	for _, joined := range [][]uint32{{0}, {1, 1}, {1<<32 - 1, 2}, append(make([]uint32, maxJoinedBytes), 1)} {
		_, err := f.Call(t.Context(), f.who, &controlpb.CallRequest{Key: int32(kafka.KeyOffsetCommit), Version: 9, Body: body, Joined: joined})
		if !errors.Is(err, ErrMalformed) {
			t.Errorf("%d commits, of which the first has %d topics: %v", len(joined), joined[0], err)
		}
	}
}

// TestAnOverdueCallChangesNoOffset: the call has waited in the leader until its agent gave up, and the client has committed again.
func TestAnOverdueCallChangesNoOffset(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "orders", 1)
	f.withNewestRules(t)
	if code := f.commit(t, "g", "", -1, 0, 20); code != 0 {
		t.Fatal(code)
	}
	f.m.set(func() { f.m.seen = func(c *controlpb.Command) { t.Errorf("proposed: %v", c) } })
	overdue := dedup.Executing(t.Context(), dedup.ID{Until: time.Second}, func() time.Duration { return 2 * time.Second })
	for _, req := range []kmsg.Request{
		commitRequest(f, "g", "", -1, 0, 10),
		&kmsg.TxnOffsetCommitRequest{Version: 5, TransactionalID: "t", Group: "g", Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "orders", Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)},
		}},
		&kmsg.OffsetDeleteRequest{Group: "g", Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: "orders", Partitions: make([]kmsg.OffsetDeleteRequestTopicPartition, 1)}}},
		&kmsg.DeleteGroupsRequest{Groups: []string{"g"}},
	} {
		if resp, err := f.ask(overdue, req); !errors.Is(err, dedup.ErrLate) {
			t.Errorf("%T: %+v, %v", req, resp, err)
		}
	}
	if got := f.committed(t, "g", 0).Offset; got != 20 {
		t.Errorf("the offset is %d", got)
	}
}

// TestLongNamesOfAMemberCanBeEncoded: otherwise one member would leave its leader, and all who describe its group, without an answer.
func TestLongNamesOfAMemberCanBeEncoded(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		const longest = 1<<15 - 1
		for i, c := range []struct{ instance, client string }{
			{strings.Repeat("i", longest), ""},
			{"", strings.Repeat("c", longest)},
			{"", strings.Repeat("c\uFFFD", longest/2)},
		} {
			req := &kmsg.JoinGroupRequest{
				Version: 9, Group: fmt.Sprint("g", i), InstanceID: optional(c.instance), SessionTimeoutMillis: 10000, RebalanceTimeoutMillis: 10000,
				ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}},
			}
			if c.instance == "" {
				req.Version = 3 // joins at once
			}
			_, err := f.Call(t.Context(), f.who, &controlpb.CallRequest{
				Key: int32(kafka.KeyJoinGroup), Version: int32(req.Version), Body: req.AppendTo(nil), ClientId: c.client,
			})
			if err != nil {
				t.Fatalf("member %d: %v", i, err)
			}
			if n := len(f.describeGroup(t, req.Group).Members); n != 1 {
				t.Errorf("group %d has %d members", i, n)
			}
		}
	})
}
