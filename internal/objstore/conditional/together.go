package conditional

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"
)

// Concurrent PUTs of a few bytes rarely overlap at the store: the first is stored before the last has a connection. So each PUT of
// a race sends its headers and holds back its body until the headers of all have been sent. A store that looks for the key
// before it reads the body finds it free for all of them.
const (
	holdAtMost = time.Second           // if some have no connection by then, the others continue
	holdAfter  = 10 * time.Millisecond // for the store to look at the headers
)

// gate is where the PUTs of one race wait for each other.
type gate struct {
	mu      sync.Mutex
	missing int
	open    chan struct{}
}

func newGate(n int) *gate { return &gate{missing: n, open: make(chan struct{})} }

// pass waits until it was called for every PUT, or long enough.
func (g *gate) pass(ctx context.Context) {
	g.mu.Lock()
	if g.missing--; g.missing == 0 {
		time.AfterFunc(holdAfter, func() { close(g.open) })
	}
	g.mu.Unlock()
	timer := time.NewTimer(holdAtMost)
	defer timer.Stop()
	select {
	case <-g.open:
	case <-timer.C:
	case <-ctx.Done():
	}
}

type gateKey struct{}

// Racing reports whether a PUT is one of several that are sent at once, so that nobody may repeat it.
func Racing(ctx context.Context) bool { return ctx.Value(gateKey{}) != nil }

// Doer sends HTTP requests, as *http.Client does.
type Doer interface {
	Do(r *http.Request) (*http.Response, error)
}

// Client returns a client whose requests end together with the others of the race that ctx belongs to. HTTP-based stores
// use it for PUTs. Outside a race, it is next itself.
func Client(ctx context.Context, next Doer) Doer {
	g, ok := ctx.Value(gateKey{}).(*gate)
	if !ok {
		return next
	}
	return &racer{next: next, gate: g}
}

// racer sends one request.
type racer struct {
	next Doer
	gate *gate
}

func (r *racer) Do(request *http.Request) (*http.Response, error) {
	if request.Body != nil {
		request = request.Clone(request.Context())
		request.Body = &heldBody{ReadCloser: request.Body, pass: func() { r.gate.pass(request.Context()) }}
	}
	return r.next.Do(request)
}

// heldBody is read when the headers have been sent: net/http flushes them before it reads a body that may block.
type heldBody struct {
	io.ReadCloser
	pass func()
	once sync.Once
}

func (b *heldBody) Read(p []byte) (int, error) {
	b.once.Do(b.pass)
	return b.ReadCloser.Read(p)
}
