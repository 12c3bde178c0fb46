package produce

import (
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/alias"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// MaxInFlight is how many Produce requests of a connection should be read before the first is answered. By default, librdkafka sends a
// request for each partition every 5 ms. Unread requests queue up in the socket, where their records can't join larger batches.
const MaxInFlight = 4096

// window is how many requests most clients keep in flight. An idempotent producer may not have more.
const window = 5

// flow tracks the requests of a connection, to learn when the client waits at its limit of requests in flight. Its methods take the time as
// an argument. pace.go shortens such waits, and held_back.go reports the waits that remain.
type flow struct {
	cfg         *Config
	library     slowproducer.Library
	connections int // how many the client asks for, to each agent

	mu       sync.Mutex
	inFlight int
	limit    int // the most requests that were ever in flight
	records  int // the records of the requests in flight
	count    int // all requests so far
	recent   [window]flowRequest
	stall    stall
	pace     pace
	measure  measure
}

// flowRequest is the arrival time and size of a request that gets an answer.
type flowRequest struct {
	at             time.Duration
	bytes, records int
}

// stall is a client's wait at its limit of requests in flight. It lasts from the request that reaches the limit to the next answer.
type stall struct {
	began, ended time.Duration
	open, over   bool          // open: the client still waits for an answer. over: it has got one, and has sent nothing since
	spread       time.Duration // the time from the first to the last of the requests that were in flight
	// caughtUp means that no records are queued in the client: its first request in flight took them all, and its last one was small.
	caughtUp bool
	pause    time.Duration // how long the client was asked to pause, by the answer that ended its wait
}

// bunched reports whether the client sent its requests in flight in a burst: in at most half the time that they would take with the
// recommended linger.ms, and within half a flush interval.
func (s *stall) bunched(cfg *Config) bool {
	return s.spread <= min(cfg.FlushInterval, (window-1)*slowproducer.AdvisedLinger)/2
}

// flowKey is the key under which a wire.Conn stores the statistics of its Produce requests.
type flowKey struct{}

// flowOf returns the statistics of a connection's Produce requests, or nil if conn is nil. Only the goroutine that reads conn may call it.
func (h *Handler) flowOf(conn *wire.Conn, clientID string) *flow {
	if conn == nil {
		return nil
	}
	f, known := conn.Value(flowKey{}).(*flow)
	if !known {
		software, _ := conn.Software()
		f = &flow{cfg: &h.cfg, library: slowproducer.LibraryOf(software), connections: alias.Asked(clientID)}
		conn.SetValue(flowKey{}, f)
		conn.AtEnd(func() { h.runner.deps.HeldBack.note(f, nil) })
	}
	return f
}

// follow adds a request's accepted batches to the statistics of its connection, and notes whether the client's settings slow it down.
func (h *Handler) follow(r *wire.Request, p *pending, batches []*Batch) {
	f := h.flowOf(r.Conn, r.ClientID)
	if f == nil || p.req.Acks == 0 {
		return
	}
	records, found, judged := f.arrive(time.Since(h.runner.start), batches)
	p.flow, p.records = f, records
	if found != nil {
		software, _ := r.Conn.Software()
		found.ClientID, found.Software = slowproducer.Text(r.ClientID), slowproducer.Text(software)
	}
	if judged {
		h.runner.deps.HeldBack.note(f, found)
	}
}

// arrive adds a request to its connection's statistics, and returns the number of its records. judged reports whether the request has ended
// a period of measurement. If so, found says which setting slowed the client down in that period, or is nil.
func (f *flow) arrive(now time.Duration, batches []*Batch) (records int, found *slowproducer.Producer, judged bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s := &f.stall; s.over {
		lag := now - s.ended - s.pause
		f.pace.resumed(lag, f.cfg)
		f.measure.resumed(s, lag, f.cfg)
	}
	if f.count == 0 {
		f.measure.from, f.pace.share = now, batches[0].Share
	}
	if judged = now-f.measure.from >= measureFor; judged {
		found = f.judge(now)
		f.measure = measure{from: now, maxRecords: f.measure.maxRecords}
	}
	r := flowRequest{at: now}
	for _, b := range batches {
		r.bytes, r.records = r.bytes+len(b.Bytes), r.records+int(b.Bytes.NumRecords())
	}
	f.measure.add(batches, f.records, f.records+r.records, f.library)
	f.recent[f.count%window] = r
	f.count, f.inFlight, f.records = f.count+1, f.inFlight+1, f.records+r.records
	f.limit, f.stall = max(f.limit, f.inFlight), stall{}
	if f.inFlight == f.limit && f.limit <= window {
		first := &f.recent[(f.count-f.limit)%window]
		f.stall = stall{open: true, began: now, spread: now - first.at, caughtUp: 2*r.bytes <= first.bytes && first.bytes <= largeRequest}
	}
	f.decidePace(now, batches)
	return r.records, found, judged
}

// largeRequest is the size of a request, in bytes, above which a client gains little from a longer linger or larger batches.
const largeRequest = slowproducer.AdvisedRequest / 2

// answer removes an answered request, and returns how long the client should pause. next is the time until the next segment, or 0.
func (f *flow) answer(now time.Duration, records int, next time.Duration) (pause time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inFlight, f.records = f.inFlight-1, f.records-records
	pause = f.pace.pause(now, next, f.cfg)
	if s := &f.stall; s.open {
		s.open, s.over, s.ended, s.pause = false, true, now, pause
	}
	return pause
}
