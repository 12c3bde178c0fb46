package relay

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"github.com/isthmusdata/isthmus/internal/pipeline"
)

// maxLinks limits the links of a target, with those that are still in their handshake. It usually has at most seven.
const maxLinks = 64

// Accept takes a batch from a link. Later batches wait until it returns. It must call answered once, now or later. answered doesn't
// block.
type Accept func(ctx context.Context, b Batch, answered func(Answer))

// Server is the target's end of all links.
type Server struct {
	config *tls.Config
	accept Accept

	life, serving   context.Context // the first ends with Close, the second with Drain too
	close, goodbyes context.CancelFunc

	mu    sync.Mutex
	links int
	done  sync.WaitGroup // grows only while serving, under mu
}

// NewServer returns a server. config must have VerifyConnection.
func NewServer(config *tls.Config, accept Accept) *Server {
	s := &Server{config: withProtocol(config), accept: accept}
	s.life, s.close = context.WithCancel(context.Background())
	s.serving, s.goodbyes = context.WithCancel(s.life)
	return s
}

// Serve serves one connection until it ends, and closes it. It returns nil if the other end closed it, or the server is stopping.
func (s *Server) Serve(raw net.Conn) error {
	defer raw.Close() // nothing more is sent, whether it fails or not
	if admitted, err := s.admit(); !admitted {
		return err
	}
	defer s.leave()
	c, err := handshake(s.serving, tls.Server(raw, s.config), s.config)
	if err == nil {
		c.pushEmpty(kindPing) // the other end waits for it
		defer context.AfterFunc(s.serving, func() { c.pushEmpty(kindGoodbye) })()
		err = c.run(s.life, maxBatchFrame, s.receiver(c))
	}
	if errors.Is(err, io.EOF) || s.serving.Err() != nil {
		return nil
	}
	return err
}

func (s *Server) admit() (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.serving.Err() != nil {
		return false, nil
	}
	if s.links >= maxLinks {
		return false, fmt.Errorf("this agent has %d links already", maxLinks)
	}
	s.links++
	s.done.Add(1)
	return true, nil
}

func (s *Server) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.links--
	s.done.Done()
}

// receiver returns the function that handles the frames of c.
func (s *Server) receiver(c *conn) func(context.Context, kind, []byte) error {
	next, link := uint64(0), new(pipeline.Link)
	return func(ctx context.Context, k kind, body []byte) error {
		if k != kindBatch {
			return fmt.Errorf("%w: kind %d for the target", errFrame, k)
		}
		b, err := parseBatch(body)
		if err != nil {
			return err
		}
		number := next
		next++
		b.Turn = link.Arrive(b.Turn.Lowest)
		s.accept(ctx, b, func(a Answer) {
			a.Spent = link.Dropped()
			c.push(func(dst []byte) []byte { return appendAnswer(dst, number, &a) })
		})
		return nil
	}
}

// Drain refuses new links, asks the other ends to finish, and waits until they have. When ctx ends, it closes the rest.
func (s *Server) Drain(ctx context.Context) {
	defer context.AfterFunc(ctx, s.close)()
	s.mu.Lock()
	s.goodbyes()
	s.mu.Unlock()
	s.done.Wait()
}

// Close closes all links and waits for them.
func (s *Server) Close() {
	s.close()
	s.Drain(s.life)
}
