package fetch

import (
	"container/list"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/chunk"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/kafka/redirect"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// fetch is one request. It finds the topics, looks for records until there are enough or its time is up, reads them,
// and answers.
type fetch struct {
	h           *Handler
	req         *kmsg.FetchRequest
	version     int16
	start       time.Duration
	since       uint64
	draining    <-chan struct{}
	session     *session
	sessionID   int32
	incremental bool
	reader      uint64 // the client's connection; 0: none
	epoch       int32  // the incarnation when the request arrived
	wants       []wanted
	parts       []part
	convoy      int64      // the unit of distances, if the consumer is in a convoy; otherwise 0
	narrowed    bool       // the response spans few segments
	crowded     bool       // see crowd
	keepsGaps   bool       // it doesn't cross gaps, because a share group must learn of them
	own         bool       // it is the agent's, for a mirror
	company     []*readers // for each writer in whose segments the consumer is in a convoy
	reads       []*chunk.Read
	scratch     scratch
	trace       *fetchTrace    // nil: tracing is off
	client      aclgate.Client // under the ACLs of the moment when its turn came
	redirects   redirect.Client

	allowance func() int64                                  // bytes of records that the quota allows
	allowed   int64                                         // the allowance when reading started; 0: no records are returned
	refused   func(about string, code int16, reason string) // logs an error code of the response
	forget    func()                                        // frees the memory charged for the request; nil: done

	// The handler's lock guards the fields below.
	place  *list.Element // in parked.order, while it waits
	waiter *waiter       // the latest one
	noWait bool          // it must no longer wait for records
	paced  bool          // its scans are noted, so it waits no more for other consumers
}

// part is one partition of the request.
type part struct {
	wanted
	partition     topic.Partition
	share         string // empty: the topic has none
	topicName     string // also set if the client names the topic by id
	internal      bool
	fromState     internalRead // if internal
	lookedUpAgain bool         // see renamed
	replanned     bool         // see replan
	code          int16
	denied        string        // why the ACLs deny the topic
	stopped       bool          // it is at the end of a mirror that has stopped
	since         uint64        // if above the request's, only later queries count for the partition
	askAgain      time.Duration // when to do so, while the verdict is uncopied
	crossed       crossing
	view          view
	reads         []*chunk.Read
	chosen        int64        // bytes of reads
	left          bool         // no more locations are chosen
	reached       topic.Offset // the end of the last location that was read
	passed        topic.Offset // the end of what was read, if that had no batch for the client
	out           answered
}

func newPart(w wanted) part { return part{wanted: w, crossed: crossing{from: w.offset}} }

// begin applies the request to its session. It reports false if it has answered the request.
func (f *fetch) begin(r *wire.Request, reply func(wire.Reply)) bool {
	h, req := f.h, f.req
	f.client, f.redirects = h.deps.ACLs.Client(r), h.deps.Redirects.Client(r)
	from := client{}
	if r.Conn != nil {
		from = client{r.Conn.Principal(), r.Conn.ID()}
		f.reader = from.conn
	}
	h.mu.Lock()
	h.checkIncarnation()
	var code int16
	f.session, f.incremental, code = h.sessions.begin(f.start, from, req, func() int32 { return int32(h.sched.Rand() >> 33) })
	switch {
	case code != 0:
	case f.session != nil:
		f.sessionID = f.session.id
		f.wants = f.session.wants()
	default:
		f.wants = wantsOf(req)
	}
	req.Topics, req.ForgottenTopics = nil, nil // no longer needed, and the request may wait for a long time
	f.since, f.epoch = h.planner.arrive(), int32(h.incarnation)
	h.mu.Unlock()
	if f.session != nil && !f.incremental && r.Conn != nil && r.Conn.Value(sessionsOf{}) == nil {
		r.Conn.SetValue(sessionsOf{}, true)
		r.Conn.AtEnd(func() { h.connClosed(from.conn) })
	}
	h.metrics.requests.Inc()
	if code != 0 {
		resp := response{version: r.Version, code: code}
		reply(wire.Reply{Gathered: resp.encode(), Throttle: true})
		return false
	}
	return true
}

// sessionsOf is the key of the value that marks a connection as having started sessions.
type sessionsOf struct{}

// serve returns the response.
func (f *fetch) serve(ctx context.Context) wire.Reply {
	f.scratch.pool = f.h.scratch
	f.parts = make([]part, len(f.wants))
	for i := range f.wants {
		f.parts[i] = newPart(f.wants[i])
	}
	f.resolve(ctx)
	f.redirect(ctx)
	for more := true; more; more = f.readsOn() {
		f.look(ctx)
		if f.trace != nil {
			f.trace.planned = f.trace.tracer.Now()
		}
		f.allowed = f.allowance()
		f.read(ctx)
	}
	f.coverGaps()
	f.reportStops()
	if f.trace != nil {
		f.trace.read = f.trace.tracer.Now()
	}
	f.delayErrors(ctx)
	f.unpark()
	return f.reply()
}

// committed reports whether the consumer must not see records of open and aborted transactions.
func (f *fetch) committed() bool { return f.req.IsolationLevel != 0 }

// maxWait is how long the request may wait for records.
func (f *fetch) maxWait() time.Duration {
	return min(max(0, time.Duration(f.req.MaxWaitMillis)*time.Millisecond), f.h.cfg.MaxWait)
}

// maxBytes bounds the records of the response. Only its first batch may be larger.
func (f *fetch) maxBytes() int64 {
	return min(max(0, int64(f.req.MaxBytes)), f.h.cfg.MaxResponseBytes)
}

// minBytes is how many bytes of records end the wait.
func (f *fetch) minBytes() int64 { return min(int64(f.req.MinBytes), f.maxBytes()) }
