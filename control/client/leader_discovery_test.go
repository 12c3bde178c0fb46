package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// nodeAuth is the login service of a node. One that doesn't lead names others.
type nodeAuth struct {
	controlpb.UnimplementedAuthServiceServer
	cluster string
	names   []string // nil: it leads
}

func (g *nodeAuth) Begin(ctx context.Context, _ *controlpb.BeginRequest) (*controlpb.BeginResponse, error) {
	if g.names == nil {
		return &controlpb.BeginResponse{ClusterId: g.cluster}, nil
	}
	trailer := metadata.Pairs(controlpb.ClusterTrailer, g.cluster, controlpb.RefusedTrailer, "1")
	trailer.Append(controlpb.NodesTrailer, g.names...)
	if err := grpc.SetTrailer(ctx, trailer); err != nil {
		return nil, err
	}
	return nil, status.Error(codes.Unavailable, "not the leader")
}

func (c *Client) known() (addresses []string) {
	c.nodes.mu.Lock()
	defer c.nodes.mu.Unlock()
	for _, n := range c.nodes.all {
		addresses = append(addresses, n.addr)
	}
	slices.Sort(addresses)
	return addresses
}

// TestNodesThatTheControlPlaneNames: a client keeps the named nodes that answer, and forgets those that are no longer named.
func TestNodesThatTheControlPlaneNames(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		only := func(c *Config) { c.Addrs = c.Addrs[:1] }
		c := serveWith(t, only, &nodeAuth{cluster: "x"}, &script{}, &script{}, &script{}, nil)
		check := func(what string, want ...string) {
			t.Helper()
			eventually.True(t, what, func() bool { return slices.Equal(c.known(), want) })
		}
		if c.leads(t.Context(), c.nodes.get()); c.nodes.cluster != "x" {
			t.Fatalf("the cluster is %q", c.nodes.cluster)
		}
		c.learnNodes(&controlpb.ControlNodes{Addresses: []string{"localhost:1", "localhost:2", "localhost:3", "localhost:4", "nonsense"}})
		check("the named nodes that answer are known", "localhost:1", "localhost:2", "localhost:3")
		c.learnNodes(&controlpb.ControlNodes{Addresses: []string{"localhost:1"}, Partial: true})
		c.learnNodes(nil) // from an older version
		check("nothing is forgotten", "localhost:1", "localhost:2", "localhost:3")
		c.learnNodes(&controlpb.ControlNodes{Addresses: []string{"localhost:1", "localhost:3"}})
		check("one is forgotten", "localhost:1", "localhost:3")
		c.learnNodes(&controlpb.ControlNodes{})
		check("a cluster of one", "localhost:1")
	})
}

// election is the login service of several nodes. The winner leads once it is elected.
type election struct {
	controlpb.UnimplementedAuthServiceServer
	winner  string
	silent  string        // a node that never answers
	delay   time.Duration // of the winner's answers
	elected atomic.Bool
}

func (e *election) Begin(ctx context.Context, r *controlpb.BeginRequest) (*controlpb.BeginResponse, error) {
	asked := metadata.ValueFromIncomingContext(ctx, ":authority")
	if slices.Contains(asked, e.silent) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	node := &nodeAuth{cluster: "x", names: []string{}}
	if e.elected.Load() && slices.Contains(asked, e.winner) {
		time.Sleep(e.delay)
		node.names = nil
	}
	return node.Begin(ctx, r)
}

// TestCommitStreamLeavesAFrozenNode soon after an election of any length, even if the client knew no other node when it opened the stream.
func TestCommitStreamLeavesAFrozenNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := &election{winner: "localhost:2"}
		c := serveWith(t, func(c *Config) { c.Addrs = c.Addrs[:1] }, nodes, &script{frozen: true}, &script{})
		s, err := c.Commits(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		c.learn([]string{"localhost:2"}, true)
		if err := s.Send(&segment.Commit{Session: 1, Share: "s", Sequence: 1}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(9 * time.Second)
		if err := s.stream.Context().Err(); err != nil {
			t.Fatalf("the stream has ended although no other node leads: %v", err)
		}
		nodes.elected.Store(true)
		time.Sleep(stalled)
		if s.stream.Context().Err() == nil {
			t.Error("the stream still waits for the frozen node")
		}
	})
}

