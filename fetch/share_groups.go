package fetch

import (
	"context"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// ShareFetch and ShareAcknowledge, keys 78 and 79, versions 1 and 2.
//
// The control plane decides which offsets a member of a share group gets, and checks grants and ACLs. The agent reads them as for Fetch.
// It keeps the share sessions, waits for records, and reports the offsets that have no record or that it couldn't deliver.
//
// Left out: batch_size, which is only a hint, and hints about other leaders, because every agent serves every partition.

// Queues is the control plane's part of share groups.
type Queues interface {
	// CallQueues makes a call for the client of a request. An error that wraps topic.ErrDenied means that the agent has no access. After
	// any other, the call may have been applied.
	CallQueues(ctx context.Context, from *wire.Request, c *queuepb.Call) (*queuepb.Answer, error)
}

// ShareAPIs are ShareFetch and ShareAcknowledge as this listener serves them. The handler needs Deps.Queues.
func ShareAPIs(h *Handler) []wire.API { return wire.ShareAPIs(wire.HandlerFunc(h.serveShare)) }

// shareFetch is one request. It acknowledges, then acquires and reads records until it has some or its time is up.
type shareFetch struct {
	h *Handler
	shareRequest
	from      *wire.Request // without its body
	session   *shareSession
	start     time.Duration
	draining  <-chan struct{}
	abandoned bool // it is no request, but releases the records of a session that has ended
	forget    func()

	parts     []*sharePart // in the order in which they get their turn
	code      int16        // of the whole response
	reason    string
	lockMs    int32
	withheld  bool   // a quota allows no records
	committed bool   // the share group reads with read_committed
	last      *fetch // the latest look at the log; the response refers to what it has read

	done chan struct{} // closed when the next request of the session may run

	// The handler's lock guards the fields below.
	waiting *fetch // while it waits for records
	hurried bool   // the session's next request has arrived
}

// sharePart is one partition of a request or of its session.
type sharePart struct {
	topic.Partition
	named  bool // by the request, so the response must mention it
	wanted bool // the member fetches from it

	acknowledgements []*queuepb.Acknowledgement // not sent yet
	ackCode          int16
	ackReason        string

	code       int16
	reason     string
	state      *queuepb.PartitionAnswer // the latest that had no error
	acquired   []*queuepb.Acquired
	acquiredIn uint64         // the number of the call
	replanned  bool           // an object was missing
	rest       *queuepb.Range // of the last batch, to acquire with the next call
	records    gathered
}

func (h *Handler) serveShare(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
	s := &shareFetch{
		h: h, from: &wire.Request{Key: r.Key, Version: r.Version, ClientID: r.ClientID, Conn: r.Conn}, start: h.now(),
		forget: r.Forget, done: make(chan struct{}),
	}
	if r.Conn != nil {
		s.draining = r.Conn.Draining()
	}
	h.metrics.shareRequests.Inc()
	var before *shareFetch
	if s.shareRequest, s.code, s.reason = parseShare(r.Body); s.code == 0 {
		before = s.begin()
	}
	if s.code != 0 {
		reply(s.reply())
		return
	}
	h.sched.Go(func() {
		if before != nil {
			h.take(before.done)
		}
		s.serve(ctx)
		answer := s.reply()
		s.end()
		reply(answer)
	})
}

// serve does the work of a request whose turn has come.
func (s *shareFetch) serve(ctx context.Context) {
	s.gather()
	switch {
	case s.epoch == epochFinal || s.maxRecords <= 0:
		s.call(0, 0)
		return
	case s.h.deps.Redirects.Client(s.from).Leaving():
		s.redirect(ctx)
		return
	case s.maxBytes == 0:
		s.call(0, 0)
		s.h.wait(ctx, s.start+min(s.maxWait, errorHold), s.draining, s.h.ctx.Done()) // clients would ask again at once
		return
	case s.minBytes > 1 && s.from.Allowance() > 0:
		if s.look(); s.code == 0 {
			s.await(ctx, s.deadline(), s.minBytes)
		}
	}
	first := s.session.calls + 1
	s.poll(ctx)
	if ctx.Err() != nil { // the client has left, and gets nothing
		s.takeBack(first)
	}
	if s.unsettled() {
		s.call(0, 0)
	}
	if s.code != 0 && s.draining != nil {
		s.h.wait(ctx, s.deadline(), s.draining, s.h.ctx.Done()) // clients would ask again at once
	}
}

// Records that other members release, or whose lock expires, don't wake a request that waits. It asks again after sharePoll. While too many
// records are in flight, or after it was woken in vain, it pauses for sharePause, and twice as long each time.
const (
	sharePoll  = 500 * time.Millisecond
	sharePause = 4 * time.Millisecond
)

// poll acquires and reads records until it has some, or the time is up.
func (s *shareFetch) poll(ctx context.Context) {
	for pause := time.Duration(0); s.code == 0 && ctx.Err() == nil; {
		budget := min(s.maxBytes, s.h.cfg.MaxResponseBytes, s.from.Allowance())
		if s.withheld = budget == 0; s.withheld { // perhaps by others, while it has waited
			s.call(0, 0)
			return
		}
		s.call(s.maxRecords, budget)
		progress := s.findStarts(ctx)
		if s.code == 0 && s.has(func(p *sharePart) bool { return len(p.acquired) > 0 }) {
			if progress = s.read(ctx, budget) || progress; s.has(func(p *sharePart) bool { return p.records.size > 0 }) {
				return
			}
		}
		if s.code != 0 || s.over() {
			return
		}
		if progress {
			continue
		}
		until := s.h.now() + sharePoll
		if s.has(func(p *sharePart) bool { return p.state.GetFull() }) {
			until = s.h.now() + max(pause, sharePause)
		} else if pause > 0 {
			s.h.wait(ctx, min(s.h.now()+min(pause, 8*sharePause), s.deadline()), s.draining)
		}
		pause = min(max(2*pause, sharePause), sharePoll)
		if s.await(ctx, min(until, s.deadline()), 1); s.over() {
			return
		}
	}
}

func (s *shareFetch) has(f func(*sharePart) bool) bool {
	return slices.ContainsFunc(s.parts, f)
}

// deadline is when the request must stop waiting. Errors wait no longer than for Fetch.
func (s *shareFetch) deadline() time.Duration {
	wait := min(s.maxWait, s.h.cfg.MaxWait)
	if s.code != 0 || s.has(func(p *sharePart) bool { return p.code != 0 }) {
		wait = min(wait, errorHold)
	}
	return s.start + wait
}

// over reports whether the request must be answered without records.
func (s *shareFetch) over() bool {
	s.h.mu.Lock()
	hurried := s.hurried || s.h.closed
	s.h.mu.Unlock()
	select {
	case <-s.draining:
		return true
	default:
		return hurried || s.h.now() >= s.deadline()
	}
}

// await waits until the log has records that can be acquired.
func (s *shareFetch) await(ctx context.Context, until time.Duration, minBytes int32) {
	var wants []wanted
	for _, p := range s.parts {
		if p.wanted && p.code == 0 && p.state != nil && !p.state.GetFull() {
			wants = append(wants, shareWant(p, p.state.GetNext(), int64(minBytes)))
		}
	}
	f := s.newFetch(ctx, wants)
	f.req.MinBytes, f.req.MaxWaitMillis = minBytes, int32((until-f.start+time.Millisecond-1)/time.Millisecond)
	f.forget, s.forget = s.forget, nil
	s.h.mu.Lock()
	s.waiting, f.noWait = f, s.hurried
	s.h.mu.Unlock()
	f.look(ctx)
	s.noteStops()
	s.h.mu.Lock()
	defer s.h.mu.Unlock()
	s.h.parked.leave(f)
	s.waiting = nil
	s.hurried = s.hurried || f.noWait // also if too many requests wait
}

// findStarts finds the offsets at which queues start by time. It reports whether it has found one.
func (s *shareFetch) findStarts(ctx context.Context) (found bool) {
	for _, p := range s.parts {
		if p.code != 0 || p.state == nil || p.state.StartTime == nil {
			continue
		}
		start, err := s.h.offsetSince(ctx, p.Partition, p.state.GetStartTime(), topic.Offset(p.state.GetNext()))
		if err != nil {
			p.code = kafka.KafkaStorageError
			s.h.rate.Warn("share start", "cannot find the record at which a share group starts", "group", s.group, "partition", p.String(), "error", err)
			continue
		}
		s.session.owe(p.Partition).Start, found = new(int64(start)), true
	}
	return found
}
