package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/hub/hubtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestWatchJoinsBetweenTwoPlacements subscribes repeatedly while commits are placed, and reads each watch to
// the end. It must see every offset from the end that it got first.
func TestWatchJoinsBetweenTwoPlacements(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	p := b.agent("producer", controlpb.RoleProduce)
	f := b.agent("fetcher", controlpb.RoleFetch)
	id := p.topic(t, "events")
	parts := []topic.Partition{{Topic: id.ID}}
	const commits = 400
	var watchers sync.WaitGroup
	for range 8 {
		watchers.Go(func() {
			w, err := f.Watch(t.Context())
			if err != nil {
				t.Error(err)
				return
			}
			defer w.Close()
			if err := w.Add(parts); err != nil {
				t.Error(err)
				return
			}
			var r hubtest.Reader
			for r.End < commits {
				events, err := w.Recv()
				if err != nil {
					t.Error(err)
					return
				}
				for _, e := range events {
					r.Read(t, e)
				}
			}
		})
	}
	s := p.commits(t)
	for i := range uint64(commits) {
		if r := send(t, s, p.commit(i+1, parts[0], 1)); r.Outcome != segment.Answered {
			t.Fatalf("%+v", r)
		}
	}
	watchers.Wait()
}

func TestWatchReportsUnknownPartitions(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	p := b.agent("producer", controlpb.RoleProduce)
	f := b.agent("fetcher", controlpb.RoleFetch)
	known := topic.Partition{Topic: p.topic(t, "events").ID}
	absent := topic.Partition{Topic: topic.ID{9}}
	for _, c := range []struct {
		who     *agent
		p       topic.Partition
		removed bool
	}{{f, known, false}, {f, absent, true}} {
		w, err := c.who.Watch(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		if err := w.Add([]topic.Partition{c.p}); err != nil {
			t.Fatal(err)
		}
		events, err := w.Recv()
		if err != nil || len(events) != 1 || events[0].Removed != c.removed || events[0].Partition != c.p {
			t.Errorf("session %d, %s: %+v %v", c.who.grant.Session, c.p, events, err)
		}
	}
	if _, err := p.Watch(t.Context()); !errors.Is(err, client.ErrDenied) {
		t.Errorf("a producer watches: %v", err)
	}
}

// TestWatchAfterRestart: the stream ends with its node, and a new one begins with the current ends.
func TestWatchAfterRestart(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	p := b.agent("producer", controlpb.RoleProduce)
	f := b.agent("fetcher", controlpb.RoleFetch)
	part := topic.Partition{Topic: p.topic(t, "events").ID}
	send(t, p.commits(t), p.commit(1, part, 5))
	w, err := f.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b.stop()
	for err == nil {
		_, err = w.Recv()
	}
	b.start()
	if w, err = f.Watch(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := w.Add([]topic.Partition{part}); err != nil {
		t.Fatal(err)
	}
	if events, err := w.Recv(); err != nil || events[0].HighWatermark != 5 {
		t.Errorf("first event: %+v %v", events, err)
	}
	if err := w.Remove([]topic.Partition{part}); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the removal arrives", func() bool {
		return b.node.service.hub.Watched() == 0
	})
}

// TestMembershipOutlivesItsSessions: the next session opens another watch.
func TestMembershipOutlivesItsSessions(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.Raft.Limits.Heartbeat = b.config.Raft.Limits.Lease / 2 // no heartbeat notices the end first
	b.start()
	var mu sync.Mutex
	var grants, ended []uint64
	cl := b.dial()
	m := client.NewMembership(cl, client.LoginRequest{Agent: "a", Group: "g", Roles: []string{controlpb.RoleFetch}}, client.Hooks{
		Granted: func(g client.Grant) { mu.Lock(); grants = append(grants, g.Session); mu.Unlock() },
		Ended:   func(s uint64) { mu.Lock(); ended = append(ended, s); mu.Unlock() },
		Seeds:   func([]string) {},
	}, quiet())
	run := make(chan error, 1)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { run <- m.Run(ctx) }()
	first, err := m.Grant(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if again, err := m.Grant(t.Context()); err != nil || again.Session != first.Session {
		t.Fatalf("a second login beside the first: %+v %v", again, err)
	}
	// The agent itself ends its session, and the membership loop logs in again.
	if err := m.EndSession(t.Context(), first.Session); err != nil {
		t.Fatal(err)
	}
	second, err := m.Grant(t.Context())
	if err != nil || second.Session == first.Session || second.NodeID != first.NodeID {
		t.Fatalf("after the end: %+v %v", second, err)
	}
	if cl.Session() != second.Session {
		t.Errorf("calls name session %d, the live one is %d", cl.Session(), second.Session)
	}
	cancel()
	if err := <-run; err != nil {
		t.Error(err)
	}
	mu.Lock()
	defer mu.Unlock()
	if !slices.Contains(grants, second.Session) || len(ended) > 0 {
		t.Errorf("grants %v, ended %v", grants, ended)
	}
}

// TestSilentWatchEndsWithItsSession: an agent was stopped for longer than its lease. It must learn of that on
// a stream on which it sends nothing, or its partitions would never advance again.
func TestSilentWatchEndsWithItsSession(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.Raft.Limits.Heartbeat = 10 * time.Millisecond
	b.start()
	part := topic.Partition{Topic: (&agent{Client: b.dial()}).topic(t, "events").ID}
	silent := b.agent("silent", controlpb.RoleFetch)
	w, err := silent.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if err := w.Add([]topic.Partition{part}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Recv(); err != nil {
		t.Fatal(err)
	}
	s := b.node.service
	s.leases.grant(silent.grant.Session, s.now()-s.leases.length) // the last heartbeat was a lease ago
	for err == nil {
		_, err = w.Recv()
	}
	if !errors.Is(err, client.ErrSessionEnded) {
		t.Errorf("the watch ends with %v", err)
	}
	eventually.True(t, "nothing is watched", func() bool {
		return b.node.service.hub.Watched() == 0
	})
}
