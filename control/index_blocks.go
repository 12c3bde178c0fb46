package control

import "github.com/isthmusdata/isthmus/control/internal/cow"

// The size of the index limits a cluster, so index entries are packed into blocks. Neighbouring entries of a partition differ little: each
// begins where the previous entry ends (I1), and they have the same epoch and similar times. A narrow block stores the common values once,
// and a cell of 24 bytes for each entry.
//
// An entry that doesn't fit that form makes its block wide, with two cells (48 bytes) for each entry. Beginning a new block instead would
// let a producer with erratic timestamps use up a block for every entry. Narrow and wide blocks take their cells from one pool, so each
// kind reuses what the other has freed. No decision and no snapshot depends on the kind of a block.

// entryCell holds a packed index entry, or half of one in a wide block. It has no pointers, so Go's garbage collector skips it.
type entryCell [6]uint32

// The positions of an index entry's fields in an entryCell, when the entry is packed into a single cell.
const (
	cellEnd       = iota // end offset minus the block's first offset. All offsets have records if the entry has a segment, else none
	cellSegment          // extent.segment, unchanged
	cellPosition         // extent.position, unchanged
	cellLength           // extent.length, or the upper 32 bits of maxTime if the entry has no segment: a marker needs all 64
	cellTime             // maxTime minus entryBlock.time, or the lower 32 bits of maxTime if the entry has no segment
	cellCommitted        // the entry's commit time minus that of the block's first entry
)

// entryBlock holds up to cow.BlockLen index entries of a partition. The zero value has no entries, and owns no memory in the pool.
type entryBlock struct {
	cells, more uint32 // ids of the arrays that hold the packed entries; more is used only if each entry needs two cells
	n           int16  // number of index entries in the block, including those that retention has removed
	wide        bool
	timed       bool // whether entryBlock.time has a value yet

	// Index entries are packed relative to these values. epoch, base (the first offset) and committed (the commit time) come from the block's
	// first entry. time is the greatest timestamp of the first entry that has a segment.
	epoch                 uint32
	base, committed, time int64

	maxTime int64 // the greatest timestamp in the block; lets a search by time skip the block
}

// blockReader reads packed index entries from the pool of blocks, or from a snapshot of that pool.
type blockReader interface {
	Block(id uint32) *cow.Block[entryCell]
}

// openBlock is an entryBlock together with pointers to its packed entries.
type openBlock struct {
	*entryBlock
	first, second *cow.Block[entryCell] // the arrays of packed entries; second is nil unless each entry needs two cells
}

func (b *entryBlock) open(r blockReader) openBlock {
	if b.wide {
		return openBlock{b, r.Block(b.cells), r.Block(b.more)}
	}
	return openBlock{b, r.Block(b.cells), nil}
}

// baseOf returns the first offset of the block's entry i.
func (b openBlock) baseOf(i int) int64 {
	switch {
	case b.second != nil:
		return joinHalves(b.second[i][0], b.second[i][1])
	case i == 0:
		return b.base
	}
	return b.base + int64(b.first[i-1][cellEnd])
}

// read unpacks the block's entry i into e.
func (b openBlock) read(i int, e *extent) {
	c := &b.first[i]
	e.base = b.baseOf(i)
	if b.second != nil {
		d := &b.second[i]
		e.segment, e.position, e.length, e.records, e.empty, e.epoch = c[0], c[1], c[2], c[3], c[4], c[5]
		e.maxTime, e.committed = joinHalves(d[2], d[3]), joinHalves(d[4], d[5])
		return
	}
	e.segment, e.position, e.epoch = c[cellSegment], c[cellPosition], b.epoch
	e.committed = b.committed + int64(int32(c[cellCommitted]))
	if offsets := c[cellEnd] - uint32(e.base-b.base); e.segment == cow.None {
		e.length, e.records, e.empty, e.maxTime = 0, 0, offsets, joinHalves(c[cellLength], c[cellTime])
	} else {
		e.length, e.records, e.empty, e.maxTime = c[cellLength], offsets, 0, b.time+int64(int32(c[cellTime]))
	}
}

// writeNarrow packs an index entry into one cell. It reports whether the entry fits, that is, whether unpacking gives the same entry.
func (b openBlock) writeNarrow(i int, e *extent) bool {
	c := &b.first[i]
	c[cellEnd], c[cellSegment], c[cellPosition] = uint32(e.end()-b.base), e.segment, e.position
	c[cellLength], c[cellTime], c[cellCommitted] = e.length, uint32(e.maxTime-b.time), uint32(e.committed-b.committed)
	if e.segment == cow.None {
		c[cellLength], c[cellTime] = halves(e.maxTime)
	}
	var back extent
	b.read(i, &back)
	return back.base == e.base && back.maxTime == e.maxTime && back.committed == e.committed && back.epoch == e.epoch &&
		back.length == e.length && back.records == e.records && back.empty == e.empty
}

func (b openBlock) writeWide(i int, e *extent) {
	b.first[i] = entryCell{e.segment, e.position, e.length, e.records, e.empty, e.epoch}
	d := &b.second[i]
	d[0], d[1] = halves(e.base)
	d[2], d[3] = halves(e.maxTime)
	d[4], d[5] = halves(e.committed)
}

func halves(v int64) (upper, lower uint32) { return uint32(v >> 32), uint32(v) }

func joinHalves(upper, lower uint32) int64 { return int64(upper)<<32 | int64(lower) }

// add appends an index entry to a block that isn't full. It may write while a snapshot is in use, because a snapshot has its own copy of
// the entryBlock, and reads only as many entries as that copy counts.
func (b *entryBlock) add(pool *cow.Pool[entryCell], e *extent) {
	if b.n == 0 {
		*b = entryBlock{cells: pool.Alloc(), epoch: e.epoch, base: e.base, committed: e.committed, maxTime: noTime}
	}
	if !b.timed && e.segment != cow.None {
		b.time, b.timed = e.maxTime, true
	}
	if !b.wide && !(openBlock{b, pool.Block(b.cells), nil}).writeNarrow(int(b.n), e) {
		b.widen(pool)
	}
	if b.wide {
		b.open(pool).writeWide(int(b.n), e)
	}
	b.n++
	b.maxTime = max(b.maxTime, e.latest())
}

// widen converts a block to two cells for each entry. It moves the entries to new cells, because snapshots may read the old cells.
func (b *entryBlock) widen(pool *cow.Pool[entryCell]) {
	narrow := *b
	b.cells, b.more, b.wide = pool.Alloc(), pool.Alloc(), true
	from, to := narrow.open(pool), b.open(pool)
	for i := range int(b.n) {
		var e extent
		from.read(i, &e)
		to.writeWide(i, &e)
	}
	narrow.free(pool)
}

func (b *entryBlock) free(pool *cow.Pool[entryCell]) {
	pool.Free(b.cells)
	if b.wide {
		pool.Free(b.more)
	}
}
