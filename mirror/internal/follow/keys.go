package follow

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment/stored"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A filter judges deletes by the keys that its mirror has. A cursor gets them at the first such delete, so other mirrors need neither
// memory nor reads for them. From then on, each pass begins by reading what the mirror has got without this cursor.

const (
	// replaysOfOwner and replaysAtOnce bound the partitions whose keys are being read.
	replaysOfOwner, replaysAtOnce = 2, 8
	// maxKeyPause caps the pause before the next try for keys that are lacking. Each try interrupts the copying.
	maxKeyPause = time.Minute
)

// keyMemory divides the memory for keys. Half of it goes in equal parts to the owners of filters, and half to whoever comes first.
type keyMemory struct {
	mu     sync.Mutex
	total  int64
	owners int64
	held   map[string]int64 // by owner
}

func (m *keyMemory) setOwners(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.owners = int64(n)
}

// reserve takes bytes for an owner if they are free. A negative number frees them.
func (m *keyMemory) reserve(owner string, bytes int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held[owner] += bytes
	part, all, beyond := m.total/2/max(m.owners, 1), int64(0), int64(0)
	for _, held := range m.held {
		all, beyond = all+held, beyond+max(held-part, 0)
	}
	fits := bytes <= 0 || (all <= m.total && (m.held[owner] <= part || beyond <= m.total/2))
	if !fits {
		m.held[owner] -= bytes
	}
	if m.held[owner] == 0 {
		delete(m.held, owner)
	}
	return fits
}

// needKeys ends a cursor's pass as soon as its rows are placed. The next pass reads the keys.
func (f *Follower) needKeys(c *cursor) {
	if c.keys == nil {
		var random [16]byte
		rand.Read(random[:])
		owner := c.mirror.owner
		c.keys = rows.NewKeys(random, func(bytes int64) bool { return f.keyMemory.reserve(owner, bytes) })
	}
	c.pass.ending = true
	if o := c.mirror.outbox; o.waiting[c] {
		o.due = time.Now()
		o.wake.ring()
	}
	f.deps.Hurry()
}

// tendKeys ends the passes that have waited for their rows, and tries again for keys that are lacking.
func (f *Follower) tendKeys(c *cursor) {
	p := c.pass
	if p == nil || c.keys == nil || p.replaying != nil || p.adding {
		return
	}
	if !p.ending && c.keys.Lack() != 0 && time.Now().After(c.replay.retry) {
		f.needKeys(c)
	}
	if p.ending && c.flying == 0 && !c.mirror.outbox.waiting[c] {
		f.drop(c)
		f.deps.Hurry()
	}
}

// replayKeys lets a new pass wait until its cursor's keys have reached the position. b is nil if the leader is too old to help with that.
func (f *Follower) replayKeys(ctx context.Context, c *cursor, b *mirrorpb.Bounds) {
	p, m := c.pass, c.mirror
	r := c.keys.Replay(p.from, b)
	switch {
	case b == nil:
		r.Finish(mirrorpb.KeyLack_KEY_LACK_BUCKET)
		c.replay.retry = time.Now().Add(maxKeyPause)
		return
	case r.From >= r.End:
		r.Finish(0)
		return
	}
	ctx, p.replaying = context.WithCancel(fair.With(ctx, m.owner))
	checker, at, cancel := f.checkerOf(m.owner), topic.Partition{Topic: m.id, Index: c.index}, p.replaying
	f.running.Go(func() {
		defer cancel()
		err := f.readKeys(ctx, at, r, checker)
		f.mu.Lock()
		defer f.mu.Unlock()
		if c.pass == p {
			f.keysRead(c, r, err)
		}
	})
}

func (f *Follower) readKeys(ctx context.Context, at topic.Partition, r *rows.Replay, checker *record.Checker) error {
	leave, err := f.replayGate.Enter(ctx, 1)
	if err != nil {
		return err
	}
	defer leave()
	if err := f.replays.Acquire(ctx, 1); err != nil {
		return err
	}
	defer f.replays.Release(1)
	return f.deps.Stored(ctx, at, r.From, r.End, func(b record.Batch, base int64) error { return r.Add(b, base, checker) })
}

// keysRead lets a pass begin. After a failure that may pass by itself, the cursor starts again instead, because going on could lose a delete.
func (f *Follower) keysRead(c *cursor, r *rows.Replay, err error) {
	c.pass.replaying = nil
	lack := lackOf(err)
	if err == nil {
		c.replay, c.reading = trouble{}, trouble{}
	} else {
		c.replay.fail(fmt.Errorf("read the keys of partition %d from the mirror: %w", c.index, err), maxKeyPause)
	}
	if err != nil && (lack == 0 || c.replay.lasting() == nil) {
		c.writing.retry = time.Now().Add(min(time.Until(c.replay.retry), maxCostlyPause)) // delays the next pass
		f.drop(c)
		return
	}
	r.Finish(lack)
	f.wakeLanes()
}

// lackOf returns the reason for an error that only a person can end, or 0.
func lackOf(err error) mirrorpb.KeyLack {
	switch {
	case errors.Is(err, rows.ErrKeyMemory):
		return mirrorpb.KeyLack_KEY_LACK_MEMORY
	case errors.Is(err, stored.ErrPlain):
		return mirrorpb.KeyLack_KEY_LACK_PLAIN
	case errors.Is(err, objstore.ErrDenied):
		return mirrorpb.KeyLack_KEY_LACK_BUCKET
	}
	return 0
}

// keyFault returns why a cursor stands still for its keys, or nil.
func (c *cursor) keyFault() error {
	if lackOf(c.replay.err) != 0 {
		return nil
	}
	return c.replay.lasting()
}

// keyLack says why some cursor of a mirror lacks keys.
func (m *mirror) keyLack() (lack mirrorpb.KeyLack) {
	for _, c := range m.cursors {
		if c.keys != nil {
			lack = max(lack, c.keys.Lack())
		}
	}
	return lack
}

// checkerOf returns the checker of an owner's batches.
func (f *Follower) checkerOf(owner string) *record.Checker {
	f.checkers[owner] = cmp.Or(f.checkers[owner], f.checker.Fork(cap(f.slots[history])+replaysOfOwner))
	return f.checkers[owner]
}

// remove ends a cursor for good.
func (f *Follower) remove(c *cursor) {
	if f.drop(c); c.keys != nil {
		c.keys.Free()
	}
	delete(c.mirror.cursors, c.index)
}
