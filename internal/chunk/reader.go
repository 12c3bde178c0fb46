package chunk

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/objstore/hedge"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ErrNoMemory means that callers are using all memory for chunks.
var ErrNoMemory = errors.New("no memory for more chunks now")

// errClosed means that the agent is stopping.
var errClosed = errors.New("reader is closed")

// Getter reads ranges of the objects of one share. Errors wrap those of package objstore.
type Getter interface {
	GetRange(ctx context.Context, key string, position, length int64) ([]byte, error)
}

// Owners reports which agent of the same group and zone caches a chunk.
type Owners interface {
	Owner(chunk string) (addr string, self bool)
}

// Leaders reports which agent of the same group and zone clients ask for a partition. An Owners that also implements it gives
// that agent the compacted history of the partition, so that reading it seldom needs another agent.
type Leaders interface {
	LeaderOf(p topic.Partition) (addr string, self bool)
}

// Deps are the dependencies of a Reader.
type Deps struct {
	// Cluster is the first part of every key.
	Cluster string
	// Stores opens the bucket of a share.
	Stores func(share string) (Getter, error)
	// Owners finds the owner of a chunk; nil: the reader never asks another agent.
	Owners Owners
	// Peers sends requests to other agents; nil: over TCP.
	Peers PeerTransport
	// PeerTLS protects the connections between agents, both ways; nil: plain TCP.
	PeerTLS *tls.Config
	// PeerCheck checks, at each use of an open connection, that the other end still belongs to the group; nil: no check.
	PeerCheck func(tls.ConnectionState) error
	// Poison overwrites each buffer when its last user releases it, so that tests detect any later use.
	Poison bool
	Sched  sched.Sched
	Log    *slog.Logger
	// MetricPrefix is the prefix of the metric names.
	MetricPrefix string
}

// Class is the kind of a read. Each class has its own memory.
type Class uint8

const (
	// Tail reads are those of new records. All consumers make them at about the same time.
	Tail Class = iota
	// Cold reads are those of history. Few consumers want the same bytes.
	Cold
	classes = 2
)

func (c Class) String() string {
	if c == Tail {
		return "tail"
	}
	return "cold"
}

// Read is one location that a caller wants to read. The caller sets the exported fields. After Acquire, it
// holds an entry of the cache or has failed.
type Read struct {
	Location segment.Location
	Class    Class

	forPeer bool // only the range of Location is known, neither its offsets nor its records
	ahead   bool // no consumer has asked for it yet
	entry   *entry
	err     error
	retried bool // read again because the first bytes were corrupt
}

// Reader returns the bytes of locations: from the cache, from the chunk's owner, or from the
// bucket. One load reads a chunk for all callers that want it, and continues if the caller that started it leaves.
//
// A caller waits for memory only while it holds none, so two callers never wait for each other. If there is memory
// for only some of its reads, the others fail with ErrNoMemory.
type Reader struct {
	cfg     *Config
	cluster string
	stores  func(share string) (Getter, error)
	owners  Owners
	peers   *peerClient
	log     *slog.Logger
	metrics *metrics
	sched   sched.Sched
	ctx     context.Context // ends loads
	cancel  context.CancelFunc
	loads   sync.WaitGroup         // everything that the reader runs in the background
	slots   [classes]chan struct{} // a token for each GET that may start now
	blocked atomic.Int64           // callers that wait for memory

	tls       *tls.Config // for PeerServer
	peerCheck func(tls.ConnectionState) error

	mu        sync.Mutex
	cache     *cache
	freed     chan struct{} // closed and replaced when memory may have become free
	wantFreed bool          // a caller waits for freed
	closed    bool          // no load may start
	demand    *demand
	aheads    aheads
	marks     *markCache
	hedges    *hedge.Hedger
	queues    map[string]*queue // by share
}

// hedgeSizes divide GETs into classes of similar duration.
var hedgeSizes = [...]int64{256 << 10, 1 << 20, 4 << 20, 16 << 20}

