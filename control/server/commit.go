package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Commit proposes the commits of one session in order and answers them in order. Up to CommitWindow commits
// may wait for the log. Then the stream is not read, and the agent slows down.
//
// When the stream opens and whenever the access config changes, Commit checks whether the caller may commit at
// all. Apply checks what each commit may contain, after it has looked for an earlier answer. If Commit
// checked that, a repeated commit that was placed could be refused.
func (s *service) Commit(stream grpc.BidiStreamingServer[controlpb.CommitRequest, controlpb.CommitResponse]) error {
	t, err := s.leading()
	if err != nil {
		return err
	}
	who, err := s.callerOf(stream.Context())
	if err != nil {
		return err
	}
	var rows atomic.Int64 // per second, as of the last check
	mayCommit := func(st *control.State) error {
		rows.Store(st.RowsPerSecond(who.Group))
		if who.Open && who.Agent == "" {
			return nil // its roles are those of the session that it will name
		}
		return checkState(st, who, access.Call{Kind: access.CallCommit})
	}
	s.node.Peek(func(st *control.State) { err = mayCommit(st) })
	if err != nil {
		return err
	}
	end, err := s.beginStream(who)
	if err != nil {
		return err
	}
	defer end()
	if err := stream.SendHeader(metadata.Pairs(controlpb.ReadyHeader, "1")); err != nil {
		return err
	}
	waiting := make(chan pendingCommit, s.config.CommitWindow)
	return s.runStream(stream.Context(), t, recheck{allowed: mayCommit},
		func(ctx context.Context) error {
			defer close(waiting)
			return s.receiveCommits(ctx, stream, who, &rows, waiting)
		},
		func(ctx context.Context) error { return s.answerCommits(ctx, stream, waiting) })
}

// maxCommitBytes has room for the largest manifest, and for the sequences that an agent gives up in a long outage.
const maxCommitBytes = 4 * segment.MaxManifest

// pendingCommit is a commit that waits for the log.
type pendingCommit struct {
	request *controlpb.CommitRequest
	answer  *raft.Pending
}

// runStream runs both sides of a stream. It returns when both have ended, when one has failed, when the
// caller may not continue, or when the term or the node ends. It does not wait for the other side, which may
// block in Recv. That side ends when the handler returns, because that closes the stream.
func (s *service) runStream(stream context.Context, t *term, r recheck, sides ...func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(stream)
	defer cancel(nil)
	over := make(chan error, 1)
	go func() { over <- s.recheckAccess(ctx, r) }()
	done := make(chan error, len(sides))
	for _, side := range sides {
		go func() { done <- side(ctx) }()
	}
	for range sides {
		select {
		case err := <-done:
			if err != nil {
				cancel(err)
				return err
			}
		case err := <-over:
			cancel(err)
			return err
		case <-t.ctx.Done():
			return raft.ErrNotLeader
		case <-s.stopping.Done():
			return errStopping
		}
	}
	return nil
}

func (s *service) receiveCommits(ctx context.Context, stream grpc.BidiStreamingServer[controlpb.CommitRequest, controlpb.CommitResponse], who access.Caller, rows *atomic.Int64, waiting chan<- pendingCommit) error {
	var session uint64
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if session == 0 {
			session = r.GetSession()
			if err := s.checkOwner(who, session); err != nil {
				return err
			}
		}
		if r.GetSession() != session || session == 0 {
			return fmt.Errorf("%w: commit of session %d on a stream of session %d", errInvalid, r.GetSession(), session)
		}
		if size := proto.Size(r); size > maxCommitBytes {
			return fmt.Errorf("%w: a commit of %d bytes, at most %d are allowed", errInvalid, size, maxCommitBytes)
		}
		if err := s.checkSecret(r.GetSecret()); err != nil {
			return err
		}
		if err := s.awaitRows(ctx, who.Group, rows.Load(), r); err != nil {
			return err
		}
		p, err := s.node.EnqueueFor(who.Group, &controlpb.Command{Op: &controlpb.Command_Commit{Commit: r}})
		if err != nil {
			return fmt.Errorf("commit %d of session %d and share %q: %w", r.GetSequence(), session, r.GetShare(), err)
		}
		select {
		case waiting <- pendingCommit{r, p}:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// checkOwner refuses a session of another agent. An ended session is accepted, because its agent asks for the
// outcome of its commits.
func (s *service) checkOwner(who access.Caller, session uint64) (err error) {
	s.node.Peek(func(st *control.State) {
		if _, err = s.inSession(st, who, session); errors.Is(err, errEnded) {
			err = nil
		}
	})
	return err
}

// answerCommits sends each answer after the log has its commit (I3).
func (s *service) answerCommits(ctx context.Context, stream grpc.BidiStreamingServer[controlpb.CommitRequest, controlpb.CommitResponse], waiting <-chan pendingCommit) error {
	for c := range waiting {
		results, err := c.answer.Wait(ctx)
		if err != nil {
			return fmt.Errorf("commit: %w", err)
		}
		reply := results[0].Reply
		s.m.commits.WithLabelValues(outcomeName(reply.Outcome)).Inc()
		if reply.Outcome == 0 {
			return fmt.Errorf("commit: %w: the command was refused with code %d", errInvalid, results[0].Code)
		}
		if reply.Outcome != segment.Answered {
			s.log.Debug("commit not placed", "session", reply.Session, "share", reply.Share,
				"sequence", reply.Sequence, "outcome", outcomeName(reply.Outcome), "last", reply.Last)
		}
		s.countRefused(c.request, reply)
		if err := stream.Send(encodeReply(reply)); err != nil {
			return err
		}
	}
	return nil
}
