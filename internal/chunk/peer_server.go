package chunk

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/gather"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Timeouts of a PeerServer's connections.
const (
	peerHandshake = 10 * time.Second // for the TLS handshake
	peerIdle      = 90 * time.Second // for the next request
	peerWrite     = 15 * time.Second // for sending one answer
)

// PeerServer sends the chunks that this agent owns to the other agents of the group and zone. It writes the bytes from
// the cache without copying them. It never asks another agent.
type PeerServer struct {
	reader *Reader
	ctx    context.Context
	cancel context.CancelFunc
	slots  chan struct{}

	mu    sync.Mutex
	conns map[net.Conn]bool
	done  sync.WaitGroup
}

// PeerServer returns the server for the chunks of this agent.
func (r *Reader) PeerServer() *PeerServer {
	ctx, cancel := context.WithCancel(context.Background())
	return &PeerServer{reader: r, ctx: ctx, cancel: cancel, slots: make(chan struct{}, r.cfg.PeerServeConns), conns: map[net.Conn]bool{}}
}

// Serve accepts connections until Close, and then returns nil. It does not accept more than PeerServeConns: the
// agents that wait longer than their timeout read the bucket instead.
func (s *PeerServer) Serve(l net.Listener) error {
	stop := context.AfterFunc(s.ctx, func() { _ = l.Close() }) // Accept ends even if Close fails
	defer stop()
	for {
		select {
		case s.slots <- struct{}{}:
		case <-s.ctx.Done():
			return nil
		}
		conn, err := l.Accept()
		if err != nil {
			<-s.slots
			if s.ctx.Err() != nil {
				return nil
			}
			if temporary(err) {
				s.pause()
				continue
			}
			return fmt.Errorf("accept peers on %s: %w", l.Addr(), err)
		}
		if s.reader.tls != nil {
			conn = tls.Server(gather.Under(conn), s.reader.tls)
		}
		s.start(conn)
	}
}

// temporary reports whether Accept may work again later, as after running out of file descriptors.
func temporary(err error) bool {
	return !errors.Is(err, net.ErrClosed) && errors.As(err, new(net.Error))
}

func (s *PeerServer) pause() {
	select {
	case <-time.After(50 * time.Millisecond):
	case <-s.ctx.Done():
	}
}

func (s *PeerServer) start(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		_ = conn.Close()
		<-s.slots
		return
	}
	s.conns[conn] = true
	s.done.Go(func() {
		defer func() {
			s.mu.Lock()
			delete(s.conns, conn)
			s.mu.Unlock()
			_ = conn.Close()
			<-s.slots
		}()
		s.serve(conn)
	})
}

// Close closes all connections and waits for them.
func (s *PeerServer) Close() {
	s.cancel()
	s.mu.Lock()
	for conn := range s.conns {
		_ = conn.Close()
	}
	s.mu.Unlock()
	s.done.Wait()
}

// serve answers the requests of one connection until it fails or is idle for too long.
func (s *PeerServer) serve(conn net.Conn) {
	if err := s.handshake(conn); err != nil {
		s.reader.metrics.peerServed.WithLabelValues("stranger").Inc()
		s.reader.log.Warn("peer refused", "remote", conn.RemoteAddr().String(), "error", err)
		return
	}
	for {
		_ = conn.SetDeadline(time.Now().Add(peerIdle)) // fails only if the socket is closed, and the read then fails too
		q, err := readPeerRequest(conn)
		if err != nil {
			if errors.Is(err, errPeerFrame) {
				s.reader.metrics.peerServed.WithLabelValues("malformed").Inc()
				s.reader.log.Warn("malformed request from a peer", "remote", conn.RemoteAddr().String(), "error", err)
				_ = conn.SetDeadline(time.Now().Add(peerWrite))
				_ = refusePeer(conn, peerBadRequest, err) // the connection is closed anyway
			}
			return
		}
		if err := checkAgain(conn, s.reader.peerCheck); err != nil {
			s.reader.metrics.peerServed.WithLabelValues("stranger").Inc()
			s.reader.log.Warn("peer connection closed: the peer no longer belongs to the group", "remote", conn.RemoteAddr().String(), "error", err)
			return
		}
		if err := s.answer(conn, &q); err != nil {
			s.reader.metrics.peerServed.WithLabelValues("unsent").Inc()
			return
		}
	}
}

