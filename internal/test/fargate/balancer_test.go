package fargate

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// balancerName is how callers name the balancer. No node's certificate has it.
const balancerName = "127.0.0.2:7400"

// balancer relays each TCP connection to one of its targets.
type balancer struct {
	net.Listener
	mu      sync.Mutex
	targets []string
	random  *rand.Rand // nil: it takes them in turn
	turn    int
}

func newBalancer(t *testing.T, random *rand.Rand) *balancer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { check(t, l.Close()) })
	b := &balancer{Listener: l, random: random}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go relay(conn, b.next())
		}
	}()
	return b
}

func (b *balancer) add(target string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.targets = append(b.targets, target)
}

func (b *balancer) next() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.turn++; b.random != nil {
		b.turn = b.random.IntN(len(b.targets))
	}
	return b.targets[b.turn%len(b.targets)]
}

// relay passes errors on as a balancer does: it closes the other side.
func relay(caller net.Conn, target string) {
	defer caller.Close()
	conn, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() {
		defer conn.Close()
		_, _ = io.Copy(conn, caller)
	}()
	_, _ = io.Copy(caller, conn)
}

// caller returns a client that reaches only the balancer. What it sends to other addresses is dropped.
func (b *balancer) caller(w *world) *client.Client {
	l := login.Default()
	l.Addresses, l.Pin = []string{balancerName}, w.pin()
	config, err := l.Client("", "", nil)
	check(w.t, err)
	c, err := client.Dial(config, testLog(w.t), obs.NewRegistry(), grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if address == balancerName {
			return new(net.Dialer).DialContext(ctx, "tcp", b.Addr().String())
		}
		<-ctx.Done()
		return nil, ctx.Err()
	}))
	check(w.t, err)
	w.t.Cleanup(func() { check(w.t, c.Close()) })
	return c
}

// leaderOf makes a change, which only the leader accepts, and returns the leader's id.
func leaderOf(t *testing.T, c *client.Client) string {
	t.Helper()
	check(t, c.PutGroup(t.Context(), client.AgentGroup{Name: "prod", Roles: []string{"produce"}}))
	status, err := c.Status(t.Context())
	check(t, err)
	return status.Leader
}

func withEachBalancer(t *testing.T, test func(*testing.T, *world, *balancer)) {
	t.Run("in turn", func(t *testing.T) { test(t, newWorld(t), newBalancer(t, nil)) })
	t.Run("at random", func(t *testing.T) { test(t, newWorld(t), newBalancer(t, rand.New(rand.NewPCG(1, 2)))) })
}

// TestRollingReplacementBehindABalancer starts two new nodes, and then stops both old ones at once. They remain targets.
func TestRollingReplacementBehindABalancer(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, w *world, b *balancer) {
		var stops []func()
		var lasting *client.Client
		for _, id := range []string{"old1", "old2", "new1", "new2"} {
			c := w.diskless(id)
			_, stop := w.deploy(c)
			b.add(c.Listen)
			stops = append(stops, stop)
			if lasting == nil {
				lasting = b.caller(w)
			}
			if one, other := leaderOf(t, lasting), leaderOf(t, b.caller(w)); one == "" || other == "" {
				t.Fatalf("with node %s, the leader is %q and %q", id, one, other)
			}
		}
		pin := w.pin()
		var stopping sync.WaitGroup
		stopping.Go(stops[0])
		stopping.Go(stops[1])
		stopping.Wait()
		for _, c := range []*client.Client{lasting, b.caller(w)} {
			if leader := leaderOf(t, c); (leader != "new1" && leader != "new2") || w.pin() != pin {
				t.Errorf("the leader is %q, and the pin %s instead of %s", leader, w.pin(), pin)
			}
		}
	})
}

func TestThreeNodesWithDisksBehindABalancer(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, w *world, b *balancer) {
		ids, stops := []string{"1", "2", "3"}, make([]func(), 3)
		var peers []string
		var configs []node.Config
		for _, id := range ids {
			peers, configs = append(peers, fmt.Sprintf("%s=%s", id, freeport.Of(t))), append(configs, w.diskless(id))
		}
		var starting errgroup.Group
		for i, c := range configs {
			c.Raft.Diskless, c.Raft.Dir, c.Raft.Peers = false, t.TempDir(), peers
			b.add(c.Listen)
			starting.Go(func() (err error) {
				_, stops[i], err = w.launch(c)
				return err
			})
		}
		check(t, starting.Wait())
		for _, c := range configs {
			await(t, c.HTTP+"/startupz", "200 started")
		}
		lasting := b.caller(w)
		first := leaderOf(t, lasting)
		stops[slices.Index(ids, first)]()
		for _, c := range []*client.Client{lasting, b.caller(w)} {
			if leader := leaderOf(t, c); leader == first || leader == "" {
				t.Errorf("after node %s has stopped, the leader is %q", first, leader)
			}
		}
	})
}
