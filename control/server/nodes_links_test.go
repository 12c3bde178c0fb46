package server

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// bucketLink is one node's way to the bucket. Writes whose keys contain hangs get no answer.
type bucketLink struct {
	raft.Claims
	hangs  atomic.Pointer[string]
	probes atomic.Int32
}

func (b *bucketLink) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if strings.Contains(key, "/probe/") {
		b.probes.Add(1)
	}
	if part := b.hangs.Load(); part != nil && strings.Contains(key, *part) {
		<-ctx.Done()
		return objstore.ErrUnknownOutcome
	}
	return b.Claims.PutNew(ctx, key, body, crc)
}

func (b *bucketLink) cut() { b.hangs.Store(new("")) }

// linked are three voters whose links can be cut.
type linked struct {
	*voters
	buckets map[string]*bucketLink
	inbound map[string]*faultnet.Link // from the other nodes
}

func newLinked(t *testing.T, journalSync bool) *linked {
	l := &linked{voters: newVoters(t, 3), buckets: map[string]*bucketLink{}, inbound: map[string]*faultnet.Link{}}
	l.electAfter(stableLeader)
	routes := map[string]string{}
	peers, err := raft.ParsePeers(l.configs["1"].Raft.Peers)
	must(t, err)
	for _, p := range peers {
		l.inbound[p.ID] = openLink(t, p.Address)
		routes[p.Address] = l.inbound[p.ID].Address
	}
	for _, p := range peers {
		c := l.configs[p.ID]
		c.Raft.JournalSync = journalSync
		l.configs[p.ID], l.buckets[p.ID] = c, &bucketLink{Claims: l.store}
		l.change = func(d *Deps) { d.Store, d.Route = l.buckets[p.ID], routeBy(routes) }
		l.start(p.ID)
	}
	l.ready("1", "2", "3")
	return l
}

func openLink(t *testing.T, target string) *faultnet.Link {
	link, err := faultnet.Open("127.0.0.1:0", target)
	must(t, err)
	t.Cleanup(link.Refuse)
	return link
}

func routeBy(routes map[string]string) func(string) string {
	return func(address string) string {
		if to, ok := routes[address]; ok {
			return to
		}
		return address
	}
}

// stall makes the leader wait for its journal, whose writes must hang. An entry is in the log then, and not applied.
func (v *voters) stall(leader string) {
	v.t.Helper()
	n := v.nodes[leader].raft
	_, err := n.EnqueueFor("", createShare("first"))
	must(v.t, err)
	eventually.True(v.t, "the journal is behind", func() bool { return n.JournalBehind() > 0 })
	_, err = n.EnqueueFor("", createShare("second")) // an asynchronous journal hasn't held up the first one
	must(v.t, err)
	eventually.True(v.t, "an entry waits", func() bool { return n.Report().Last > n.Applied() })
}

// awaitWrites waits until a certain node leads and its journal has a new entry.
func (v *voters) awaitWrites(leader string) {
	v.t.Helper()
	n := v.nodes[leader].raft
	eventually.Succeeds(v.t, "node "+leader+" writes", func() error {
		if _, err := n.Propose(v.t.Context(), createShare("later")); err != nil {
			return err
		}
		return n.Journaled(v.t.Context())
	})
}

func (v *voters) term(id string) (term uint64) {
	v.nodes[id].Peek(func(st *control.State) { term = st.Term() })
	return term
}

// lacksBucket returns an error unless the status of the leader says so of a node.
func (v *voters) lacksBucket(leader, node string, lacks bool) error {
	if all := v.nodes[leader].Warnings(); strings.Contains(fmt.Sprint(all), "control node "+node+" can't use the bucket") != lacks {
		return fmt.Errorf("the warnings are %q", all)
	}
	return nil
}

func inBothJournalModes(t *testing.T, test func(*testing.T, *linked)) {
	for _, journalSync := range []bool{false, true} {
		t.Run(fmt.Sprint("sync=", journalSync), func(t *testing.T) {
			t.Parallel()
			test(t, newLinked(t, journalSync))
		})
	}
}

func TestLeaderWithoutTheBucketMakesWay(t *testing.T) {
	t.Parallel()
	inBothJournalModes(t, func(t *testing.T, l *linked) {
		leader, others := l.leader(), l.others()
		term := l.term(leader)
		l.buckets[leader].cut()
		l.buckets[others[0]].cut()
		l.stall(leader)
		l.awaitWrites(others[1])
		if now := l.term(others[1]); now != term+1 {
			t.Errorf("the only node with the bucket leads in term %d, after term %d", now, term)
		}

		eventually.Succeeds(t, "status names the old leader", func() error { return l.lacksBucket(others[1], leader, true) })
		l.buckets[leader].hangs.Store(nil)
		eventually.Succeeds(t, "status no longer names it", func() error { return l.lacksBucket(others[1], leader, false) })
		eventually.Succeeds(t, "it names the third node", func() error { return l.lacksBucket(others[1], others[0], true) })
		must(t, l.nodes[others[1]].raft.Transfer(t.Context(), ""))
		if next := l.nodes[others[1]].raft.Leader().ID; next != leader {
			t.Errorf("a transfer chooses node %s, which has no bucket", next)
		}
	})
}

