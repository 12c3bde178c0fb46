package control

import "github.com/isthmusdata/isthmus/internal/cow"

// producerLists links the producers of each partition, newest first, so that nobody has to search all producers for those of one
// partition. It is derived from State.producers. It takes 8 bytes for a producer, and an entry of a map for a partition with producers.
type producerLists struct {
	first      map[uint64]uint32 // slots in State.producers, by the number of the partition
	next, prev []uint32          // by slot; cow.None ends a list
}

func newProducerLists() producerLists { return producerLists{first: map[uint64]uint32{}} }

func (l *producerLists) add(slot uint32, partition uint64) {
	for int(slot) >= len(l.next) {
		l.next, l.prev = append(l.next, cow.None), append(l.prev, cow.None)
	}
	after, some := l.first[partition]
	if some {
		l.prev[after] = slot
	} else {
		after = cow.None
	}
	l.next[slot], l.prev[slot] = after, cow.None
	l.first[partition] = slot
}

func (l *producerLists) remove(slot uint32, partition uint64) {
	before, after := l.prev[slot], l.next[slot]
	if after != cow.None {
		l.prev[after] = before
	}
	switch {
	case before != cow.None:
		l.next[before] = after
	case after != cow.None:
		l.first[partition] = after
	default:
		delete(l.first, partition)
	}
}

// slots returns the producers of a partition.
func (l *producerLists) slots(partition uint64) (all []uint32) {
	slot, some := l.first[partition]
	for ; some && slot != cow.None; slot = l.next[slot] {
		all = append(all, slot)
	}
	return all
}
