package broker

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

const roundTrip = 160 * time.Millisecond

// farControl answers after a round trip. It refuses offsets with metadata, and notes the requests of each round trip.
type farControl struct {
	*fakeControl
	trips sync.Mutex
	began []time.Time
	calls [][]string
	fails int // the number of the commit's call that gets no answer; 0: none
	seen  int
}

func newFarControl() *farControl {
	c := &farControl{fakeControl: newFakeControl("a")}
	c.serve = func(_ context.Context, _ Call, req kmsg.Request) (kmsg.Response, error) {
		what, resp := kmsg.NameForKey(req.Key()), req.ResponseKind()
		switch req := req.(type) {
		case *kmsg.OffsetCommitRequest:
			all := offsetCommitFailed(req, fault{}).(*kmsg.OffsetCommitResponse)
			what, resp = "", all
			for i, rt := range req.Topics {
				what += fmt.Sprint(rt.Partitions[0].Offset, ",")
				if rt.Partitions[0].Metadata != nil {
					all.Topics[i].Partitions[0].ErrorCode = kafka.OffsetMetadataTooLarge
				}
			}
		case *kmsg.OffsetForLeaderEpochRequest:
			resp = offsetForLeaderEpochFailed(req, fault{})
		}
		if !c.travel(strings.TrimSuffix(what, ",")) {
			return nil, errAway
		}
		return resp, nil
	}
	c.stall = func(context.Context) { c.travel("ListOffsets") }
	return c
}

func (c *farControl) travel(what string) (answered bool) {
	c.trips.Lock()
	if n := len(c.began); n == 0 || !c.began[n-1].Equal(time.Now()) {
		c.began, c.calls = append(c.began, time.Now()), append(c.calls, nil)
	}
	last := &c.calls[len(c.calls)-1]
	*last = append(*last, what)
	slices.Sort(*last)
	c.seen++
	answered = c.seen != c.fails
	c.trips.Unlock()
	time.Sleep(roundTrip) // virtual
	return answered
}

// history returns the requests of each round trip. A commit is a list of its offsets.
func (c *farControl) history() string {
	c.trips.Lock()
	defer c.trips.Unlock()
	var trips []string
	for _, calls := range c.calls {
		trips = append(trips, strings.Join(calls, " "))
	}
	return strings.Join(trips, " | ")
}

// commitOf commits an offset in the partition of the same number.
func commitOf(offset int64, change ...func(*kmsg.OffsetCommitRequest)) *kmsg.OffsetCommitRequest {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.MemberID, req.Generation = 9, "g", "m", 1
	req.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: "a", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: int32(offset), Offset: offset}},
	}}
	for _, f := range change {
		f(req)
	}
	return req
}

func withMetadata(bytes int) func(*kmsg.OffsetCommitRequest) {
	return func(r *kmsg.OffsetCommitRequest) {
		r.Topics[0].Partitions[0].Metadata = new(strings.Repeat("x", bytes))
	}
}

func consumerBeat(epoch int32, owned []kmsg.ConsumerGroupHeartbeatRequestTopic) kmsg.Request {
	return &kmsg.ConsumerGroupHeartbeatRequest{Group: "g", MemberID: "m", MemberEpoch: epoch, Topics: owned}
}

// pipeline sends requests on one connection, with a pause after each. It returns their answers, and the longest wait for one.
func (a *agent) pipeline(pause time.Duration, requests ...kmsg.Request) (answers []kmsg.Response, longest time.Duration) {
	a.t.Helper()
	conn, began := a.pipes.Dial(), time.Now()
	defer conn.Close()
	go func() {
		for i, req := range requests {
			if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, int32(i))); err != nil {
				return // the reader reports it
			}
			time.Sleep(pause) // virtual
		}
	}()
	for i, req := range requests {
		resp, err := readAnswer(conn, req, int32(i))
		if err != nil {
			a.t.Fatalf("answer %d: %v", i, err)
		}
		answers, longest = append(answers, resp), max(longest, time.Since(began)-time.Duration(i)*pause)
	}
	time.Sleep(pause) // virtual: the writer ends
	return answers, longest
}

