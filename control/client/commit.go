package client

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// CommitStream carries the commits of one session. One goroutine may call Send and another Recv. Answers arrive in the order of the
// commits. After an error, open another stream and send all unanswered commits again, unchanged and in order.
type CommitStream struct {
	client *Client
	addr   string
	stream grpc.BidiStreamingClient[controlpb.CommitRequest, controlpb.CommitResponse]
	cancel context.CancelFunc
	send   sync.Mutex

	unanswered atomic.Int64 // commits
	since      atomic.Int64 // when the last answer came, or the first unanswered commit was sent; Unix nanoseconds
}

// Commits opens a stream to the leader. It ends with ctx.
func (c *Client) Commits(ctx context.Context, session uint64) (*CommitStream, error) {
	ctx, cancel := context.WithCancel(ctx)
	s := &CommitStream{client: c, cancel: cancel}
	var at node
	err := c.open(ctx, "Commit", func(ctx context.Context, n node) (grpc.ClientStream, error) {
		stream, err := controlpb.NewSequencerServiceClient(n.conn).Commit(ctx)
		at, s.addr, s.stream = n, n.addr, stream
		return stream, err
	})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("open commit stream of session %d: %w", session, err)
	}
	go c.watchNode(s.stream.Context(), at, s.waits, func(error) { cancel() })
	return s, nil
}

// waits returns how long the oldest commit has waited without any answer.
func (s *CommitStream) waits() time.Duration {
	if s.unanswered.Load() == 0 {
		return 0
	}
	return time.Since(time.Unix(0, s.since.Load()))
}

// Send sends the commit of a segment. It may block while many answers are outstanding.
func (s *CommitStream) Send(c *segment.Commit) error {
	m := &controlpb.CommitRequest{
		Session: c.Session, Share: c.Share, Sequence: c.Sequence, After: c.After, Abandoned: c.Abandoned,
		Nonce: c.Nonce[:], Acked: c.Acked, Spans: c.Spans, Schemas: c.Schemas, Secret: c.Secret.Bytes(),
	}
	for _, loser := range c.Losers {
		m.Losers = append(m.Losers, append([]byte(nil), loser[:]...))
	}
	if !c.Empty() {
		m.Manifest, m.Order = segment.AppendManifest(nil, &c.Manifest), segment.EncodeOrder(c.Manifest.Rows)
	}
	s.send.Lock()
	defer s.send.Unlock()
	if s.unanswered.Load() == 0 {
		s.since.Store(time.Now().UnixNano())
	}
	s.unanswered.Add(1)
	if err := s.stream.Send(m); err != nil {
		return fmt.Errorf("send commit %d of session %d to %s: %w: stream is broken", c.Sequence, c.Session, s.addr, ErrUnavailable)
	}
	return nil
}

// Recv returns the next answer.
func (s *CommitStream) Recv() (segment.Reply, error) {
	m, err := s.stream.Recv()
	if err != nil {
		return segment.Reply{}, fmt.Errorf("receive commit answer: %w", classify(s.addr, err, s.stream.Trailer()).err)
	}
	s.unanswered.Add(-1)
	s.since.Store(time.Now().UnixNano())
	r := segment.Reply{
		Session: m.GetSession(), Share: m.GetShare(), Sequence: m.GetSequence(),
		Outcome: segment.Outcome(m.GetOutcome()), Last: m.GetLast(),
	}
	if r.Outcome < segment.Answered || r.Outcome > segment.Unauthorized {
		return segment.Reply{}, fmt.Errorf("receive commit answer: %w: outcome %d is unknown", ErrInternal, m.GetOutcome())
	}
	if len(m.GetAnswers()) > 0 {
		if r.Answers, err = segment.ParseAnswers(m.GetAnswers()); err != nil {
			return segment.Reply{}, fmt.Errorf("receive commit answer: %w: %w", ErrInternal, err)
		}
	}
	return r, nil
}

// Close ends the stream. Recv then fails.
func (s *CommitStream) Close() error {
	s.cancel()
	return nil
}

// open opens a stream and waits for the leader's header. The stream uses ctx, so only the wait has a timeout.
func (c *Client) open(ctx context.Context, method string, try func(context.Context, node) (grpc.ClientStream, error)) error {
	bounded, cancel := context.WithTimeoutCause(ctx, c.config.Patience, fmt.Errorf("%w after %s", ErrUnavailable, c.config.Patience))
	defer cancel()
	return c.do(bounded, method, alwaysInAnySession, func(attempt context.Context, n node, trailer *metadata.MD) error {
		return c.openAt(ctx, attempt, n, trailer, try)
	})
}

// openAt opens a stream at one node. If the attempt fails, it ends the stream.
func (c *Client) openAt(ctx, attempt context.Context, n node, trailer *metadata.MD, try func(context.Context, node) (grpc.ClientStream, error)) error {
	life, cancel := context.WithCancel(c.withToken(ctx))
	stream, err := try(life, n)
	if err == nil {
		err = waitForHeader(attempt, stream, trailer)
	}
	if err != nil {
		cancel()
		return err
	}
	context.AfterFunc(stream.Context(), cancel)
	return nil
}

// waitForHeader waits for the header. If the stream ends without one, its status gives the reason.
func waitForHeader(ctx context.Context, stream grpc.ClientStream, trailer *metadata.MD) error {
	type answer struct {
		header metadata.MD
		err    error
	}
	answered := make(chan answer, 1)
	go func() {
		header, err := stream.Header()
		answered <- answer{header, err}
	}()
	select {
	case a := <-answered:
		if a.err == nil && len(a.header.Get(controlpb.ReadyHeader)) > 0 {
			return nil
		}
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	err := stream.RecvMsg(&controlpb.CommitResponse{})
	*trailer = stream.Trailer()
	if err == nil {
		err = fmt.Errorf("%w: stream began without a header", ErrInternal)
	}
	return err
}
