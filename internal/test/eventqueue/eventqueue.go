// Package eventqueue orders the events of a simulation in virtual time. Events of the same time come out in the order in
// which they were added, so a seed gives the same run again.
package eventqueue

import (
	"container/heap"
	"time"
)

// Queue holds events. The zero value is empty and ready to use. It is not safe for concurrent use.
type Queue struct {
	events events
	added  uint64
}

// Add schedules do at a time.
func (q *Queue) Add(at time.Duration, do func()) {
	q.added++
	heap.Push(&q.events, event{at, q.added, do})
}

// Next removes the first event. ok is false if there is none.
func (q *Queue) Next() (at time.Duration, do func(), ok bool) {
	if len(q.events) == 0 {
		return 0, nil, false
	}
	e := heap.Pop(&q.events).(event)
	return e.at, e.do, true
}

type event struct {
	at     time.Duration
	number uint64
	do     func()
}

// events is a heap by time, then by number.
type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].number < e[j].number
}
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }

// Push implements heap.Interface.
func (e *events) Push(x any) { *e = append(*e, x.(event)) }

// Pop implements heap.Interface.
func (e *events) Pop() any {
	last := len(*e) - 1
	x := (*e)[last]
	(*e)[last] = event{} // release what do refers to
	*e = (*e)[:last]
	return x
}
