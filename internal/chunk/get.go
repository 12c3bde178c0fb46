package chunk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// get reads one range of an object, in up to ReadAttempts attempts. Throttled ones do not count: the share's queue
// limits their rate, and the load's timeout their number.
func (r *Reader) get(ctx context.Context, l *load, s span) (*buffer, error) {
	store, err := r.stores(l.object.Share)
	if err != nil {
		return nil, fmt.Errorf("open share %s: %w", l.object.Share, err)
	}
	backoff := r.cfg.RetryBackoff
	for attempt := 1; ; {
		b, err := r.getHedged(ctx, store, l, s)
		if err == nil {
			return b, r.checkHeader(b.bytes[:s.size()], l, s)
		}
		throttled := errors.Is(err, objstore.ErrThrottled)
		if (attempt == r.cfg.ReadAttempts && !throttled) || permanent(err) || ctx.Err() != nil {
			return nil, fmt.Errorf("read %s at %d+%d: %w", l.key, s.from, s.size(), err)
		}
		r.metrics.retries.Inc()
		if !sched.Sleep(ctx, r.sched, sched.Jitter(r.sched, backoff)) {
			return nil, fmt.Errorf("read %s at %d+%d: %w", l.key, s.from, s.size(), err)
		}
		if !throttled {
			attempt++
			backoff *= 2
		}
	}
}

// permanent reports whether another attempt would fail in the same way.
func permanent(err error) bool {
	classes := []error{objstore.ErrNotFound, objstore.ErrNoBucket, objstore.ErrDenied, objstore.ErrInvalid}
	return slices.ContainsFunc(classes, func(class error) bool { return errors.Is(err, class) })
}

// checkHeader checks that the object is the one asked for, if the range begins with its header.
func (r *Reader) checkHeader(data []byte, l *load, s span) error {
	if s.from != 0 || s.size() < int64(segment.HeaderSize(r.cluster, l.object.Share)) {
		return nil
	}
	h, _, err := segment.ParseHeader(data)
	switch {
	case err != nil:
		return fmt.Errorf("read %s: %w", l.key, err)
	case h.Cluster != r.cluster || h.Share != l.object.Share || h.ID != l.object.ID:
		return fmt.Errorf("read %s: %w: it holds segment %s of share %s of cluster %s", l.key, segment.ErrFormat, h.ID, h.Share, h.Cluster)
	}
	return nil
}

// getHedged sends one GET, and a second one if the first is slow and the budget allows it. It returns the first
// success, and an error only when no GET is left. It cancels the slower GET, which releases its own buffer when the store
// has stopped writing into it. A read ahead gets its second GET only once a consumer waits for it.
func (r *Reader) getHedged(ctx context.Context, store Getter, l *load, s span) (*buffer, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		buffer *buffer
		err    error
	}
	outcomes, ended := make(chan outcome, 2), make(chan struct{}, 2)
	var succeeded atomic.Bool
	start := func(ctx context.Context) {
		r.loads.Add(1)
		r.sched.Go(func() {
			defer r.loads.Done()
			b, err := r.getOnce(ctx, store, l, s)
			if err == nil && succeeded.Swap(true) {
				r.releaseBuffer(b)
				return
			}
			outcomes <- outcome{b, err}
			ended <- struct{}{}
		})
	}
	r.mu.Lock()
	r.hedges.Began()
	slowAfter, known := r.hedges.Slow(s.size())
	r.mu.Unlock()
	hedgeAt := sched.Never
	if known {
		hedgeAt = r.sched.Now() + max(slowAfter, r.cfg.HedgeFloor)
	}
	start(ctx)
	if l.wanted != nil {
		switch r.sched.Wait(ctx, sched.Never, ended, l.wanted) {
		case 0:
			o := <-outcomes
			return o.buffer, o.err
		case sched.Over:
			return nil, cmp.Or(ctx.Err(), errClosed)
		}
	}
	for running := 1; ; {
		switch r.sched.Wait(ctx, hedgeAt, ended) {
		case 0:
			running--
			if o := <-outcomes; o.err == nil || running == 0 {
				return o.buffer, o.err
			}
		case sched.Over:
			return nil, cmp.Or(ctx.Err(), errClosed)
		case sched.Late:
			hedgeAt = sched.Never
			r.mu.Lock()
			// A bucket that throttles lets few GETs through. Two for one range would delay another.
			allowed := !r.queue(l.object.Share).rate.Limited() && r.hedges.Spend()
			r.mu.Unlock()
			if allowed {
				r.metrics.hedges.Inc()
				start(objstore.Hedging(ctx))
				running++
			}
		}
	}
}

// getOnce sends one GET as soon as the rate of the share's bucket allows it and the class has a slot. The caller releases the buffer.
func (r *Reader) getOnce(ctx context.Context, store Getter, l *load, s span) (*buffer, error) {
	if err := r.takeSlot(ctx, l.object.Share, l.class); err != nil {
		return nil, err
	}
	defer func() { r.slots[l.class] <- struct{}{} }()
	start := r.sched.Now()
	b := r.newBuffer(s.size())
	data, err := store.GetRange(objstore.Lend(ctx, b.bytes), l.key, s.from, s.size())
	took := r.sched.Now() - start
	switch {
	case errors.Is(err, objstore.ErrThrottled):
		r.noteResult(l.object.Share, true)
		r.metrics.throttled.Inc()
	case err == nil || permanent(err):
		r.noteResult(l.object.Share, false)
	}
	r.metrics.gets.WithLabelValues(l.class.String()).Inc()
	if err != nil {
		r.releaseBuffer(b)
		return nil, err
	}
	if int64(len(data)) != s.size() {
		r.releaseBuffer(b)
		return nil, fmt.Errorf("%w: %d bytes instead of %d", objstore.ErrUnavailable, len(data), s.size())
	}
	r.metrics.getBytes.WithLabelValues(l.class.String()).Add(float64(len(data)))
	r.metrics.getSeconds.Observe(took.Seconds())
	r.mu.Lock()
	r.hedges.Took(s.size(), took)
	r.mu.Unlock()
	return r.bufferOf(data, b), nil
}

// bufferOf returns the buffer that holds the result of a read: the one that was lent for it, unless the read returned memory
// of its own.
func (r *Reader) bufferOf(data []byte, lent *buffer) *buffer {
	if &data[0] == &lent.bytes[0] {
		return lent
	}
	r.releaseBuffer(lent)
	return &buffer{bytes: data, refs: 1, foreign: true}
}

// newBuffer returns memory for a read of size bytes.
func (r *Reader) newBuffer(size int64) *buffer {
	r.mu.Lock()
	b := r.cache.buffers.take(size)
	r.mu.Unlock()
	if b == nil {
		b = &buffer{bytes: make([]byte, r.cache.buffers.capacity(size)), refs: 1}
	}
	return b
}

// releaseBuffer ends a load's use of a buffer, which may be nil.
func (r *Reader) releaseBuffer(b *buffer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cache.buffers.release(b)
}
