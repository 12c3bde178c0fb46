package filestore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

const (
	// requestTimeout is how long a request may take if its context allows more.
	requestTimeout = time.Minute
	// chunkSize is how many bytes are copied at a time between the kernel and the caller's memory.
	chunkSize = 256 << 10
)

// errSilent is the cause of the context that requestTimeout ended.
var errSilent = errors.New("no answer")

// errGone stops the work for a caller that has returned. Nobody sees it.
var errGone = errors.New("the caller has gone")

// call is one request. Nothing can interrupt a system call on a network file system whose server doesn't respond. So a
// goroutine makes it, and the caller returns when its context ends. From then on the goroutine doesn't touch the caller's memory,
// publishes nothing, and removes what it has created as soon as the server answers.
//
// On a local disk, the caller makes the calls itself, because they always return.
type call struct {
	op, name string
	write    bool   // it may change an object
	once     bool   // the work can't be repeated after ESTALE
	undo     func() // called if the caller has returned without a result that needs cleaning up; may be nil

	alone   bool // there is no goroutine
	started bool // set before the goroutine starts

	mu   sync.Mutex
	gone bool     // the caller has returned
	over bool     // the result is complete
	sent bool     // the change may have been carried out
	body [][]byte // of a put
	into []byte   // result of a read
}

// run carries out work for a caller that waits until it is done or ctx ends. Work that opens its files itself is repeated if the
// server has replaced them.
func (s *Store) run(ctx context.Context, c *call, work func() error) error {
	m := s.mount.Load()
	if !m.remote {
		c.alone, c.started = true, true
		return work()
	}
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, errSilent)
	defer cancel()
	select {
	case m.calls <- struct{}{}:
	case <-ctx.Done():
		return c.unanswered(ctx, m)
	}
	c.started = true
	done := make(chan error, 1)
	go func() {
		defer func() { <-m.calls }()
		err := s.again(c, work)
		if !c.end() && c.undo != nil {
			c.undo()
		}
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	if !c.leave() {
		return <-done
	}
	return c.unanswered(ctx, m)
}

// end reports whether the caller is still there, and then keeps it from leaving without the result.
func (c *call) end() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = true
	return !c.gone
}

// leave lets the caller go, unless the result is complete.
func (c *call) leave() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.over {
		return false
	}
	c.gone, c.body, c.into = true, nil, nil
	return true
}

// unanswered returns the error for a caller that returns without a result.
func (c *call) unanswered(ctx context.Context, m *mount) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := &objstore.Error{Op: c.op, Name: c.name, Cause: objstore.ContextError(ctx)}
	switch {
	case errors.Is(context.Cause(ctx), errSilent):
		e.Class, e.Cause = objstore.ErrUnavailable, fmt.Errorf("%s has not answered for %s", m, requestTimeout)
	case !errors.Is(e.Cause, context.Canceled):
		e.Cause = fmt.Errorf("%s does not answer: %w", m, e.Cause)
	}
	if c.write && c.sent {
		e.Class = objstore.ErrUnknownOutcome
	}
	if !errors.Is(e.Cause, context.Canceled) {
		e.Try = "check its server and the network; requests succeed again when it answers"
	}
	return e
}

// change must come before each step that changes an object. It fails if the request has ended.
func (c *call) change(ctx context.Context) error {
	if err := objstore.Ended(ctx, c.op, c.name); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gone {
		return errGone
	}
	c.sent = true
	return nil
}

var chunks = sync.Pool{New: func() any { return new([chunkSize]byte) }}

// send writes the body with write. A goroutine passes copies to the kernel, because the caller uses its memory for other
// records as soon as it has returned.
func (c *call) send(write func(body [][]byte) error) error {
	if c.alone {
		return write(c.body)
	}
	chunk := chunks.Get().(*[chunkSize]byte)
	defer chunks.Put(chunk)
	index, offset := 0, 0 // of the next byte
	for {
		n := 0
		c.mu.Lock()
		if c.gone {
			c.mu.Unlock()
			return errGone
		}
		for index < len(c.body) && n < chunkSize {
			copied := copy(chunk[n:], c.body[index][offset:])
			n, offset = n+copied, offset+copied
			if offset == len(c.body[index]) {
				index, offset = index+1, 0
			}
		}
		c.mu.Unlock()
		if n == 0 {
			return nil
		}
		if err := write([][]byte{chunk[:n]}); err != nil {
			return err
		}
	}
}

// receive fills b with read, and makes it the result. A goroutine lets the kernel write into a separate buffer, for the same
// reason.
func (c *call) receive(b []byte, read func(b []byte, position int) error) error {
	if c.alone {
		c.into = b
		return read(b, 0)
	}
	c.mu.Lock()
	if c.gone {
		c.mu.Unlock()
		return errGone
	}
	c.into = b
	c.mu.Unlock()
	chunk := chunks.Get().(*[chunkSize]byte)
	defer chunks.Put(chunk)
	for position, size := 0, len(b); position < size; {
		n := min(chunkSize, size-position)
		if err := read(chunk[:n], position); err != nil {
			return err
		}
		c.mu.Lock()
		if c.gone {
			c.mu.Unlock()
			return errGone
		}
		copy(c.into[position:], chunk[:n])
		c.mu.Unlock()
		position += n
	}
	return nil
}