func readAnswer(conn net.Conn, req kmsg.Request, correlation int32) (kmsg.Response, error) {
	var head [8]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return nil, err
	}
	if got := int32(binary.BigEndian.Uint32(head[4:])); got != correlation {
		return nil, fmt.Errorf("it has the correlation id %d", got)
	}
	body := make([]byte, binary.BigEndian.Uint32(head[:])-4)
	if _, err := io.ReadFull(conn, body); err != nil {
		return nil, err
	}
	if req.IsFlexible() {
		body = body[1:]
	}
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	return resp, resp.ReadFrom(body)
}

// TestCommitsAtADistance: 100 commits a second and the heartbeats among them are each answered within two round trips, and arrive in order.
func TestCommitsAtADistance(t *testing.T) {
	for name, beat := range map[string]kmsg.Request{"classic": kmsg.NewPtrHeartbeatRequest(), "consumer": consumerBeat(1, nil)} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				control := newFarControl()
				var requests []kmsg.Request
				var want []string
				for i := range int64(1000) {
					if requests, want = append(requests, commitOf(i)), append(want, fmt.Sprint(i)); i%70 == 69 {
						requests = append(requests, beat)
					}
				}
				_, longest := newAgent(t, Default(), control, alone(), nil).pipeline(10*time.Millisecond, requests...)
				got := strings.FieldsFunc(control.history(), func(r rune) bool { return r < '0' || r > '9' })
				if longest > 2*roundTrip || !slices.Equal(got, want) {
					t.Errorf("an answer took %s, and the calls were %s", longest, control.history())
				}
			})
		})
	}
}

// TestWhatIsJoined sends requests while a first commit is under way.
func TestWhatIsJoined(t *testing.T) {
	type commit = kmsg.OffsetCommitRequest
	type requests = []kmsg.Request
	one, two, beat := commitOf(1), commitOf(2), kmsg.NewPtrHeartbeatRequest()
	instance := func(id string) func(*commit) { return func(r *commit) { r.InstanceID = &id } }
	large := func(offset int64) kmsg.Request { return commitOf(offset, withMetadata(30_000)) }
	for name, c := range map[string]struct {
		requests
		want string
	}{
		"commits":              {requests{one, two}, "1,2"},
		"of a static member":   {requests{commitOf(1, instance("x")), commitOf(2, instance("x"))}, "1,2"},
		"another instance":     {requests{commitOf(1, instance("x")), commitOf(2, instance("y")), commitOf(3)}, "1 | 2 | 3"},
		"another group":        {requests{one, commitOf(2, func(r *commit) { r.Group = "h" }), commitOf(3)}, "1 | 2 | 3"},
		"another member":       {requests{one, commitOf(2, func(r *commit) { r.MemberID = "n" })}, "1 | 2"},
		"another generation":   {requests{one, commitOf(2, func(r *commit) { r.Generation++ })}, "1 | 2"},
		"another version":      {requests{one, commitOf(2, func(r *commit) { r.Version-- })}, "1 | 2"},
		"too large":            {requests{large(1), large(2), large(3), large(4), large(5), large(6)}, "1,2,3,4 | 5,6"},
		"LeaveGroup":           {requests{one, kmsg.NewPtrLeaveGroupRequest(), two}, "1 | LeaveGroup | 2"},
		"OffsetFetch":          {requests{one, kmsg.NewPtrOffsetFetchRequest(), two}, "1 | OffsetFetch | 2"},
		"a heartbeat":          {requests{one, beat, two}, "1,2 Heartbeat"},
		"two heartbeats":       {requests{beat, one, beat, two}, "1 Heartbeat | 2 Heartbeat"},
		"a member stays":       {requests{one, consumerBeat(1, nil), two}, "1,2 ConsumerGroupHeartbeat"},
		"a member gives up":    {requests{one, consumerBeat(1, []kmsg.ConsumerGroupHeartbeatRequestTopic{}), two}, "1 | 2 ConsumerGroupHeartbeat"},
		"a member leaves":      {requests{one, consumerBeat(-1, nil), two}, "1 | ConsumerGroupHeartbeat | 2"},
		"a member joins again": {requests{one, consumerBeat(0, nil), two}, "1 | ConsumerGroupHeartbeat | 2"},
		"ends of partitions":   {requests{endOf(0, -1), endOf(1, -2), one}, "ListOffsets | 1"},
		"one partition twice":  {requests{endOf(0, -1), endOf(0, -2)}, "ListOffsets | ListOffsets"},
		"a search by time":     {requests{endOf(0, -1), endOf(1, 5)}, "ListOffsets | ListOffsets"},
		"ends of epochs":       {requests{epochOf(0), epochOf(1)}, "OffsetForLeaderEpoch"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				control := newFarControl()
				newAgent(t, Default(), control, alone(), nil).pipeline(time.Millisecond, append(requests{commitOf(0)}, c.requests...)...)
				if got, want := control.history(), "0 | "+c.want; got != want {
					t.Errorf("the calls were %q, want %q", got, want)
				}
			})
		})
	}
}

