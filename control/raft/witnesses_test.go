package raft

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft/internal/disk"
)

// newBedWithWitnesses returns a testbed whose node has run before. At each start it asks peers, which remember the given length.
func newBedWithWitnesses(t *testing.T, remembered *quorum.Length) *testbed {
	b := newBed(t)
	b.close(b.lead())
	b.config.Peers = []string{b.config.NodeID + "=a:7400", "2=b:7400", "3=c:7400"}
	b.deps.Lengths = func(context.Context, Identity, []Peer) []quorum.Length { return []quorum.Length{*remembered} }
	return b
}

// TestI3OlderCopyIsStillKnownWhenAllHaveRestarted: the other nodes forget how long the log was. A node in the testbed can't join again, so it
// refuses to start instead.
func TestI3OlderCopyIsStillKnownWhenAllHaveRestarted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		remembered   quorum.Length
		late, marked bool
	}{
		"found at the start":                       {remembered: farAhead, marked: true},
		"found later":                              {remembered: farAhead, late: true, marked: true},
		"an earlier version may be wrong":          {remembered: quorum.Length{Last: farAhead.Last}},
		"an earlier version may be wrong later on": {remembered: quorum.Length{Last: farAhead.Last}, late: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var remembered quorum.Length
			b := newBedWithWitnesses(t, &remembered)
			if c.late {
				n := b.lead()
				n.Report()
				n.Remembers("2", c.remembered)
				if stops := strings.Contains(fmt.Sprint(n.Err()), "is an older copy"); stops != c.marked || n.checkElector("2") == nil {
					t.Errorf("the running copy has the error %v, and for a vote %v", n.Err(), n.checkElector("2"))
				}
				b.close(n)
			} else {
				remembered = c.remembered
				b.refused("can't join the cluster")
				remembered = quorum.Length{}
			}

			if c.marked {
				b.refused("can't join the cluster")
			} else {
				b.lead()
			}
		})
	}
}

var farAhead = quorum.Length{Last: 1 << 20, Written: 1 << 20}

func TestARestartedNodeElectsOnlyWithNodesThatHaveAnswered(t *testing.T) {
	t.Parallel()
	n := newBedWithWitnesses(t, new(quorum.Length)).lead()
	n.Report()
	n.Remembers("2", quorum.Length{})
	for id, refused := range map[hraft.ServerID]bool{"2": false, "3": true} {
		from := hraft.RPCHeader{ID: []byte(id)}
		for i, err := range []error{
			n.transport.admit(&hraft.RequestVoteRequest{RPCHeader: from}),
			n.transport.admit(&hraft.RequestPreVoteRequest{RPCHeader: from}),
			n.transport.RequestVote(id, "nowhere", &hraft.RequestVoteRequest{}, &hraft.RequestVoteResponse{}),
			n.transport.RequestPreVote(id, "nowhere", &hraft.RequestPreVoteRequest{}, &hraft.RequestPreVoteResponse{}),
		} {
			if strings.Contains(fmt.Sprint(err), "older copy") != refused {
				t.Errorf("request %d with node %s: %v", i, id, err)
			}
		}
	}
}

func noops(first, count uint64) (entries []*hraft.Log) {
	for i := range count {
		entries = append(entries, &hraft.Log{Index: first + i, Type: hraft.LogNoop})
	}
	return entries
}

// TestShortenedLogIsNoOlderCopy: a new leader has removed entries that the node had reported. A copy from that time is still found.
func TestShortenedLogIsNoOlderCopy(t *testing.T) {
	t.Parallel()
	var reported quorum.Length
	b := newBedWithWitnesses(t, &reported)
	log, err := disk.OpenLog((&dataDir{path: b.config.Dir}).logPath())
	if err != nil {
		t.Fatal(err)
	}
	_, last := log.Span()
	removed := noops(last+1, 1000)
	reported.Last = last + uint64(len(removed))
	reported.Written = reported.Last
	if err := errors.Join(log.StoreLogs(removed), log.DeleteRange(last+1, reported.Last), log.Close()); err != nil {
		t.Fatal(err)
	}

	n := b.lead()
	copied := n.Report()
	n.Remembers("2", reported)
	if err := n.checkElector("2"); err != nil {
		t.Errorf("the node doesn't vote: %v", err)
	}
	b.propose(n, createShare("a"))
	later := n.Report()
	n.Heard(later)
	if l := n.Remembered(later.RaftID); l.Last >= reported.Last || l.Written <= copied.Written {
		t.Errorf("the report %+v is remembered as %+v, which wouldn't reveal a copy with %+v", later, l, copied)
	}
}

// TestAnAnswerMayArriveWhileTheNodeCloses needs the race detector to find a missing lock.
func TestAnAnswerMayArriveWhileTheNodeCloses(t *testing.T) {
	t.Parallel()
	b := newBedWithWitnesses(t, new(quorum.Length))
	n := b.lead()
	var answer sync.WaitGroup
	answer.Go(func() { n.Remembers("2", farAhead) })
	b.close(n)
	answer.Wait()
	n.Remembers("3", farAhead)
	if r := n.Report(); !errors.Is(n.Err(), ErrStopped) || r.Last == 0 {
		t.Errorf("the closed node has the error %v, and reports %+v", n.Err(), r)
	}
}
