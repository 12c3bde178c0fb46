package faultnet

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// Link forwards TCP connections to one address. Its methods may be called concurrently.
type Link struct {
	Address string // where it listens

	Carried atomic.Int64 // bytes, both ways
	Broken  atomic.Int64 // connections that a fault of Disturb has ended

	mu       sync.Mutex
	target   string        // empty: connections are reset
	faults   *faults       // of new connections; nil: none
	delay    time.Duration // of new connections, in each direction
	listener net.Listener  // nil while refusing
	silent   chan struct{} // closed when silence ends; nil: not silent
	conns    map[net.Conn]bool
	running  sync.WaitGroup
}

// Open listens at an IPv4 address and forwards to another. Port 0 picks a port that stays reserved while the link refuses connections.
func Open(address, target string) (*Link, error) {
	if address == "127.0.0.1:0" {
		var err error
		if address, err = freeport.Address(); err != nil {
			return nil, err
		}
	}
	l := &Link{Address: address, target: target, conns: map[net.Conn]bool{}}
	if err := l.accept(); err != nil {
		return nil, err
	}
	return l, nil
}

// accept starts accepting connections, initially or after Refuse. Once the link is open, the caller must hold l.mu.
func (l *Link) accept() error {
	listener, err := net.Listen("tcp", l.Address)
	if err != nil {
		return fmt.Errorf("listen for a link to %s: %w", l.target, err)
	}
	l.listener, l.Address = listener, listener.Addr().String()
	l.running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return // closed by Refuse
			}
			l.running.Go(func() { l.serve(conn) })
		}
	})
	return nil
}

// Refuse behaves as a host where nothing listens: connections are reset, new ones refused.
func (l *Link) Refuse() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.listener != nil {
		_ = l.listener.Close() // it is no longer used, even if Close fails
		l.listener = nil
	}
	for conn := range l.conns {
		Reset(conn)
	}
	l.unmute()
}

// Mute behaves as a network that drops every packet: connections stay open but carry nothing. Data sent in the meantime arrives when
// the link heals, as with TCP retransmission.
func (l *Link) Mute() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.silent == nil {
		l.silent = make(chan struct{})
	}
}

// Heal ends a cut of either kind.
func (l *Link) Heal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unmute()
	if l.listener != nil {
		return nil
	}
	if err := freeport.Await(l.Address); err != nil {
		return err
	}
	return l.accept()
}

func (l *Link) unmute() {
	if l.silent != nil {
		close(l.silent)
		l.silent = nil
	}
}

// Forward sends new connections to another target. Without one, they are reset.
func (l *Link) Forward(target string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.target = target
}

// Delay adds a round trip to new connections, as between two regions. Connecting takes no time.
func (l *Link) Delay(roundTrip time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = roundTrip / 2
}

// Cut resets every connection, but still accepts new ones.
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for conn := range l.conns {
		Reset(conn)
	}
}

// Disturb gives every new connection a fault, or none, drawn from the seed and the number of the connection.
func (l *Link) Disturb(seed uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults = &faults{seed: seed}
}

// Calm stops injecting faults into new connections.
func (l *Link) Calm() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults = nil
}

// Close closes the link and all its connections.
func (l *Link) Close() {
	l.Refuse()
	l.running.Wait()
}

// pass waits while the link is silent.
func (l *Link) pass() {
	for {
		l.mu.Lock()
		silent := l.silent
		l.mu.Unlock()
		if silent == nil {
			return
		}
		<-silent
	}
}

// dial connects to the target, and draws the fault of the connection.
func (l *Link) dial() (conn net.Conn, f fault, ok bool) {
	l.mu.Lock()
	target := l.target
	l.mu.Unlock()
	if target == "" {
		return nil, f, false
	}
	conn, err := net.Dial("tcp", target)
	if err != nil {
		return nil, f, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return conn, l.faults.next(), true
}

// keep registers a connection so that Refuse can reset it. It returns false if the link is already refusing.
func (l *Link) keep(conn net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.listener == nil {
		return false
	}
	l.conns[conn] = true
	return true
}

func (l *Link) drop(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, conn)
	conn.Close()
}

func (l *Link) serve(from net.Conn) {
	defer l.drop(from)
	if !l.keep(from) {
		Reset(from)
		return
	}
	l.pass()
	to, f, ok := l.dial()
	if !ok {
		Reset(from)
		return
	}
	defer l.drop(to)
	if !l.keep(to) {
		Reset(from)
		return
	}
	l.mu.Lock()
	delay := l.delay
	l.mu.Unlock()
	var back sync.WaitGroup
	back.Go(func() { l.pump(from, to, f.on(answers), delay) })
	l.pump(to, from, f.on(requests), delay)
	back.Wait()
}

// pump copies one direction until it ends or its fault ends it. It forwards the way the connection ended.
func (l *Link) pump(to, from net.Conn, f fault, delay time.Duration) {
	var source io.Reader = from
	if delay > 0 {
		done := make(chan struct{})
		defer close(done)
		source = l.newDelayed(from, delay, done)
	}
	buffer := make([]byte, 64<<10)
	for passed := int64(0); ; {
		n, err := source.Read(buffer)
		l.pass()
		l.Carried.Add(int64(n))
		passed += int64(n)
		if n > 0 && f.ends(passed) {
			l.Broken.Add(1)
			f.end(to, from) // what was read last is lost
			return
		}
		f.delay()
		if n > 0 {
			if _, werr := to.Write(buffer[:n]); werr != nil {
				Reset(from)
				return
			}
		}
		if errors.Is(err, io.EOF) {
			if tcp, ok := to.(*net.TCPConn); ok && tcp.CloseWrite() == nil {
				return
			}
		}
		if err != nil {
			Reset(to)
			return
		}
	}
}

// Reset closes a connection abruptly, with a TCP reset.
func Reset(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only on a connection that is closed
	}
	conn.Close()
}
