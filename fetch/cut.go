package fetch

import (
	"net"
	"sync"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// smallBatch is the size, in bytes, up to which a batch is copied whole. Copying it costs less than passing another slice
// to the kernel.
const smallBatch = 4 << 10

// cutter chooses the batches that answer one partition, and gives them their offsets.
type cutter struct {
	records *gathered // where the batches go
	scratch *scratch
	next    topic.Offset // the first offset that has not been examined
	budget  int64        // maximum bytes of records
	due     bool         // the first batch is returned even if it is larger than budget
	epoch   int32        // the leader epoch of the location's batches, if these have none
	until   topic.Offset // later batches may belong to open transactions; 0: none does

	taken func(b record.Batch, base topic.Offset, l *segment.Location) // is called with each chosen batch; may be nil

	spent func(b record.Batch, delta int32) bool // reports whether to leave out a batch that begins before next; may be nil

	extend bool // the last slice of records ends where scratch continues
}

// cut appends the batches of a location that end after next. It appends whole batches, and reports full when the next
// one exceeds the budget. data is the location's bytes, verified.
//
// A batch of a level-0 segment has neither offset nor leader epoch. cut stamps both into a copy of its header, and
// refers to the rest in the cache. Unless the result is full, next is the end of the location afterwards.
func (c *cutter) cut(data []byte, l *segment.Location) (full bool, err error) {
	base := l.Base
	c.epoch = l.LeaderEpoch()
	if l.Marker.Kind != segment.NoMarker {
		return c.mark(l), nil
	}
	from, to := 0, 0 // the batches in data that go out unchanged and are not appended yet
	for at := 0; at < len(data); {
		b, rest, err := record.Split(data[at:])
		if err != nil {
			return false, err
		}
		if l.Stamped {
			base = topic.Offset(b.BaseOffset())
		}
		first := base
		if c.until > 0 && first >= c.until {
			full = true
			break
		}
		base += topic.Offset(b.LastOffsetDelta()) + 1
		if base > c.next && !c.leavesOut(b, first) {
			size := c.records.size + to - from
			if !c.fits(size, len(b)) {
				full = true
				break
			}
			if l.Stamped {
				if to == from {
					from = at
				}
				to = at + len(b)
			} else {
				c.stamp(b, first)
			}
			if c.taken != nil {
				c.taken(b, first, l)
			}
			c.records.count += int64(b.NumRecords())
			c.next = base
		}
		at = len(data) - len(rest)
	}
	if to > from {
		c.refer(data[from:to:to])
	}
	end := l.End()
	if c.until > 0 {
		end = min(end, c.until)
	}
	if !full {
		c.next = max(c.next, end)
	}
	return full, nil
}

func (c *cutter) leavesOut(b record.Batch, first topic.Offset) bool {
	return c.spent != nil && first < c.next && c.spent(b, int32(c.next-first))
}

// mark appends the end of a transaction. It reports full if there is no room for it.
func (c *cutter) mark(l *segment.Location) (full bool) {
	if l.End() <= c.next {
		return false
	}
	b := l.Batch()
	if !c.fits(c.records.size, len(b)) {
		return true
	}
	copy(c.copied(len(b)), b)
	c.next = l.End()
	return false
}

// fits reports whether a batch of n bytes may follow size bytes of records.
func (c *cutter) fits(size, n int) bool {
	return int64(size+n) <= c.budget || (c.due && size == 0)
}

// stamp appends a batch with its offset and leader epoch.
func (c *cutter) stamp(b record.Batch, base topic.Offset) {
	n := record.HeaderSize
	if len(b) <= smallBatch {
		n = len(b)
	}
	dst := c.copied(n)
	copy(dst[record.HeaderSize:], b[record.HeaderSize:n])
	record.Stamp((*[record.HeaderSize]byte)(dst), b, base, c.epoch)
	if n < len(b) {
		c.refer(b[n:])
	}
}

// copied appends n bytes of scratch, which the caller fills.
func (c *cutter) copied(n int) []byte {
	b, follows := c.scratch.alloc(n)
	g := c.records
	g.size += n
	if follows && c.extend {
		last := &g.slices[len(g.slices)-1]
		*last = (*last)[:len(*last)+n]
		return b
	}
	// The capacity reaches to the end of the block, so the next copy can extend the slice.
	g.slices = append(g.slices, b[:n:cap(b)])
	c.extend = true
	return b
}

// refer appends a part of a chunk without copying it.
func (c *cutter) refer(b []byte) {
	c.records.refer(b)
	c.extend = false
}

// gathered is bytes in several slices.
type gathered struct {
	slices   net.Buffers
	size     int
	count    int64 // of records
	referred int   // slices that are not copies
}

func (g *gathered) refer(b []byte) {
	g.slices = append(g.slices, b)
	g.size += len(b)
	g.referred++
}

// scratchSize is the size of the blocks that headers and small batches are copied into.
const scratchSize = 64 << 10

// scratch lends blocks to copy into. Consecutive copies are adjacent, so many small ones become one slice. The response
// returns all blocks when it is written.
type scratch struct {
	pool   *scratchPool
	blocks []*[scratchSize]byte
	free   []byte
}

// scratchPool lends blocks to all responses, and counts them.
type scratchPool struct {
	sync.Pool
	lent atomic.Int64 // bytes
}

func newScratchPool() *scratchPool {
	return &scratchPool{Pool: sync.Pool{New: func() any { return new([scratchSize]byte) }}}
}

// alloc returns n bytes, at most scratchSize. follows reports whether they are adjacent to those of the last call.
func (s *scratch) alloc(n int) (b []byte, follows bool) {
	follows = n <= len(s.free)
	if !follows {
		block := s.pool.Get().(*[scratchSize]byte)
		s.pool.lent.Add(scratchSize)
		s.blocks = append(s.blocks, block)
		s.free = block[:]
	}
	b = s.free[:n]
	s.free = s.free[n:]
	return b, follows
}

// release returns all blocks.
func (s *scratch) release() {
	for _, b := range s.blocks {
		s.pool.Put(b)
	}
	s.pool.lent.Add(-scratchSize * int64(len(s.blocks)))
	s.blocks, s.free = nil, nil
}
