// Package gather writes many TLS records with one system call.
//
// crypto/tls writes each record of 16 KB by itself, and those calls and their small packets cost about as much as the encryption. The
// connection that Under returns lies between crypto/tls and the network. It holds records back only while it knows that more are about to
// follow, so it needs no timer.
package gather

import (
	"crypto/tls"
	"io"
	"net"
	"sync"
)

const (
	// Bytes is the most that is held back. That fits in a core's cache, so the copy is cheap.
	Bytes = 128 << 10
	// fewBytes are not gathered: they are at most two records.
	fewBytes = 32 << 10
	// maxBuffers bounds the memory of the whole process, because a peer that doesn't read keeps a buffer until its deadline. If no
	// buffer is left, sockets write record by record.
	maxBuffers = 64
)

var (
	lent    = make(chan struct{}, maxBuffers)
	buffers = sync.Pool{New: func() any { return new([Bytes]byte) }}
)

type socket struct {
	net.Conn

	mu   sync.Mutex // TLS also writes alerts and new keys, from other goroutines
	held []byte     // nil: writes pass at once
	left int64      // at least this many bytes will follow
}

// Under returns c as a connection for tls.Server or tls.Client.
func Under(c net.Conn) net.Conn { return &socket{Conn: c} }

// Records calls write, which is to write n bytes to conn without waiting for an answer. If conn is TLS on a connection from Under,
// its records are gathered. Only one goroutine at a time may write to conn.
//
// When Records returns nil, the network has all that was written. After an error, some of it may be missing, so conn must be closed.
func Records(conn io.Writer, n int64, write func() error) error {
	end := Begin(conn, n)
	return end(write())
}

// Begin is Records for a caller that doesn't do the writing. It must call end with the result of the writes.
func Begin(conn io.Writer, n int64) (end func(error) error) {
	encrypted, ok := conn.(*tls.Conn)
	if !ok || n <= fewBytes {
		return unchanged
	}
	s, ok := encrypted.NetConn().(*socket)
	if !ok {
		return unchanged
	}
	select {
	case lent <- struct{}{}:
		return s.gather(n)
	default:
		return unchanged
	}
}

func unchanged(err error) error { return err }

func (s *socket) gather(n int64) (end func(error) error) {
	buffer := buffers.Get().(*[Bytes]byte)
	s.mu.Lock()
	s.held, s.left = buffer[:0], n
	s.mu.Unlock()
	return func(err error) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if err == nil {
			err = s.flush() // records are left only if fewer than n bytes were written
		}
		s.held = nil
		buffers.Put(buffer)
		<-lent
		return err
	}
}

// Write implements net.Conn. A record is longer than its plain text, so left reaches 0 with the last record at the latest. Thus the last
// bytes are sent inside a write of crypto/tls, whose Close interrupts such a write instead of waiting for it.
func (s *socket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.held)+len(b) > cap(s.held) {
		if err := s.flush(); err != nil {
			return 0, err
		}
	}
	if len(b) > cap(s.held) {
		return s.Conn.Write(b)
	}
	s.held = append(s.held, b...)
	if s.left -= int64(len(b)); s.left > 0 {
		return len(b), nil
	}
	return len(b), s.flush()
}

func (s *socket) flush() error {
	if len(s.held) == 0 {
		return nil
	}
	_, err := s.Conn.Write(s.held)
	s.held = s.held[:0]
	return err
}
