package fetch

import (
	"sync"

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// requestQueue runs the Fetch requests of one connection one after the other. A request with others queued behind it does not
// wait for records. Normal clients send one at a time. Without the queue, a client that sends many for a session of many
// partitions would use the memory of all of them at once. The connection's limit of requests in flight bounds the queue.
type requestQueue struct {
	mu      sync.Mutex
	current *fetch // nil: no goroutine is running
	waiting []queued
}

type queued struct {
	f     *fetch
	serve func()
}

// queueOf returns the queue of a connection.
func queueOf(c *wire.Conn) *requestQueue {
	if q, ok := c.Value(queueKey{}).(*requestQueue); ok {
		return q
	}
	q := &requestQueue{}
	c.SetValue(queueKey{}, q) // only the goroutine that reads the connection calls this
	return q
}

type queueKey struct{}

// push calls serve when the requests before f are answered.
func (q *requestQueue) push(s sched.Sched, f *fetch, serve func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, queued{f, serve})
	if q.current != nil {
		q.current.answerNow()
		return
	}
	q.current = f
	s.Go(q.run)
}

func (q *requestQueue) run() {
	for {
		q.mu.Lock()
		if len(q.waiting) == 0 {
			q.waiting, q.current = nil, nil
			q.mu.Unlock()
			return
		}
		next := q.waiting[0]
		if q.waiting, q.current = q.waiting[1:], next.f; len(q.waiting) > 0 {
			next.f.answerNow()
		}
		q.mu.Unlock()
		next.serve()
	}
}
