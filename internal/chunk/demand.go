package chunk

import (
	"errors"
	"slices"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// demand decides whether a chunk is read whole or in parts. A whole chunk takes one GET, but wastes the bytes that nobody asks for while
// it is cached. Parts waste no bytes, but may take a GET for each consumer.
//
// So each GET has a price in bytes: CoalesceGap, or the whole chunk while the bucket throttles. For the recent chunks of each writer,
// demand adds up what both ways cost, whichever was really taken. The writer's next chunk is read the cheaper way.
//
// Callers must hold a lock.
type demand struct {
	cfg      *Config
	visits   [classes]*simplelru.LRU[chunkName, *visit] // the chunks that would be cached if all were read whole
	bytes    [classes]int64                             // of these chunks
	saved    *simplelru.LRU[writer, int64]              // how much less the parts have cost
	expected *simplelru.LRU[chunkName, []span]          // what the consumers at the tail are about to ask for
}

const (
	recentChunks  = 4096 // of each class, and those that are expected
	recentWriters = 1024
	// horizon is about how many chunks of a writer count. It must span the turns of several consumers.
	horizon = 32
	// tailGaps is how many times wider the gaps are that a GET reads at the tail. A zone's partitions are scattered over a chunk, and every
	// zone reads the tail all day, so a GET for each partition would add up.
	tailGaps = 8
)

type chunkName struct {
	id    segment.ID
	nonce segment.Nonce
	from  int64
}

func nameOf(o *segment.Object, chunk span) chunkName { return chunkName{o.ID, o.Nonce, chunk.from} }

// writer stands for the chunks of one session and share. They have about the same partitions.
type writer struct {
	session uint64
	share   string
	class   Class
}

// visit is the reading of a chunk in parts, really or only on paper.
type visit struct {
	writer writer
	chunk  span
	parts  []span // that were read
	gets   int64
	price  int64 // of a GET
	whole  bool  // the chunk is really read whole
}

func newDemand(cfg *Config) (*demand, error) {
	d := &demand{cfg: cfg}
	var errs [classes + 2]error
	for c := range d.visits {
		d.visits[c], errs[c] = simplelru.NewLRU(recentChunks, func(_ chunkName, v *visit) { d.bytes[c] -= v.chunk.size() })
	}
	d.saved, errs[classes] = simplelru.NewLRU[writer, int64](recentWriters, nil)
	d.expected, errs[classes+1] = simplelru.NewLRU[chunkName, []span](recentChunks, nil)
	return d, errors.Join(errs[:]...)
}

// gap is the largest distance between two ranges that one GET reads.
func (d *demand) gap(c Class) int64 {
	if c == Tail {
		return tailGaps * d.cfg.CoalesceGap
	}
	return d.cfg.CoalesceGap
}

// expect notes ranges of a chunk that consumers at the tail are about to ask for. The first of them then reads for all.
func (d *demand) expect(name chunkName, spans []span) {
	earlier, _ := d.expected.Peek(name)
	// The clone drops the room of thousands of ranges that have become a few.
	d.expected.Add(name, slices.Clone(bridge(append(spans, earlier...), d.gap(Tail))))
}

// miss returns the ranges to read for a load that wants some of a chunk. room is how many bytes of whole chunks its class could keep.
func (d *demand) miss(l *load, wanted []span, room int64, throttled bool) []span {
	name, visits := nameOf(&l.object, l.chunk), d.visits[l.class]
	if expected, ok := d.expected.Peek(name); ok && l.class == Tail {
		d.expected.Remove(name)
		wanted = slices.Concat(wanted, expected)
	}
	v, ok := visits.Get(name)
	if !ok || v.whole { // a whole chunk that is missed has left the cache, and the earlier visit is over
		visits.Remove(name)
		v = d.begin(writer{l.object.ID.Session, l.object.Share, l.class}, l.chunk, throttled)
		visits.Add(name, v)
		for d.bytes[l.class] += l.chunk.size(); d.bytes[l.class] > room && visits.Len() > 1; {
			visits.RemoveOldest()
		}
	}
	d.ask(v, wanted)
	if v.whole {
		return []span{l.chunk}
	}
	return bridge(wanted, d.gap(l.class))
}

// hit notes that consumers want ranges of a chunk that are in the cache.
func (d *demand) hit(c Class, name chunkName, wanted []span) {
	if v, ok := d.visits[c].Get(name); ok {
		d.ask(v, wanted)
	}
}

// begin starts a visit, and credits its writer with what the whole chunk would cost.
func (d *demand) begin(w writer, chunk span, throttled bool) *visit {
	price := d.cfg.CoalesceGap
	if throttled {
		price = max(price, chunk.size())
	}
	saved, _ := d.saved.Get(w)
	d.saved.Add(w, saved-saved/horizon+chunk.size()+price)
	return &visit{writer: w, chunk: chunk, price: price, whole: saved < 0}
}

// ask charges the writer for the parts that a visit needs next. It may take the rest of the chunk with them.
func (d *demand) ask(v *visit, wanted []span) {
	next := bridge(slices.DeleteFunc(slices.Clone(wanted), v.has), d.gap(v.writer.class))
	if len(next) == 0 {
		return
	}
	read, gets := sizeOf(v.parts), int64(len(next))
	v.parts = bridge(append(v.parts, next...), 0)
	if v.takesRest(v.gets + gets - 1) {
		v.parts, v.whole, gets = []span{v.chunk}, true, 1
	}
	v.gets += gets
	saved, _ := d.saved.Peek(v.writer)
	d.saved.Add(v.writer, saved-(sizeOf(v.parts)-read)-gets*v.price)
}

// takesRest reports whether the rest of the chunk is read at once, after some further GETs beyond the first. That bounds the GETs of a chunk.
func (v *visit) takesRest(further int64) bool {
	size, read := v.chunk.size(), sizeOf(v.parts)
	if v.writer.class == Tail && further > 0 && read > size/4 {
		return true // as when each of three zones wants a third, through several agents
	}
	return size-read <= max(size/8, further*v.price)
}

// has reports whether a range was read.
func (v *visit) has(s span) bool {
	return slices.ContainsFunc(v.parts, func(p span) bool { return p.contains(s) })
}

// Expect tells the reader about new locations that consumers wait for. It reads nothing.
func (r *Reader) Expect(locations []*segment.Location) {
	wanted := r.byChunk(locations)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range wanted {
		r.demand.expect(w.name, w.spans)
	}
}

// ranges are some ranges of one chunk.
type ranges struct {
	name  chunkName
	spans []span
}

// byChunk groups locations by their chunks, in the order of their first appearance. It leaves out compacted segments, which have pieces
// instead of chunks.
func (r *Reader) byChunk(locations []*segment.Location) []ranges {
	var all []ranges
	index := map[chunkName]int{}
	for _, l := range locations {
		if !insideObject(l) || l.Object.ID.Compacted() {
			continue
		}
		name := nameOf(&l.Object, chunkOf(r.cfg, l))
		i, ok := index[name]
		if !ok {
			i, index[name] = len(all), len(all)
			all = append(all, ranges{name: name})
		}
		all[i].spans = append(all[i].spans, spanOf(l))
	}
	return all
}