// TestCommitStreamLeavesAFrozenNodeForTheThird: during the election, the client has turned to the node that loses it. It has no other call
// that would find the winner.
func TestCommitStreamLeavesAFrozenNodeForTheThird(t *testing.T) {
	leavesFrozenNode(t, "localhost:3", "", true, false, false)
}

// TestCommitStreamPassesASecondFrozenNode: two of five nodes may be in the zone that fails.
func TestCommitStreamPassesASecondFrozenNode(t *testing.T) {
	leavesFrozenNode(t, "localhost:5", "localhost:3", true, false, true, false, false)
}

// TestCommitStreamLeavesAFrozenNodeForASlowLeader: the leader is busy or far away, so every search ends before its answer comes.
func TestCommitStreamLeavesAFrozenNodeForASlowLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := &election{winner: "localhost:3", delay: 2 * searchMoment}
		c := serveWith(t, func(*Config) {}, nodes, &script{frozen: true}, &script{}, &script{})
		s, err := c.Commits(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if err := s.Send(&segment.Commit{Session: 1, Share: "s", Sequence: 1}); err != nil {
			t.Fatal(err)
		}
		nodes.elected.Store(true)
		time.Sleep(5 * stalled)
		if s.stream.Context().Err() == nil {
			t.Error("the stream still waits for the frozen node")
		}
	})
}

// leavesFrozenNode checks that a commit stream to the first node ends soon after a long election. The client turns from node to node
// meanwhile, so the election ends at each moment of such a round.
func leavesFrozenNode(t *testing.T, winner, silent string, frozen ...bool) {
	t.Helper()
	for lasts := 2 * stalled; lasts < 7*stalled; lasts += stalled / 5 {
		inVirtualTime(t, func(t *testing.T) {
			nodes := &election{winner: winner, silent: silent}
			var scripts []*script
			for _, f := range frozen {
				scripts = append(scripts, &script{frozen: f})
			}
			c := serveWith(t, func(*Config) {}, nodes, scripts...)
			s, err := c.Commits(t.Context(), 1)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if err := s.Send(&segment.Commit{Session: 1, Share: "s", Sequence: 1}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(lasts)
			nodes.elected.Store(true)
			time.Sleep(stalled)
			if s.stream.Context().Err() == nil {
				t.Errorf("after an election of %s, the stream still waits for the frozen node", lasts)
			}
		})
	}
}

// TestWatchDoesNotWaitForADeadFollower, because consumers get nothing meanwhile.
func TestWatchDoesNotWaitForADeadFollower(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := serve(t, &script{}, nil)
		if dead, _ := c.nodes.other(); dead.ready(t.Context(), searchTimeout) == nil {
			t.Fatal("the follower answers")
		}
		began := time.Now()
		if c.openAtFollower(t.Context(), nil) || time.Since(began) >= searchTimeout {
			t.Errorf("the attempt took %s of virtual time", time.Since(began))
		}
	})
}

// TestAnotherClusterAtANamedAddress: nobody logs in there.
func TestAnotherClusterAtANamedAddress(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := serveWith(t, func(c *Config) { c.Addrs = c.Addrs[:1] }, &nodeAuth{cluster: "another"}, &script{}, &script{})
		c.nodes.cluster = "ours"
		c.learn([]string{"localhost:2"}, true)
		c.meetNamed()
		if got := c.known(); !slices.Equal(got, []string{"localhost:1"}) {
			t.Errorf("the client uses %v", got)
		}
	})
}