// TestNewLeaderWithoutTheBucketMakesWay: with a synchronous journal, such a leader never begins to serve.
func TestNewLeaderWithoutTheBucketMakesWay(t *testing.T) {
	t.Parallel()
	inBothJournalModes(t, func(t *testing.T, l *linked) {
		leader, others := l.leader(), l.others()
		l.buckets[others[0]].cut()
		l.buckets[others[1]].cut()
		must(t, l.nodes[leader].raft.Transfer(t.Context(), others[0]))
		l.awaitWrites(leader)
	})
}

func TestLeaderStaysIfNoNodeCanWrite(t *testing.T) {
	t.Parallel()
	for name, hangs := range map[string]string{"the bucket is away": "", "it refuses only the journal": "/journal/log/"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLinked(t, true)
			leader, follower := l.leader(), l.others()[0]
			term := l.term(leader)
			for _, b := range l.buckets {
				b.hangs.Store(&hangs)
			}
			l.stall(leader)
			const enough = 7 // a node that has failed a test adds one of its own to each comparison
			before := l.buckets[follower].probes.Load()
			eventually.True(t, "links were compared", func() bool { return l.buckets[follower].probes.Load() >= before+enough })
			if !l.nodes[leader].Leads() || l.term(leader) != term {
				t.Errorf("node %s no longer leads in term %d", leader, term)
			}
		})
	}
}

// TestNoTransferToANodeWithoutTheBucket: that node could not begin its term, so reads and status would stop too.
func TestNoTransferToANodeWithoutTheBucket(t *testing.T) {
	t.Parallel()
	l := newLinked(t, true)
	leader, others := l.leader(), l.others()
	for _, b := range l.buckets {
		b.cut()
	}
	l.stall(leader)
	for _, id := range others {
		eventually.Succeeds(t, "status names node "+id, func() error { return l.lacksBucket(leader, id, true) })
	}
	for _, to := range []string{"", others[1]} {
		if _, err := l.dial(leader).TransferLeadership(t.Context(), to); err == nil || !strings.Contains(err.Error(), "can't use the bucket") {
			t.Fatalf("a transfer to %q gets %v", to, err)
		}
	}
	if _, err := l.dial(leader).Status(t.Context()); err != nil || !l.nodes[leader].Leads() {
		t.Errorf("node %s no longer serves: %v", leader, err)
	}
}

// TestLeaderThatNobodyCanCallMakesWay: raft is content, because the leader's own connections work. But agents have no way to it.
func TestLeaderThatNobodyCanCallMakesWay(t *testing.T) {
	t.Parallel()
	l := newLinked(t, true)
	leader, others := l.leader(), l.others()
	l.inbound[leader].Refuse()
	l.buckets[others[0]].cut()
	l.awaitWrites(others[1])
}

// TestOperatorsMoveAStalledLeader stalls the journal in a way that makes no leader hand over by itself.
func TestOperatorsMoveAStalledLeader(t *testing.T) {
	t.Parallel()
	for name, move := range map[string]func(t *testing.T, l *linked, leader string) error{
		"transfer": func(t *testing.T, l *linked, leader string) error {
			_, err := l.dial(leader).TransferLeadership(t.Context(), "")
			return err
		},
		"remove": func(t *testing.T, l *linked, leader string) error { return l.dial().RemoveNode(t.Context(), leader) },
		"stop": func(t *testing.T, l *linked, leader string) error {
			follower := l.nodes[l.others()[0]].raft
			n := l.nodes[leader]
			delete(l.nodes, leader)
			err := n.Stop(t.Context())
			if now := follower.Leader().ID; now == leader {
				t.Error("the leader has stopped without handing over")
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inBothJournalModes(t, func(t *testing.T, l *linked) {
				leader := l.leader()
				l.buckets[leader].hangs.Store(new("/journal/log/"))
				l.stall(leader)
				must(t, move(t, l, leader))
				if next := l.leader(); next == leader {
					t.Errorf("node %s still leads", leader)
				} else {
					l.awaitWrites(next)
				}
			})
		})
	}
}

// TestFollowerIsRemovedWhileTheLeaderMakesWay: one leader changes the members, and the next one must finish the removal.
func TestFollowerIsRemovedWhileTheLeaderMakesWay(t *testing.T) {
	t.Parallel()
	inBothJournalModes(t, func(t *testing.T, l *linked) {
		leader, others := l.leader(), l.others()
		l.buckets[leader].cut()
		l.stall(leader)
		must(t, l.dial().RemoveNode(t.Context(), others[0]))
		l.awaitWrites(others[1])
		l.nodes[others[1]].Peek(func(st *control.State) {
			if _, known := st.NodeRules(others[0]); known {
				t.Error("the removed node still decides which rules the log may have")
			}
		})
	})
}
