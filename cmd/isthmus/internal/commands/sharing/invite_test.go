package sharing

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// usedInvitations stands in for a control plane whose invitations have all been used, and whose first list of mirrors fails.
type usedInvitations struct {
	controlpb.UnimplementedInvitationsServiceServer
	controlpb.UnimplementedMirrorsServiceServer
	controlpb.UnimplementedWallsServiceServer
	fail   func(context.Context) error
	failed atomic.Bool

	mu                   sync.Mutex
	names                []string
	deleting, mostAtOnce int
}

func (u *usedInvitations) Walls(context.Context, *controlpb.WallsRequest) (*controlpb.WallsResponse, error) {
	return &controlpb.WallsResponse{}, nil
}

func (u *usedInvitations) ListMirrors(ctx context.Context, _ *controlpb.ListMirrorsRequest) (*controlpb.ListMirrorsResponse, error) {
	if !u.failed.Swap(true) {
		return nil, u.fail(ctx)
	}
	return &controlpb.ListMirrorsResponse{}, nil
}

func (u *usedInvitations) Invitations(context.Context, *controlpb.InvitationsRequest) (*controlpb.InvitationsResponse, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	answer := &controlpb.InvitationsResponse{}
	for _, name := range u.names {
		i := &controlpb.Invitation{Grant: &controlpb.Grant{Name: name, Group: "group-" + name}, Joined: 1}
		answer.Invitations = append(answer.Invitations, &controlpb.InvitationStatus{Invitation: i})
	}
	return answer, nil
}

func (u *usedInvitations) ChangeInvitations(_ context.Context, r *controlpb.ChangeInvitationsRequest) (*controlpb.ChangeInvitationsResponse, error) {
	u.mu.Lock()
	u.deleting++
	u.mostAtOnce = max(u.mostAtOnce, u.deleting)
	u.mu.Unlock()
	time.Sleep(time.Second)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.deleting--
	u.names = slices.DeleteFunc(u.names, func(name string) bool { return name == r.GetChange().GetRemove() })
	return &controlpb.ChangeInvitationsResponse{}, nil
}

func (u *usedInvitations) serve(t *testing.T) *client.Client {
	t.Helper()
	l, g := bufconn.Listen(1<<16), grpc.NewServer()
	controlpb.RegisterInvitationsServiceServer(g, u)
	controlpb.RegisterMirrorsServiceServer(g, u)
	controlpb.RegisterWallsServiceServer(g, u)
	go g.Serve(l)
	t.Cleanup(g.Stop)
	config := client.Default()
	config.Addrs = []string{"127.0.0.1:1"}
	dial := func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) }
	c, err := client.Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry(), grpc.WithContextDialer(dial))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestInvitationsAreDeletedOneByOneIfTheirRelationsAreUnknown(t *testing.T) {
	for how, fail := range map[string]func(context.Context) error{
		"an error":  func(context.Context) error { return errors.New("broken") },
		"no answer": func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		synctest.Test(t, func(t *testing.T) {
			control := &usedInvitations{fail: fail, names: []string{"a", "b", "c", "d"}}
			cmd := newInviteDelete()
			cmd.SetArgs(slices.Clone(control.names))
			cmd.SetOut(io.Discard)
			cmd.SetErr(io.Discard)
			err := cmd.ExecuteContext(cli.WithConsoleClient(t.Context(), control.serve(t)))
			if err != nil || len(control.names) > 0 || control.mostAtOnce != 1 {
				t.Errorf("after %s, %v are left, and up to %d were deleted at once: %v", how, control.names, control.mostAtOnce, err)
			}
		})
	}
}
