package chunk

import (
	"cmp"
	"container/list"
	"slices"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// entry is a range of an object that is cached or being read. refs counts its users: the load that fills it and the
// callers that acquired it.
type entry struct {
	object segment.Object
	span
	whole   int64 // size of the object, according to the caller that created the entry
	class   Class
	peer    string             // the agent it is read from; empty: the bucket
	key     segment.Encryption // with which that agent decrypts it
	filled  chan struct{}      // closed when data or err is set
	done    bool               // filled is closed
	data    []byte
	buffer  *buffer // the memory that data is part of; nil: data is not shared
	err     error
	refs    int
	listed  bool // find can return it
	ahead   bool // read ahead, and no consumer has asked for it yet
	sound   map[checked]bool
	element *list.Element // in the class's order, once filled

	onWanted func() // tells the load that reads it ahead that a consumer has asked for it; may be nil
}

// checked names a location whose batches were verified in an entry. Peers that ask for bytes know neither base nor
// records.
type checked struct {
	span
	base    topic.Offset
	records uint32
	empty   uint32 // offsets without a record
	key     segment.Encryption
}

// cache holds entries within two bounds for each class. Unused entries take at most CacheBytes; the least recently
// used go first. All entries, including those being read, take at most CacheBytes and FlightBytes together.
//
// Unused entries of Cold may also take the memory that Tail doesn't need now. They are evicted when Tail needs it.
//
// History is mostly read once, and new memory costs more than the read itself. So Cold keeps only scanBytes of what consumers have read,
// until one of them asks for an entry that was dropped for this reason.
//
// A caller that wants a range of an entry that is still being read shares that entry, so one GET serves all.
//
// The cache only decides: add fails instead of waiting for memory. Callers must hold a lock.
type cache struct {
	entries  map[segment.Object][]*entry
	accounts [classes]account
	buffers  buffers
	dropped  map[entryKey]bool // the latest entries of Cold beyond scanBytes; nil: history is read more than once
}

type entryKey struct {
	object segment.Object
	from   int64
}

const (
	// scanBytes is enough for the consumers of a group, who want different parts of the same chunks at about the same time.
	scanBytes = 128 << 20
	// maxDropped bounds the entries that are remembered after they were dropped.
	maxDropped = 4096
	// An entry takes about 1 KiB beside its bytes, and the parts of a small topic may be much smaller. So the cache has room for one entry
	// for each bytesPerEntry, or for fewEntries.
	bytesPerEntry = 8 << 10
	fewEntries    = 1024
)

// maxEntries is how many entries a cache of a size keeps.
func maxEntries(size int64) int64 { return max(size/bytesPerEntry, fewEntries) }

// account counts the bytes of one class.
type account struct {
	unusedLimit, limit int64
	used               int64      // bytes of all entries
	unused             int64      // bytes of entries without users
	ahead              int64      // bytes of entries that no consumer has asked for yet
	aheadEntries       int64      // their number
	order              *list.List // of *entry, least recently used first
}

// mayHold reports whether another entry of a size may be in use.
func (a *account) mayHold(size int64) bool {
	held := a.used - a.unused
	return held == 0 || held+size <= a.limit
}

func newCache(cfg *Config) *cache {
	c := &cache{
		entries: map[segment.Object][]*entry{}, dropped: map[entryKey]bool{},
		buffers: buffers{limit: cfg.IdleBufferBytes, small: 64 << 10, step: 128 << 10},
	}
	for class, l := range [classes]Limits{Tail: cfg.Tail, Cold: cfg.Cold} {
		c.accounts[class] = account{unusedLimit: l.CacheBytes, limit: l.CacheBytes + l.FlightBytes, order: list.New()}
	}
	return c
}

// find returns the entry that contains a range, or nil. It also returns nil if there is one, but entries in use take all memory
// that is not borrowed. The caller must release it. A cold read does not refresh an entry of the tail: a reader of history must
// not change which entries the tail loses first.
func (c *cache) find(o segment.Object, s span, reader Class) *entry {
	for _, e := range c.entries[o] {
		if e.contains(s) && (e.refs > 0 || c.accounts[e.class].mayHold(e.size())) {
			c.use(e)
			c.endAhead(e)
			if e.element != nil && e.class == reader {
				c.accounts[e.class].order.MoveToBack(e.element)
			}
			return e
		}
	}
	return nil
}

// contains reports whether an entry contains a range. It does not count as use.
func (c *cache) contains(o segment.Object, s span) bool {
	return slices.ContainsFunc(c.entries[o], func(e *entry) bool { return e.contains(s) })
}

// missing returns the parts of spans that no entry contains. Each wanted range lies entirely within one of them or within an entry.
func (c *cache) missing(o segment.Object, spans, wanted []span) []span {
	var out []span
	for _, s := range spans {
		from := s.from
		for _, e := range c.sorted(o) {
			if e.from >= s.to || e.to <= from {
				continue
			}
			if e.from > from {
				out = append(out, span{from, e.from})
			}
			from = max(from, e.to)
		}
		if from < s.to {
			out = append(out, span{from, s.to})
		}
	}
	whole := func(w span) bool {
		return c.contains(o, w) || slices.ContainsFunc(out, func(s span) bool { return s.contains(w) })
	}
	for _, w := range wanted {
		if !whole(w) { // an entry has a part of it
			out = append(out, w)
		}
	}
	return out
}

// sorted returns the entries of an object in the order of their ranges.
func (c *cache) sorted(o segment.Object) []*entry {
	all := slices.Clone(c.entries[o])
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Compare(a.from, b.from) })
	return all
}

