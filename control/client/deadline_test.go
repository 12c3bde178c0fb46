package client

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// hold blocks calls until the test ends.
type hold struct{ reached, leave chan struct{} }

func newHold(t *testing.T) hold {
	h := hold{make(chan struct{}, 1), make(chan struct{})}
	t.Cleanup(func() { close(h.leave) })
	return h
}

func (h hold) stay() {
	select {
	case h.reached <- struct{}{}:
	default:
	}
	<-h.leave
}

// TestWaitingCallsKeepTheirDeadline: only one login and one heartbeat run at a time. Both may
// block while the control plane is away, but an agent that stops has less time.
func TestWaitingCallsKeepTheirDeadline(t *testing.T) {
	for name, begin := range map[string]func(*testing.T, hold) (call func(context.Context) error){
		"login": func(t *testing.T, h hold) func(context.Context) error {
			m := NewMembership(serve(t, &script{}), LoginRequest{Agent: "a", Group: "g"}, Hooks{Granted: func(Grant) { h.stay() }}, slog.New(slog.DiscardHandler))
			return func(ctx context.Context) error { _, err := m.Grant(ctx); return err }
		},
		"heartbeat": func(t *testing.T, h hold) func(context.Context) error {
			m := NewMembership(serve(t, &script{}), LoginRequest{Agent: "a", Group: "g"}, Hooks{
				Granted: func(Grant) {}, Served: func() []Usage { h.stay(); return nil },
			}, slog.New(slog.DiscardHandler))
			if _, err := m.Grant(t.Context()); err != nil {
				t.Fatal(err)
			}
			return m.Report
		},
		"proof of identity": func(t *testing.T, h hold) func(context.Context) error {
			d := &authServer{methods: []string{"x"}, renew: time.Hour}
			return d.client(t, &Auth{Sources: []identity.Source{heldSource{fakeSource{method: "x"}, h}}}).ensure
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				h := newHold(t)
				call := begin(t, h)
				go func() { _ = call(t.Context()) }() // it ends with the test
				<-h.reached
				over, cancel := context.WithCancel(t.Context())
				cancel()
				done := make(chan error, 1)
				go func() { done <- call(over) }()
				select {
				case err := <-done:
					if !errors.Is(err, context.Canceled) || !errors.Is(err, ErrUnavailable) {
						t.Errorf("a call whose time is over: %v", err)
					}
				case <-time.After(time.Minute):
					t.Fatal("a call whose time is over waits for another one")
				}
			})
		})
	}
}

type heldSource struct {
	fakeSource
	hold
}

func (s heldSource) Proof(context.Context, identity.Challenge) ([]byte, error) {
	s.stay()
	return nil, io.EOF
}
