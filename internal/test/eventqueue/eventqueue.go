// Package eventqueue orders the events of a simulation in virtual time. Events of the same time come out in the order in
// which they were added, so a seed gives the same run again.
package eventqueue

import "time"

// Queue holds events. The zero value is empty and ready to use. It is not safe for concurrent use.
type Queue struct {
	// events is a binary heap. It doesn't use container/heap, which allocates twice per event.
	events []event
	added  uint64
}

type event struct {
	at     time.Duration
	number uint64
	do     func()
}

func (e event) before(o event) bool { return e.at < o.at || (e.at == o.at && e.number < o.number) }

// Add schedules do at a time.
func (q *Queue) Add(at time.Duration, do func()) {
	q.added++
	e := event{at, q.added, do}
	i := len(q.events)
	q.events = append(q.events, e)
	for ; i > 0 && e.before(q.events[(i-1)/2]); i = (i - 1) / 2 {
		q.events[i] = q.events[(i-1)/2]
	}
	q.events[i] = e
}

// Next removes the first event. ok is false if there is none.
func (q *Queue) Next() (at time.Duration, do func(), ok bool) {
	n := len(q.events) - 1
	if n < 0 {
		return 0, nil, false
	}
	first, last := q.events[0], q.events[n]
	i := 0
	for child := 1; child < n; child = 2*i + 1 {
		if child+1 < n && q.events[child+1].before(q.events[child]) {
			child++
		}
		if last.before(q.events[child]) {
			break
		}
		q.events[i], i = q.events[child], child
	}
	q.events[i] = last
	q.events[n] = event{} // release what do refers to
	q.events = q.events[:n]
	return first.at, first.do, true
}
