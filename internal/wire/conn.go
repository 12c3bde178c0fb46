package wire

import (
	"bufio"
	"container/list"
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/gather"
)

// Conn is one client's connection.
type Conn struct {
	server    *Server
	id        uint64
	socket    net.Conn       // nil: it only holds the login of HTTP clients
	raw       net.Conn       // the socket, or TLS on it
	limited   *limitedConn   // between TLS and the socket, if the client must log in
	underTLS  *watchedSocket // nil without TLS
	accepted  time.Time
	origin    string
	served    bool          // see Server.setServed; guarded by the server's mu
	place     *list.Element // among the pending connections, or nil; guarded by the same
	large     bool          // it has one of the server's largePlaces; only its reader uses this
	sasl      saslState
	remote    string
	listener  *listener
	identity  atomic.Pointer[Identity] // nil: the client has not logged in
	ctx       context.Context
	cancel    context.CancelFunc
	queue     queue
	serial    serialQueue
	unwritten unwritten
	retired   atomic.Bool   // see Retire
	answered  atomic.Bool   // a request after the handshakes has got its answer
	framed    bool          // a frame has begun, so it speaks Kafka; only the reader uses it
	proven    [classes]bool // classes of which a whole request was read; only the reader uses it

	askedInVersion0 atomic.Bool

	mu       sync.Mutex // guards the fields below
	clientID string
	software [2]string
	values   map[any]any
	muted    time.Time // the reader reads nothing until then, because a quota is exceeded
	atEnd    []func()
	over     bool // atEnd was called
}

// ID is unique within the process.
func (c *Conn) ID() uint64 { return c.id }

// Opened is when the connection was accepted.
func (c *Conn) Opened() time.Time { return c.accepted }

// Busy reports whether a request has no answer yet.
func (c *Conn) Busy() bool { return !c.queue.empty() }

// RemoteHost is the address of the client, without its port.
func (c *Conn) RemoteHost() string { return c.remote }

// RemotePort is the client's port, or empty if its address has none.
func (c *Conn) RemotePort() string {
	_, port, err := net.SplitHostPort(c.socket.RemoteAddr().String())
	if err != nil {
		return ""
	}
	return port
}

// LocalAddr is the address that the client connected to.
func (c *Conn) LocalAddr() net.Addr { return c.raw.LocalAddr() }

// Done is closed when the connection closes.
func (c *Conn) Done() <-chan struct{} { return c.ctx.Done() }

// Draining is closed when the listener begins to drain. Handlers that would wait for a long time then answer at once.
func (c *Conn) Draining() <-chan struct{} { return c.server.draining }

// Software is the name and version that the client sent with ApiVersions, if any.
func (c *Conn) Software() (name, version string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.software[0], c.software[1]
}

// ClientID is the id that the client sent with its Software.
func (c *Conn) ClientID() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clientID
}

// AskedInVersion0 reports whether the client has sent version 0 of ApiVersions. That tells apart some libraries that send no name.
func (c *Conn) AskedInVersion0() bool { return c.askedInVersion0.Load() }

func (c *Conn) setSoftware(name, version, clientID string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.software, c.clientID = [2]string{name, version}, clientID
}

// Value is the value stored under key, or nil. As with context.WithValue, a key has a type of the package that uses
// it.
func (c *Conn) Value(key any) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.values[key]
}

// SetValue stores v under key until the connection closes.
func (c *Conn) SetValue(key, v any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil {
		c.values = make(map[any]any)
	}
	c.values[key] = v
}

// AtEnd calls f when the connection has ended and will send no more answers, or at once if it has ended already. No
// lock of the connection is held during the call.
func (c *Conn) AtEnd(f func()) {
	c.mu.Lock()
	over := c.over
	if !over {
		c.atEnd = append(c.atEnd, f)
	}
	c.mu.Unlock()
	if over {
		f()
	}
}

func (c *Conn) ended() {
	c.mu.Lock()
	all := c.atEnd
	c.atEnd, c.over = nil, true
	c.mu.Unlock()
	for _, f := range all {
		f()
	}
}

func newConn(s *Server, socket net.Conn, l *listener) *Conn {
	c := &Conn{server: s, socket: socket, raw: socket, listener: l, accepted: time.Now(), remote: socket.RemoteAddr().String()}
	if l.TLS != nil {
		if l.needsLogin() {
			c.limited = newLimitedConn(c)
			socket = c.limited
		}
		c.underTLS = &watchedSocket{Conn: socket, conn: c}
		c.raw = tls.Server(gather.Under(c.underTLS), l.TLS)
	}
	if host, _, err := net.SplitHostPort(c.remote); err == nil {
		c.remote = host
	}
	c.origin = originOf(c.remote)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.queue.init(max(s.cfg.MaxInFlight, s.cfg.MaxWithProduce))
	c.unwritten = unwritten{all: &s.unwritten, written: make(chan struct{}, 1)}
	return c
}

// run reads on this goroutine and writes on another, and returns when both have ended.
func (c *Conn) run() {
	defer c.server.forget(c)
	defer c.ended()
	defer c.close()
	in := bufio.NewReaderSize(c.raw, readBuffer)
	if c.listener.needsLogin() {
		if !c.logIn(in) {
			return
		}
	} else if c.handshake(c.ctx) != nil {
		return
	}
	written := make(chan struct{})
	go func() {
		defer close(written)
		c.write()
	}()
	if c.read(in) {
		// Answer what was read. Then wait until the peer closes: closing a socket with unread bytes resets it, and the
		// peer could lose the last answers.
		c.queue.finish()
		c.discard(written)
	}
	c.close()
	<-written
}
