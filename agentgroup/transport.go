package agentgroup

import (
	"bytes"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// tlsHandshake is the first byte of a TLS connection. memberlist's connections begin with 244, for their label.
const tlsHandshake = 22

// transport is memberlist's, without the connections that begin with TLS.
type transport struct {
	*memberlist.NetTransport
	timeout time.Duration // for the first byte
	streams chan net.Conn
	handle  atomic.Pointer[func(net.Conn)]
	closed  chan struct{}
	close   func()
}

func newTransport(inner *memberlist.NetTransport, timeout time.Duration) *transport {
	t := &transport{NetTransport: inner, timeout: timeout, streams: make(chan net.Conn), closed: make(chan struct{})}
	t.close = sync.OnceFunc(func() { close(t.closed) })
	go func() {
		for {
			select {
			case conn := <-inner.StreamCh():
				go t.route(conn)
			case <-t.closed:
				return
			}
		}
	}()
	return t
}

// StreamCh implements memberlist.Transport.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown implements memberlist.Transport.
func (t *transport) Shutdown() error {
	defer t.close() // not earlier, because the inner transport waits until its last connection is taken
	return t.NetTransport.Shutdown()
}

func (t *transport) route(conn net.Conn) {
	first := make([]byte, 1)
	err := conn.SetReadDeadline(time.Now().Add(t.timeout))
	if err == nil {
		_, err = io.ReadFull(conn, first)
	}
	if err == nil {
		err = conn.SetReadDeadline(time.Time{})
	}
	whole := &peekedConn{Conn: conn, reader: io.MultiReader(bytes.NewReader(first), conn)}
	switch handle := t.handle.Load(); {
	case err != nil: // such as a check whether the port is open
	case first[0] != tlsHandshake:
		select {
		case t.streams <- whole:
			return
		case <-t.closed:
		}
	case handle != nil:
		(*handle)(whole)
		return
	}
	_ = conn.Close() // nothing was sent
}

// peekedConn is a connection whose first byte can be read again.
type peekedConn struct {
	net.Conn
	reader io.Reader
}

func (c *peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// HandleTLS passes connections to the gossip port that begin with TLS to handle, each on its own goroutine. handle must close them.
// Before the call, they are refused.
func (g *Group) HandleTLS(handle func(net.Conn)) { g.transport.handle.Store(&handle) }