// endAhead notes that a consumer has asked for an entry, or that it is gone.
func (c *cache) endAhead(e *entry) {
	if e.ahead {
		e.ahead = false
		c.accounts[e.class].ahead -= e.size()
		c.accounts[e.class].aheadEntries--
	}
	if e.onWanted != nil {
		e.onWanted()
	}
}

func (c *cache) use(e *entry) {
	if e.refs == 0 && e.done {
		c.accounts[e.class].unused -= e.size()
	}
	e.refs++
}

// add creates an entry, which the caller must fill, or returns nil if there is no memory even after evicting all unused
// entries. An entry larger than the limit may be alone in its class, because a large batch must be
// readable. Entries read ahead take at most half of the cache: more would evict what others are about to read.
func (c *cache) add(o segment.Object, s span, class Class, peer string, ahead bool) *entry {
	a, more := &c.accounts[class], c.borrowed(class)
	if ahead && (a.ahead+s.size() > c.room(class) || a.aheadEntries >= min(maxEntries(a.unusedLimit+more)/2, maxAhead)) {
		return nil
	}
	if !a.mayHold(s.size()) {
		return nil
	}
	for a.used+s.size() > a.limit+more && c.evict(a) {
	}
	if a.used > 0 && a.used+s.size() > a.limit+more {
		return nil
	}
	if cold := &c.accounts[Cold]; class == Tail {
		for a.used+s.size()+cold.used > a.limit+cold.limit && c.evict(cold) {
		}
	}
	if c.dropped[entryKey{o, s.from}] {
		c.dropped = nil
	}
	e := &entry{object: o, span: s, class: class, peer: peer, filled: make(chan struct{}), refs: 1, listed: true, ahead: ahead}
	a.used += s.size()
	if ahead {
		a.ahead += s.size()
		a.aheadEntries++
	}
	c.entries[o] = append(c.entries[o], e)
	return e
}

// fill completes an entry. Callers that wait for a failed one get the error, and later ones read
// again. data is part of from, unless from is nil.
func (c *cache) fill(e *entry, data []byte, from *buffer, err error) {
	e.data, e.err, e.done = data, err, true
	e.onWanted = nil // it would keep the whole load in memory
	if from != nil && err == nil {
		e.buffer = from
		from.refs++
	}
	close(e.filled)
	if err != nil {
		c.unlist(e)
	} else if e.listed {
		e.element = c.accounts[e.class].order.PushBack(e)
	}
	c.release(e)
}

// release ends one use of an entry.
func (c *cache) release(e *entry) {
	e.refs--
	if e.refs > 0 {
		return
	}
	a := &c.accounts[e.class]
	if !e.listed {
		a.used -= e.size()
		c.free(e)
		return
	}
	a.unused += e.size()
	limit := a.unusedLimit + c.borrowed(e.class)
	for (a.unused > limit || int64(a.order.Len()) > maxEntries(limit)) && c.evict(a) {
	}
	if e.class == Cold {
		c.dropScanned(a)
	}
}

// dropScanned evicts the history that consumers have read, beyond scanBytes.
func (c *cache) dropScanned(a *account) {
	for c.dropped != nil && a.unused-a.ahead > scanBytes {
		e := a.leastNeeded()
		if e == nil {
			return
		}
		if len(c.dropped) >= maxDropped {
			clear(c.dropped)
		}
		c.dropped[entryKey{e.object, e.from}] = true
		c.remove(e)
	}
}

// room is how many bytes a class may read ahead, and how many that were read it can surely keep beside those. The tail reads nothing ahead.
func (c *cache) room(class Class) int64 {
	if class == Tail {
		return c.accounts[Tail].unusedLimit
	}
	return (c.accounts[Cold].unusedLimit + c.borrowed(Cold)) / 2
}

// borrowed is how much memory a class may take from the other.
func (c *cache) borrowed(class Class) int64 {
	if class == Tail {
		return 0
	}
	return max(0, c.accounts[Tail].limit-c.accounts[Tail].used)
}

// remove takes an entry out of the cache. Its users keep its bytes until they release it.
func (c *cache) remove(e *entry) {
	if e.listed && e.refs == 0 {
		c.accounts[e.class].unused -= e.size()
		c.accounts[e.class].used -= e.size()
		c.free(e)
	}
	c.unlist(e)
}

// free releases the memory of an entry that has no users and that no caller can find.
func (c *cache) free(e *entry) {
	c.buffers.release(e.buffer)
	e.data, e.buffer = nil, nil
}

// evict removes the entry that is needed least, and reports whether there was one.
func (c *cache) evict(a *account) bool {
	e := a.leastNeeded()
	if e != nil {
		c.remove(e)
	}
	return e != nil
}

// leastNeeded returns the least recently used entry without users, or nil. Entries that were read ahead and not used yet come last,
// because their readers will ask for them soon.
func (a *account) leastNeeded() *entry {
	for _, ahead := range []bool{false, true} {
		for element := a.order.Front(); element != nil; element = element.Next() {
			if e := element.Value.(*entry); e.refs == 0 && e.ahead == ahead {
				return e
			}
		}
	}
	return nil
}

// unlist hides an entry from find.
func (c *cache) unlist(e *entry) {
	if !e.listed {
		return
	}
	e.listed = false
	c.endAhead(e)
	if e.element != nil {
		c.accounts[e.class].order.Remove(e.element)
		e.element = nil
	}
	left := slices.DeleteFunc(c.entries[e.object], func(other *entry) bool { return other == e })
	if len(left) == 0 {
		delete(c.entries, e.object)
	} else {
		c.entries[e.object] = left
	}
}
