package server

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// place gives stopped nodes new addresses, which are the same for agents and other nodes. outdated nodes keep their --peers.
func (v *voters) place(at map[string]string, outdated ...string) {
	var peers []string
	for _, id := range slices.Sorted(maps.Keys(at)) {
		peers = append(peers, id+"="+at[id])
	}
	for id, address := range at {
		c := v.configs[id]
		c.Listen = address
		if !slices.Contains(outdated, id) {
			c.Raft.Peers = peers
		}
		v.configs[id] = c
	}
}

func (v *voters) addresses() map[string]string {
	at := map[string]string{}
	for id := range v.configs {
		at[id] = freeport.Of(v.t)
	}
	return at
}

// inLog returns the addresses of the nodes in the leader's log.
func (v *voters) inLog() map[string]string {
	members, err := v.nodes[v.leader()].raft.Members()
	if err != nil {
		v.t.Fatal(err)
	}
	at := map[string]string{}
	for _, m := range members {
		at[m.ID] = m.Address
	}
	return at
}

// TestNodesMove starts all nodes at other addresses. One of the old addresses belongs to another cluster then.
func TestNodesMove(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		outdated []string
		swap     bool
	}{
		"with new peers":                 {},
		"and two of them have old peers": {outdated: []string{"1", "2"}},
		"and two swap their addresses":   {swap: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newVoters(t, 3)
			before := v.addresses()
			v.place(before)
			v.start("1", "2", "3")
			v.ready("1", "2", "3")
			a := &agent{Client: v.dial()}
			a.login(t, "a", "produce")
			a.topic(t, "before")
			for _, id := range []string{"1", "2", "3"} {
				v.kill(id)
			}
			now := v.addresses()
			if c.swap {
				now["1"], now["2"] = before["2"], before["1"]
			}
			v.place(now, c.outdated...)
			v.change = func(d *Deps) {
				d.Route = func(address string) string { // a node with old --peers also listens at its old address, which is possible only in a test
					if slices.Contains(slices.Collect(maps.Values(now)), address) || address == before["3"] {
						return address
					}
					return "127.0.0.1:1"
				}
			}
			other := newVoters(t, 0)
			other.add("1", nil)
			alone := other.configs["1"]
			alone.Listen = before["3"]
			other.configs["1"] = alone
			other.start("1")

			v.start("1", "2", "3")
			v.ready("1", "2", "3")
			a = &agent{Client: v.dial()}
			a.login(t, "b", "produce")
			a.topic(t, "after")
			eventually.Succeeds(t, "the log has the new addresses", func() error {
				if got := v.inLog(); !maps.Equal(got, now) {
					return fmt.Errorf("%v, not %v", got, now)
				}
				return nil
			})
			v.kill(v.leader())
			a.topic(t, "with-two-nodes")
			if s, err := a.Status(t.Context()); err != nil || s.Topics != 3 {
				t.Errorf("there are %d topics, not 3: %v", s.Topics, err)
			}
		})
	}
}

// TestNodesMoveOneByOne moves each node while the others run. A new node joins at the old address of one that is away.
func TestNodesMoveOneByOne(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	at := v.addresses()
	v.place(at)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce")
	for _, id := range []string{"1", "2", "3"} {
		v.kill(id)
		at[id] = freeport.Of(t)
		others := slices.DeleteFunc([]string{"1", "2", "3"}, func(other string) bool { return other == id })
		v.place(at, others...)
		v.start(id)
		v.ready(id)
		a = &agent{Client: v.dial()}
		a.login(t, "a"+id, "produce")
		a.topic(t, "moved-"+id)
	}
	eventually.True(t, "the log has the new addresses", func() bool { return maps.Equal(v.inLog(), at) })
	gone := v.others()[0]
	v.kill(gone)
	v.add("4", nil)
	c := v.configs["4"]
	c.Listen, c.Raft.Join = at[gone], true
	for id, address := range at {
		if id != gone {
			c.Raft.Peers = append(c.Raft.Peers, id+"="+address)
		}
	}
	c.Raft.Peers = append(c.Raft.Peers, "4="+c.Listen)
	eventually.Succeeds(t, "the cluster gives a token", func() (err error) {
		c.JoinToken, _, err = a.InviteNode(t.Context(), "4", c.Listen)
		return err
	})
	v.configs["4"] = c
	v.start("4")
	eventually.True(t, "the new node has the address", func() bool { return v.inLog()["4"] == c.Listen && v.inLog()[gone] != c.Listen })
}

