package produce

import (
	"context"
	"errors"
	"sync"

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// stream keeps a commit stream of one session open. Whenever it opens the stream, it drops the queued commits, because the writer sends all
// unanswered commits again after StreamUp.
type stream struct {
	r       *Runner
	session uint64
	ctx     context.Context
	cancel  context.CancelFunc

	mu    sync.Mutex
	queue []*segment.Commit // commits to send. The writer limits them: one for each unanswered segment, and an acknowledgement
	wake  chan struct{}
}

func newStream(r *Runner, session uint64) *stream {
	ctx, cancel := context.WithCancel(r.ctx)
	return &stream{r: r, session: session, ctx: ctx, cancel: cancel, wake: make(chan struct{}, 1)}
}

func (s *stream) push(c *segment.Commit) {
	s.mu.Lock()
	s.queue = append(s.queue, c)
	s.mu.Unlock()
	sched.Signal(s.wake)
}

func (s *stream) take(buf []*segment.Commit) []*segment.Commit {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.queue
	s.queue = buf[:0]
	return out
}

// run opens the stream, and reopens it whenever it breaks, until CloseStream.
func (s *stream) run() {
	defer s.cancel()
	for try := 1; s.ctx.Err() == nil; try++ {
		answered, err := s.open()
		if answered {
			try = 1
		}
		if s.ctx.Err() != nil {
			return
		}
		if errors.Is(err, topic.ErrDenied) { // the control plane refuses the session's commits, so the writer must end the session
			s.r.post(func(w *Writer, now Now) { w.SessionDenied(now, s.session) })
		}
		s.r.rateLog.Warn("stream", "commit stream to the control plane broke, opening another", "session", s.session, "error", err)
		sched.Pause(s.ctx, s.r.backoff(try))
	}
}

// open opens the stream once and serves it until it breaks. answered reports whether there were replies.
func (s *stream) open() (answered bool, err error) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	cs, err := s.r.deps.Sequencer.Commits(ctx, s.session)
	if err != nil {
		return false, err
	}
	s.take(nil)
	s.r.post(func(w *Writer, now Now) { w.StreamUp(now, s.session) })
	defer s.r.post(func(w *Writer, now Now) { w.StreamDown(now, s.session) })
	var once sync.Once
	closeStream := func() {
		once.Do(func() {
			cancel()
			_ = cs.Close() // an error changes nothing: unanswered commits are sent again in any case
		})
	}
	defer closeStream()
	stop := context.AfterFunc(ctx, closeStream)
	defer stop()
	return s.serve(cs, closeStream)
}

// serve sends commits and receives replies until sending or receiving fails.
func (s *stream) serve(cs CommitStream, closeStream func()) (answered bool, err error) {
	done := make(chan error, 1)
	go func() { // ends when the stream breaks, or closeStream is called
		var err error
		for {
			var reply segment.Reply
			if reply, err = cs.Recv(); err != nil {
				break
			}
			answered = true
			s.r.m.reply(reply.Outcome)
			s.r.post(func(w *Writer, now Now) { w.Reply(now, &reply) })
		}
		done <- err
	}()
	var buf []*segment.Commit
	for {
		select {
		case err := <-done:
			return answered, err
		case <-s.wake:
		}
		buf = s.take(buf)
		for _, c := range buf {
			if err := cs.Send(c); err != nil {
				closeStream()
				if recvErr := <-done; recvErr != nil {
					err = recvErr // recvErr has the reason; the error from Send may only say that the stream has ended
				}
				return answered, err
			}
		}
		clear(buf)
	}
}
