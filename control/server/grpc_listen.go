package server

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc/peer"

	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// checkListen checks an address to listen on.
func checkListen(addr string) error {
	if _, err := units.Loopback(addr); err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	return nil
}

func checkOutside(addr string) error {
	if addr == "" {
		return nil
	}
	return checkListen(addr)
}

// limitedListener is a listener with a maximum number of open connections. Each login needs a new one. So at the maximum, the holder of the
// most connections loses its oldest. A holder is a binding, a control node, or an address of callers that have not logged in.
type limitedListener struct {
	net.Listener
	tokens chan struct{}
	closed chan struct{}
	once   sync.Once

	mu   sync.Mutex
	held map[holder]*list.List // of *countedConn, oldest first
	log  *wire.RateLog
}

// holder is the party that a connection counts against.
type holder struct {
	known bool   // a call on it was authenticated
	name  string // the binding or node then, otherwise the address
}

func limitConnections(l net.Listener, n int) *limitedListener {
	return &limitedListener{Listener: l, tokens: make(chan struct{}, n), closed: make(chan struct{}), held: map[holder]*list.List{}}
}

func (b *limitedListener) Accept() (net.Conn, error) {
	raw, err := b.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if len(b.tokens) == cap(b.tokens) {
		if c := b.spare(); c != nil {
			_ = c.Close() // it returns its token in any case
		}
	}
	select {
	case b.tokens <- struct{}{}:
	case <-b.closed:
		return nil, errors.Join(net.ErrClosed, raw.Close())
	}
	c := &countedConn{Conn: raw, listener: b}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(c, holder{name: identity.SourceOf(raw.RemoteAddr().String())})
	return c, nil
}

// spare returns the connection to close for a new one. Callers that have not logged in count together, because one of them may have many
// addresses. It is nil if no holder has more than one.
func (b *limitedListener) spare() *countedConn {
	b.mu.Lock()
	defer b.mu.Unlock()
	binding, address, unknown := list.New(), list.New(), 0
	for h, conns := range b.held {
		most := &binding
		if !h.known {
			most, unknown = &address, unknown+conns.Len()
		}
		if conns.Len() > (*most).Len() {
			*most = conns
		}
	}
	switch {
	case max(unknown, binding.Len()) < 2:
		return nil
	case unknown >= binding.Len():
		return address.Front().Value.(*countedConn)
	}
	return binding.Front().Value.(*countedConn)
}

// add and remove maintain held. The caller holds mu.
func (b *limitedListener) add(c *countedConn, h holder) {
	if b.held[h] == nil {
		b.held[h] = list.New()
	}
	c.holder, c.place = h, b.held[h].PushBack(c)
}

func (b *limitedListener) remove(c *countedConn) {
	conns := b.held[c.holder]
	if conns.Remove(c.place); conns.Len() == 0 {
		delete(b.held, c.holder)
	}
	c.place = nil
}

// rateLog returns the log for lines that this listener's callers can cause as often as they like.
func (b *limitedListener) rateLog(log *slog.Logger) *wire.RateLog {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.log == nil {
		b.log = wire.NewRateLog(log, 10*time.Second)
	}
	return b.log
}

func (b *limitedListener) Close() error {
	b.once.Do(func() { close(b.closed) })
	return b.Listener.Close()
}

// countedConn is a connection that returns its token when it is closed.
type countedConn struct {
	net.Conn
	listener *limitedListener
	known    sync.Once

	// Guarded by the listener's mu.
	holder holder
	place  *list.Element // nil: closed
}

func (c *countedConn) Close() error {
	err := c.Conn.Close()
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	if c.place != nil {
		c.listener.remove(c)
		<-c.listener.tokens
	}
	return err
}

// belongsTo counts the connection for the binding of its first authenticated call, which is empty for callers who need none. c may be nil.
func (c *countedConn) belongsTo(binding string) {
	if c == nil {
		return
	}
	c.known.Do(func() { c.countFor(holder{known: true, name: binding}) })
}

// belongsToNode counts the connection for the control node that has proved itself on it. Strangers could otherwise displace it, and so cause
// an election. c may be nil.
func (c *countedConn) belongsToNode(id string) { c.belongsTo("control node " + id) }

// countFor changes the holder of an open connection.
func (c *countedConn) countFor(h holder) {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	if c.place != nil {
		c.listener.remove(c)
		c.listener.add(c, h)
	}
}

// countedAddr links a call to its connection, because gRPC passes on only the addresses.
type countedAddr struct {
	net.Addr
	conn *countedConn
}

func (c *countedConn) LocalAddr() net.Addr { return countedAddr{c.Conn.LocalAddr(), c} }

// connectionOf returns the connection of a call, or nil if it came through no listener.
func connectionOf(ctx context.Context) *countedConn {
	if p, ok := peer.FromContext(ctx); ok {
		if a, ok := p.LocalAddr.(countedAddr); ok {
			return a.conn
		}
	}
	return nil
}
