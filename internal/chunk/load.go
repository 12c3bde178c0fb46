package chunk

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// load fills entries of one chunk, from a peer or from the bucket.
type load struct {
	object  segment.Object
	size    int64 // of the object
	key     string
	chunk   span
	class   Class
	peer    string // the owner to ask; empty: the bucket
	reads   []*Read
	entries []*entry
	wanted  chan struct{} // of a read ahead: closed when a consumer asks for one of the entries
}

var (
	// errPresent ends a read ahead whose bytes are in the cache or being read.
	errPresent = errors.New("read already")
	// errNoBytes ends the read of a location without records. Await returns no bytes for it, and no error.
	errNoBytes = errors.New("location has no bytes")
)

// lookUp gives reads the entries that contain their bytes.
func (r *Reader) lookUp(reads []*Read) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var hits [classes][]*segment.Location
	var present []*segment.Location // of reads ahead
	now := r.sched.Now()
	for _, read := range reads {
		l := &read.Location
		switch {
		case read.entry != nil || read.err != nil:
		case l.Length == 0 && l.Records == 0:
			read.err = errNoBytes
		case !insideObject(l):
			read.err = fmt.Errorf("%w: location %d+%d in an object of %d bytes", segment.ErrFormat, l.Position, l.Length, l.Size)
		case l.Encryption.Check() != nil:
			read.err = fmt.Errorf("read %s at %d: %w", l.Partition, l.Base, segment.ErrNoKey)
		case read.ahead:
			if r.aheads.renew(now, read) {
				read.err = errPresent
				present = append(present, l)
			}
		default:
			if read.entry = r.cache.find(l.Object, spanOf(l), read.Class); read.entry != nil {
				hits[read.Class] = append(hits[read.Class], l)
				r.aheads.wanted.Remove(read.entry)
			}
		}
	}
	r.aheads.expire(now)
	for c := range Class(classes) {
		if len(hits[c]) > 0 {
			r.metrics.hits.WithLabelValues(c.String()).Add(float64(len(hits[c])))
		}
		if c == Cold { // parts would be read now, so they must count now. Otherwise whole chunks seem dearer as soon as they are chosen
			hits[c] = append(hits[c], present...)
		}
		for _, w := range r.byChunk(hits[c]) {
			r.demand.hit(c, w.name, w.spans)
		}
	}
}

// plan groups the reads without an entry by chunk, and finds each chunk's owner.
func (r *Reader) plan(reads []*Read, askOwners bool) []*load {
	type chunkKey struct {
		object segment.Object
		from   int64
		class  Class
		peer   string
	}
	var loads []*load
	byChunk := map[chunkKey]*load{}
	for _, read := range reads {
		if read.entry != nil || read.err != nil {
			continue
		}
		object := read.Location.Object
		chunk := chunkOf(r.cfg, &read.Location)
		k := chunkKey{object: object, from: chunk.from, class: read.Class}
		if object.ID.Compacted() {
			k.from = 0 // neighbours share a request
			if askOwners {
				k.peer = r.leader(read.Location.Partition)
			}
		}
		l := byChunk[k]
		if l == nil {
			l = &load{object: object, size: int64(read.Location.Size), key: segment.Key(r.cluster, object), class: read.Class, chunk: chunk, peer: k.peer}
			if askOwners && !object.ID.Compacted() {
				l.peer = r.owner(l)
			}
			byChunk[k] = l
			loads = append(loads, l)
		}
		l.chunk.to = max(l.chunk.to, chunk.to)
		l.reads = append(l.reads, read)
	}
	return loads
}

// owner returns the address of the agent to ask for a chunk, or "" if this agent must read the bucket.
func (r *Reader) owner(l *load) string {
	if r.owners == nil {
		return ""
	}
	return r.usable(r.owners.Owner(l.ownerKey()))
}

// ownerKey is the name by which Owners knows the chunk. That of a whole object leads to the leader of one of its partitions.
func (l *load) ownerKey() string {
	if l.chunk.size() == l.size {
		a := l.object.Nonce.Affinity()
		return string(a[:])
	}
	return chunkID(l.key, l.chunk)
}

// leader returns the same for the compacted history of a partition.
func (r *Reader) leader(p topic.Partition) string {
	leaders, ok := r.owners.(Leaders)
	if !ok {
		return ""
	}
	return r.usable(leaders.LeaderOf(p))
}

