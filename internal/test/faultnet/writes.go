package faultnet

import (
	"net"
	"sync/atomic"
)

// Writes counts the writes to connections.
type Writes struct{ atomic.Int64 }

// Conn returns c with its writes counted.
func (w *Writes) Conn(c net.Conn) net.Conn { return countedConn{c, w} }

// Listener returns l with the writes of all its connections counted.
func (w *Writes) Listener(l net.Listener) net.Listener { return countedListener{l, w} }

type countedConn struct {
	net.Conn
	writes *Writes
}

func (c countedConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

type countedListener struct {
	net.Listener
	writes *Writes
}

func (l countedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.writes.Conn(c), nil
}
