package storetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Examine runs the tests with these names, or all of Run and Checksum, and returns what failed by name. Unlike Run, it is meant for stores
// that may lack something. open returns an empty store.
func Examine(ctx context.Context, open func() (objstore.Store, error), names ...string) map[string]error {
	chosen := map[string]bool{}
	for _, name := range names {
		chosen[name] = true
	}
	failed := map[string]error{}
	for _, part := range append(parts, part{Checksum, (*suite).checksum}) {
		if len(names) > 0 && !chosen[part.name] {
			continue
		}
		if err := examine(ctx, open, part.run); err != nil {
			failed[part.name] = err
		}
	}
	return failed
}

func examine(ctx context.Context, open func() (objstore.Store, error), run func(*suite)) error {
	store, err := open()
	if err != nil {
		return err
	}
	r := &recorder{ctx: ctx}
	done := make(chan struct{})
	go func() { // Fatalf ends the goroutine
		defer close(done)
		run(&suite{T: r, store: store})
	}()
	<-done
	return errors.Join(r.first, store.Close())
}

// recorder keeps the first error of a test.
type recorder struct {
	ctx   context.Context
	mu    sync.Mutex
	first error
}

func (r *recorder) Helper()                  {}
func (r *recorder) Context() context.Context { return r.ctx }

func (r *recorder) Errorf(format string, a ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.first == nil {
		r.first = fmt.Errorf(format, a...)
	}
}

func (r *recorder) Fatalf(format string, a ...any) {
	r.Errorf(format, a...)
	runtime.Goexit()
}

func (r *recorder) Fatal(a ...any) { r.Fatalf("%s", fmt.Sprint(a...)) }

func (r *recorder) Failed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.first != nil
}

// Checksum is the name of a test that is not a part of Run, because isthmus can do without what it tests: a store refuses a body that
// doesn't have the checksum of the request.
const Checksum = "checksum"

func (s *suite) checksum() {
	body := [][]byte{[]byte("hello")}
	s.mustBe(s.store.PutNew(s.Context(), "k", body, objstore.Sum(body)+1), objstore.ErrInvalid, "put with a wrong checksum")
	_, err := s.store.Head(s.Context(), "k")
	s.mustBe(err, objstore.ErrNotFound, "head of what was put with a wrong checksum")
}

// Overtaken checks whether the server keeps an object that another writer stores while an upload in parts completes. open returns a
// store at an endpoint, always with the same prefix. The error is nil if the upload was refused.
func Overtaken(ctx context.Context, server string, open func(endpoint string) (objstore.Store, error)) error {
	to, err := url.Parse(server)
	if err != nil {
		return err
	}
	direct, err := open(server)
	if err != nil {
		return err
	}
	defer func() { _ = direct.Close() }() // only idle connections
	var armed atomic.Bool
	var other error // of the put in between
	body := [][]byte{[]byte("first")}
	forward := httputil.NewSingleHostReverseProxy(to)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead && armed.CompareAndSwap(true, false) {
			other = direct.PutNew(ctx, "overtaken", body, objstore.Sum(body))
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	slow, err := open(proxy.URL)
	if err != nil {
		return err
	}
	defer func() { _ = slow.Close() }()
	u, err := slow.Multipart(ctx, "overtaken")
	if err == nil {
		err = u.Part(ctx, [][]byte{[]byte("second")})
	}
	if err != nil {
		return fmt.Errorf("begin an upload in parts: %w", err)
	}
	armed.Store(true)
	err = u.Complete(ctx)
	if armed.Load() || other != nil {
		return fmt.Errorf("the other writer stored nothing: %w", errors.Join(err, other))
	}
	got, readErr := direct.GetRange(ctx, "overtaken", 0, -1)
	switch {
	case readErr != nil:
		return readErr
	case errors.Is(err, objstore.ErrExists) && string(got) == "first":
		return nil
	default:
		return fmt.Errorf("%w: the object is %q, and the error was: %w", ErrReplaced, got, cmp.Or(err, errors.New("none")))
	}
}

// ErrReplaced means that an upload in parts has replaced an object.
var ErrReplaced = errors.New("an upload in parts replaced an object")
