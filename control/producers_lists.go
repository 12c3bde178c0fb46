package control

import "github.com/isthmusdata/isthmus/control/internal/cow"

// producerLists links the producers of each partition, newest first, so that listing them needs no scan of all producers. It is
// derived from producerTable.list. It takes 8 bytes per producer, and one map entry per partition with producers.
type producerLists struct {
	first      map[uint64]uint32 // the slot in producerTable.list of each partition's first producer, by partition number
	next, prev []uint32          // each producer's neighbours, indexed by its slot; cow.None ends a list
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

// slots returns the positions in producerTable.list of a partition's producers.
func (l *producerLists) slots(partition uint64) (all []uint32) {
	slot, some := l.first[partition]
	for ; some && slot != cow.None; slot = l.next[slot] {
		all = append(all, slot)
	}
	return all
}

// idList lists one group's producer ids, least recently used first. It can be rebuilt from producerTable.ids, so snapshots leave it out.
type idList struct {
	first, last uint32
	n           int64
}

// idLists holds every group's linked list of producer ids. next and prev are indexed by an id's position in producerTable.ids.
type idLists struct {
	byGroup map[uint16]*idList
	next    []uint32
	prev    []uint32
}

func newIDLists() idLists { return idLists{byGroup: map[uint16]*idList{}} }

// push appends a producer id to the list of the group that owns it.
func (r *idLists) push(slot uint32, id int64) {
	group, owned := ownerOf(id)
	if !owned {
		return
	}
	for int(slot) >= len(r.next) {
		r.next, r.prev = append(r.next, cow.None), append(r.prev, cow.None)
	}
	list := r.byGroup[group]
	if list == nil {
		list = &idList{first: cow.None, last: cow.None}
		r.byGroup[group] = list
	}
	r.prev[slot], r.next[slot] = list.last, cow.None
	if list.last == cow.None {
		list.first = slot
	} else {
		r.next[list.last] = slot
	}
	list.last = slot
	list.n++
}

func (r *idLists) remove(slot uint32, id int64) {
	group, owned := ownerOf(id)
	if !owned {
		return
	}
	list := r.byGroup[group]
	before, after := r.prev[slot], r.next[slot]
	if before == cow.None {
		list.first = after
	} else {
		r.next[before] = after
	}
	if after == cow.None {
		list.last = before
	} else {
		r.prev[after] = before
	}
	if list.n--; list.n == 0 {
		delete(r.byGroup, group)
	}
}

// touch moves a producer id to the end of its group's list, as the most recently used.
func (r *idLists) touch(slot uint32, id int64) {
	group, owned := ownerOf(id)
	if !owned || r.next[slot] == cow.None {
		return
	}
	list := r.byGroup[group]
	before, after := r.prev[slot], r.next[slot]
	if r.prev[after] = before; before == cow.None {
		list.first = after
	} else {
		r.next[before] = after
	}
	r.prev[slot], r.next[slot], r.next[list.last] = list.last, cow.None, slot
	list.last = slot
}
