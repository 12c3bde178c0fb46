package produce

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Runner runs a Writer. One goroutine passes it inputs and carries out its effects. Uploads, streams and calls run in
// their own goroutines, and their results come back as inputs.
type Runner struct {
	cfg     Config
	deps    Deps
	log     *slog.Logger
	rateLog *wire.RateLog // for messages that repeat during an outage
	m       *metrics
	start   time.Time
	wake    chan struct{} // holds a value when there is input for the writer

	mu      sync.Mutex
	batches []*Batch             // batches for Writer.Append, in the order in which they were submitted
	events  []func(*Writer, Now) // the writer's inputs other than batches, in order
	pending memoryBudget         // the memory of batches that are submitted and not released yet
	freed   chan struct{}        // closed when memory becomes free; nil while nobody waits
	stopped bool

	// Only the goroutine of Run uses the fields below.
	w        *Writer
	ctx      context.Context
	uploads  map[segment.Nonce]context.CancelFunc
	streams  map[uint64]*stream
	link     *openLink // the connection to the target; nil unless batches can be relayed
	released []claim   // memory that the writer has released, and that still counts as used until freeReleased runs
	draining []chan struct{}

	tasks       sync.WaitGroup
	ciphertexts ciphertexts
}

// NewRunner returns a runner; Run starts it.
func NewRunner(cfg Config, deps Deps) (*Runner, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configure produce: %w", err)
	}
	if deps.Log == nil {
		deps.Log = slog.New(slog.DiscardHandler)
	}
	if deps.Wall == nil {
		deps.Wall = time.Now
	}
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, fmt.Errorf("register produce metrics: %w", err)
	}
	return &Runner{
		cfg: cfg, deps: deps, log: deps.Log, m: m,
		rateLog: wire.NewRateLog(deps.Log, 10*time.Second),
		start:   time.Now(),
		wake:    make(chan struct{}, 1),
		pending: memoryBudget{limit: cfg.Memory, shares: map[string]int64{}},
		w:       NewWriter(cfg, randomNonce),
		uploads: make(map[segment.Nonce]context.CancelFunc),
		streams: make(map[uint64]*stream),
	}, nil
}

func randomNonce() (n segment.Nonce) {
	rand.Read(n[:]) // never fails: crypto/rand would end the process
	return n
}

// Run works until ctx ends, and then disconnects every client that is still waiting. Call it once.
func (r *Runner) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	r.ctx = ctx
	defer r.stop(cancel)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	r.w.Start(r.now())
	var in inputs
	var effects []Effect
	for {
		effects = r.w.Effects(effects[:0])
		r.carryOut(effects)
		clear(effects)
		at, ticking := r.w.Wake()
		if ticking {
			timer.Reset(max(0, at-time.Since(r.start)))
		} else {
			timer.Stop()
		}
		select {
		case <-r.wake:
		case <-timer.C:
		case <-ctx.Done():
			return nil
		}
		now := r.now()
		r.take(&in)
		in.feed(r.w, now)
		if ticking && now.At >= at {
			r.w.Tick(now)
		}
	}
}

// inputs holds everything that arrived since the last call of take.
type inputs struct {
	batches []*Batch
	events  []func(*Writer, Now)
}

func (r *Runner) take(in *inputs) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in.batches, r.batches = r.batches, in.batches[:0]
	in.events, r.events = r.events, in.events[:0]
}

func (in *inputs) feed(w *Writer, now Now) {
	if len(in.batches) > 0 {
		w.Append(now, in.batches...)
	}
	for _, f := range in.events {
		f(w, now)
	}
	clear(in.batches)
	clear(in.events)
}

func (r *Runner) now() Now {
	return Now{At: time.Since(r.start), Unix: r.deps.Wall().UnixMilli()}
}

// post passes an input to the writer.
func (r *Runner) post(f func(*Writer, Now)) {
	r.mu.Lock()
	r.events = append(r.events, f)
	r.mu.Unlock()
	r.signal()
}

