package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	hraft "github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/statetime"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

// testbed starts and stops nodes with one data directory and one bucket.
type testbed struct {
	t      *testing.T
	config Config
	deps   Deps
	store  *memstore.Store
}

func newBed(t *testing.T) *testbed {
	store := memstore.New(nil)
	b := &testbed{t: t, store: store, config: Default()}
	b.config.Dir = t.TempDir()
	b.config.ElectionTimeout = time.Minute // a single node elects itself at once, and a timeout would add a second election
	b.deps = Deps{
		Cluster: "main", Store: store, Logger: slog.New(slog.NewTextHandler(io.Discard, nil)),
		Applied: func(*control.State, control.Result) {}, Restored: func() {}, Elected: func(context.Context) {},
	}
	return b
}

// open starts a node without waiting for it to lead.
func (b *testbed) open() (*Node, error) {
	b.deps.Registerer = prometheus.NewRegistry()
	return Open(b.t.Context(), b.config, b.deps)
}

// lead starts a node and waits until it leads. The test's cleanup stops it.
func (b *testbed) lead() *Node {
	b.t.Helper()
	elected := make(chan struct{}, 8)
	b.deps.Elected = func(context.Context) { elected <- struct{}{} }
	n, err := b.open()
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { n.Close() })
	select {
	case <-elected:
	case <-n.Done():
		b.t.Fatalf("node ended: %v", n.Err())
	}
	return n
}

func (b *testbed) close(n *Node) {
	b.t.Helper()
	if err := n.Close(); err != nil {
		b.t.Fatal(err)
	}
}

func createShare(name string) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{
		Share: &controlpb.Share{Name: name, Bucket: "mem://"},
	}}}
}

func (b *testbed) propose(n *Node, commands ...*controlpb.Command) []control.Result {
	b.t.Helper()
	results, err := n.Propose(b.t.Context(), commands...)
	if err != nil {
		b.t.Fatal(err)
	}
	return results
}

func shares(n *Node) (names []string) {
	n.Peek(func(s *control.State) {
		s.EachShare(func(name, _ string) bool {
			names = append(names, name)
			return true
		})
	})
	return names
}

func TestRestartKeepsState(t *testing.T) {
	t.Parallel()
	for _, snapshot := range []bool{false, true} {
		t.Run(fmt.Sprintf("snapshot=%v", snapshot), func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			n := b.lead()
			b.propose(n, createShare("a"), createShare("b"))
			if snapshot {
				if err := n.Snapshot(t.Context()); err != nil {
					t.Fatal(err)
				}
				b.propose(n, createShare("c"))
			}
			want, id := shares(n), n.Identity()
			b.close(n)
			if _, err := n.Propose(t.Context(), createShare("x")); !errors.Is(err, ErrStopped) {
				t.Errorf("a closed node answers %v", err)
			}
			n = b.lead()
			if got := shares(n); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("after a restart there are shares %v, before %v", got, want)
			}
			if n.Identity() != id || !id.Ready {
				t.Errorf("identity was %+v and is %+v", id, n.Identity())
			}
		})
	}
}

func TestEachCallerGetsItsOwnResult(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	var callers sync.WaitGroup
	for i := range 50 {
		callers.Go(func() {
			name := fmt.Sprintf("s%d", i)
			// Creating a share again with another bucket is refused, so the two results differ.
			other := createShare(name)
			other.GetCreateShare().Share.Bucket = "file:///other"
			results, err := n.Propose(t.Context(), createShare(name), other)
			if err != nil || len(results) != 2 || results[0].Code != 0 || results[1].Code == 0 {
				t.Errorf("%s: %v, %v", name, results, err)
			}
		})
	}
	callers.Wait()
}

