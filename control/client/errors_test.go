package client

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestCallThatWasNeverSentIsRepeated: also one that must not run twice. This fails if gRPC changes its message.
func TestCallThatWasNeverSentIsRepeated(t *testing.T) {
	address := faultnet.Closed(t)
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = controlpb.NewTunnelServiceClient(conn).Call(t.Context(), &controlpb.CallRequest{})
	if !classify(address, err, nil).mayRetry(onlyIfRefused) {
		t.Errorf("not repeated after: %v", err)
	}
	if classify(address, status.Error(codes.Unavailable, "error reading from server: EOF"), nil).mayRetry(onlyIfRefused) {
		t.Error("a call is repeated that may have arrived")
	}
}

func TestCallsThatAnOlderLeaderLacksSaySo(t *testing.T) {
	c := serve(t, &script{})
	_, listing := c.Users(t.Context(), "")
	_, acls := c.ACLs(t.Context(), "")
	_, activity := c.Activity(t.Context(), 0, 0)
	for what, err := range map[string]error{
		"a service": listing, "a change": c.CreateUser(t.Context(), "alice", []string{"prod"}, "secret"), "ACLs": acls, "a stream": activity,
		"a Kafka request": classify("node", status.Error(codes.InvalidArgument, "unsupported request: key 77 version 1"), nil).err,
	} {
		if !errors.Is(err, ErrOlder) || !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "upgrade it first") || strings.Contains(err.Error(), "unknown service") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := classify("web", status.Error(codes.Unimplemented, "unexpected HTTP status code received from server: 404 (Not Found)"), nil).err; errors.Is(err, ErrOlder) {
		t.Errorf("a web server: %v", err)
	}
}

func TestDenialReason(t *testing.T) {
	err := fmt.Errorf("read: %w", classify("node", status.Error(codes.PermissionDenied, "not allowed: the line has expired"), nil).err)
	if reason, ok := DenialReason(err); reason != "the line has expired" || !ok || !errors.Is(err, ErrDenied) {
		t.Errorf("the reason of %v is %q, %t", err, reason, ok)
	}
	if want := "read: not allowed: the line has expired"; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
	if reason, ok := DenialReason(classify("node", status.Error(codes.Internal, "not allowed: by the disk"), nil).err); ok {
		t.Errorf("a failure is taken for the denial %q", reason)
	}
}

func TestErrorsSayEachThingOnce(t *testing.T) {
	from := func(code codes.Code, text string) error { return classify("node", status.Error(code, text), nil).err }
	late := from(codes.DeadlineExceeded, "context deadline exceeded")
	for _, c := range []struct {
		err, kind error
		want      string
	}{
		{from(codes.Unauthenticated, "not logged in: log in: this cluster has bindings"), errToken, "not allowed: not logged in: this cluster has bindings"},
		{from(codes.InvalidArgument, "invalid request: no name"), ErrInvalid, "invalid request: no name"},
		{from(codes.PermissionDenied, "403 of a proxy"), ErrDenied, "not allowed: node says: 403 of a proxy"},
		{gaveUp(context.DeadlineExceeded, late), late, "context deadline exceeded: no answer from node"},
		{gaveUp(fmt.Errorf("%w within 1s", ErrUnavailable), from(codes.Unavailable, "no leader")), ErrUnavailable, "control plane does not answer within 1s: node says: no leader"},
		{gaveUp(context.Canceled, from(codes.Unavailable, "no leader")), ErrUnavailable, "context canceled: control plane does not answer: node says: no leader"},
	} {
		if c.err.Error() != c.want || !errors.Is(c.err, c.kind) {
			t.Errorf("got %q, want %q of the kind %q", c.err, c.want, c.kind)
		}
	}
}

func TestErrorsNameNoMethod(t *testing.T) {
	c := serve(t, &script{})
	_, users := c.Users(t.Context(), "")
	ended, end := context.WithCancel(t.Context())
	end()
	_, tunnelled := c.Call(ended, TunnelCall{Key: 77})
	for _, err := range []error{users, tunnelled} {
		if err == nil || regexp.MustCompile(`[A-Z]\w+: |API key`).MatchString(err.Error()) {
			t.Errorf("%v", err)
		}
	}
}