func (r *Runner) signal() { sched.Signal(r.wake) }

var (
	errStopped = errors.New("the agent is stopping")
	errFull    = errors.New("the agent's memory is full of batches that cannot be stored")
)

// submit passes batches to the writer, in the order of the calls. If memory is full, it waits for at most timeout. The client's socket is
// not read meanwhile.
func (r *Runner) submit(ctx context.Context, timeout time.Duration, batches []*Batch) error {
	var few [2]claim
	claims := few[:0]
	for _, b := range batches {
		claims = addClaim(claims, b)
	}
	r.mu.Lock()
	if !r.stopped && !r.pending.fits(claims) {
		began := time.Now()
		if err := r.await(ctx, timeout, claims); err != nil {
			return err
		}
		waited := time.Since(began) // the same for all batches, so that the batches of a mirror's row time out together
		for _, b := range batches {
			b.Waited += waited
		}
	}
	defer r.mu.Unlock()
	return r.enqueue(claims, batches...)
}

// submitAtOnce is like submit, but fails at once if memory is full.
func (r *Runner) submitAtOnce(b *Batch) error {
	claims := addClaim(nil, b)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.pending.fits(claims) {
		return errFull
	}
	return r.enqueue(claims, b)
}

// enqueue passes batches to the writer. The caller holds mu.
func (r *Runner) enqueue(claims []claim, batches ...*Batch) error {
	if r.stopped {
		return errStopped
	}
	r.pending.reserve(claims)
	r.m.pendingBytes.Set(float64(r.pending.held))
	r.batches = append(r.batches, batches...)
	r.signal()
	return nil
}

// await waits until the memory has room for claims. The caller holds mu. await unlocks mu if and only if it returns an error.
func (r *Runner) await(ctx context.Context, timeout time.Duration, claims []claim) error {
	began := time.Now()
	defer func() { r.m.blocked.Observe(time.Since(began).Seconds()) }()
	timer := time.NewTimer(r.cfg.timeout(timeout))
	defer timer.Stop()
	for !r.stopped && !r.pending.fits(claims) {
		if r.freed == nil {
			r.freed = make(chan struct{})
		}
		freed := r.freed
		r.mu.Unlock()
		select {
		case <-freed:
		case <-timer.C:
			return errFull
		case <-ctx.Done():
			return ctx.Err()
		}
		r.mu.Lock()
	}
	return nil
}

// freeReleased frees the memory of released batches.
func (r *Runner) freeReleased() {
	if len(r.released) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending.release(r.released)
	r.m.pendingBytes.Set(float64(r.pending.held))
	r.released = r.released[:0]
	r.wakeWaiters()
}

func (r *Runner) wakeWaiters() {
	if r.freed != nil {
		close(r.freed)
		r.freed = nil
	}
}

// SessionEnded records that a heartbeat response reported the session as ended.
func (r *Runner) SessionEnded(session uint64) {
	r.post(func(w *Writer, now Now) { w.SessionEnded(now, session) })
}

// Drain flushes all batches, and returns when they are answered or ctx ends.
func (r *Runner) Drain(ctx context.Context) error {
	ready := make(chan struct{})
	r.post(func(w *Writer, now Now) {
		r.draining = append(r.draining, ready)
		w.Drain(now)
	})
	select {
	case <-ready:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("drain produce: %w", context.Cause(ctx))
	}
}

// stop disconnects the clients that are still waiting, stops all goroutines and frees all memory.
func (r *Runner) stop(cancel context.CancelFunc) {
	cancel()
	r.mu.Lock()
	r.stopped = true
	r.wakeWaiters()
	r.mu.Unlock()
	var in inputs
	r.take(&in)
	in.feed(r.w, r.now())
	r.w.Abort(r.now())
	r.carryOut(r.w.Effects(nil))
	r.tasks.Wait()
	r.take(&in) // take the results of the last uploads, so that the bytes of their batches are freed
	in.feed(r.w, r.now())
	r.carryOut(r.w.Effects(nil))
}