// New returns a Reader.
func New(cfg Config, d Deps) (*Reader, error) {
	if faults := cfg.Faults(); len(faults) > 0 {
		return nil, errors.Join(faults...)
	}
	demand, err := newDemand(&cfg)
	if err != nil {
		return nil, fmt.Errorf("make lists of read chunks: %w", err)
	}
	marks, err := newMarkCache()
	if err != nil {
		return nil, fmt.Errorf("make cache of marks: %w", err)
	}
	r := &Reader{marks: marks, cfg: &cfg, cluster: d.Cluster, stores: d.Stores, owners: d.Owners, log: d.Log, sched: d.Sched,
		tls: d.PeerTLS, peerCheck: d.PeerCheck, peers: newPeerClient(&cfg, &d), cache: newCache(&cfg), freed: make(chan struct{}),
		demand: demand, queues: map[string]*queue{},
		hedges: hedge.New(hedge.Config{Sizes: hedgeSizes[:], Window: 64, Refresh: 1, Budget: float64(cfg.HedgeBudget) / 100})}
	if r.aheads, err = newAheads(r.cache); err != nil {
		return nil, fmt.Errorf("make list of what is read ahead: %w", err)
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.metrics = newMetrics(d.MetricPrefix, r.memory)
	r.slots[Tail], r.slots[Cold] = sched.Tokens(cfg.Tail.Reads), sched.Tokens(cfg.Cold.Reads)
	if d.Poison {
		r.cache.buffers.poison()
	}
	return r, nil
}

// Collectors returns the metrics of the reader, to be registered.
func (r *Reader) Collectors() []prometheus.Collector { return r.metrics.collectors }

// Acquire finds or starts loading the bytes of every read. It waits for memory if there is none for any of them. The
// caller must call Release, even if the reads fail.
func (r *Reader) Acquire(ctx context.Context, reads []*Read) { r.acquire(ctx, reads, true, true) }

// TryAcquire is like Acquire, but never waits. It is for callers that hold other reads.
func (r *Reader) TryAcquire(ctx context.Context, reads []*Read) { r.acquire(ctx, reads, true, false) }

// acquire gives every read an entry or an error. If askOwners is false, all missing bytes come from the bucket.
func (r *Reader) acquire(ctx context.Context, reads []*Read, askOwners, wait bool) {
	for {
		r.lookUp(reads)
		loads := r.plan(reads, askOwners)
		if len(loads) == 0 {
			return
		}
		full, freed := r.reserve(reads, loads)
		for _, l := range loads {
			if len(l.entries) > 0 {
				r.sched.Go(func() {
					defer r.loads.Done()
					r.run(l)
				})
			}
		}
		if !full {
			return
		}
		if !wait {
			fail(reads, ErrNoMemory)
			return
		}
		r.metrics.memoryWaits.Inc()
		r.blocked.Add(1)
		came := r.sched.Wait(ctx, sched.Never, freed)
		r.blocked.Add(-1)
		if came != 0 {
			fail(reads, ErrNoMemory)
			return
		}
	}
}

// Blocked reports whether callers wait for memory, which others should then release soon.
func (r *Reader) Blocked() bool { return r.blocked.Load() > 0 }

// fail ends the reads that have neither an entry nor an error.
func fail(reads []*Read, err error) {
	for _, read := range reads {
		if read.entry == nil && read.err == nil {
			read.err = err
		}
	}
}

// Await returns the verified bytes of an acquired read, which the caller may use until Release. If they are corrupt, it
// reads them once more, from the bucket. A faulty peer never causes a read to fail. A location without records has no bytes.
func (r *Reader) Await(ctx context.Context, read *Read) ([]byte, error) {
	suspect := "" // the peer whose bytes were corrupt
	for read.err == nil {
		if r.sched.Wait(ctx, sched.Never, read.entry.filled) != 0 {
			return nil, ctx.Err()
		}
		data, err := r.verified(read)
		switch e := read.entry; {
		case err == nil:
			if suspect != "" && e.peer == "" { // only now is it certain that the object is not to blame
				r.peers.avoid(suspect, max(faultyPeerPause, r.cfg.PeerCooldown))
			}
			return data, nil
		case errors.Is(err, segment.ErrNoKey):
			return nil, err
		case e.err == nil && read.forPeer && read.Location.Encryption.Encrypted(): // a wrong key would look like damage
			return nil, fmt.Errorf("%w: the peer's key gives no intact batches", segment.ErrNoKey)
		case e.err != nil && (read.forPeer || e.whole == int64(read.Location.Size)):
			return nil, err
		case e.err != nil: // a peer has asked for the object with a wrong size
			r.Release(read)
		default:
			r.discard(read, err)
			if read.retried && e.peer == "" {
				return nil, err
			}
			read.retried, suspect = true, e.peer
		}
		r.acquire(ctx, []*Read{read}, false, false)
	}
	if errors.Is(read.err, errNoBytes) {
		return nil, nil
	}
	return nil, read.err
}

// verified returns the bytes of a read whose entry is filled. It checks each location once per entry.
func (r *Reader) verified(read *Read) ([]byte, error) {
	e := read.entry
	if e.err != nil {
		return nil, e.err
	}
	s := spanOf(&read.Location)
	data := e.data[s.from-e.from : s.to-e.from : s.to-e.from]
	key := read.checked()
	r.mu.Lock()
	sound := e.sound[key]
	r.mu.Unlock()
	if sound {
		return data, nil
	}
	if err := e.buffer.open(read, data); err != nil {
		return nil, err
	}
	r.mu.Lock()
	if e.sound == nil {
		e.sound = map[checked]bool{}
	}
	e.sound[key] = true
	r.mu.Unlock()
	return data, nil
}

func (read *Read) checked() checked {
	l := &read.Location
	return checked{span: spanOf(l), base: l.Base, records: l.Records, empty: l.Empty, key: l.Encryption}
}

// verify checks the bytes of the location.
func (read *Read) verify(data []byte) error {
	if read.forPeer {
		return verifyBatches(data)
	}
	return segment.VerifyRange(data, &read.Location)
}

// verifyBatches checks that b is whole batches with correct checksums.
func verifyBatches(b []byte) error {
	for len(b) > 0 {
		batch, rest, err := record.Split(b)
		if err == nil {
			err = record.CheckCRC(batch)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", segment.ErrFormat, err)
		}
		b = rest
	}
	return nil
}

// discard removes a corrupt entry from the cache.
func (r *Reader) discard(read *Read, err error) {
	from := cmp.Or(read.entry.peer, "bucket")
	l := &read.Location
	r.metrics.corrupt.Inc()
	r.log.Error("chunk is corrupt", "key", segment.Key(r.cluster, l.Object), "position", l.Position,
		"length", l.Length, "partition", l.Partition.String(), "offset", int64(l.Base), "from", from, "error", err)
	r.mu.Lock()
	r.cache.remove(read.entry)
	r.mu.Unlock()
	r.Release(read)
}

// Release ends the use of the reads' bytes. Releasing a read again does nothing.
func (r *Reader) Release(reads ...*Read) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, read := range reads {
		if read.entry != nil {
			r.cache.release(read.entry)
			read.entry = nil
		}
	}
	r.wakeBlocked()
}

// wakeBlocked wakes the callers that wait for memory. The caller holds mu.
func (r *Reader) wakeBlocked() {
	if !r.wantFreed {
		return
	}
	r.wantFreed = false
	close(r.freed)
	r.freed = make(chan struct{})
}

// ReadAhead starts loading locations that a reader of history will want next, while there is free memory.
func (r *Reader) ReadAhead(locations []segment.Location) {
	reads := make([]*Read, len(locations))
	for i := range locations {
		reads[i] = &Read{Location: locations[i], Class: Cold, ahead: true}
	}
	r.acquire(r.ctx, reads, true, false)
}

// HistoryMemory is how many bytes the cache can currently use for history.
func (r *Reader) HistoryMemory() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.cache.accounts[Cold].unusedLimit + r.cache.borrowed(Cold)
}

// memory returns the bytes of all entries of a class.
func (r *Reader) memory(c Class) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.cache.accounts[c].used
}

// Close cancels all loads and waits for them.
func (r *Reader) Close() {
	r.cancel()
	r.mu.Lock()
	r.closed = true
	r.wakeBlocked()
	r.mu.Unlock()
	r.loads.Wait()
	r.peers.close()
}
