package client

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// refusingAuth refuses logins until the test allows them.
type refusingAuth struct {
	controlpb.UnimplementedAuthServiceServer
	asked atomic.Int32
	open  atomic.Bool
}

func (d *refusingAuth) Begin(context.Context, *controlpb.BeginRequest) (*controlpb.BeginResponse, error) {
	return &controlpb.BeginResponse{Nonce: []byte("n"), Methods: []string{methodOpen}, Time: time.Now().UnixMilli()}, nil
}

func (d *refusingAuth) Authenticate(context.Context, *controlpb.AuthenticateRequest) (*controlpb.AuthenticateResponse, error) {
	d.asked.Add(1)
	if !d.open.Load() {
		return nil, status.Error(codes.PermissionDenied, "in no binding")
	}
	return &controlpb.AuthenticateResponse{Token: "t", RenewMs: 100_000}, nil
}

// TestRefusedLoginIsNotRepeatedAtOnce: after a refused login, not every call logs in again.
func TestRefusedLoginIsNotRepeatedAtOnce(t *testing.T) {
	auth := &refusingAuth{}
	cl := serveWith(t, func(c *Config) {
		c.Auth, c.DeniedPause = &Auth{Open: true}, time.Hour
	}, auth, &script{topics: &controlpb.TopicsResponse{}})
	for range 20 {
		if _, err := cl.Topics(t.Context(), topic.Query{}); !errors.Is(err, ErrDenied) || !strings.Contains(err.Error(), "in no binding") {
			t.Fatal(err)
		}
	}
	if n := auth.asked.Load(); n != 1 {
		t.Errorf("asked %d times", n)
	}
	if err := cl.login.loggingIn.Acquire(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	cl.login.deniedUntil = time.Now()
	cl.login.loggingIn.Release(1)
	auth.open.Store(true)
	if _, err := cl.Topics(t.Context(), topic.Query{}); err != nil {
		t.Error(err)
	}
}
