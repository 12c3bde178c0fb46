package wire

import (
	"container/list"
	"context"
	"sync"
	"sync/atomic"
)

// class of a request, by the most that it is charged. Each class has its own memory. So a few clients that send large
// requests, or announce them and never send them, don't block the small requests of all others.
type class int

const (
	small  class = iota // heartbeats, commits, most fetches, Produce requests with a few batches
	medium              // Produce requests as large as clients send by default
	giant               // all larger requests
	classes
)

const (
	smallCharge  = 256 << 10
	mediumCharge = 4 << 20
)

func classOf(charge int64) class {
	switch {
	case charge <= smallCharge:
		return small
	case charge <= mediumCharge:
		return medium
	}
	return giant
}

// budget is the memory for the requests of all connections together.
type budget struct {
	pools [classes]*pool
	size  int64
	used  atomic.Int64
}

// newBudget divides size among the classes. The largest class gets half, or up to three quarters if the largest frame
// needs more than half. Small requests get a quarter of the rest.
func newBudget(size, largest int64) *budget {
	b := &budget{size: size}
	giants := max(size/2, min(size-size/4, largest))
	smalls := (size - giants) / 4
	for c, n := range [classes]int64{small: smalls, medium: size - giants - smalls, giant: giants} {
		b.pools[c] = &pool{size: max(n, 1)}
	}
	return b
}

// acquire waits until n bytes are free in the request's class. A request larger than the memory of its class takes all
// of it, so it is the only one of its class meanwhile.
func (b *budget) acquire(ctx context.Context, n int64, proven bool) (*charge, error) {
	p := b.pools[classOf(n)]
	n = min(n, p.size)
	if err := p.acquire(ctx, n, proven); err != nil {
		return nil, err
	}
	b.used.Add(n)
	c := &charge{budget: b, pool: p}
	c.bytes.Store(n)
	c.holds.Store(1)
	return c, nil
}

// pool is the memory of one class. Requests wait for it in two queues. One is for connections that have sent a whole
// request of the class before. The other is for new connections, and gets every fourth grant. A client that claims
// memory and doesn't use it loses its connection, and with it its place in the first queue.
type pool struct {
	size int64

	mu      sync.Mutex
	used    int64
	waiting [2]list.List // of *waiter: proven connections, new ones
	turn    int
}

type waiter struct {
	bytes   int64
	granted chan struct{}
}

// newcomersTurn: means that every nth grant goes to a new connection.
const newcomersTurn = 4

func (p *pool) acquire(ctx context.Context, n int64, proven bool) error {
	p.mu.Lock()
	if p.idle() && p.used+n <= p.size {
		p.used += n
		p.mu.Unlock()
		return nil
	}
	line := &p.waiting[1]
	if proven {
		line = &p.waiting[0]
	}
	w := &waiter{bytes: n, granted: make(chan struct{})}
	e := line.PushBack(w)
	p.mu.Unlock()
	select {
	case <-w.granted:
		return nil
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-w.granted: // granted at the same moment
		p.used -= n
	default:
		line.Remove(e)
	}
	p.grant() // the requests behind it may fit
	return ctx.Err()
}

// contended reports whether requests wait for memory.
func (p *pool) contended() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.idle()
}

func (p *pool) halfFree() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.used <= p.size/2
}

func (p *pool) idle() bool { return p.waiting[0].Len()+p.waiting[1].Len() == 0 }

func (p *pool) release(n int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used -= n
	p.grant()
}

// grant gives memory to waiting requests, until the next one doesn't fit. The caller holds mu.
func (p *pool) grant() {
	for !p.idle() {
		line := &p.waiting[0]
		if line.Len() == 0 || (p.waiting[1].Len() > 0 && p.turn%newcomersTurn == newcomersTurn-1) {
			line = &p.waiting[1]
		}
		w := line.Front().Value.(*waiter)
		if p.used+w.bytes > p.size {
			return
		}
		p.used += w.bytes
		p.turn++
		line.Remove(line.Front())
		close(w.granted)
	}
}

// charge is the part of the budget that one request takes until its last hold is released.
type charge struct {
	budget *budget
	pool   *pool
	bytes  atomic.Int64 // only shrinks
	holds  atomic.Int32

	frames *framePool   // gets frame back after the last hold
	frame  *frameMemory // nil: no frame to return
}

// own makes the charge the owner of the request's frame. Only the reader may know the charge at that time.
func (c *charge) own(f *frameMemory, from *framePool) { c.frame, c.frames = f, from }

// shrink reduces the charge to n bytes.
func (c *charge) shrink(n int64) {
	if was := c.bytes.Load(); n < was && c.bytes.CompareAndSwap(was, n) {
		c.budget.used.Add(n - was)
		c.pool.release(was - n)
	}
}

func (c *charge) hold() { c.holds.Add(1) }

func (c *charge) release() {
	if c.holds.Add(-1) > 0 {
		return
	}
	if c.frame != nil {
		c.frames.put(c.frame)
		c.frame = nil
	}
	c.shrink(0)
}