func endOf(partition int32, timestamp int64) kmsg.Request {
	return &kmsg.ListOffsetsRequest{Version: 7, Topics: []kmsg.ListOffsetsRequestTopic{{
		Topic: "a", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: partition, Timestamp: timestamp, CurrentLeaderEpoch: -1}},
	}}}
}

func epochOf(partition int32) kmsg.Request {
	return &kmsg.OffsetForLeaderEpochRequest{Version: 2, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
		Topic: "a", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: partition}},
	}}}
}

// TestJoinedCommitsGetTheirOwnAnswers: one that is refused fails no other. If their call fails, all fail, and none is sent again after a
// later one.
func TestJoinedCommitsGetTheirOwnAnswers(t *testing.T) {
	for fails, want := range map[int][]int16{0: {0, 0, 12, 0, 0}, 2: {0, 15, 15, 15, 0}} {
		synctest.Test(t, func(t *testing.T) {
			control := newFarControl()
			control.fails = fails
			answers, _ := newAgent(t, Default(), control, alone(), nil).pipeline(45*time.Millisecond,
				commitOf(0), commitOf(1), commitOf(2, withMetadata(1)), commitOf(3), commitOf(4))
			for i, resp := range answers {
				topics := resp.(*kmsg.OffsetCommitResponse).Topics
				if len(topics) != 1 || topics[0].Partitions[0].Partition != int32(i) || topics[0].Partitions[0].ErrorCode != want[i] {
					t.Errorf("answer %d is %+v, want code %d", i, topics, want[i])
				}
			}
			if got := control.history(); got != "0 | 1,2,3 | 4" {
				t.Errorf("the calls were %q", got)
			}
		})
	}
}

// TestJoinedQueriesGetTheirOwnAnswers: librdkafka asks for each partition by itself.
func TestJoinedQueriesGetTheirOwnAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFarControl()
		id := control.create("a", 60).ID
		var requests []kmsg.Request
		for p := range int32(60) {
			control.offset[topic.Partition{Topic: id, Index: p}] = segment.OffsetFound{Offset: topic.Offset(100 + p)}
			requests = append(requests, endOf(p, -1))
		}
		answers, longest := newAgent(t, Default(), control, alone(), nil).pipeline(time.Millisecond, requests...)
		for p, resp := range answers {
			if topics := resp.(*kmsg.ListOffsetsResponse).Topics; len(topics) != 1 || topics[0].Partitions[0].Offset != int64(100+p) {
				t.Errorf("partition %d: %+v", p, topics)
			}
		}
		if longest > 2*roundTrip {
			t.Errorf("an answer took %s", longest)
		}
	})
}

