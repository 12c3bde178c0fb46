package coordinator

import (
	"container/heap"
	"slices"
)

// timerKind is the action of a timer.
type timerKind uint8

const (
	timerSession  timerKind = iota // a member's session expires
	timerPending                   // a pending id expires
	timerJoin                      // the time to join is over
	timerSync                      // the time to sync is over
	timerConsumer                  // a member of a consumerGroup has not done in time what it must
)

// timer fires once. Moving it to a later time costs nothing: the queue keeps the earlier
// time, finds that the timer is not due, and queues it again. So heartbeats do not change
// the queue.
type timer struct {
	kind     timerKind
	group    *group
	member   *member   // timerSession
	id       string    // timerPending
	consumer *consumer // timerConsumer

	armed   bool
	at      int64 // when armed: fires at or after
	queued  int64 // time of the valid queue entry, if inQueue
	inQueue bool  // the queue has a valid entry
}

type queueEntry struct {
	at  int64
	seq uint64 // orders equal times
	t   *timer
}

type timerQueue struct {
	entries []queueEntry
	seq     uint64
	kept    int // entries after the last sweep
}

func (q *timerQueue) Len() int { return len(q.entries) }
func (q *timerQueue) Less(i, j int) bool {
	a, b := q.entries[i], q.entries[j]
	if a.at != b.at {
		return a.at < b.at
	}
	return a.seq < b.seq
}
func (q *timerQueue) Swap(i, j int) { q.entries[i], q.entries[j] = q.entries[j], q.entries[i] }
func (q *timerQueue) Push(x any)    { q.entries = append(q.entries, x.(queueEntry)) }
func (q *timerQueue) Pop() any {
	last := len(q.entries) - 1
	e := q.entries[last]
	q.entries[last] = queueEntry{}
	q.entries = q.entries[:last]
	return e
}

// arm sets the time of t and replaces an earlier setting.
func (q *timerQueue) arm(t *timer, at int64) {
	t.armed, t.at = true, at
	if t.inQueue && t.queued <= at {
		return
	}
	q.push(t)
}

func (q *timerQueue) push(t *timer) {
	if len(q.entries) >= 2*q.kept+1024 {
		q.sweep()
	}
	q.seq++
	t.inQueue, t.queued = true, t.at
	heap.Push(q, queueEntry{at: t.at, seq: q.seq, t: t})
}

// sweep drops the entries that will not fire. They would stay for up to the longest timeout, with their members, so a client that
// repeatedly joins and leaves could fill the memory.
func (q *timerQueue) sweep() {
	q.entries = slices.DeleteFunc(q.entries, func(e queueEntry) bool {
		if !e.t.armed {
			e.t.inQueue = false
		}
		return !e.t.inQueue || e.t.queued != e.at
	})
	q.kept = len(q.entries)
	heap.Init(q)
}

// disarm stops t. Its queue entry is dropped later.
func (t *timer) disarm() { t.armed = false }

// due returns the next timer that has fired by now, or nil.
func (q *timerQueue) due(now int64) *timer {
	for len(q.entries) > 0 && q.entries[0].at <= now {
		e := heap.Pop(q).(queueEntry)
		t := e.t
		if !t.inQueue || t.queued != e.at {
			continue // replaced by an earlier entry
		}
		t.inQueue = false
		switch {
		case !t.armed:
		case t.at > now:
			q.push(t)
		default:
			t.armed = false
			return t
		}
	}
	return nil
}

// next returns when due may return a timer.
func (q *timerQueue) next() (int64, bool) {
	if len(q.entries) == 0 {
		return 0, false
	}
	return q.entries[0].at, true
}
