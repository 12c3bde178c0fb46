package server

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// stalledJournal is a bucket whose writes to the journal wait while a test holds the lock.
type stalledJournal struct {
	raft.Claims
	sync.RWMutex
}

func (s *stalledJournal) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if strings.Contains(key, "/journal/") {
		s.RLock()
		defer s.RUnlock()
	}
	return s.Claims.PutNew(ctx, key, body, crc)
}

// TestI9FollowerIsNeverAheadOfTheLeader: the leader applies nothing while it waits for the journal, but raft still commits entries. If a
// follower applied them, its watches would announce offsets that a confirmed read calls out of range.
func TestI9FollowerIsNeverAheadOfTheLeader(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.electAfter(stableLeader)
	v.journalAsync()
	bucket := &stalledJournal{Claims: v.store}
	v.change = func(d *Deps) { d.Store = bucket }
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	leader, followers := v.nodes[v.leader()].raft, v.others()
	a := &agent{Client: v.dial()}
	a.login(t, "a", "produce", "fetch")
	p := topic.Partition{Topic: a.topic(t, "events").ID}
	commits, sent := a.commits(t), uint64(0)
	produce := func() {
		sent++
		if err := commits.Send(a.commit(sent, p, 1)); err != nil {
			t.Fatal(err)
		}
	}
	endAt := func(id string) (end topic.Offset) {
		v.nodes[id].Peek(func(st *control.State) { end = st.PlanSome(p, 0, 1, 1).HighWatermark })
		return end
	}

	bucket.Lock()
	resume := sync.OnceFunc(bucket.Unlock)
	defer resume()
	produce()
	eventually.True(t, "the journal is behind", func() bool { return leader.JournalBehind() > 0 })
	for range 3 { // each entry tells the followers what was committed before it
		last := leader.Report().Last
		produce()
		for _, id := range followers {
			eventually.True(t, "node "+id+" stores the entry", func() bool { return v.nodes[id].raft.Report().Last > last })
		}
	}
	v.kill(followers[1]) // raft sends entries in another way until a follower has answered
	v.start(followers[1])
	for _, id := range followers {
		eventually.True(t, "node "+id+" has applied what the leader has", func() bool { return v.nodes[id].raft.Applied() >= leader.Applied() })
		end := endAt(id)
		plans, err := a.Plan(t.Context(), []segment.PlanQuery{{Partition: p, Offset: end, MaxBytes: 1}})
		if err != nil {
			t.Fatalf("a confirmed read must not need the journal: %v", err)
		}
		if plans[0].Code != 0 || plans[0].HighWatermark < end {
			t.Errorf("the partition ends at %d on node %s, and a later confirmed read says %+v", end, id, plans[0])
		}
	}

	resume()
	for _, id := range followers {
		eventually.True(t, "node "+id+" has all records", func() bool { return endAt(id) == topic.Offset(sent) })
	}
}

// unlistedJournal is a bucket that can't list the journal while away is set.
type unlistedJournal struct {
	raft.Claims
	away atomic.Bool
}

func (u *unlistedJournal) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	if u.away.Load() && strings.Contains(prefix, "/journal/") {
		return nil, false, objstore.ErrUnavailable
	}
	return u.Claims.List(ctx, prefix, after, limit)
}

// TestTermEndsBeforeTheJournalWasRead: an entry waits for a journal whose end the new leader is still looking for. That wait must end with
// the term, or the node never applies an entry again.
func TestTermEndsBeforeTheJournalWasRead(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	bucket := &unlistedJournal{Claims: v.store}
	v.change = func(d *Deps) { d.Store = bucket }
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	first := v.leader()
	bucket.away.Store(true)
	v.kill(first)
	var leader string
	eventually.True(t, "the first entry of a new leader waits", func() bool {
		for id, n := range v.nodes {
			if n.raft.JournalBehind() > 0 {
				leader = id
			}
		}
		return leader != ""
	})
	var follower string
	for id := range v.nodes {
		if id != leader {
			follower = id
		}
	}
	v.kill(follower)
	eventually.True(t, "the term ends", func() bool { return v.nodes[leader].raft.JournalBehind() == 0 })

	bucket.away.Store(false)
	v.start(first, follower)
	applied := v.nodes[v.leader()].raft.Applied()
	eventually.True(t, "the deposed leader applies entries", func() bool { return v.nodes[leader].raft.Applied() >= applied })
}

func TestFailedTransferDoesNotHappenLater(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.electAfter(stableLeader)
	bucket := &stalledJournal{Claims: v.store}
	v.change = func(d *Deps) { d.Store = bucket }
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	leader := v.leader()
	n := v.nodes[leader].raft
	bucket.Lock()
	resume := sync.OnceFunc(bucket.Unlock)
	defer resume()
	v.stall(leader)

	over, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if err := n.Transfer(over, ""); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "stays leader") {
		t.Errorf("a transfer without any time ends with %v", err)
	}
	resume()
	for i := range 5 {
		if _, err := n.Propose(t.Context(), createShare(fmt.Sprint("later-", i))); err != nil {
			t.Fatalf("node %s should still lead: %v", leader, err)
		}
	}
}

func createShare(name string) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: "mem://"}}}}
}
