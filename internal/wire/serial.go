package wire

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// Serial returns a Handler that answers requests one at a time, in order, and not on the connection's reader. All
// Serial handlers of a connection share one queue, so a LeaveGroup can't overtake the OffsetCommit before it. An error
// closes the connection.
//
// Answers are encoded at once and count against the memory for answers until they are written. The next request waits
// while this connection has unwritten answers and either it or all connections together exceed their limit. So a
// client that requests much and reads nothing slows down only itself.
func Serial(serve func(ctx context.Context, r *Request) (kmsg.Response, error)) Handler {
	return SerialReply(func(ctx context.Context, r *Request) (Reply, error) {
		body, err := serve(ctx, r)
		return Reply{Body: body}, err
	})
}

// SerialReply is like Serial, for handlers that encode answers themselves, for example to send one answer to many
// clients.
func SerialReply(serve func(ctx context.Context, r *Request) (Reply, error)) Handler {
	return &serial{serve: func(ctx context.Context, all []*Request) ([]Reply, error) {
		answer, err := serve(ctx, all[0])
		return []Reply{answer}, err
	}}
}

// SerialJoined is like Serial, but gives serve several requests at once if they have waited behind each other. No request waits for
// others to arrive. joins says whether the next waiting request of this handler may be added to those taken so far, and must not block.
// serve returns an answer for each request, and only then does the connection's next request begin.
func SerialJoined(joins func(taken []*Request, next *Request) bool, serve func(ctx context.Context, all []*Request) ([]Reply, error)) Handler {
	return &serial{joins: joins, serve: serve}
}

// serial is a handler whose requests go through the serialQueue of their connection.
type serial struct {
	joins func(taken []*Request, next *Request) bool // nil: never
	serve func(ctx context.Context, all []*Request) ([]Reply, error)
}

// Serve implements Handler.
func (h *serial) Serve(ctx context.Context, r *Request, reply func(Reply)) {
	r.Conn.serial.push(ctx, queued{h, r, reply})
}

// answer returns a reply for each of the requests, which are of one connection.
func (h *serial) answer(ctx context.Context, all []*Request) []Reply {
	r, c := all[0], all[0].Conn
	if c.unwritten.wait(ctx) {
		answers, err := h.serve(ctx, all)
		if err == nil {
			for i := range answers {
				answers[i] = c.unwritten.add(all[i], answers[i])
			}
			return answers
		}
		if ctx.Err() == nil {
			c.server.rate.Warn("failed "+r.name()+" "+c.remote, "connection closed after failed request", "request", r.name(),
				"version", r.Version, "client_id", r.ClientID, "remote", c.remote, "error", err)
		}
	}
	return slices.Repeat([]Reply{{Close: true}}, len(all))
}

// unwritten counts the encoded answers of one connection that are not written yet.
type unwritten struct {
	all     *allUnwritten
	written chan struct{} // has an element if answers were written since the last wait

	mu    sync.Mutex
	bytes int64
}

// allUnwritten counts the encoded, unwritten answers of all connections.
type allUnwritten struct {
	limit int64

	mu    sync.Mutex
	bytes int64
}

// maxUnwritten is how many bytes of answers a connection may leave unwritten before its next request waits.
const maxUnwritten = 256 << 10

// exceeded reports whether the answers of all connections are over the limit.
func (a *allUnwritten) exceeded() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.bytes > a.limit
}

func (a *allUnwritten) change(n int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.bytes += n
}

// wait blocks until the connection may have another answer, and returns false if the connection ends first. A
// connection without unwritten answers never waits, so clients that read their answers are not slowed down by those
// that don't.
func (u *unwritten) wait(ctx context.Context) bool {
	for {
		u.mu.Lock()
		bytes := u.bytes
		u.mu.Unlock()
		if bytes == 0 || (bytes <= maxUnwritten && !u.all.exceeded()) {
			return true
		}
		select {
		case <-u.written:
		case <-ctx.Done():
			return false
		}
	}
}

// add encodes an answer, and counts it until it is written or dropped.
func (u *unwritten) add(r *Request, answer Reply) Reply {
	if answer.Body != nil && answer.Body.Key() == r.Key {
		answer.Body.SetVersion(r.Version)
		if d := r.Conn.pauseLeft(time.Now()); d > 0 {
			setThrottle(answer.Body, d)
		}
		if encoded, err := Append(nil, answer.Body); err == nil { // otherwise the writer fails too, and reports why
			answer.Gathered, answer.Body = net.Buffers{encoded}, nil
		}
	}
	n := int64(0)
	for _, b := range answer.Gathered {
		n += int64(len(b))
	}
	u.change(n)
	done := answer.Done
	answer.Done = func() {
		u.change(-n)
		if done != nil {
			done()
		}
	}
	return answer
}

func (u *unwritten) change(n int64) {
	u.mu.Lock()
	u.bytes += n
	u.mu.Unlock()
	u.all.change(n)
	if n < 0 {
		sched.Signal(u.written)
	}
}

// serialQueue serves requests one after another. The connection's limit of requests in flight also limits its length.
// It has no goroutine while it is empty.
type serialQueue struct {
	mu      sync.Mutex
	waiting []queued
	running bool
}

type queued struct {
	handler *serial
	request *Request
	reply   func(Reply)
}

// push adds a request. ctx is the connection's.
func (q *serialQueue) push(ctx context.Context, next queued) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, next)
	if !q.running {
		q.running = true
		go q.run(ctx)
	}
}

func (q *serialQueue) run(ctx context.Context) {
	for {
		taken, requests := q.take()
		if len(taken) == 0 {
			return
		}
		for i, answer := range taken[0].handler.answer(ctx, requests) {
			taken[i].reply(answer)
		}
	}
}

// take removes the first request, and those right behind it that join it. If there is none, run must end.
func (q *serialQueue) take() (taken []queued, requests []*Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		q.running, q.waiting = false, nil
		return nil, nil
	}
	h := q.waiting[0].handler
	for i, next := range q.waiting {
		if i > 0 && (next.handler != h || h.joins == nil || !h.joins(requests, next.request)) {
			break
		}
		requests = append(requests, next.request)
	}
	taken, q.waiting = q.waiting[:len(requests)], q.waiting[len(requests):]
	return taken, requests
}
