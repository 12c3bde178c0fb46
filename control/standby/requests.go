package standby

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/hidden"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// requestTimeout limits a request, which moves at most a chunk.
	requestTimeout = 30 * time.Second
	// listPage is the largest page that all stores return.
	listPage = 1000
)

// timed is a store whose requests can't hang, as they would when the link to a region breaks. It also tells a missing object from a denied one.
type timed struct {
	objstore.Store
	sched sched.Sched
}

func (t timed) within(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := t.sched.Timeout(ctx, requestTimeout)
	defer cancel()
	return request(ctx)
}

// read runs a request for an object. S3 denies that for a missing one, because the process's role may list only the cluster's prefix.
func (t timed) read(ctx context.Context, key string, request func(context.Context) error) error {
	return hidden.Read(ctx, t, key, func() error { return t.within(ctx, request) })
}

func (t timed) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	return t.within(ctx, func(ctx context.Context) error { return t.Store.PutNew(ctx, key, body, crc) })
}

func (t timed) GetRange(ctx context.Context, key string, position, length int64) (body []byte, err error) {
	err = t.read(ctx, key, func(ctx context.Context) error { body, err = t.Store.GetRange(ctx, key, position, length); return err })
	return body, err
}

func (t timed) Head(ctx context.Context, key string) (info objstore.Info, err error) {
	err = t.read(ctx, key, func(ctx context.Context) error { info, err = t.Store.Head(ctx, key); return err })
	return info, err
}

func (t timed) Delete(ctx context.Context, key string) error {
	return t.within(ctx, func(ctx context.Context) error { return t.Store.Delete(ctx, key) })
}

func (t timed) List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error) {
	err = t.within(ctx, func(ctx context.Context) error { page, more, err = t.Store.List(ctx, prefix, after, limit); return err })
	return page, more, err
}

// source is the active bucket of a share. It tells the objects that it denies from those that the second bucket does.
type source struct{ objstore.Store }

type deniedRead struct{ error }

func (e deniedRead) Unwrap() error { return e.error }

func markDenied(err error) error {
	if errors.Is(err, objstore.ErrDenied) {
		return deniedRead{err}
	}
	return err
}

func (s source) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	body, err := s.Store.GetRange(ctx, key, position, length)
	return body, markDenied(err)
}

func (s source) Head(ctx context.Context, key string) (objstore.Info, error) {
	info, err := s.Store.Head(ctx, key)
	return info, markDenied(err)
}

// listKeys returns the keys with a prefix that follow a key, sorted.
func listKeys(ctx context.Context, store objstore.Store, prefix, after string) (keys []string, err error) {
	for more := true; more; {
		var page []objstore.Info
		if page, more, err = store.List(ctx, prefix, after, listPage); err != nil {
			return nil, fmt.Errorf("list %s: %w", prefix, err)
		}
		for _, o := range page {
			keys, after = append(keys, o.Key), o.Key
		}
	}
	return keys, nil
}

// group waits for goroutines of a Sched.
type group struct {
	sched   sched.Sched
	mu      sync.Mutex
	running int
	ended   chan struct{}
}

func newGroup(s sched.Sched) *group { return &group{sched: s, ended: make(chan struct{}, 1)} }

func (g *group) add(n int) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running += n
	return g.running
}

func (g *group) start(f func()) {
	g.add(1)
	g.sched.Go(func() {
		f()
		if g.add(-1) == 0 {
			sched.Signal(g.ended)
		}
	})
}

// wait has no context, because the goroutines end soon after theirs.
func (g *group) wait() {
	for g.add(0) > 0 {
		if g.sched.Wait(context.Background(), sched.Never, g.ended) == sched.Over {
			return // the simulation has killed the process
		}
	}
}

// each calls f for all items, some at once. It begins no further call after an error, and returns the first one.
func each[T any](s sched.Sched, items []T, atOnce int, f func(T) error) (first error) {
	var mu sync.Mutex
	next := func(err error) (item T, ok bool) {
		mu.Lock()
		defer mu.Unlock()
		if first == nil {
			first = err
		}
		if ok = first == nil && len(items) > 0; ok {
			item, items = items[0], items[1:]
		}
		return item, ok
	}
	g := newGroup(s)
	for range min(atOnce, len(items)) {
		g.start(func() {
			for item, ok := next(nil); ok; {
				item, ok = next(f(item))
			}
		})
	}
	g.wait()
	if first == nil && len(items) > 0 {
		return context.Canceled // the simulation has killed the process
	}
	return first
}
