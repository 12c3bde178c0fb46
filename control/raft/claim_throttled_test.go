package raft

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

// limited is a bucket that carries out one write of a key in an interval and refuses the others, as Google does. A write that is refused
// because of its condition counts too.
type limited struct {
	*memstore.Store
	interval time.Duration

	mu      sync.Mutex
	written map[string]time.Time
	refused int
}

func (l *limited) WriteInterval() time.Duration { return l.interval }

func (l *limited) PutNew(ctx context.Context, key string, body [][]byte, sum uint32) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); now.Sub(l.written[key]) < l.interval {
		l.refused++
		return &objstore.Error{Op: "put", Name: key, Class: objstore.ErrThrottled}
	}
	err := l.Store.PutNew(ctx, key, body, sum)
	l.written[key] = time.Now()
	return err
}

// TestStoreThatLimitsWrites: a node founds a cluster, leads, takes snapshots, starts again and is restored at a bucket that refuses to
// write a key twice in a short time.
func TestStoreThatLimitsWrites(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	store := &limited{Store: b.store, interval: 20 * time.Millisecond, written: map[string]time.Time{}}
	b.deps.Store = store
	n := b.lead()
	b.propose(n, createShare("a"))
	before := len(turnsOf(t, b.store))
	if err := n.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if taken := len(turnsOf(t, b.store)) - before; taken != 1 {
		t.Errorf("a snapshot takes %d turns", taken)
	}
	b.close(n)
	n = b.lead()
	b.propose(n, createShare("b"))
	b.close(n)
	r, err := Restore(t.Context(), RestoreOptions{
		Dir: t.TempDir(), NodeID: "1", Cluster: "main", Store: store, Bucket: "gs://bucket", Pause: time.Millisecond, Logger: b.deps.Logger,
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Save(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.config.Dir = r.options.Dir
	if n = b.lead(); strings.Join(shares(n), " ") != "a b" {
		t.Errorf("restored %v", shares(n))
	}
	if store.refused == 0 {
		t.Error("the bucket has refused nothing")
	}
}