// TestNoLeaderIsExplained: nodes that can't reach each other report that, and don't blame the bucket.
func TestNoLeaderIsExplained(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	v.kill("2")
	v.kill("3")
	eventually.Succeeds(t, "the node says why there is no leader", func() error {
		err := v.nodes["1"].Ready()
		if err == nil || !strings.Contains(err.Error(), "reaches 1 of 3 voting control nodes and 2 are needed") ||
			strings.Count(err.Error(), "connection refused") != 2 || strings.Contains(err.Error(), "bucket") {
			return fmt.Errorf("ready: %w", err)
		}
		return nil
	})
}

// TestTransferPassesOverADeadNode: the first node that is asked to lead has just failed.
func TestTransferPassesOverADeadNode(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.electAfter(2 * time.Second) // a failed transfer takes this long
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	eventually.True(t, "all vote", func() bool { return v.nodes["2"].raft.Voter() && v.nodes["3"].raft.Voter() })
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce")
	leader, dead, next := v.leader(), v.others()[0], v.others()[1]
	v.kill(dead)
	within, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := v.nodes[leader].raft.Transfer(within, dead); err == nil || !strings.Contains(err.Error(), "node "+leader+" stays leader") {
		t.Errorf("a transfer to a dead node: %v", err)
	}
	a.topic(t, "after-a-failed-transfer")
	if got, err := a.TransferLeadership(t.Context(), ""); err != nil || got != next {
		t.Errorf("%s leads, not %s: %v", got, next, err)
	}
}

// TestClientsLearnTheNodes: a client that knows one node finds the next leader. So does one that knows a node that doesn't lead, and that
// has never logged in.
func TestClientsLearnTheNodes(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	eventually.True(t, "all vote", func() bool { return v.nodes["2"].raft.Voter() && v.nodes["3"].raft.Voter() })
	first := v.leader()
	a := &agent{Client: v.dial(first)}
	a.login(t, "a", "produce")
	eventually.Succeeds(t, "the leader names all nodes", func() error {
		if all := v.nodes[first].service.controlNodes.Load(); len(all.GetAddresses()) != 3 || all.GetPartial() {
			return fmt.Errorf("%v", all)
		}
		return nil
	})
	if _, err := a.Heartbeat(t.Context(), a.grant.Session, 0); err != nil {
		t.Fatal(err)
	}
	b := v.dial(v.others()[0])
	if _, err := b.Topics(t.Context(), topic.Query{}); err != nil {
		t.Errorf("a client of a follower: %v", err)
	}
	v.kill(first)
	a.topic(t, "after")
	if s, err := a.Status(t.Context()); err != nil || s.Leader == first {
		t.Errorf("%+v %v", s, err)
	}
}

func TestAddressesForAgents(t *testing.T) {
	for _, c := range []struct {
		listen, self string
		given        []string
		want         string
	}{
		{listen: "127.0.0.1:0", want: "127.0.0.1:PORT"},
		{listen: "localhost:0", want: "localhost:PORT"},
		{listen: "0.0.0.0:0", self: "control-2.example:7500", want: "control-2.example:PORT"},
		{listen: ":0", self: "10.0.0.2:7400", want: "10.0.0.2:PORT"},
		{listen: "0.0.0.0:0", given: []string{"a.example:1", "b.example:2"}, want: "a.example:1 b.example:2"},
	} {
		config := Default()
		config.Listen, config.AgentAddresses = c.listen, c.given
		if c.self != "" {
			config.Raft.Peers = []string{"1=" + c.self}
		}
		l, port := listenOn(t, c.listen)
		if got, want := strings.Join(agentAddresses(config, l), " "), strings.ReplaceAll(c.want, "PORT", port); got != want {
			t.Errorf("%+v: %s, want %s", c, got, want)
		}
	}
	for _, bad := range []string{"a", "a:", ":1", "a:0", strings.Repeat("a", 300) + ":1"} {
		if checkAgentAddresses([]string{bad}) == nil {
			t.Errorf("%.20q is accepted", bad)
		}
	}
}

func listenOn(t *testing.T, address string) (l net.Listener, port string) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	_, port, err = net.SplitHostPort(l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	return l, port
}
