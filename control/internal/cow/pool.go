package cow

import "sync/atomic"

// BlockLen is the number of values in a block of a Pool.
const BlockLen = 64

// chunkLen is the number of blocks that are allocated together.
const chunkLen = 32

// Block is a fixed number of values with one owner.
type Block[T any] [BlockLen]T

type chunk[T any] [chunkLen]Block[T]

// Pool allocates blocks. The owner of a block writes each value once, in order, and keeps the number of written values
// elsewhere, in a Slab. So a view needs no copy: it never reads values that were written after it was taken. The zero
// Pool is empty and ready to use.
type Pool[T any] struct {
	chunks []*chunk[T]
	free   []uint32
	limbo  []uint32       // freed, but a view may still read them
	views  []*atomic.Bool // true: released
	next   uint32         // the first block that was never allocated
}

// Block returns a block, to read it or to write values that its owner has not written yet.
func (p *Pool[T]) Block(id uint32) *Block[T] { return &p.chunks[id/chunkLen][id%chunkLen] }

// Alloc allocates a block. It still has the values of its last owner.
func (p *Pool[T]) Alloc() uint32 {
	if len(p.free) == 0 {
		p.reclaim()
	}
	if n := len(p.free); n > 0 {
		id := p.free[n-1]
		p.free = p.free[:n-1]
		return id
	}
	id := p.next
	p.next++
	if int(id/chunkLen) == len(p.chunks) {
		p.chunks = append(p.chunks, new(chunk[T]))
	}
	return id
}

// Free releases a block. It is allocated again when no view can read it.
func (p *Pool[T]) Free(id uint32) { p.limbo = append(p.limbo, id) }

// Blocks is the number of blocks that exist, owned or free.
func (p *Pool[T]) Blocks() int { return int(p.next) }

// reclaim frees the blocks in limbo if every view has been released. Views that always overlap would keep them
// forever. Snapshots don't, because they are taken one after another.
func (p *Pool[T]) reclaim() {
	live := p.views[:0]
	for _, released := range p.views {
		if !released.Load() {
			live = append(live, released)
		}
	}
	p.views = live
	if len(live) == 0 {
		p.free = append(p.free, p.limbo...)
		p.limbo = p.limbo[:0]
	}
}

// View takes a view. Blocks that are freed from now on keep their values until Release.
func (p *Pool[T]) View() PoolView[T] {
	p.reclaim()
	released := new(atomic.Bool)
	p.views = append(p.views, released)
	return PoolView[T]{chunks: p.chunks[:len(p.chunks):len(p.chunks)], released: released}
}

// PoolView reads the blocks of a Pool, as they were when it was taken.
type PoolView[T any] struct {
	chunks   []*chunk[T]
	released *atomic.Bool
}

// Block returns a block to read it.
func (v *PoolView[T]) Block(id uint32) *Block[T] { return &v.chunks[id/chunkLen][id%chunkLen] }

// Release ends the view. Any goroutine may call it, and more than once.
func (v *PoolView[T]) Release() { v.released.Store(true) }
