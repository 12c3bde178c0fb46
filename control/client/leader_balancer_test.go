package client

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

const balancerAddress = "192.0.2.1:7400"

// balancer is the only way to some nodes. Packets to their own addresses are dropped.
type balancer struct {
	delay          time.Duration // of each new connection
	leader, frozen atomic.Int32  // indexes of nodes; -1: none
	names          []string
	listeners      []*bufconn.Listener

	mu     sync.Mutex
	random *rand.Rand // nil: it takes the nodes in turn
	opened int
}

// balanced is a node behind a balancer.
type balanced struct {
	controlpb.UnimplementedAuthServiceServer
	controlpb.UnimplementedTunnelServiceServer
	*balancer
	index int32
}

func (n *balanced) Begin(ctx context.Context, r *controlpb.BeginRequest) (*controlpb.BeginResponse, error) {
	switch n.index {
	case n.frozen.Load():
		<-ctx.Done()
		return nil, ctx.Err()
	case n.leader.Load():
		return &controlpb.BeginResponse{ClusterId: "x", Methods: []string{methodOpen}, Time: time.Now().UnixMilli()}, nil
	}
	return (&nodeAuth{cluster: "x", names: n.names}).Begin(ctx, r)
}

func (n *balanced) Authenticate(context.Context, *controlpb.AuthenticateRequest) (*controlpb.AuthenticateResponse, error) {
	return &controlpb.AuthenticateResponse{Token: "t", RenewMs: time.Hour.Milliseconds()}, nil
}

func (n *balanced) Call(ctx context.Context, _ *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	_, err := n.Begin(ctx, nil)
	return &controlpb.CallResponse{}, err
}

func (b *balancer) dial(ctx context.Context, address string) (net.Conn, error) {
	if address == balancerAddress {
		b.mu.Lock()
		target := b.opened % len(b.listeners)
		if b.opened++; b.random != nil {
			target = b.random.IntN(len(b.listeners))
		}
		b.mu.Unlock()
		if int32(target) != b.frozen.Load() {
			select {
			case <-time.After(b.delay):
				return b.listeners[target].DialContext(ctx)
			case <-ctx.Done():
			}
		}
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (b *balancer) connections() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.opened
}

// start starts the nodes, of which the last leads, and returns their client.
func (b *balancer) start(t *testing.T, count int32) *Client {
	t.Helper()
	b.leader.Store(count - 1)
	b.frozen.Store(-1)
	for i := range count {
		l, g, n := bufconn.Listen(1<<16), grpc.NewServer(), &balanced{balancer: b, index: i}
		b.names, b.listeners = append(b.names, fmt.Sprintf("198.51.100.%d:7400", i+1)), append(b.listeners, l)
		controlpb.RegisterAuthServiceServer(g, n)
		controlpb.RegisterTunnelServiceServer(g, n)
		go func() { _ = g.Serve(l) }() // calls fail if it does
		t.Cleanup(g.Stop)
	}
	config := Default()
	config.Addrs, config.Auth = []string{balancerAddress}, &Auth{Open: true}
	c, err := Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry(), grpc.WithContextDialer(b.dial))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// callWithin makes a call that must reach the leader within some virtual time.
func callWithin(t *testing.T, c *Client, limit time.Duration, when string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	tunnel := controlpb.NewTunnelServiceClient(c.conn(always))
	if _, err := tunnel.Call(ctx, &controlpb.CallRequest{}); err != nil {
		t.Fatalf("%s: %v", when, err)
	}
}

func TestLeaderBehindABalancer(t *testing.T) {
	for _, count := range []int32{2, 3, 4} {
		for seed := range uint64(6) {
			t.Run(fmt.Sprintf("%d nodes, seed %d", count, seed), func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					b := &balancer{}
					if seed > 0 {
						b.random = rand.New(rand.NewPCG(seed, 0))
					}
					c := b.start(t, count)
					callWithin(t, c, 4*time.Second, "at the start")
					for leader := range count {
						b.leader.Store(leader)
						callWithin(t, c, 4*time.Second, "after a handover")
					}
					b.frozen.Store(b.leader.Swap(0))
					callWithin(t, c, 12*time.Second, "after the leader has frozen")
				})
			})
		}
	}
}

// TestLeaderBehindAFarBalancer: a new connection takes longer than a search.
func TestLeaderBehindAFarBalancer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := &balancer{delay: 1200 * time.Millisecond}
		c := b.start(t, 2)
		callWithin(t, c, 15*time.Second, "at the start")
		b.leader.Store(0)
		callWithin(t, c, 4*time.Second, "after a handover")
	})
}

// TestOperatorFollowsItsLogin: the first connection ends at the follower, and that of the login at the leader.
func TestOperatorFollowsItsLogin(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := new(balancer).start(t, 2)
		if err := c.ensure(t.Context()); err != nil || !c.leads(t.Context(), c.nodes.get()) {
			t.Errorf("a follower would answer the next call: %v", err)
		}
	})
}

// TestSearchKeepsAConnectionToTheLeader: slow calls start searches too, and those must open no connections.
func TestSearchKeepsAConnectionToTheLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := &balancer{}
		c := b.start(t, 3)
		callWithin(t, c, time.Second, "at the start")
		time.Sleep(time.Second)
		before, current := b.connections(), c.nodes.get()
		c.findLeader(t.Context(), current)
		if time.Sleep(time.Second); b.connections() != before || c.nodes.get().conn != current.conn {
			t.Errorf("%d connections were opened, or the leader's was replaced", b.connections()-before)
		}
	})
}

// TestCallsWithoutALeaderOpenFewConnections: each waiting call starts searches, and a node that starts must not drown in handshakes.
func TestCallsWithoutALeaderOpenFewConnections(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const seconds = 10
		b := &balancer{}
		c := b.start(t, 1)
		b.names = []string{balancerAddress} // a single node, whose address may be a balancer by now
		callWithin(t, c, time.Second, "at the start")
		b.leader.Store(-1)
		before := b.connections()
		var calls sync.WaitGroup
		for range 100 {
			calls.Go(func() {
				if _, err := controlpb.NewTunnelServiceClient(c.conn(always)).Call(t.Context(), &controlpb.CallRequest{}); err != nil {
					t.Errorf("the call has not waited for the leader: %v", err)
				}
			})
			time.Sleep(seconds * time.Second / 100)
		}
		opened := b.connections() - before
		b.leader.Store(0)
		if calls.Wait(); opened > 20*seconds {
			t.Errorf("%d connections in %d seconds", opened, seconds)
		}
	})
}

// TestASlowHandshakeCausesNoFurtherOnes: when hundreds of agents start together, the first handshakes take longer than a search.
func TestASlowHandshakeCausesNoFurtherOnes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := &balancer{delay: 2500 * time.Millisecond}
		c := b.start(t, 1)
		c.addNode("198.51.100.9:7400", "198.51.100.9:7400") // with a second address, the client searches
		callWithin(t, c, 15*time.Second, "at the start")
		if b.connections() != 2 {
			t.Errorf("%d connections, want one for calls and one for the login", b.connections())
		}
	})
}

// TestAFirstConnectionThatHangsIsGivenUp: the client knows no nodes yet, so it opens no further connections meanwhile.
func TestAFirstConnectionThatHangsIsGivenUp(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := &balancer{}
		c := b.start(t, 3)
		b.frozen.Store(0)
		c.addNode("198.51.100.9:7400", "198.51.100.9:7400") // dead, too
		callWithin(t, c, 15*time.Second, "at the start")
	})
}
