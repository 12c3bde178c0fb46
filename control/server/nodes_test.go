package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// voters are the control nodes of a cluster, on loopback.
type voters struct {
	t       *testing.T
	store   *memstore.Store
	configs map[string]Config
	nodes   map[string]*Node // those that run
	change  func(*Deps)      // before each start; may be nil
}

// newVoters prepares n nodes with the same peers.
func newVoters(t *testing.T, n int) *voters {
	v := &voters{t: t, store: memstore.New(nil), configs: map[string]Config{}, nodes: map[string]*Node{}}
	var peers []string
	for i := range n {
		peers = append(peers, fmt.Sprintf("%d=%s", i+1, freeport.Of(t)))
	}
	for i := range n {
		v.add(fmt.Sprint(i+1), peers)
	}
	t.Cleanup(func() {
		for id := range v.nodes {
			v.kill(id)
		}
	})
	return v
}

func (v *voters) add(id string, peers []string) {
	c := testConfig()
	c.Listen = freeport.Of(v.t)
	c.Raft.Dir, c.Raft.NodeID, c.Raft.Peers, c.Raft.TurnLook = filepath.Join(v.t.TempDir(), "control"), id, peers, 100*time.Millisecond
	v.configs[id] = c
}

// stableLeader is an election timeout for tests that must know which node leads: a busy machine causes no election.
const stableLeader = 10 * time.Second

// electAfter sets the election timeout for the next start of each node.
func (v *voters) electAfter(timeout time.Duration) {
	for id, c := range v.configs {
		c.Raft.ElectionTimeout = timeout
		v.configs[id] = c
	}
}

// journalAsync lets followers serve watches, and the leader log several entries at a time.
func (v *voters) journalAsync() {
	for id, c := range v.configs {
		c.Raft.JournalSync = false
		v.configs[id] = c
	}
}

// start starts nodes at the same time, and returns when they have joined.
func (v *voters) start(ids ...string) {
	v.t.Helper()
	var starting sync.WaitGroup
	started := make([]*Node, len(ids))
	for i, id := range ids {
		starting.Go(func() {
			var err error
			if started[i], err = v.open(v.t.Context(), id); err != nil {
				v.t.Errorf("start node %s: %v", id, err)
			}
		})
	}
	starting.Wait()
	for i, id := range ids {
		if started[i] == nil {
			v.t.FailNow()
		}
		v.nodes[id] = started[i]
	}
}

func (v *voters) open(ctx context.Context, id string) (*Node, error) {
	d := Deps{Store: v.store, Logger: quiet(), Registerer: prometheus.NewRegistry()}
	if v.change != nil {
		v.change(&d)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute) // a node would try to join forever; this way its error says why it can't
	defer cancel()
	return Start(ctx, v.configs[id], d)
}

// kill stops a node without notifying the others.
func (v *voters) kill(id string) {
	n := v.nodes[id]
	delete(v.nodes, id)
	n.raft.Fail(errors.New("killed by the test"))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = n.Stop(ctx) // returns that it was killed
}

// ready waits until nodes are ready, and until all running nodes agree on the voters. Raft refuses its vote to a node that it doesn't
// know as a voter, so the others could not replace a leader that is killed before that.
func (v *voters) ready(ids ...string) {
	v.t.Helper()
	for _, id := range ids {
		eventually.Succeeds(v.t, "node "+id+" is ready", func() error { return v.nodes[id].Ready() })
	}
	eventually.True(v.t, "the nodes agree on the voters", func() bool {
		views := map[string]bool{}
		for _, n := range v.nodes {
			members, err := n.raft.Members()
			if err != nil {
				return false
			}
			view := ""
			for _, m := range members {
				view += fmt.Sprintln(m.ID, m.Voter)
			}
			views[view] = true
		}
		return len(views) == 1
	})
}

// leader returns the node that serves.
func (v *voters) leader() string {
	v.t.Helper()
	found := ""
	eventually.True(v.t, "a node leads", func() bool {
		for id, n := range v.nodes {
			if n.service.term.Load() != nil && n.raft.Confirm(v.t.Context()) == nil {
				found = id
			}
		}
		return found != ""
	})
	return found
}

