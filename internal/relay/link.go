package relay

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// errFinished ends a link that has all its answers.
var errFinished = errors.New("finished")

// Link is the end that sends batches. Its methods are safe for concurrent use.
type Link struct {
	conn    *conn
	goodbye chan struct{} // has a token when the target has said goodbye
	settled chan struct{} // has a token when the last answer has arrived
	finish  chan struct{} // closed by Finish

	mu      sync.Mutex
	next    uint64 // number of the next batch
	waiting map[uint64]func(Answer)
	closed  bool
	timed   bool // an answer had a time, so the target knows punctual batches
}

// Open begins a link on a new connection to the target. config must have VerifyConnection. Open closes the connection if it fails.
// Otherwise the caller must call Run.
func Open(ctx context.Context, raw net.Conn, config *tls.Config) (*Link, error) {
	c, err := handshake(ctx, tls.Client(raw, withProtocol(config)), config)
	if err == nil {
		// In TLS 1.3, only a read shows whether the other end accepts the certificate.
		var k kind
		if k, _, err = c.readOne(maxAnswerFrame); err == nil && k != kindPing {
			err = fmt.Errorf("%w: it begins with kind %d", errFrame, k)
		}
	}
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	return &Link{
		conn: c, goodbye: make(chan struct{}, 1), settled: make(chan struct{}, 1), finish: make(chan struct{}), waiting: map[uint64]func(Answer){},
	}, nil
}

// Send copies a batch of at most MaxBatch bytes and returns at once. answered is called once, and must not block. If the link has
// closed, Send returns false and doesn't call it.
func (l *Link) Send(b *Batch, answered func(Answer)) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.waiting[l.next] = answered
	l.next++
	out := *b
	out.Punctual = b.Punctual && l.timed
	l.conn.push(func(dst []byte) []byte { return appendBatch(dst, &out) })
	return true
}

// Finish closes the link when all batches are answered. Call it once, after the last Send.
//
// Later batches wait for these answers, so it gives up after 5 s. But it keeps waiting if the target has said goodbye, because that
// ends the link soon anyway, and as long as this agent could store nothing itself.
func (l *Link) Finish() { close(l.finish) }

// Hooks connect a link to its agent.
type Hooks struct {
	// Wanted reports whether the link should still be used.
	Wanted func() bool
	// Healthy reports whether this agent could store batches itself.
	Healthy func() bool
	// Ending is called once, when no more batches should be sent: because the target is stopping, the link isn't wanted, or it has closed.
	// In the last case, that is before the unanswered batches get their answers.
	Ending func()
}

// Run serves the link until it is finished, breaks, or ctx ends. It returns nil if the link finished with all answers.
func (l *Link) Run(ctx context.Context, h Hooks) error {
	h.Ending = sync.OnceFunc(h.Ending)
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { cancel(l.watch(ctx, h)) })
	err := l.conn.run(ctx, maxAnswerFrame, l.handle)
	cancel(err)
	watching.Wait()
	h.Ending()

	l.mu.Lock()
	unanswered := l.waiting
	l.closed, l.waiting = true, nil
	l.mu.Unlock()
	for _, number := range slices.Sorted(maps.Keys(unanswered)) {
		unanswered[number](Answer{Unknown: true})
	}
	if errors.Is(err, errFinished) {
		return nil
	}
	return err
}

// watch returns why the link should close.
func (l *Link) watch(ctx context.Context, h Hooks) error {
	review := time.NewTicker(pingEvery)
	defer review.Stop()
	finish, stopping := l.finish, false
	waited := time.Duration(0) // since Finish, while giving up would help
	for finish != nil || l.unanswered() > 0 {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-l.goodbye:
			stopping = true
			h.Ending()
		case <-finish:
			finish = nil
		case <-l.settled:
		case <-review.C:
			if !h.Wanted() {
				h.Ending()
			}
			if waited += pingEvery; finish != nil || stopping || !h.Healthy() {
				waited = 0
			}
			if waited >= silence {
				return fmt.Errorf("%d batches have no answer %v after the last one was sent", l.unanswered(), silence)
			}
		}
	}
	return errFinished
}

func (l *Link) unanswered() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.waiting)
}

func (l *Link) handle(_ context.Context, k kind, body []byte) error {
	if k == kindGoodbye {
		sched.Signal(l.goodbye)
		return nil
	}
	if k != kindAnswer {
		return fmt.Errorf("%w: kind %d from the target", errFrame, k)
	}
	number, a, err := parseAnswer(body)
	if err != nil {
		return err
	}
	l.mu.Lock()
	answered := l.waiting[number]
	delete(l.waiting, number)
	last := len(l.waiting) == 0
	l.timed = l.timed || a.Next > 0
	l.mu.Unlock()
	if answered == nil {
		return fmt.Errorf("%w: batch %d needs no answer", errFrame, number)
	}
	answered(a)
	if last {
		sched.Signal(l.settled)
	}
	return nil
}
