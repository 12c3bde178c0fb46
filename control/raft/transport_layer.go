package raft

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"
)

// handshakeTimeout limits a TLS handshake between control nodes.
const handshakeTimeout = 10 * time.Second

// Layer carries raft's messages between the control nodes of a cluster, over TLS with certificates on both sides. The
// configuration decides who may connect: that of a certs.Holder admits only control nodes of the same cluster.
type Layer struct {
	net.Listener
	advertise hraft.ServerAddress
	config    *tls.Config
}

// NewLayer returns a layer on a listener. Other nodes reach it at the address advertise.
func NewLayer(l net.Listener, advertise string, config *tls.Config) *Layer {
	return &Layer{Listener: l, advertise: hraft.ServerAddress(advertise), config: config}
}

// Transport returns raft's transport over the layer. Closing it closes the listener.
func (l *Layer) Transport(timeout time.Duration, log *slog.Logger) *hraft.NetworkTransport {
	return hraft.NewNetworkTransportWithConfig(&hraft.NetworkTransportConfig{Stream: l, MaxPool: 3, Timeout: timeout, Logger: raftLogger(log)})
}

// Accept implements net.Listener. The first Read makes the handshake, so a slow client does not delay others.
func (l *Layer) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &handshakeConn{Conn: tls.Server(c, l.config)}, nil
}

// Dial implements hraft.StreamLayer.
func (l *Layer) Dial(address hraft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	d := tls.Dialer{NetDialer: &net.Dialer{Timeout: timeout}, Config: l.config}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	c, err := d.DialContext(ctx, "tcp", string(address))
	if err != nil {
		return nil, fmt.Errorf("reach control node %s: %w", address, err)
	}
	return c, nil
}

// Addr implements net.Listener. Raft sends the address to the other nodes.
func (l *Layer) Addr() net.Addr { return layerAddr(l.advertise) }

type layerAddr string

func (layerAddr) Network() string  { return "tcp" }
func (a layerAddr) String() string { return string(a) }

// handshakeConn is an accepted connection that makes its handshake with the first Read.
type handshakeConn struct {
	*tls.Conn
	once sync.Once
	err  error
}

func (c *handshakeConn) Read(b []byte) (int, error) {
	c.once.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
		defer cancel()
		c.err = c.HandshakeContext(ctx)
	})
	if c.err != nil {
		return 0, c.err
	}
	return c.Conn.Read(b)
}