// TestPlainTextStaysOnThisMachine: a client that may use plain text on loopback doesn't send it elsewhere.
func TestPlainTextStaysOnThisMachine(t *testing.T) {
	for _, c := range []struct {
		control string
		tls     *tls.Config
		named   string
		want    bool
	}{
		{"127.0.0.1:1", nil, "10.0.0.2:1", false},
		{"127.0.0.1:1", nil, "localhost:2", true},
		{"10.0.0.1:1", nil, "10.0.0.2:1", true}, // with --control-insecure
		{"127.0.0.1:1", &tls.Config{}, "10.0.0.2:1", true},
		{"10.0.0.1:1", &tls.Config{}, "10.0.0.2", false},
	} {
		if got := (&Client{config: Config{Addrs: []string{c.control}, TLS: c.tls}}).mayUse(c.named); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

// TestNamedNodesProveWhoTheyAre: a certificate must be valid for the named host or for that of --control.
func TestNamedNodesProveWhoTheyAre(t *testing.T) {
	ours, pool := newAuthority(t)
	other, _ := newAuthority(t)
	byName, err := TLS(pool, "")
	if err != nil {
		t.Fatal(err)
	}
	pinned, err := TLS(nil, pinPrefix+strings.Repeat("ab", 32))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		verify *tls.Config
		shown  tls.Certificate
		ok     bool
	}{
		"its own name":        {byName, ours("10.0.0.2"), true},
		"the name of control": {byName, ours("control.example"), true},
		"a third name":        {byName, ours("web.example"), false},
		"another authority":   {byName, other("10.0.0.2"), false},
		"not the pinned one":  {pinned, ours("10.0.0.2"), false},
	} {
		t.Run(name, func(t *testing.T) {
			client := &Client{config: Config{Addrs: []string{"control.example:7400"}, TLS: c.verify}, log: slog.New(slog.DiscardHandler)}
			config := client.tlsFor(node{addr: "10.0.0.2:7400", learned: true})
			config.ServerName = "10.0.0.2" // as gRPC does
			here, there := net.Pipe()
			defer here.Close()
			defer there.Close()
			go func() { _ = tls.Server(there, &tls.Config{Certificates: []tls.Certificate{c.shown}}).Handshake() }() // the client reports it
			if err := tls.Client(here, config).Handshake(); (err == nil) != c.ok {
				t.Errorf("%v", err)
			}
		})
	}
}

// newAuthority returns a function that issues certificates for a host, and a pool that trusts them.
func newAuthority(t *testing.T) (issue func(host string) tls.Certificate, pool *x509.CertPool) {
	t.Helper()
	authority := testca.MustSign(t, nil, testca.Authority(""))
	return func(host string) tls.Certificate {
		template := &x509.Certificate{DNSNames: []string{host}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
		if ip := net.ParseIP(host); ip != nil {
			template.DNSNames, template.IPAddresses = nil, []net.IP{ip}
		}
		return testca.MustSign(t, authority, template).TLS()
	}, authority.Pool()
}

// TestAgentWithoutALeaderIsNotReady: an agent reports after half a lease that no leader answers, and why.
func TestAgentWithoutALeaderIsNotReady(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := &script{}
		m := NewMembership(serve(t, s), LoginRequest{Agent: "a", Group: "g"}, Hooks{Granted: func(Grant) {}, Seeds: func([]string) {}}, slog.New(slog.DiscardHandler))
		if err := m.Reachable(); err != nil {
			t.Errorf("before the first login: %v", err)
		}
		if _, err := m.Grant(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- m.Run(ctx) }()
		s.away.Store(true)
		eventually.True(t, "the agent is not ready", func() bool {
			err := m.Reachable()
			return err != nil && strings.Contains(err.Error(), "no leader of the control plane has answered for")
		})
		s.away.Store(false)
		eventually.Succeeds(t, "the agent is ready again", m.Reachable)
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestAClientKnowsWhetherAnAddressIsOfNoRunningNode(t *testing.T) {
	for want, second := range map[bool]*script{true: {}, false: nil} {
		inVirtualTime(t, func(t *testing.T) {
			if c := serveWith(t, func(*Config) {}, &nodeAuth{cluster: "x"}, &script{}, second); c.AllAddressesAnswer(t.Context()) != want {
				t.Errorf("that all answer is not %t", want)
			}
		})
	}
}
