package chunk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// PeerTransport sends requests to the agents of the same group and zone.
type PeerTransport interface {
	// Ask sends the frame of a request to addr and returns the want bytes that it asks for. An error means that the
	// agent refused, or that it did not answer. Like a store, it may use the buffer from objstore.Lend.
	Ask(ctx context.Context, addr string, frame []byte, want int64) ([]byte, error)
}

// peerClient asks the owners of chunks. After an agent has failed, the client does not ask it for PeerCooldown, so a
// dead owner costs one timeout and not one for each read.
type peerClient struct {
	cfg       *Config
	sched     sched.Sched
	transport PeerTransport
	pool      *peerPool // the transport, if the client created it and must close it

	mu         sync.Mutex
	avoidUntil map[string]time.Duration
}

// maxPeers bounds the peers remembered. A group has far fewer in a zone.
const maxPeers = 1024

func newPeerClient(cfg *Config, d *Deps) *peerClient {
	c := &peerClient{cfg: cfg, sched: d.Sched, transport: d.Peers, avoidUntil: map[string]time.Duration{}}
	if c.transport == nil {
		c.pool = newPeerPool(cfg, d.PeerTLS, d.PeerCheck)
		c.transport = c.pool
	}
	return c
}

// usable reports whether the agent at addr may be asked: it has not failed within PeerCooldown.
func (c *peerClient) usable(addr string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	until, failed := c.avoidUntil[addr]
	return !failed || c.sched.Now() > until
}

// get asks the owner of a load for its entries, and returns their bytes in the same order, without gaps.
func (c *peerClient) get(ctx context.Context, l *load) ([]byte, error) {
	q := peerRequest{class: l.class, wait: c.cfg.PeerTimeout, object: l.object, size: uint32(l.size)}
	want := l.bytes()
	for _, e := range l.entries {
		q.spans = append(q.spans, keyedSpan{e.span, e.key})
	}
	if want > peerMaxBytes {
		return nil, fmt.Errorf("ask peer %s for %d bytes: at most %d", l.peer, want, peerMaxBytes)
	}
	frame, err := appendPeerRequest(nil, &q)
	if err != nil {
		return nil, err
	}
	b, err := c.transport.Ask(ctx, l.peer, frame, want)
	if c.noteResult(l.peer, err); err != nil {
		return nil, fmt.Errorf("ask peer %s: %w", l.peer, err)
	}
	return b, nil
}

// noteResult remembers that a peer failed. A refusal is an answer, not a failure.
func (c *peerClient) noteResult(addr string, err error) {
	if err == nil || isRefusal(err) || errors.Is(err, context.Canceled) {
		return
	}
	c.avoid(addr, c.cfg.PeerCooldown)
}

// faultyPeerPause is how long to avoid a peer that sent corrupt bytes although the object in the bucket is intact. Its next wrong answer
// might pass the checks.
const faultyPeerPause = 10 * time.Minute

func (c *peerClient) avoid(addr string, pause time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.avoidUntil) >= maxPeers {
		clear(c.avoidUntil)
	}
	c.avoidUntil[addr] = max(c.avoidUntil[addr], c.sched.Now()+pause)
}

func (c *peerClient) close() {
	if c.pool != nil {
		c.pool.close()
	}
}

func isRefusal(err error) bool {
	return errors.As(err, new(*peerRefusal))
}