// others returns the running nodes that don't lead.
func (v *voters) others() (ids []string) {
	leader := v.leader()
	for id := range v.nodes {
		if id != leader {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// dial returns a client of some nodes, or of all.
func (v *voters) dial(ids ...string) *client.Client {
	v.t.Helper()
	c := testClientConfig()
	if len(ids) == 0 {
		for id := range v.configs {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		c.Addrs = append(c.Addrs, v.configs[id].Listen)
	}
	cl, err := client.Dial(c, quiet(), prometheus.NewRegistry())
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { cl.Close() })
	return cl
}

func TestNodesFoundAClusterTogether(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	if a, b := v.nodes["1"].Pin(), v.nodes["2"].Pin(); a != b {
		t.Errorf("the nodes have authorities %s and %s", a, b)
	}
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce")
	a.topic(t, "before")
	v.kill(v.leader())
	a.topic(t, "after")
	eventually.Succeeds(t, "the status names the new leader", func() error {
		s, err := a.Status(t.Context())
		if leader := v.leader(); err == nil && (s.Leader != leader || s.Topics != 2 || len(s.Nodes) != 3) {
			return fmt.Errorf("%s leads, and the status is %+v", leader, s)
		}
		return err
	})
}

// TestMinorityNeverAnswers asks one node of three, in a new cluster and after the others have failed.
func TestMinorityNeverAnswers(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.electAfter(stableLeader)
	silent := func(id string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		if found, err := v.dial(id).Topics(ctx, topic.Query{Names: []string{"x"}, Create: true}); err == nil {
			t.Fatalf("node %s alone answers %+v", id, found)
		}
	}
	v.start("1")
	eventually.Succeeds(t, "the node says what it waits for", func() error {
		if err := v.nodes["1"].Ready(); err == nil || !strings.Contains(err.Error(), "1 of 3 vote, and 2 are needed") {
			return fmt.Errorf("ready: %w", err)
		}
		return nil
	})
	silent("1")
	v.start("2")
	v.ready("1", "2")
	v.start("3")
	v.ready("3")
	eventually.True(t, "all three vote", func() bool { return v.nodes["3"].raft.Voter() })
	leader := v.leader()
	for _, id := range v.others() {
		v.kill(id)
	}
	silent(leader)
}

// TestI3OlderCopyHasNoVote puts an older copy of a node's data directory back. A record of a topic was then stored by that node
// and the leader only. If the leader fails next, the third node and the copy must not continue without the topic.
func TestI3OlderCopyHasNoVote(t *testing.T) {
	t.Parallel()
	for name, restart := range map[string]bool{"copied while it ran": false, "copied before its last start": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newVoters(t, 3)
			v.electAfter(stableLeader)
			v.start("1", "2", "3")
			v.ready("1", "2", "3")
			a := &agent{Client: v.dial()}
			a.login(t, "a", "produce")
			a.topic(t, "known")
			third, copied := v.others()[0], v.others()[1]
			eventually.True(t, "the node has nothing left to write", func() bool {
				n := v.nodes[copied].raft
				return n.Voter() && n.Applied() == v.nodes[v.leader()].raft.Applied()
			})
			old := filepath.Join(t.TempDir(), "copy")
			copyFiles(t, old, v.configs[copied].Raft.Dir)
			if restart {
				v.kill(copied)
				v.start(copied)
				v.ready(copied)
			}
			a.topic(t, "reported") // the third node hears how far the copied one is
			eventually.True(t, "the third node has heard of that", func() bool {
				highest, _ := v.nodes[third].raft.Heard(raft.Report{RaftID: v.nodes[copied].raft.Report().RaftID})
				return highest == v.nodes[copied].raft.Report().Last
			})
			leader := v.leader()
			v.kill(third)
			a.topic(t, "entry")
			v.kill(copied)
			v.kill(leader)
			if err := os.RemoveAll(v.configs[copied].Raft.Dir); err != nil {
				t.Fatal(err)
			}
			copyFiles(t, v.configs[copied].Raft.Dir, old)

			v.electAfter(Default().Raft.ElectionTimeout)
			v.start(third)
			var explained atomic.Bool
			v.change = func(d *Deps) {
				d.Waiting = func(what string) {
					explained.CompareAndSwap(false, namesOlderCopy(what) && strings.Contains(what, "The last answers"))
				}
			}
			back := make(chan *Node, 1)
			go func() {
				n, err := v.open(t.Context(), copied)
				if err != nil {
					t.Errorf("start the copy: %v", err)
				}
				back <- n
			}()
			select {
			case <-back:
				t.Fatal("the copy takes part although nobody leads")
			case <-time.After(3 * time.Second): // several elections
			}
			if v.nodes[third].service.term.Load() != nil {
				t.Fatal("the third node leads with the vote of the copy")
			}
			eventually.True(t, "the copy says why it waits", explained.Load)
			v.start(leader)
			if v.nodes[copied] = <-back; v.nodes[copied] == nil {
				t.FailNow()
			}
			v.ready("1", "2", "3")
			s, err := a.Status(t.Context())
			if err != nil || s.Topics != 3 {
				t.Errorf("there are %d topics, not 3: %v", s.Topics, err)
			}
			eventually.True(t, "the copy votes again", func() bool { return v.nodes[copied].raft.Voter() })
		})
	}
}

// TestI3OlderCopyThatIsFoundLateHasNoVote: the node that remembers a longer log couldn't say so while the copy started.
func TestI3OlderCopyThatIsFoundLateHasNoVote(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.electAfter(stableLeader)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	third, copied := v.others()[0], v.others()[1]
	v.electAfter(Default().Raft.ElectionTimeout)
	v.kill(copied)
	v.start(copied)
	v.ready("1", "2", "3")
	longer := v.nodes[copied].raft.Report()
	longer.Written += 1 << 20
	v.nodes[third].raft.Heard(longer)
	eventually.True(t, "the copy stops", func() bool { return strings.Contains(fmt.Sprint(v.nodes[copied].raft.Err()), "is an older copy") })

	before := v.nodes[copied].raft.Identity().Member()
	for _, id := range []string{"1", "2", "3"} { // then only the copy knows what it is
		v.kill(id)
	}
	v.start("1", "2", "3")
	joined := v.nodes[copied].raft.Identity().Member()
	if joined == before {
		t.Fatal("the copy keeps its vote after all nodes have restarted")
	}
	v.ready("1", "2", "3")
	v.kill(copied)
	v.start(copied)
	if again := v.nodes[copied].raft.Identity().Member(); again != joined {
		t.Errorf("the node has joined as %s, and after its next start as %s", joined, again)
	}
}

// TestNodeThatStopsAfterReceivingASnapshotKeepsItsVote: its log continues from the snapshot only with the next entry, and an idle cluster
// writes none.
func TestNodeThatStopsAfterReceivingASnapshotKeepsItsVote(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	for id, c := range v.configs {
		c.Raft.TrailingEntries = 0
		v.configs[id] = c
	}
	v.electAfter(stableLeader)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	leader, behind, third := v.leader(), v.others()[0], v.others()[1]
	v.kill(behind)
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce")
	a.topic(t, "missed")
	if err := v.nodes[leader].raft.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	v.start(behind)
	hasTopic := func() (has bool) {
		v.nodes[behind].raft.Peek(func(s *control.State) { _, has = s.TopicByName("missed") })
		return has
	}
	eventually.True(t, "the node has received the snapshot, and reports it", func() bool {
		return hasTopic() && v.nodes[third].raft.Remembered(v.nodes[behind].raft.Identity().Member()).Written >= v.nodes[leader].raft.Applied()
	})
	for _, id := range []string{behind, third, leader} {
		v.kill(id)
	}

	v.electAfter(Default().Raft.ElectionTimeout)
	v.start(behind, leader)
	v.ready(behind, leader) // a majority only with its vote
	if !hasTopic() {
		t.Error("the node has lost the topic")
	}
}

func namesOlderCopy(text string) bool {
	return strings.Contains(text, "is an older copy") && strings.Contains(text, "#lost-quorum")
}

func copyFiles(t *testing.T, to, from string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"ca.key", "token.key"} { // keys that others could read are refused
		if err := os.Chmod(filepath.Join(to, "ca", key), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestClusterGrows lets two nodes join a cluster of one with tokens, moves leadership, and removes the first node.
func TestClusterGrows(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 0)
	v.add("1", nil)
	v.electAfter(stableLeader)
	v.start("1")
	v.ready("1")
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce")
	a.topic(t, "before")
	first := "1=" + v.configs["1"].Listen
	for _, id := range []string{"2", "3"} {
		v.add(id, nil)
		v.electAfter(stableLeader)
		c := v.configs[id]
		c.Raft.Peers = []string{first, id + "=" + c.Listen}
		c.Raft.Join = true
		var err error
		if c.JoinToken, _, err = a.InviteNode(t.Context(), id, c.Listen); err != nil {
			t.Fatal(err)
		}
		v.configs[id] = c
		v.start(id)
		if id == "2" {
			v.ready("2") // otherwise a tool that starts one after the other would wait forever
			if v.nodes["2"].raft.Voter() {
				t.Error("there are two voters, of which neither may fail")
			}
		}
	}
	v.ready("1", "2", "3")
	eventually.True(t, "all vote", func() bool { return v.nodes["2"].raft.Voter() && v.nodes["3"].raft.Voter() })
	a = &agent{Client: v.dial()}
	a.login(t, "b", "produce")
	if leader, err := a.TransferLeadership(t.Context(), "3"); err != nil || leader != "3" {
		t.Fatalf("%s leads: %v", leader, err)
	}
	eventually.Succeeds(t, "node 1 is removed", func() error { return a.RemoveNode(t.Context(), "1") })
	eventually.True(t, "the removed node stops", func() bool { return v.nodes["1"].raft.Err() != nil })
	// Every node answers from its own state, so ask the leader.
	if s, err := v.dial(v.leader()).Status(t.Context()); err != nil || s.Topics != 1 || len(s.Nodes) != 2 {
		t.Errorf("%+v %v", s, err)
	}
}

// TestNodesAreRestartedWhenTheLastIsReady replaces the disk of a node, and then stops the others one after the other. It waits only
// until the last node is ready, like tools that update a cluster. So there must always be a majority.
func TestNodesAreRestartedWhenTheLastIsReady(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce")
	a.topic(t, "before")
	lost := v.others()[0]
	v.kill(lost)
	if err := os.RemoveAll(v.configs[lost].Raft.Dir); err != nil {
		t.Fatal(err)
	}
	v.start(lost)
	v.ready(lost)
	if !v.nodes[lost].raft.Voter() {
		t.Error("the new node is ready and doesn't vote")
	}
	for _, id := range []string{"1", "2", "3"} {
		if id == lost {
			continue
		}
		v.kill(id)
		a.topic(t, "without-"+id)
		v.start(id)
		v.ready(id)
	}
}

// TestNodesWithAnotherCertificate gives the nodes a certificate for agents that is not of the cluster's authority.
func TestNodesWithAnotherCertificate(t *testing.T) {
	t.Parallel()
	other, err := authority.Open(authority.Options{Dir: t.TempDir(), Cluster: "other", ClusterID: "other"})
	if err != nil {
		t.Fatal(err)
	}
	own, err := other.Server("x", nil)
	if err != nil {
		t.Fatal(err)
	}
	v := newVoters(t, 3)
	v.change = func(d *Deps) { d.Certificate = own.Get }
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	eventually.True(t, "all vote", func() bool { return v.nodes["2"].raft.Voter() && v.nodes["3"].raft.Voter() })
}

// TestNodesJoinWithTheirKey lets two empty nodes join a cluster of one that was founded alone, because all have its key.
func TestNodesJoinWithTheirKey(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	same := func(_ context.Context, _ string, b []byte) ([]byte, error) { return b, nil }
	v.change = func(d *Deps) { d.Seal, d.Unseal = same, same }
	peers := v.configs["1"].Raft.Peers
	alone := v.configs["1"]
	alone.Raft.Peers = nil
	v.configs["1"] = alone
	v.start("1")
	v.ready("1")
	v.kill("1")
	alone.Raft.Peers = peers
	v.configs["1"] = alone
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	eventually.True(t, "all vote", func() bool { return v.nodes["2"].raft.Voter() && v.nodes["3"].raft.Voter() })
}

// TestWhoMayJoin tries to join a cluster without the right proof.
func TestWhoMayJoin(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 0)
	v.add("1", nil)
	v.start("1")
	v.ready("1")
	a := &agent{Client: v.dial()}
	first := "1=" + v.configs["1"].Listen
	invite := func(id, address string) string {
		token, _, err := a.InviteNode(t.Context(), id, address)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	join := func(id, token, why string) {
		t.Helper()
		c := v.configs[id]
		c.Raft.Peers, c.Raft.Join, c.JoinToken = []string{first, id + "=" + c.Listen}, true, token
		v.configs[id] = c
		n, err := v.open(t.Context(), id)
		if err == nil {
			v.nodes[id] = n
		}
		if (why == "" && err != nil) || (why != "" && (err == nil || !strings.Contains(err.Error(), why))) {
			t.Errorf("node %s gets %v, not %q", id, err, why)
		}
	}
	v.add("2", nil)
	v.add("3", nil)
	v.add("4", nil)
	join("2", "", "needs a token")
	join("2", "nonsense", "isthmus control join prints one")
	join("2", invite("3", v.configs["3"].Listen), "it is for 3")
	good := invite("2", v.configs["2"].Listen)
	join("2", good[:len(good)-3]+"AAA", "is not from this cluster")
	join("2", good, "")
	v.kill("2")
	if err := os.RemoveAll(v.configs["2"].Raft.Dir); err != nil {
		t.Fatal(err)
	}
	join("2", good, "was used already")
	join("4", invite("1", v.configs["4"].Listen), "it is for 1")
}

// TestFollowersServeWatches opens a watch at a follower. It gets new locations while the leader changes, and ends when no leader
// is left.
func TestFollowersServeWatches(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.journalAsync()
	v.electAfter(stableLeader)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce", "fetch")
	p := topic.Partition{Topic: a.topic(t, "events").ID}
	follower, other := v.others()[0], v.others()[1]
	eventually.Succeeds(t, "the follower can serve a watch", func() error {
		s := v.nodes[follower].service
		_, err := s.informed()
		return errors.Join(err, s.confirm(t.Context()))
	})
	w := v.dial(follower)
	w.UseSession(a.grant.Session)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // Recv has no other limit
	defer cancel()
	watch, err := w.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := watch.Add([]topic.Partition{p}); err != nil {
		t.Fatal(err)
	}
	sequence := uint64(0)
	place := func() {
		t.Helper()
		sequence++
		eventually.Succeeds(t, "a segment is placed", func() error {
			s, err := a.Commits(t.Context(), a.grant.Session)
			if err != nil {
				return err
			}
			defer s.Close()
			if err := s.Send(a.commit(sequence, p, 1)); err != nil {
				return err
			}
			r, err := s.Recv()
			if err == nil && r.Outcome != segment.Answered {
				t.Fatalf("%+v", r)
			}
			return err
		})
	}
	next := func(end topic.Offset) {
		t.Helper()
		for {
			events, err := watch.Recv()
			if err != nil {
				t.Fatal(err)
			}
			if events[len(events)-1].HighWatermark >= end {
				return
			}
		}
	}
	place()
	next(1)
	if _, err := a.TransferLeadership(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	place()
	next(2)
	for id := range v.nodes {
		if id != follower {
			v.kill(id)
		}
	}
	if _, err := watch.Recv(); !errors.Is(err, client.ErrUnavailable) {
		t.Errorf("a watch without a leader ends with %v", err)
	}
}

// TestKeysOfSeveralNodesAreEncrypted starts nodes with a secrets key, and looks for the authority's key on their disks.
func TestKeysOfSeveralNodesAreEncrypted(t *testing.T) {
	t.Parallel()
	flip := func(_ context.Context, _ string, b []byte) ([]byte, error) {
		b = slices.Clone(b)
		for i := range b {
			b[i] ^= 0x55
		}
		return b, nil
	}
	v := newVoters(t, 3)
	v.change = func(d *Deps) { d.Seal, d.Unseal = flip, flip }
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	for id, c := range v.configs {
		for _, name := range []string{"ca.key", "token.key"} {
			raw, err := os.ReadFile(filepath.Join(AuthorityDir(c.Raft.Dir), name))
			if err != nil || !strings.Contains(string(raw), "SEALED") || strings.Contains(string(raw), "PRIVATE KEY") {
				t.Errorf("%s of node %s: %.60q %v", name, id, raw, err)
			}
		}
		if _, err := authority.Load(authority.Options{Dir: AuthorityDir(c.Raft.Dir), Cluster: c.Cluster}); err == nil || !strings.Contains(err.Error(), "--secrets-key") {
			t.Errorf("the authority of node %s opens without its key: %v", id, err)
		}
	}
	v.kill("2")
	if err := os.RemoveAll(v.configs["2"].Raft.Dir); err != nil { // a machine that was replaced
		t.Fatal(err)
	}
	v.start("2")
	v.ready("2")
}

// TestANewNodeWithTheLeadersID reaches only followers, and they say why it waits.
func TestANewNodeWithTheLeadersID(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.electAfter(stableLeader)
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	leader, follower := v.leader(), v.others()[0]
	eventually.Succeeds(t, "the follower names the cause", func() error {
		_, err := v.nodes[follower].service.Join(t.Context(), &controlpb.JoinRequest{Node: leader, Address: "127.0.0.1:1"})
		if !errors.Is(err, raft.ErrNotLeader) || !strings.Contains(err.Error(), "give the new node another --id") {
			return fmt.Errorf("it answers %w", err)
		}
		return nil
	})
}
