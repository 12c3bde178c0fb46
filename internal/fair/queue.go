package fair

import "slices"

// Queue keeps the items of each group in order. The next item comes from the group that has been served least, by size, since
// it started waiting. So a group with little to do waits for about one item of each other group. The zero value is ready to
// use. It is not safe for concurrent use.
type Queue[T any] struct {
	lanes  []*lane[T] // of the groups that wait, or have been served ahead of those. In order of arrival
	items  int
	size   int
	served int // served of the last item's lane, before the item was taken
}

type lane[T any] struct {
	group  string
	items  []item[T]
	size   int // of its items
	served int // rises by the size of each item that is taken
}

type item[T any] struct {
	value T
	size  int
}

// Push appends an item of a group.
func (q *Queue[T]) Push(group string, value T, size int) {
	l := q.lane(group)
	if l == nil {
		l = &lane[T]{group: group, served: q.served}
		q.lanes = append(q.lanes, l)
	}
	l.items = append(l.items, item[T]{value, size})
	l.size += size
	q.size += size
	q.items++
}

// Pop removes the next item, unless there is none or it is larger than most.
func (q *Queue[T]) Pop(most int) (value T, ok bool) {
	var l *lane[T]
	for _, x := range q.lanes {
		if len(x.items) > 0 && (l == nil || x.served < l.served) {
			l = x
		}
	}
	if l == nil {
		return value, false
	}
	first := l.items[0]
	if first.size > most {
		return value, false
	}
	l.items[0] = item[T]{}
	l.items = l.items[1:]
	q.served = l.served
	l.served, l.size, q.size = l.served+first.size, l.size-first.size, q.size-first.size
	q.items--
	// An empty lane stays while it is ahead. Otherwise a group that sends its items one by one would always come first.
	q.lanes = slices.DeleteFunc(q.lanes, func(x *lane[T]) bool { return len(x.items) == 0 && (x.served <= q.served || q.items == 0) })
	return first.value, true
}

// Empty reports whether there are no items.
func (q *Queue[T]) Empty() bool { return q.items == 0 }

// Size returns the size of all items.
func (q *Queue[T]) Size() int { return q.size }

// SizeOf returns the size of a group's items.
func (q *Queue[T]) SizeOf(group string) int {
	if l := q.lane(group); l != nil {
		return l.size
	}
	return 0
}

func (q *Queue[T]) lane(group string) *lane[T] {
	for _, l := range q.lanes {
		if l.group == group {
			return l
		}
	}
	return nil
}
