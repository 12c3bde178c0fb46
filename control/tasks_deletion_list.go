package control

import (
	"cmp"
	"iter"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// deadEntry is how the deletion queue stores an object. It is as large as a segmentEntry, and has no pointers for the collector to follow.
type deadEntry struct {
	key         uint64 // see garbageKey
	session     uint64
	sequence    uint64
	since       int64
	nonce       segment.Nonce
	incarnation uint32
	size        uint32
	group       uint32 // an index into deletionQueue.groups
}

// deadList holds entries in the order of their keys, in blocks.
//
// Snapshots share the blocks, so an entry in a block is never overwritten. An append writes beyond the length that a snapshot has.
type deadList struct {
	blocks cow.Map[uint64, []deadEntry] // by the key of the entry that began the block; a block has one share, and is never empty
	count  int
}

// deadBlock is how many entries a block takes before the next block may begin.
const deadBlock = 64

// garbageKey returns an object's key in the deletion queue. Keys sort by share, and then by age.
func garbageKey(share uint16, number uint64) uint64 { return uint64(share)<<48 | number }

// shareOfGarbage returns the share in a result of garbageKey.
func shareOfGarbage(key uint64) uint16 { return uint16(key >> 48) }

// blockOf returns the block of key's share that begins last at or before key, and where it begins. Without one, it returns key and nil.
func (l *deadList) blockOf(key uint64) (begin uint64, block []deadEntry) {
	begin = key
	l.blocks.Descend(key, func(at uint64, b []deadEntry) bool {
		if shareOfGarbage(at) == shareOfGarbage(key) {
			begin, block = at, b
		}
		return false
	})
	return begin, block
}

// searchBlock returns the position of the first entry whose key is at least key, and whether it has that key.
func searchBlock(block []deadEntry, key uint64) (int, bool) {
	return slices.BinarySearchFunc(block, key, func(e deadEntry, key uint64) int { return cmp.Compare(e.key, key) })
}

// push adds an entry, whose key must be above all keys of its share.
func (l *deadList) push(e deadEntry) {
	begin, block := l.blockOf(e.key)
	if len(block) >= deadBlock && len(block) == cap(block) {
		begin, block = e.key, nil
	}
	l.blocks.Set(begin, append(block, e))
	l.count++
}

func (l *deadList) has(key uint64) bool {
	_, block := l.blockOf(key)
	_, found := searchBlock(block, key)
	return found
}

func (l *deadList) remove(key uint64) (e deadEntry, found bool) {
	begin, block := l.blockOf(key)
	i, found := searchBlock(block, key)
	switch {
	case !found:
		return e, false
	case len(block) == 1:
		l.blocks.Delete(begin)
	case i == 0:
		l.blocks.Set(begin, block[1:])
	default:
		l.blocks.Set(begin, slices.Concat(block[:i], block[i+1:]))
	}
	l.count--
	return block[i], true
}

// removeShare removes whole blocks, because a share may have millions of entries.
func (l *deadList) removeShare(share uint16) {
	for at, block := range base.Each(&l.blocks, garbageKey(share, 0)) {
		if shareOfGarbage(at) != share {
			return
		}
		l.blocks.Delete(at)
		l.count -= len(block)
	}
}

// from returns the entries of a key's share, from that key on. The list may change between two values.
func (l *deadList) from(key uint64) iter.Seq[*deadEntry] {
	return func(yield func(*deadEntry) bool) {
		begin, _ := l.blockOf(key)
		for at, block := range base.Each(&l.blocks, begin) {
			if shareOfGarbage(at) != shareOfGarbage(key) {
				return
			}
			for i, _ := searchBlock(block, key); i < len(block); i++ {
				if !yield(&block[i]) {
					return
				}
			}
		}
	}
}

// all returns the entries of all shares. The list must not change meanwhile.
func (l *deadList) all() iter.Seq[*deadEntry] {
	return func(yield func(*deadEntry) bool) {
		l.blocks.Scan(func(_ uint64, block []deadEntry) bool {
			for i := range block {
				if !yield(&block[i]) {
					return false
				}
			}
			return true
		})
	}
}

// copy returns a list for a snapshot, in constant time. The copy must not be changed.
func (l *deadList) copy() *deadList { return &deadList{blocks: *l.blocks.Copy(), count: l.count} }
