package faultnet

import (
	"context"
	"errors"
	"net"
	"sync"
)

// Dialer opens a client's connections, until Cut simulates the loss of its machine.
type Dialer struct {
	mu    sync.Mutex
	gone  bool
	conns []net.Conn
}

// Dial has the signature that Kafka clients expect.
func (d *Dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	var plain net.Dialer
	conn, err := plain.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone {
		conn.Close()
		return nil, errors.New("this machine is gone")
	}
	d.conns = append(d.conns, conn)
	return conn, nil
}

// Cut resets all connections, and refuses new ones.
func (d *Dialer) Cut() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.gone = true
	for _, conn := range d.conns {
		Reset(conn)
	}
}
