package server

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/raft"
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