func (r *Reader) usable(addr string, self bool) string {
	if self || addr == "" || !r.peers.usable(addr) {
		return ""
	}
	return addr
}

// reserve adds the missing entries to the cache, in order, until memory runs out. Then reads that already have an entry
// give it up for earlier ones: otherwise a caller whose later bytes are in the cache could never read the first ones.
// It reports full if none of the reads got an entry; freed is then closed when memory may be free.
func (r *Reader) reserve(reads []*Read, loads []*load) (full bool, freed <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		fail(reads, errClosed)
		return false, nil
	}
	enough := true
	for _, l := range loads {
		var spans []keyedSpan
		window := r.window(l.object.Share)
		if enough {
			spans = r.spans(l)
		}
		var onWanted func()
		if l.reads[0].ahead {
			l.wanted = make(chan struct{})
			onWanted = sync.OnceFunc(func() { close(l.wanted) })
		}
		for _, s := range spans {
			if !enough || r.cache.contains(l.object, s.span) || (l.reads[0].ahead && !window.open()) {
				continue
			}
			e := r.cache.add(l.object, s.span, l.class, l.peer, l.reads[0].ahead)
			for e == nil && r.giveUpLast(reads, l.reads[0]) {
				e = r.cache.add(l.object, s.span, l.class, l.peer, false)
			}
			if e == nil {
				enough = false
				continue
			}
			e.whole, e.key, e.onWanted = l.size, s.key, onWanted
			if e.class == Cold {
				window.loading += e.size()
			}
			r.aheads.note(r.sched.Now(), e)
			l.entries = append(l.entries, e)
			r.metrics.misses.WithLabelValues(l.class.String()).Inc()
		}
		if len(l.entries) > 0 {
			r.loads.Add(1)
		}
		for _, read := range l.reads {
			if read.ahead {
				read.err = errPresent
			} else {
				read.entry = r.cache.find(l.object, spanOf(&read.Location), read.Class)
			}
		}
	}
	missing, holds := false, false
	for _, read := range reads {
		holds = holds || read.entry != nil
		missing = missing || (read.entry == nil && read.err == nil)
	}
	if missing && holds {
		fail(reads, ErrNoMemory)
	}
	full = missing && !holds
	r.wantFreed = r.wantFreed || full
	return full, r.freed
}

// giveUpLast releases the last entry that a read after first has, and reports whether there was one.
func (r *Reader) giveUpLast(reads []*Read, first *Read) bool {
	for i := len(reads) - 1; i >= 0 && reads[i] != first; i-- {
		if read := reads[i]; read.entry != nil {
			r.cache.release(read.entry)
			read.entry, read.err = nil, ErrNoMemory
			return true
		}
	}
	return false
}

// spans lists the ranges that a load reads: from a peer exactly those wanted, with their keys, and from the bucket what demand decides.
func (r *Reader) spans(l *load) (all []keyedSpan) {
	if l.peer != "" {
		return keyedSpans(l.reads)
	}
	for _, s := range r.spansInBucket(l) {
		all = append(all, keyedSpan{span: s})
	}
	return all
}

func (r *Reader) spansInBucket(l *load) []span {
	var wanted []span
	for _, read := range l.reads {
		wanted = append(wanted, spanOf(&read.Location))
	}
	if l.object.ID.Compacted() {
		return distinct(wanted) // all readers want the same pieces
	}
	throttled := r.queues[l.object.Share] != nil && r.queues[l.object.Share].rate.Limited()
	return r.cache.missing(l.object, r.demand.miss(l, wanted, r.cache.room(l.class), throttled), wanted)
}

// run fills the entries of a load: from the chunk's owner, or from the bucket if there is no owner or it does not
// answer in time.
func (r *Reader) run(l *load) {
	ctx, cancel := r.sched.Timeout(r.ctx, r.cfg.ReadTimeout)
	defer cancel()
	if l.peer != "" && r.loadFromPeer(ctx, l) {
		return
	}
	spans := make([]span, len(l.entries))
	for i, e := range l.entries {
		spans[i], e.peer = e.span, ""
	}
	ranges := coalesce(spans, r.cfg.CoalesceGap, l.maxJoinedBytes())
	done := make(chan struct{}, len(ranges))
	for i, s := range ranges[1:] {
		r.sched.Go(func() {
			r.loadRange(ctx, l, s, l.inside(s, ranges[i]))
			done <- struct{}{}
		})
	}
	r.loadRange(ctx, l, ranges[0], l.inside(ranges[0], span{})) // usually the only one
	for range ranges[1:] {
		r.sched.Wait(context.Background(), sched.Never, done)
	}
}

