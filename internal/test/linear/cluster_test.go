package linear

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// threeNodes is a control plane of three processes. Tests kill them, and cut the network between them in one or both directions.
type threeNodes struct {
	t     *testing.T
	rng   *rand.Rand
	nodes [3]*member
}

// member is one of the nodes.
type member struct {
	config  server.Config
	process *process                  // nil: it was killed
	clients *faultnet.Link            // from the clients
	others  map[string]*faultnet.Link // to the other nodes, by their addresses
	routes  map[string]string         // the addresses of those links
}

func newThreeNodes(t *testing.T, seed uint64) *threeNodes {
	c := &threeNodes{t: t, rng: rand.New(rand.NewPCG(seed, 3))}
	bucket := "file://" + filepath.Join(t.TempDir(), "bucket")
	var addresses, peers []string
	for i := range c.nodes {
		addresses = append(addresses, freeport.Of(t))
		peers = append(peers, fmt.Sprintf("%d=%s", i+1, addresses[i]))
	}
	for i := range c.nodes {
		m := &member{config: server.Default(), clients: openLink(t, seed*3+uint64(i)), others: map[string]*faultnet.Link{}, routes: map[string]string{}}
		m.config.TrustAgents = true
		m.config.BucketURL, m.config.Listen, m.config.DefaultPartitions = bucket, addresses[i], partitions
		m.config.Raft.Dir, m.config.Raft.NodeID, m.config.Raft.Peers = filepath.Join(t.TempDir(), "control"), fmt.Sprint(i+1), peers
		m.config.Raft.TurnLook, m.config.Tick = 100*time.Millisecond, 10*time.Millisecond
		m.config.Tunnel.Coordinator.MinSessionTimeout = 100 * time.Millisecond
		m.config.Tunnel.Coordinator.InitialRebalanceDelay = 10 * time.Millisecond
		m.clients.Forward(addresses[i])
		for j, address := range addresses {
			if j == i {
				continue
			}
			l, err := faultnet.Open("127.0.0.1:0", address)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(l.Close)
			m.others[address], m.routes[address] = l, l.Address
		}
		c.nodes[i] = m
	}
	return c
}

// start starts nodes concurrently, because the first ones wait for a majority.
func (c *threeNodes) start(members ...*member) {
	c.t.Helper()
	var starting sync.WaitGroup
	for _, m := range members {
		starting.Go(func() {
			var err error
			if m.process, err = startProcess(nodeSetup{m.config, m.routes}); err != nil {
				c.t.Errorf("start node %s: %v", m.config.Raft.NodeID, err)
			}
		})
	}
	starting.Wait()
	if c.t.Failed() {
		c.t.FailNow()
	}
}

func (m *member) kill() {
	if m.process != nil {
		m.process.kill()
		m.process = nil
	}
}

func (c *threeNodes) dial() *client.Client {
	c.t.Helper()
	return dial(c.t, c.nodes[0].clients.Address, c.nodes[1].clients.Address, c.nodes[2].clients.Address)
}

// isolate drops a node's outgoing traffic to the others, its incoming traffic, or both, for a while.
func (c *threeNodes) isolate(m *member) {
	c.t.Helper()
	var cut []*faultnet.Link
	mode := c.rng.IntN(3)
	for _, other := range c.nodes {
		switch {
		case other == m && mode != 1:
			for _, l := range m.others {
				cut = append(cut, l)
			}
		case other != m && mode != 0:
			cut = append(cut, other.others[m.config.Listen])
		}
	}
	silent := c.rng.IntN(2) == 0
	for _, l := range cut {
		if silent {
			l.Mute()
		} else {
			l.Refuse()
		}
	}
	time.Sleep(2 * time.Second) // the fault lasts long enough for an election
	for _, l := range cut {
		if err := l.Heal(); err != nil {
			c.t.Error(err)
		}
	}
}

// withFaults lets the clients work while nodes are isolated and killed.
func (c *threeNodes) withFaults(work func(*sync.WaitGroup)) {
	c.t.Helper()
	var workers sync.WaitGroup
	work(&workers)
	for range 4 {
		m := c.nodes[c.rng.IntN(3)]
		c.isolate(m)
		if c.rng.IntN(2) == 0 {
			m.kill()
			c.start(m)
		}
	}
	workers.Wait()
	for _, m := range c.nodes {
		m.clients.Calm()
		m.clients.Cut()
	}
}

// TestThreeNodesAreLinearizable is TestSequencerIsLinearizable with three nodes, any of which may be cut off or killed.
func TestThreeNodesAreLinearizable(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			c, h, v := newThreeNodes(t, seed), newHistory(), &values{}
			c.start(c.nodes[:]...)
			t.Cleanup(func() {
				for _, m := range c.nodes {
					m.kill()
				}
			})
			committers, offsets := make([]*committer, 4), newHistory()
			for i := range committers {
				committers[i] = newCommitter(t, c, h, i, seed)
			}
			member := newConsumer(t, c, offsets, v, 0, seed)
			c.withFaults(func(workers *sync.WaitGroup) {
				for _, one := range committers {
					workers.Go(func() { one.run(40) })
				}
				workers.Go(func() { member.run(6) })
			})
			for p := range int32(partitions) {
				eventually.Succeeds(t, "a leader answers", func() error { _, err := committers[0].cl.Status(t.Context()); return err })
				committers[0].plan(p)
				member.fetch(p)
			}
			h.assertLinearizable(t, logModel())
			offsets.assertLinearizable(t, offsetModel())
			t.Logf("%d operations on logs, %d on offsets", len(h.ops), len(offsets.ops))
		})
	}
}