// handshake has a short timeout of its own, so that a client that can't complete it doesn't hold its slot for long.
func (s *PeerServer) handshake(conn net.Conn) error {
	c, ok := conn.(*tls.Conn)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, peerHandshake)
	defer cancel()
	return c.HandshakeContext(ctx)
}

// checkAgain checks whether the other end of a connection still belongs to the group. It may have left since the
// handshake.
func checkAgain(conn net.Conn, check func(tls.ConnectionState) error) error {
	if c, ok := conn.(*tls.Conn); ok && check != nil {
		return check(c.ConnectionState())
	}
	return nil
}

// answer sends the requested ranges or a refusal. The error is the connection's.
func (s *PeerServer) answer(conn net.Conn, q *peerRequest) error {
	return s.reader.answerPeer(s.ctx, q, conn, func() { _ = conn.SetDeadline(time.Now().Add(peerWrite)) }) // fails only if the socket is closed
}

// AnswerPeer answers one request of another agent as PeerServer does, but over a connection of the caller. The error is
// the connection's.
func (r *Reader) AnswerPeer(ctx context.Context, conn io.ReadWriter) error {
	q, err := readPeerRequest(conn)
	if err != nil {
		return err
	}
	return r.answerPeer(ctx, &q, conn, func() {})
}

// answerPeer writes the requested ranges or a refusal. It calls begun before it writes.
func (r *Reader) answerPeer(ctx context.Context, q *peerRequest, w io.Writer, begun func()) error {
	ctx, cancel := r.sched.Timeout(ctx, min(max(q.wait, time.Millisecond), r.cfg.ReadTimeout))
	defer cancel()
	reads := make([]*Read, len(q.spans))
	for i, s := range q.spans {
		reads[i] = &Read{Location: locationOf(q.object, q.size, s), Class: q.class, forPeer: true}
	}
	r.acquire(ctx, reads, false, true)
	defer r.Release(reads...)
	bufs := net.Buffers{nil}
	total := int64(0)
	var failed error
	for _, read := range reads {
		data, err := r.Await(ctx, read)
		if err != nil {
			failed = err
			break
		}
		bufs = append(bufs, data)
		total += int64(len(data))
	}
	begun()
	if failed != nil {
		r.metrics.peerServed.WithLabelValues("failed").Inc()
		status := peerFailed
		if errors.Is(failed, objstore.ErrNotFound) {
			status = peerNotFound
		}
		return refusePeer(w, status, failed)
	}
	bufs[0] = appendPeerHead(make([]byte, 0, peerAnswerHead), peerOK, total)
	err := gather.Records(w, total, func() error {
		n, err := bufs.WriteTo(w)
		r.metrics.peerSent.Add(float64(n))
		return err
	})
	if err == nil {
		r.metrics.peerServed.WithLabelValues("ok").Inc()
	}
	return err
}

func refusePeer(w io.Writer, status uint8, why error) error {
	text := why.Error()
	text = text[:min(len(text), peerMaxText)]
	_, err := w.Write(append(appendPeerHead(nil, status, int64(len(text))), text...))
	return err
}

// locationOf builds a location from a range alone.
func locationOf(o segment.Object, size uint32, s keyedSpan) segment.Location {
	return segment.Location{
		Object: o, Size: size, Position: uint32(s.from), Length: uint32(s.size()), Records: 1, Base: topic.NoOffset, Encryption: s.key,
	}
}
