package relay

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	pingEvery = time.Second
	// silence is how long an end waits to read a frame, to write, and for the handshake.
	silence = 5 * time.Second
	// keepBuffer is the largest write buffer that a link keeps.
	keepBuffer = 1 << 20
)

// conn is what both ends of a link have in common: a queue of frames to write, pings, and checks of the other end.
type conn struct {
	tls   *tls.Conn
	check func(tls.ConnectionState) error
	wake  chan struct{} // has a token when out has frames

	mu  sync.Mutex
	out []byte
}

// withProtocol returns a copy of config that negotiates this package's protocol.
func withProtocol(config *tls.Config) *tls.Config {
	config = config.Clone()
	config.NextProtos = []string{Protocol}
	return config
}

// handshake completes the handshake of c, which uses config.
func handshake(ctx context.Context, c *tls.Conn, config *tls.Config) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, silence)
	defer cancel()
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	if got := c.ConnectionState().NegotiatedProtocol; got != Protocol {
		return nil, fmt.Errorf("the other end speaks %q, and not %s", got, Protocol)
	}
	return &conn{tls: c, check: config.VerifyConnection, wake: make(chan struct{}, 1)}, nil
}

// push queues the frame that add appends.
func (c *conn) push(add func(dst []byte) []byte) {
	c.mu.Lock()
	c.out = add(c.out)
	c.mu.Unlock()
	sched.Signal(c.wake)
}

func (c *conn) pushEmpty(k kind) { c.push(func(dst []byte) []byte { return appendHead(dst, k, 0) }) }

// run writes queued frames, and passes those that it reads to handle, until something fails or ctx ends. Then it closes the
// connection, and returns the first cause.
func (c *conn) run(ctx context.Context, most int, handle func(context.Context, kind, []byte) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var ends sync.WaitGroup
	ends.Go(func() { cancel(c.write(ctx)) })
	ends.Go(func() { cancel(c.read(ctx, most, handle)) })
	<-ctx.Done()
	_ = c.tls.NetConn().Close() // unlike TLS's Close, it doesn't wait for a write; nothing more is sent, whether it fails or not
	ends.Wait()
	return context.Cause(ctx)
}

func (c *conn) read(ctx context.Context, most int, handle func(context.Context, kind, []byte) error) error {
	for {
		k, body, err := c.readOne(most)
		if err == nil && k != kindPing {
			err = handle(ctx, k, body)
		}
		if err != nil {
			return err
		}
	}
}

func (c *conn) readOne(most int) (kind, []byte, error) {
	if err := c.tls.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return 0, nil, err
	}
	return readFrame(c.tls, most)
}

func (c *conn) write(ctx context.Context) error {
	ping := time.NewTicker(pingEvery)
	defer ping.Stop()
	var frames []byte
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-ping.C:
			if err := c.check(c.tls.ConnectionState()); err != nil {
				return err
			}
			c.pushEmpty(kindPing)
			continue
		case <-c.wake:
		}
		if cap(frames) > keepBuffer {
			frames = nil
		}
		c.mu.Lock()
		frames, c.out = c.out, frames[:0]
		c.mu.Unlock()
		if err := c.tls.SetWriteDeadline(time.Now().Add(silence)); err != nil {
			return err
		}
		if _, err := c.tls.Write(frames); err != nil {
			return err
		}
	}
}