// inside returns the entries in a range, except those in the range before it. Ranges that are too long to join can overlap, and an entry
// must be filled only once.
func (l *load) inside(s, before span) (entries []*entry) {
	for _, e := range l.entries {
		if s.contains(e.span) && !before.contains(e.span) {
			entries = append(entries, e)
		}
	}
	return entries
}

// loadRange reads a range from the bucket, and fills entries in it.
func (r *Reader) loadRange(ctx context.Context, l *load, s span, entries []*entry) {
	b, err := r.get(ctx, l, s)
	defer r.releaseBuffer(b)
	// An entry keeps its whole buffer in memory, but the cache counts only the entry's bytes.
	sparse := err == nil && bytesOf(entries) < s.size()-s.size()/4
	for _, e := range entries {
		switch {
		case err != nil:
			r.fill(e, b, s.from, err)
		case sparse:
			own := r.newBuffer(e.size())
			copy(own.bytes, b.bytes[e.from-s.from:e.to-s.from])
			r.fillVerified(l, e, own, e.from)
			r.releaseBuffer(own)
		default:
			r.fillVerified(l, e, b, s.from)
		}
	}
}

// bytes returns the size of all entries.
func (l *load) bytes() int64 { return bytesOf(l.entries) }

func bytesOf(entries []*entry) (n int64) {
	for _, e := range entries {
		n += e.size()
	}
	return n
}

// maxJoinedBytes is the largest size up to which neighbours are read with one request. Pieces of compacted history are not joined,
// so that all have about the same size and can use each other's buffers.
func (l *load) maxJoinedBytes() int64 {
	if l.object.ID.Compacted() {
		return PieceBytes
	}
	return math.MaxInt64
}

// fillVerified is fill for bytes that were just read. It first decrypts and checks the locations in them, while they are in the
// processor's cache. Those that are damaged are checked again when they are used.
func (r *Reader) fillVerified(l *load, e *entry, b *buffer, from int64) {
	e.sound = map[checked]bool{}
	for _, read := range l.reads {
		at := spanOf(&read.Location)
		if e.contains(at) && b.open(read, b.bytes[at.from-from:at.to-from]) == nil {
			e.sound[read.checked()] = true
		}
	}
	r.fill(e, b, from, nil)
}

// loadFromPeer asks the chunk's owner, and reports whether it answered.
func (r *Reader) loadFromPeer(ctx context.Context, l *load) bool {
	start := r.sched.Now()
	lent := r.newBuffer(l.bytes())
	data, err := r.peers.get(objstore.Lend(ctx, lent.bytes), l)
	if err != nil {
		r.releaseBuffer(lent)
		r.metrics.peerReads.WithLabelValues("failed").Inc()
		if r.ctx.Err() == nil {
			r.log.Debug("chunk's owner did not answer, reading from the bucket", "peer", l.peer, "key", l.key, "error", err)
		}
		return false
	}
	r.metrics.peerReads.WithLabelValues("ok").Inc()
	r.metrics.peerSeconds.Observe((r.sched.Now() - start).Seconds())
	r.metrics.peerBytes.Add(float64(len(data)))
	b, at := r.bufferOf(data, lent), int64(0)
	for _, e := range l.entries { // before any reader gets the buffer
		if e.key.Encrypted() {
			b.noteDecrypted(keyedSpan{e.span, e.key})
		}
	}
	for _, e := range l.entries { // their bytes follow each other in data
		r.fill(e, b, e.from-at, nil)
		at += e.size()
	}
	r.releaseBuffer(b)
	return true
}

// fill gives an entry its part of a buffer, which begins at position from of the object.
func (r *Reader) fill(e *entry, b *buffer, from int64, err error) {
	var part []byte
	if err == nil {
		part = b.bytes[e.from-from : e.to-from : e.to-from]
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.class == Cold {
		r.window(e.object.Share).ended(e.size(), err == nil)
	}
	r.cache.fill(e, part, b, err)
	r.wakeBlocked()
}
