package server

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
)

// rememberedBytes limits the memory for the calls of each agent group, and for those of all operators together. It is enough for about
// 50,000 concurrent requests.
const rememberedBytes = 16 << 20

// calls are the calls of a term that change something. A client may send several copies of each.
type calls struct {
	now    func() time.Duration // the leader's clock
	mu     sync.Mutex
	leader *dedup.Leader[outcome]
}

// outcome is the result of a call.
type outcome struct {
	done   chan struct{} // closed at the end; nil while no other copy waits for that
	ended  bool
	void   bool // it was not executed, so another copy may be
	answer any
	err    error
}

func newCalls(now func() time.Duration) *calls {
	return &calls{now: now, leader: dedup.NewLeader[outcome](rand.Uint64()|1, rememberedBytes)}
}

// once executes a call, or returns the answer that another copy of it got. stream is the copy's context.
func (m *memory) once(stream context.Context, id *controlpb.CallId, e *execution, execute func(context.Context) (any, error)) (any, error) {
	if m == nil || id == nil {
		return execute(stream)
	}
	own := dedup.ID{
		Caller: id.GetCaller(), Slot: id.GetSlot(), Number: id.GetNumber(), Term: id.GetTerm(), Until: time.Duration(id.GetUntilMs()) * time.Millisecond,
	}
	for {
		call, done, verdict := m.calls.receive(m.group, own)
		switch verdict {
		case dedup.Late:
			return nil, errLate
		case dedup.First:
			answer, err := execute(dedup.Executing(e.ctx, own, m.calls.now))
			m.calls.end(call, answer, err, e.state.Load() == interrupted)
			return answer, err
		}
		select {
		case <-done:
		case <-stream.Done():
			return nil, context.Cause(stream)
		}
		if o := m.calls.outcome(call); !o.void {
			return o.answer, o.err
		}
	}
}

func (c *calls) receive(group string, id dedup.ID) (*dedup.Call[outcome], <-chan struct{}, dedup.Verdict) {
	c.mu.Lock()
	defer c.mu.Unlock()
	call, verdict := c.leader.Receive(c.now(), group, id)
	if verdict != dedup.Again {
		return call, nil, verdict
	}
	o := &call.Value
	if o.done == nil {
		o.done = make(chan struct{})
		if o.ended {
			close(o.done)
		}
	}
	return call, o.done, verdict
}

// end records the outcome of a call for its other copies.
func (c *calls) end(call *dedup.Call[outcome], answer any, err error, interrupted bool) {
	size := 0
	if m, ok := answer.(proto.Message); ok && err == nil {
		size = proto.Size(m)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	o := &call.Value
	o.ended, o.answer, o.err = true, answer, err
	switch {
	case err != nil && (interrupted || refusedForNow(err)):
		o.void = true
		c.leader.Void(call)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded), !c.leader.Ended(call, size):
		o.answer, o.err = nil, errForgotten
	}
	if o.done != nil {
		close(o.done)
	}
}

func (c *calls) outcome(call *dedup.Call[outcome]) outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	return call.Value
}

// moment returns the current moment as metadata.
func (c *calls) moment() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.leader.Moment(c.now())
	encoded, err := proto.Marshal(&controlpb.Moment{Term: m.Term, AtMs: m.At.Milliseconds()})
	if err != nil {
		return "" // cannot happen: the message has only numbers
	}
	return string(encoded)
}

// refusedForNow reports whether an error means that a call was not executed, and its client may send it again.
func refusedForNow(err error) bool {
	st, trailer := toStatus(err)
	if len(trailer.Get(controlpb.RefusedTrailer)) == 0 {
		return false
	}
	switch st.Code() {
	case codes.Unavailable, codes.ResourceExhausted, codes.Unauthenticated, codes.FailedPrecondition:
		return true
	}
	return false
}

// executeOnce executes a call, unless it is a copy of one that was executed.
func (s *service) executeOnce(ctx context.Context, execute func(context.Context) (any, error)) (any, error) {
	values, t := metadata.ValueFromIncomingContext(ctx, controlpb.CallHeader), s.term.Load()
	if len(values) == 0 || t == nil { // without a term, the call refuses its caller
		return execute(ctx)
	}
	id := &controlpb.CallId{}
	if err := proto.Unmarshal([]byte(values[0]), id); err != nil {
		return nil, fmt.Errorf("%w: the metadata %s: %w", errInvalid, controlpb.CallHeader, err)
	}
	e, end := s.execution(ctx, t)
	defer end()
	return s.memory(ctx, t).once(ctx, id, e, execute)
}

// memory is what a leader remembers of the calls of one group.
type memory struct {
	calls *calls
	group string
}

// memory returns the memory of the caller's group. It is nil for an unknown caller, which the call then refuses.
func (s *service) memory(ctx context.Context, t *term) *memory {
	who, err := s.callerOf(ctx)
	if err != nil {
		return nil
	}
	return &memory{t.calls, who.Group}
}

// execution is the work on a call. If the caller's stream ends before the call starts to change something, the call is interrupted. After
// that it runs to completion, because other copies of the call need its outcome.
type execution struct {
	ctx   context.Context
	state atomic.Int32
}

const (
	idle        int32 = iota // it has changed nothing yet
	begun                    // it may have changed something
	interrupted              // its caller disconnected before that
)

type executionKey struct{}

// outlives is the longest that an execution continues after its caller has disconnected.
const outlives = 10 * time.Second

// execution starts the work on calls from a stream.
func (s *service) execution(stream context.Context, t *term) (e *execution, end func()) {
	e = &execution{}
	ctx, cancel := context.WithCancel(context.WithValue(context.WithoutCancel(stream), executionKey{}, e))
	e.ctx = ctx
	stop := context.AfterFunc(stream, func() {
		if e.state.CompareAndSwap(idle, interrupted) || t.ctx.Err() != nil || s.stopping.Err() != nil {
			cancel()
			return
		}
		time.AfterFunc(outlives, cancel)
	})
	return e, func() {
		stop()
		cancel()
	}
}

// begin must be called before a call changes something. It returns an error if the call was interrupted.
func begin(ctx context.Context) error {
	e, ok := ctx.Value(executionKey{}).(*execution)
	if ok && !e.state.CompareAndSwap(idle, begun) && e.state.Load() == interrupted {
		return errInterrupted
	}
	return nil
}

// node wraps the control node for calls, so that interrupted ones change nothing.
type node struct{ controlLog }

// Propose wraps raft.Node.Propose.
func (n node) Propose(ctx context.Context, commands ...*controlpb.Command) ([]control.Result, error) {
	if err := begin(ctx); err != nil {
		return nil, err
	}
	for _, c := range commands {
		if err := n.checkChange(c.GetChangeWalls().GetChange()); err != nil {
			return nil, fmt.Errorf("%w: %w", errInvalid, err)
		}
	}
	return n.controlLog.Propose(ctx, commands...)
}

func (n node) checkChange(c *controlpb.WallChange) (err error) {
	if c != nil {
		n.Peek(func(st *control.State) { err = st.CheckChange(c) })
	}
	return err
}

// View wraps raft.Node.View. A call's changes depend on what it has read, so reading counts as starting to change something.
func (n node) View(ctx context.Context, read func(*control.State)) error {
	if err := n.Confirm(ctx); err != nil {
		return err
	}
	if err := begin(ctx); err != nil {
		return err
	}
	n.Peek(read)
	return nil
}