// TestEntriesAreBounded proposes far more than fits into an entry while the log is blocked.
func TestEntriesAreBounded(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.JournalSync = false // or entries would be larger than EntryBytes
	b.config.EntryBytes, b.config.QueueBytes = 64<<10, 4<<20
	n := b.lead()
	var pending []*Pending
	n.machine.entry.Lock()
	for i := range 200 {
		c := createShare(fmt.Sprintf("s%d", i))
		c.GetCreateShare().Share.Bucket = string(make([]byte, 4000)) // too long: refused, but logged
		p, err := n.EnqueueFor("", c)
		if err != nil {
			n.machine.entry.Unlock()
			t.Fatal(err)
		}
		pending = append(pending, p)
	}
	n.machine.entry.Unlock()
	for _, p := range pending {
		if r, err := p.Wait(t.Context()); err != nil || r[0].Code == 0 {
			t.Fatal(r, err)
		}
	}
	last, err := n.store.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	entries := 0
	for i := uint64(1); i <= last; i++ {
		if l := b.entry(n, i); len(l) > b.config.EntryBytes {
			t.Errorf("entry %d has %d B", i, len(l))
		} else if len(l) > 4000 {
			entries++
		}
	}
	if entries < 200*4000/(64<<10) || entries == 200 {
		t.Errorf("200 commands of 4 kB stand in %d entries", entries)
	}
	c := createShare("big")
	c.GetCreateShare().Share.Bucket = string(make([]byte, 1<<20))
	if r, err := n.Propose(t.Context(), c, createShare("beside")); err != nil || r[0].Code == 0 || r[1].Code != 0 {
		t.Errorf("a proposal that is larger than an entry of several: %v %v", r, err)
	}
	c.GetCreateShare().Share.Bucket = string(make([]byte, 2<<20))
	if _, err := n.EnqueueFor("", c); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a command of half the queue: %v", err)
	}
	if _, err := n.EnqueueFor("", createShare("\xff")); !errors.Is(err, ErrInvalid) {
		t.Errorf("a command that cannot be encoded: %v", err)
	}
}

func (b *testbed) entry(n *Node, i uint64) []byte {
	var l logEntry
	if err := n.store.GetLog(i, &l); err != nil {
		b.t.Fatal(err)
	}
	return l.Data
}

func TestQueueIsBounded(t *testing.T) {
	c := Default()
	c.QueueBytes = c.EntryBytes
	m, err := newMetrics(prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	p := newProposer(c, statetime.New(func() time.Duration { return 0 }, nil), m, nil, nil, nil)
	if _, err := p.enqueue("", []*controlpb.Command{createShare("a")}); !errors.Is(err, ErrNotLeader) {
		t.Fatalf("before an election: %v", err)
	}
	p.start(1)
	first, err := p.enqueue("", []*controlpb.Command{createShare("a")})
	for err == nil {
		_, err = p.enqueue("", []*controlpb.Command{createShare("a")})
	}
	if !errors.Is(err, ErrOverloaded) {
		t.Fatal(err)
	}
	p.stop()
	if _, err := first.Wait(t.Context()); !errors.Is(err, ErrNotLeader) {
		t.Fatalf("what was waiting when leadership was lost: %v", err)
	}
}

// TestGroupsTakeTurns: a group that sends more than the log takes is refused before the queue is full, and another one is in the next entry.
func TestGroupsTakeTurns(t *testing.T) {
	c := Default()
	c.QueueBytes = 4 * c.EntryBytes
	m, err := newMetrics(prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	p := newProposer(c, statetime.New(func() time.Duration { return 0 }, nil), m, nil, nil, nil)
	p.start(1)
	for err == nil {
		_, err = p.enqueue("rival", []*controlpb.Command{createShare("a")})
	}
	honest, refused := p.enqueue("prod", []*controlpb.Command{createShare("b")})
	if !errors.Is(err, ErrOverloaded) || refused != nil {
		t.Fatalf("one group gets %v, and the other %v", err, refused)
	}
	if batch, _ := p.nextBatch(); !slices.Contains(batch, honest) {
		t.Error("the other group waits behind it")
	}
}

// TestLittleIsAheadOfTheQueue: the rest waits where groups take turns.
func TestLittleIsAheadOfTheQueue(t *testing.T) {
	c := Default()
	c.QueueBytes, c.JournalSync = 16*c.EntryBytes, false
	m, err := newMetrics(prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	p := newProposer(c, statetime.New(func() time.Duration { return 0 }, nil), m, nil, nil, nil)
	p.start(1)
	for err == nil {
		_, err = p.enqueue("rival", []*controlpb.Command{createShare("a")})
	}
	var ahead [][]*Pending
	for batch, _ := p.nextBatch(); len(batch) > 0; batch, _ = p.nextBatch() {
		ahead = append(ahead, batch)
	}
	if len(ahead) < 2 || len(ahead) > 3 {
		t.Fatalf("%d entries are ahead", len(ahead))
	}
	<-p.wake
	p.answered(slices.Concat(ahead[:2]...))
	woken := len(p.wake) == 1
	if batch, _ := p.nextBatch(); !woken || len(batch) == 0 {
		t.Errorf("after two answers: woken %t, %d proposals", woken, len(batch))
	}
}

type logEntry = hraft.Log
