package server

import (
	"context"
	"fmt"
	"sync"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
)

// backend implements tunnel.Backend.
type backend struct{ s *service }

func (b backend) Propose(ctx context.Context, commands ...*controlpb.Command) ([]control.Result, error) {
	return b.s.node.Propose(ctx, commands...)
}

func (b backend) View(ctx context.Context, read func(*control.State)) error {
	return b.s.node.View(ctx, read)
}

func (b backend) Peek(read func(*control.State)) { b.s.node.Peek(read) }

// CallAll passes several Kafka requests to the tunnel. They get into the log together, so each costs less than with Call. A client sends a
// request again with Call if it gets no answer here, so each has its own ID.
func (s *service) CallAll(ctx context.Context, r *controlpb.CallAllRequest) (*controlpb.CallAllResponse, error) {
	if n := len(r.GetCalls()); n > controlpb.MostCalls {
		return nil, fmt.Errorf("%w: %d requests in one call, at most %d are allowed", errInvalid, n, controlpb.MostCalls)
	}
	t, err := s.leading()
	if err != nil {
		return nil, err
	}
	ctx, end := s.inTerm(ctx, t)
	defer end()
	memory := s.memory(ctx, t)
	e, finish := s.execution(ctx, t)
	defer finish()
	caller := sync.OnceValues(func() (access.Caller, error) { return s.callerOf(ctx) })
	answers := make([]*controlpb.CallResponse, len(r.GetCalls()))
	var all sync.WaitGroup
	for i, one := range r.GetCalls() {
		all.Go(func() {
			answer, err := memory.once(ctx, one.GetId(), e, func(ctx context.Context) (any, error) {
				who, err := caller()
				if err != nil {
					return nil, err
				}
				return s.recoverPanic("CallAll", func() (any, error) { return s.forward(ctx, t, who, one) })
			})
			if err != nil {
				answers[i] = &controlpb.CallResponse{} // the agent sends it by itself, and gets the error
				return
			}
			answers[i] = answer.(*controlpb.CallResponse)
		})
	}
	all.Wait()
	return &controlpb.CallAllResponse{Answers: answers}, nil
}

// Call passes a Kafka request to the tunnel.
func (s *service) Call(ctx context.Context, r *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	t, err := s.leading()
	if err != nil {
		return nil, err
	}
	ctx, end := s.inTerm(ctx, t)
	defer end()
	who, err := s.callerOf(ctx)
	if err != nil {
		return nil, err
	}
	return s.forward(ctx, t, who, r)
}

// inTerm returns a context that ends with a term. Then the agent sends its waiting requests to the next leader.
func (s *service) inTerm(ctx context.Context, t *term) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	led, runs := context.AfterFunc(t.ctx, cancel), context.AfterFunc(s.stopping, cancel)
	return ctx, func() {
		led()
		runs()
		cancel()
	}
}

// forward passes a Kafka request to the tunnel. The tunnel checks access, because only it can read what
// the request is about.
func (s *service) forward(ctx context.Context, t *term, who access.Caller, r *controlpb.CallRequest) (_ *controlpb.CallResponse, err error) {
	s.node.Peek(func(st *control.State) {
		if d := st.Allow(who, access.Call{Kind: access.CallStatus}); d.Suspended { // the tunnel would leave out or deny all, which looks final
			err = refuse(who, d)
			return
		}
		who, err = s.inSession(st, who, r.GetSession())
	})
	if err != nil {
		return nil, err
	}
	if refusal := s.provePrincipal(who, r); refusal != nil {
		return &controlpb.CallResponse{TicketRefusal: refusal}, nil
	}
	if controlpb.OnceIn(r.GetKey(), r.GetVersion()) {
		if !s.once.begin() {
			return nil, fmt.Errorf("node %s is handing over leadership: %w", s.node.Identity().Node, raft.ErrNotLeader)
		}
		defer s.once.end()
	}
	answer, err := s.tunnel.Call(ctx, who, r)
	if err != nil && (t.ctx.Err() != nil || s.stopping.Err() != nil) {
		return nil, fmt.Errorf("%w: %w", raft.ErrUnknownOutcome, err)
	}
	return answer, err
}
