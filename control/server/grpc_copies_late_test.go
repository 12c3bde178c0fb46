package server

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// lateNet is a client's network. It holds back the next message with a text, and breaks the connection for the client. The server doesn't
// notice that, and gets the message when the test delivers it.
type lateNet struct {
	bed *testbed

	mu   sync.Mutex
	text []byte   // nil: no message is to be held back
	held []byte   // the message
	conn net.Conn // on which it will arrive
}

var errBroken = errors.New("the connection is broken")

// dialLate returns a client with such a network.
func (b *testbed) dialLate() (*client.Client, *lateNet) {
	b.t.Helper()
	n := &lateNet{bed: b}
	c := testClientConfig(inProcess)
	cl, err := client.Dial(c, quiet(), prometheus.NewRegistry(), grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		conn, err := b.listener.Load().DialContext(ctx)
		return &lateConn{Conn: conn, net: n}, err
	}))
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() {
		cl.Close()
		if n.conn != nil {
			n.conn.Close()
		}
	})
	return cl, n
}

// hold makes the network hold back the next message with a text.
func (n *lateNet) hold(text string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.text = []byte(text)
}

// deliver delivers the message and waits until the server has answered that call.
func (n *lateNet) deliver(method string) {
	t := n.bed.t
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.conn == nil {
		t.Fatal("no message was held back")
	}
	before := n.answered(method)
	if _, err := n.conn.Write(n.held); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the late copy is answered", func() bool { return n.answered(method) == before+1 })
}

// answered returns how many calls of a method the server has answered.
func (n *lateNet) answered(method string) (all float64) {
	for code := codes.OK; code <= codes.Unauthenticated; code++ {
		all += testutil.ToFloat64(n.bed.node.service.m.calls.WithLabelValues(method, code.String()))
	}
	return all
}

type lateConn struct {
	net.Conn
	net    *lateNet
	broken bool // guarded by net.mu
}

func (c *lateConn) Write(b []byte) (int, error) {
	n := c.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.text != nil && bytes.Contains(b, n.text) {
		n.text, n.held, n.conn, c.broken = nil, slices.Clone(b), c.Conn, true
		return 0, errors.Join(errBroken, c.SetReadDeadline(time.Unix(1, 0))) // ends a Read that waits
	}
	if c.broken {
		return 0, errBroken
	}
	return c.Conn.Write(b)
}

// Close leaves the server's end of a broken connection open.
func (c *lateConn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.broken {
		return nil
	}
	return c.Conn.Close()
}

// TestALateGrantStaysRemoved: an operator gives a grant, and another one removes it. Then an old copy of the first request arrives.
func TestALateGrantStaysRemoved(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	first, network := b.dialLate()
	second := b.dial()
	network.hold("a-late-grant")
	must(t,
		first.PutGrant(t.Context(), client.AccessGrant{Name: "a-late-grant", Group: "analytics", Share: "default", Access: "fetch"}),
		second.RemoveGrant(t.Context(), "a-late-grant"))
	network.deliver("Change")
	config, err := second.AccessConfig(t.Context())
	if err != nil || len(config.Grants) != 0 {
		t.Errorf("grants: %+v, %v", config.Grants, err)
	}
}

// TestALateOffsetCommitIsIgnored: a consumer group doesn't go back to an offset that it has passed.
func TestALateOffsetCommitIsIgnored(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	b.agent("producer", controlpb.RoleProduce).topic(t, "events")
	cl, network := b.dialLate()
	a := &agent{Client: cl}
	network.hold("a-late-group")
	for offset := range int64(7) {
		if code := a.commitOffset(t, "a-late-group", "events", offset); code != 0 {
			t.Fatalf("commit offset %d: code %d", offset, code)
		}
	}
	network.deliver("CallAll")
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Group, req.Topics = "a-late-group", []kmsg.OffsetFetchRequestTopic{{Topic: "events", Partitions: []int32{0}}}
	if got := a.kafka(t, req, 7).(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0]; got.Offset != 6 || got.ErrorCode != 0 {
		t.Errorf("the group is at offset %d, code %d", got.Offset, got.ErrorCode)
	}
}

// TestALateDeleteRecordsKeepsNewRecords: offset -1 means the end of the partition, which has moved on when an old copy arrives.
func TestALateDeleteRecordsKeepsNewRecords(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	p := b.agent("producer", controlpb.RoleProduce)
	events := topic.Partition{Topic: p.topic(t, "late-events").ID}
	s := p.commits(t)
	send(t, s, p.commit(1, events, 2))
	cl, network := b.dialLate()
	a := &agent{Client: cl}
	network.hold("late-events")
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "late-events", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}
	if got := a.kafka(t, req, 2).(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]; got.LowWatermark != 2 || got.ErrorCode != 0 {
		t.Fatalf("delete records: %+v", got)
	}
	send(t, s, p.commit(2, events, 3))
	network.deliver("Call")
	b.node.Peek(func(st *control.State) {
		if start, end, ok := st.Ends(events); !ok || start != 2 || end != 5 {
			t.Errorf("the partition has offsets [%d,%d), %v", start, end, ok)
		}
	})
}
