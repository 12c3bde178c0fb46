package console

import (
	"context"
	"maps"
	"sync"
	"time"
)

// maxReadings is the maximum number of answers that are kept. People choose the queries, so they could make up any number.
const maxReadings = 1000

// readings keeps answers of the control plane for a short time, so that its load doesn't grow with the number of tabs.
type readings struct {
	mu    sync.Mutex
	all   map[readingKey]*reading
	swept time.Time
}

type readingKey struct {
	rights string // of those who may see the answer
	query  string
}

type reading struct {
	done    chan struct{} // closed when the other fields are set
	value   any
	err     error
	expires time.Time // guarded by readings.mu; zero: in progress
}

// get returns a recent answer, waits for one that is in progress, or calls ask. Nobody may change the answer.
func (rs *readings) get(ctx context.Context, key readingKey, now func() time.Time, life time.Duration, ask func() (any, error)) (any, error) {
	for {
		r, mine := rs.find(key, now())
		if mine {
			r.value, r.err = ask()
			rs.finish(key, r, now().Add(life))
			return r.value, r.err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-r.done:
		}
		// An error isn't shared: the tab that asked may have been closed.
		if r.err == nil {
			return r.value, nil
		}
	}
}

// find returns the reading for a key. If mine is true, it is new, and the caller must finish it.
func (rs *readings) find(key readingKey, now time.Time) (r *reading, mine bool) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	expired := func(r *reading) bool { return !r.expires.IsZero() && !now.Before(r.expires) }
	if r := rs.all[key]; r != nil && !expired(r) {
		return r, false
	}
	if now.Sub(rs.swept) >= fresh {
		rs.swept = now
		maps.DeleteFunc(rs.all, func(_ readingKey, r *reading) bool { return expired(r) })
	}
	if rs.all == nil || len(rs.all) >= maxReadings {
		rs.all = map[readingKey]*reading{}
	}
	r = &reading{done: make(chan struct{})}
	rs.all[key] = r
	return r, true
}

func (rs *readings) finish(key readingKey, r *reading, expires time.Time) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if r.expires = expires; r.err != nil && rs.all[key] == r {
		delete(rs.all, key)
	}
	close(r.done)
}

// forget drops all answers, including those in progress, so that the next page shows a change.
func (rs *readings) forget() {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.all = nil
}
