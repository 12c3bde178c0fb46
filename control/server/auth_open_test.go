package server

import (
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// startOnLoopback starts the node with a TCP listener.
func (b *testbed) startOnLoopback() {
	b.t.Helper()
	b.config.Listen, b.deps.Registerer = "127.0.0.1:0", prometheus.NewRegistry()
	var err error
	if b.node, err = Start(b.t.Context(), b.config, b.deps); err == nil {
		err = b.node.WaitReady(b.t.Context())
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// connect returns a connection to a node of startOnLoopback, in plain text unless an option says otherwise.
func (b *testbed) connect(options ...grpc.DialOption) *grpc.ClientConn {
	b.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+b.node.Addr().String(), append([]grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}, options...)...)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { conn.Close() })
	return conn
}

// TestCallersThroughAProxyMustLogIn: a cluster without bindings is open only for calls that show no sign of a proxy.
func TestCallersThroughAProxyMustLogIn(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.startOnLoopback()
	named := func(name string) grpc.DialOption {
		return grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{ServerName: name, InsecureSkipVerify: true}))
	}
	for what, c := range map[string]struct {
		option  grpc.DialOption
		headers []string
		says    string // empty: admitted
	}{
		"directly":             {option: grpc.EmptyDialOption{}},
		"a proxy on loopback":  {option: grpc.WithAuthority("127.0.0.2:1")},
		"IPv6":                 {option: grpc.WithAuthority("[::1]:7400")},
		"only a port":          {option: grpc.WithAuthority(":7400")},
		"localhost":            {option: named("LocalHost")},
		"another name":         {option: grpc.WithAuthority("control.example:443"), says: "control.example"},
		"another address":      {option: grpc.WithAuthority(net.JoinHostPort("192.0.2.1", "7400")), says: "192.0.2.1"},
		"another server name":  {option: named("localhost.example"), says: "localhost.example"},
		"a forwarding header":  {option: grpc.EmptyDialOption{}, headers: []string{"X-Forwarded-For", "127.0.0.1"}, says: "x-forwarded-for"},
		"the header Forwarded": {option: grpc.EmptyDialOption{}, headers: []string{"Forwarded", "for=192.0.2.1"}, says: "forwarded"},
	} {
		conn, ctx := b.connect(c.option), metadata.AppendToOutgoingContext(t.Context(), c.headers...)
		auth := controlpb.NewAuthServiceClient(conn)
		begun, err := auth.Begin(ctx, &controlpb.BeginRequest{})
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		_, login := auth.Authenticate(ctx, &controlpb.AuthenticateRequest{Method: methodOpen, Nonce: begun.GetNonce()})
		_, call := controlpb.NewStatusServiceClient(conn).Status(ctx, &controlpb.StatusRequest{})
		for _, err := range []error{login, call} {
			if (c.says == "" && err != nil) || (c.says != "" && (status.Code(err) != codes.Unauthenticated || !strings.Contains(err.Error(), c.says))) {
				t.Errorf("%s: %v", what, err)
			}
		}
	}
}

func TestRequireLoginClosesANewCluster(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.deps.Authenticators = []identity.Authenticator{RequireLogin()}
	b.start()
	if _, err := b.dial().Status(t.Context()); !errors.Is(err, client.ErrDenied) || !strings.Contains(err.Error(), "--require-login") {
		t.Errorf("without a login: %v", err)
	}
	if err := b.joined("one", "fetch").asks(t); err != nil {
		t.Errorf("with a login: %v", err)
	}
}