// TestAShortAnswerIsNotDivided: the agent can't tell which commits it is about, so it closes the connection.
func TestAShortAnswerIsNotDivided(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl()
		control.serve = func(context.Context, Call, kmsg.Request) (kmsg.Response, error) {
			time.Sleep(roundTrip) // virtual
			return offsetCommitFailed(commitOf(0), fault{}), nil
		}
		conn := newAgent(t, Default(), control, alone(), nil).pipes.Dial()
		defer conn.Close()
		for i := range int32(3) {
			if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, commitOf(int64(i)), i)); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if _, err := readAnswer(conn, commitOf(0), 0); err != nil {
			t.Fatal(err)
		}
		if resp, err := readAnswer(conn, commitOf(1), 1); err == nil {
			t.Errorf("%+v", resp)
		}
	})
}

// TestFewEnoughRequestsAreJoined: each is compared with all before it, and a connection may have thousands that are tiny.
func TestFewEnoughRequestsAreJoined(t *testing.T) {
	b, tiny := &broker{cfg: Default()}, &wire.Request{Key: kafka.KeyOffsetCommit, Body: commitOf(0), Size: 20}
	for taken, want := range map[int]bool{maxJoinedRequests - 1: true, maxJoinedRequests: false} {
		if got := b.joins(slices.Repeat([]*wire.Request{tiny}, taken), tiny); got != want {
			t.Errorf("after %d requests: %v", taken, got)
		}
	}
}

// TestRefusedCommitsShareACall: librdkafka sends a commit for each record with the previous generation, and its SyncGroup waits behind them.
func TestRefusedCommitsShareACall(t *testing.T) {
	for _, code := range []int16{
		kafka.IllegalGeneration, kafka.StaleMemberEpoch, kafka.UnknownMemberID, kafka.RebalanceInProgress, kafka.FencedInstanceID,
		kafka.GroupAuthorizationFailed, kafka.TopicAuthorizationFailed, kafka.GroupIDNotFound,
	} {
		synctest.Test(t, func(t *testing.T) {
			control := newFarControl()
			travel := control.serve
			control.serve = func(ctx context.Context, call Call, req kmsg.Request) (kmsg.Response, error) {
				if len(req.(*kmsg.OffsetCommitRequest).Topics) > 1 && !slices.Equal(call.Joined, []uint32{1, 2, 1}) {
					t.Errorf("the call says that its commits have %v topics", call.Joined)
				}
				_, err := travel(ctx, call, req)
				return offsetCommitFailed(req, fault{code: code}), err
			}
			twice := func(r *kmsg.OffsetCommitRequest) { r.Topics = slices.Repeat(r.Topics, 2) }
			answers, _ := newAgent(t, Default(), control, alone(), nil).pipeline(time.Millisecond,
				commitOf(0), commitOf(1), commitOf(2, twice), commitOf(3))
			for i, resp := range answers {
				if p := resp.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0]; p.ErrorCode != code || p.Partition != int32(i) {
					t.Errorf("answer %d is %+v, want code %d", i, p, code)
				}
			}
			if got := control.history(); got != "0 | 1,2,2,3" {
				t.Errorf("code %d: the calls were %q", code, got)
			}
		})
	}
}

// TestCommitsOfAClosedConnection: a client that exits keeps its last commits. A client that has given up waiting may commit again elsewhere.
func TestCommitsOfAClosedConnection(t *testing.T) {
	for waited, want := range map[time.Duration]string{lastWord / 2: "0 | 1,2", 2 * lastWord: "0"} {
		synctest.Test(t, func(t *testing.T) {
			control := newFarControl()
			travel := control.serve
			control.serve = func(ctx context.Context, call Call, req kmsg.Request) (kmsg.Response, error) {
				_, _ = travel(ctx, call, req) // the answer never arrives
				<-ctx.Done()
				return nil, ctx.Err()
			}
			conn := newAgent(t, Default(), control, alone(), nil).pipes.Dial()
			for i := range int64(3) {
				if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, commitOf(i), int32(i))); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
			}
			time.Sleep(waited) // virtual
			conn.Close()
			time.Sleep(2 * roundTrip) // virtual
			if got := control.history(); got != want {
				t.Errorf("after %s: the calls were %q, want %q", waited, got, want)
			}
		})
	}
}
