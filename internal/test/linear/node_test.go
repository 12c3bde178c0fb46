package linear

import (
	"context"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// dialer gives clients of a control plane.
type dialer interface{ dial() *client.Client }

// singleNode is a control node that is killed and restarted, behind an unreliable network.
type singleNode struct {
	t      *testing.T
	config server.Config
	store  *memstore.Store
	net    *faultnet.Link
	node   *server.Node
}

func newSingleNode(t *testing.T, seed uint64) *singleNode {
	b := &singleNode{t: t, config: server.Default(), store: memstore.New(nil), net: openLink(t, seed)}
	b.config.BucketURL, b.config.Listen = "mem://", "127.0.0.1:0"
	b.config.Raft.Dir, b.config.TrustAgents = t.TempDir(), true
	b.config.Raft.ElectionTimeout = 10 * time.Millisecond
	b.config.Raft.TurnLook = 50 * time.Millisecond
	b.config.Tick = 10 * time.Millisecond
	b.config.DefaultPartitions = partitions
	b.config.Tunnel.Coordinator.MinSessionTimeout = 100 * time.Millisecond
	b.config.Tunnel.Coordinator.InitialRebalanceDelay = 10 * time.Millisecond
	b.start()
	t.Cleanup(b.kill)
	return b
}

// openLink returns a network whose connections fail according to the seed.
func openLink(t *testing.T, seed uint64) *faultnet.Link {
	t.Helper()
	l, err := faultnet.Open("127.0.0.1:0", "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	l.Disturb(seed)
	return l
}

// partitions is the number of partitions in every test's topic.
const partitions = 3

func quiet() *slog.Logger { return slog.New(slog.NewTextHandler(io.Discard, nil)) }

// start starts the node and lets the network reach it once it serves.
func (b *singleNode) start() {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	defer cancel()
	n, err := server.Start(ctx, b.config, server.Deps{Store: b.store, Logger: quiet(), Registerer: prometheus.NewRegistry()})
	if err != nil {
		b.t.Fatal(err)
	}
	b.node = n
	if err := n.WaitReady(ctx); err != nil {
		b.t.Fatal(err)
	}
	b.net.Forward(n.Addr().String())
}

// kill stops the node without waiting for any call. Queued commands are never logged, and commands on their way to the log get no
// response.
func (b *singleNode) kill() {
	if b.node == nil {
		return
	}
	b.net.Forward("")
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := b.node.Stop(ctx); err != nil {
		b.t.Errorf("stop: %v", err)
	}
	b.node = nil
}

// withFaults runs the clients' work three times while the network fails. The node is killed during the second and third rounds, the last
// time right after a snapshot. Then the faults end.
func (b *singleNode) withFaults(work func(*sync.WaitGroup)) {
	b.t.Helper()
	for round := range 3 {
		var workers sync.WaitGroup
		work(&workers)
		if round > 0 {
			b.restart(round == 2)
		}
		workers.Wait()
	}
	b.net.Calm()
	b.net.Cut()
	if b.net.Broken.Load() == 0 {
		b.t.Error("no connection was broken")
	}
}

// restart kills the node while calls are in flight, and starts it again.
func (b *singleNode) restart(snapshot bool) {
	b.t.Helper()
	if snapshot {
		if err := b.node.Snapshot(b.t.Context()); err != nil {
			b.t.Error(err)
		}
	}
	b.kill()
	b.net.Cut()
	b.start()
}

// clone starts a second node on a copy of the data directory and the bucket. It stands for a leader that was deposed without noticing,
// or a restored copy. It has its own network.
func (b *singleNode) clone(seed uint64) *singleNode {
	b.t.Helper()
	b.kill()
	c := &singleNode{t: b.t, config: b.config, store: memstore.New(nil), net: openLink(b.t, seed)}
	c.config.Raft.Dir = b.t.TempDir()
	copyDir(b.t, c.config.Raft.Dir, b.config.Raft.Dir)
	copyBucket(b.t, c.store, b.store)
	b.start()
	c.start()
	b.t.Cleanup(c.kill)
	return c
}

// copyDir copies a data directory with the modes of its files, because keys that others could read are refused.
func copyDir(t *testing.T, to, from string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	err := filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		return os.Chmod(filepath.Join(to, rel), info.Mode())
	})
	if err != nil {
		t.Fatal(err)
	}
}

// dial returns a client that sees the node through the network, and gives up on a call soon enough for a test to continue.
func (b *singleNode) dial() *client.Client {
	b.t.Helper()
	return dial(b.t, b.net.Address)
}

func dial(t *testing.T, addresses ...string) *client.Client {
	t.Helper()
	c := client.Default()
	c.Addrs = addresses
	c.BackoffMin, c.BackoffMax = time.Millisecond, 20*time.Millisecond
	c.Patience, c.ConnectTimeout = 60*time.Second, 5*time.Second
	cl, err := client.Dial(c, quiet(), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cl.Close(); err != nil {
			t.Error(err)
		}
	})
	return cl
}

// login makes c an agent of both roles.
func login(t *testing.T, c *client.Client, name string) client.Grant {
	t.Helper()
	g, err := c.Login(t.Context(), client.LoginRequest{
		Agent: name, Group: "both", Roles: []string{"produce", "fetch"}, KafkaAddress: name + ":9092", GossipAddress: name + ":7946",
	})
	if err != nil {
		t.Fatal(err)
	}
	return g
}

const topicName = "events"

// ensureTopic creates the topic on first use.
func ensureTopic(t *testing.T, c *client.Client) topic.ID {
	t.Helper()
	found, err := c.Topics(t.Context(), topic.Query{Names: []string{topicName}, Create: true})
	if err != nil || found[0].Code != 0 {
		t.Fatalf("topic: %+v %v", found, err)
	}
	return found[0].Topic.ID
}
