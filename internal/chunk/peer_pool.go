package chunk

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

// peerMinRate is the minimum rate of an answer, in bytes per second. The pool gives up on slower ones.
const peerMinRate = 8 << 20

// peerKeep is how long the pool keeps an idle connection. It is shorter than peerIdle, after which the peer closes
// the connection. Without it, connections to peers that have moved to another address would stay open.
const peerKeep = peerIdle / 3

// peerPool is the PeerTransport over TCP. It keeps a few idle connections to each agent.
type peerPool struct {
	cfg   *Config
	tls   *tls.Config
	check func(tls.ConnectionState) error // of connections that are used again; may be nil
	keep  time.Duration

	mu     sync.Mutex
	idle   map[string][]*idleConn
	closed bool
}

// idleConn is a connection that waits for the next request. The timer closes it.
type idleConn struct {
	net.Conn
	expiry *time.Timer
}

func newPeerPool(cfg *Config, tlsConfig *tls.Config, check func(tls.ConnectionState) error) *peerPool {
	return &peerPool{cfg: cfg, tls: tlsConfig, check: check, keep: peerKeep, idle: map[string][]*idleConn{}}
}

// Ask uses an idle connection or a new one. The peer may have closed an idle connection, which does not mean that it
// has failed, so Ask then tries a new one.
func (c *peerPool) Ask(ctx context.Context, addr string, frame []byte, want int64) ([]byte, error) {
	if conn := c.take(addr); conn != nil {
		b, err := c.exchange(ctx, addr, conn, frame, want)
		var timeout net.Error
		if err == nil || ctx.Err() != nil || isRefusal(err) || (errors.As(err, &timeout) && timeout.Timeout()) {
			return b, err
		}
	}
	conn, err := c.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return c.exchange(ctx, addr, conn, frame, want)
}

func (c *peerPool) dial(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{Timeout: c.cfg.PeerDialTimeout}
	if c.tls != nil {
		return (&tls.Dialer{NetDialer: &d, Config: c.tls}).DialContext(ctx, "tcp", addr)
	}
	return d.DialContext(ctx, "tcp", addr)
}

// exchange sends one request and reads its answer. It keeps the connection if that still works.
func (c *peerPool) exchange(ctx context.Context, addr string, conn net.Conn, frame []byte, want int64) ([]byte, error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // fails only on a closed socket
	_ = conn.SetDeadline(time.Now().Add(c.cfg.PeerTimeout))
	_, err := conn.Write(frame)
	var b []byte
	if err == nil {
		b, err = readPeerAnswer(ctx, conn, want, func() {
			body := time.Duration(want) * time.Second / peerMinRate
			_ = conn.SetDeadline(time.Now().Add(c.cfg.PeerTimeout + body))
		})
	}
	if !stop() || (err != nil && !isRefusal(err)) {
		_ = conn.Close()
		return b, err
	}
	c.put(addr, conn)
	return b, err
}

func (c *peerPool) take(addr string) net.Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	idle := c.idle[addr]
	if len(idle) == 0 {
		return nil
	}
	last := idle[len(idle)-1]
	last.expiry.Stop() // if it runs already, expire does not find the connection
	c.remove(addr, len(idle)-1)
	if checkAgain(last.Conn, c.check) != nil {
		_ = last.Conn.Close()
		return nil // the handshake of a new connection reports the error
	}
	return last.Conn
}

// remove takes a connection out of the pool. The caller holds mu.
func (c *peerPool) remove(addr string, i int) {
	if c.idle[addr] = slices.Delete(c.idle[addr], i, i+1); len(c.idle[addr]) == 0 {
		delete(c.idle, addr)
	}
}

func (c *peerPool) put(addr string, conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.idle) >= maxPeers && c.idle[addr] == nil {
		c.closeIdle()
	}
	if c.closed || len(c.idle[addr]) >= c.cfg.PeerConns {
		_ = conn.Close()
		return
	}
	idle := &idleConn{Conn: conn}
	idle.expiry = time.AfterFunc(c.keep, func() { c.expire(addr, idle) })
	c.idle[addr] = append(c.idle[addr], idle)
}

// expire closes a connection if it is still idle.
func (c *peerPool) expire(addr string, idle *idleConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.idle[addr], idle); i >= 0 {
		c.remove(addr, i)
		_ = idle.Close()
	}
}

func (c *peerPool) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.closeIdle()
}

func (c *peerPool) closeIdle() {
	for _, idle := range c.idle {
		for _, conn := range idle {
			conn.expiry.Stop()
			_ = conn.Close()
		}
	}
	clear(c.idle)
}
