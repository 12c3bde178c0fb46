package control

import (
	"github.com/isthmusdata/isthmus/internal/segment"
)

// prefetchRows is how many rows are prefetched at a time. The memory that so many rows need fits into the processor's L1 or L2 cache.
const prefetchRows = 256

// prefetch loads the memory that placing some rows will use into the processor's cache. It changes no data.
//
// In a large cluster, that memory is not cached. Placing a row must wait for each read before it knows the address of the next read, and
// these waits take most of its time. In each loop below, no read depends on the previous one, so the processor waits for many at once.
func (s *State) prefetch(rows []segment.Row) {
	var slots [prefetchRows]uint32
	n, sum := 0, uint64(0)
	var t *topicEntry
	for i := range rows {
		at := rows[i].Partition
		if i == 0 || at.Topic != rows[i-1].Partition.Topic {
			t = s.topics.byID[at.Topic]
		} else if at.Index == rows[i-1].Partition.Index {
			continue
		}
		if t != nil && int(at.Index) < len(t.slots) {
			slots[n] = t.slots[at.Index]
			n++
		}
	}
	for _, slot := range slots[:n] {
		p := s.index.partitions.At(slot)
		sum += p.number + uint64(p.tail.cells) + uint64(p.lastProducer) + s.index.partitions.Generation(slot)
	}
	producers := 0
	for _, slot := range slots[:n] {
		p := s.index.partitions.At(slot)
		if n := p.tail.n; n > 0 { // prefetch the partition's last index entry, which an append will read
			cells := s.index.blocks.Block(p.tail.cells)
			sum += uint64(cells[n-1][cellEnd] + cells[n][cellCommitted])
		}
		if s.producers.list.Has(p.lastProducer) {
			x := s.producers.list.At(p.lastProducer)
			sum += uint64(x.key.id+x.window[0].offset+x.window[windowLen-1].offset) + s.producers.list.Generation(p.lastProducer)
			slots[producers] = p.lastProducer
			producers++
		}
	}
	for _, slot := range slots[:producers] {
		if id := s.producers.list.At(slot).idSlot; s.producers.ids.Has(id) {
			sum += uint64(s.producers.ids.At(id).at) + s.producers.ids.Generation(id)
		}
	}
	s.prefetched = sum // without a use of the sum, the compiler would remove the memory reads that fill the cache
}
