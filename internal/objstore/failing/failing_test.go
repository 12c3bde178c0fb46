package failing

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

const words = "status 400 KMS.DisabledException"

// bed is a store whose requests fail for the keys with a prefix, and the last reason that its watcher gave.
type bed struct {
	objstore.Store
	watched *Store

	mu       sync.Mutex
	class    error // nil: all requests succeed; context.DeadlineExceeded: they hang
	prefix   string
	requests int
	reason   string
}

func newBed(t *testing.T, o Options) *bed {
	b := &bed{}
	o.Life, o.Spawn = t.Context(), func(f func()) { go f() }
	o.Notify = func(reason string) { b.locked(func() { b.reason = reason }) }
	b.watched = Watch(b, o)
	return b
}

func probeKey() string { return "probe" }

func (b *bed) locked(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

func (b *bed) fail(prefix string, class error) {
	b.locked(func() { b.prefix, b.class = prefix, class })
}

func (b *bed) answer(ctx context.Context, key string) (class error) {
	b.locked(func() {
		if b.requests++; strings.HasPrefix(key, b.prefix) {
			class = b.class
		}
	})
	if class == nil {
		return nil
	}
	if errors.Is(class, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	return &objstore.Error{Op: "request", Name: key, Class: class, Cause: errors.New(words)}
}

func (b *bed) PutNew(ctx context.Context, key string, _ [][]byte, _ uint32) error {
	return b.answer(ctx, key)
}

func (b *bed) GetRange(ctx context.Context, key string, _, _ int64) ([]byte, error) {
	return nil, b.answer(ctx, key)
}

func (b *bed) Multipart(context.Context, string) (objstore.Multipart, error) { return parts{b: b}, nil }

type parts struct {
	objstore.Multipart
	b *bed
}

func (p parts) Part(ctx context.Context, _ [][]byte) error { return p.b.answer(ctx, "data") }

// send sends one request, with the timeout of an agent's upload.
func (b *bed) send(kind string) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	switch kind {
	case "put":
		b.watched.PutNew(ctx, "data", nil, 0)
	case "get":
		b.watched.GetRange(ctx, "data", 0, 1)
	default:
		u, _ := b.watched.Multipart(ctx, "data")
		u.Part(ctx, nil)
	}
}

// after lets virtual time pass, and returns the reason and the number of requests so far.
func (b *bed) after(d time.Duration) (reason string, requests int) {
	time.Sleep(d)
	synctest.Wait()
	b.locked(func() { reason, requests = b.reason, b.requests })
	return reason, requests
}

// One failed request is enough to find a fault, and none is needed to find its end.
func TestEveryKindOfFailureIsNoticed(t *testing.T) {
	for _, c := range []struct {
		class          error
		uploads, reads bool
	}{
		{objstore.ErrInvalid, true, true}, {objstore.ErrNoBucket, true, true}, {objstore.ErrThrottled, true, true},
		{objstore.ErrUnavailable, true, true}, {objstore.ErrUnknownOutcome, true, true}, {context.DeadlineExceeded, true, true},
		{errors.New("of no class"), true, true}, {objstore.ErrDenied, true, false},
		{class: objstore.ErrExists}, {class: objstore.ErrNotFound}, {class: context.Canceled},
	} {
		for kind, want := range map[string]bool{"put": c.uploads, "part": c.uploads, "get": c.reads} {
			synctest.Test(t, func(t *testing.T) {
				b := newBed(t, Options{ProbeKey: probeKey, Denials: true})
				b.fail("", c.class)
				b.send(kind)
				reason, requests := b.after(13 * time.Second)
				if strings.Contains(reason, words) != want || strings.Contains(reason, "data") || (!want && requests != 1) {
					t.Errorf("%s, %v: reason %q after %d requests", kind, c.class, reason, requests)
				}
				b.fail("", nil)
				_, requests = b.after(15 * time.Second)
				if reason, later := b.after(time.Hour); reason != "" || later != requests {
					t.Errorf("%s, %v: when it works again: reason %q, %d more probes", kind, c.class, reason, later-requests)
				}
			})
		}
	}
}

func TestRequestsThatWorkHideNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, Options{ProbeKey: probeKey})
		b.fail("data", objstore.ErrInvalid) // a probe would succeed, and so do reads of other objects
		for i := range 20 {
			b.send("put")
			b.watched.GetRange(t.Context(), "other", 0, 1)
			if reason, _ := b.after(2 * time.Second); (reason != "") != (i >= 3) {
				t.Fatalf("after %d uploads: %q", i+1, reason)
			}
		}
	})
}

func TestSomeFailuresAreNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, Options{ProbeKey: probeKey})
		for i := range 100 {
			if b.fail("", objstore.ErrThrottled); i%5 == 4 {
				b.fail("", nil)
			}
			b.send("put")
			if reason, requests := b.after(time.Second); reason != "" || requests != i+1 {
				t.Fatalf("after %d uploads: %q, %d requests", i+1, reason, requests)
			}
		}
	})
}

func TestAFaultEndsWithoutAProbe(t *testing.T) {
	for name, o := range map[string]Options{"the caller gives up": {}, "the store is ignored": {ProbeKey: probeKey}} {
		synctest.Test(t, func(t *testing.T) {
			b := newBed(t, o)
			b.fail("", objstore.ErrInvalid)
			for range 10 {
				b.send("put")
				b.after(time.Second)
			}
			if reason, _ := b.after(0); reason == "" {
				t.Errorf("%s: no fault", name)
			}
			b.watched.Ignore(o.ProbeKey != nil)
			if reason, requests := b.after(time.Hour); reason != "" || requests != 10 {
				t.Errorf("%s: %q after %d requests", name, reason, requests)
			}
		})
	}
}

func TestARefusedReadIsAFault(t *testing.T) {
	for _, refused := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			b := newBed(t, Options{Refused: func(error) bool { return refused }})
			b.fail("data", objstore.ErrDenied)
			b.send("get")
			if reason, _ := b.after(time.Minute); (reason != "") != refused {
				t.Errorf("refused: %t, and the reason is %q", refused, reason)
			}
			b.fail("data", nil)
			if reason, _ := b.after(time.Minute); reason != "" {
				t.Errorf("after the repair, the reason is %q", reason)
			}
		})
	}
}
