package server

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

type logLines struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logLines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logLines) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// TestRefusedLoginsUseUpNothing: they take no room among the used nonces, and few lines in the log.
func TestRefusedLoginsUseUpNothing(t *testing.T) {
	t.Parallel()
	b, log := newBed(t), &logLines{}
	b.deps.Authenticators, b.deps.Logger = []identity.Authenticator{&fakeSTS{}}, slog.New(slog.NewTextHandler(log, nil))
	b.startOnLoopback()
	b.bind("ops", "", "ops")
	auth := controlpb.NewAuthServiceClient(b.connect())
	begun, err := auth.Begin(t.Context(), &controlpb.BeginRequest{})
	if err != nil {
		t.Fatal(err)
	}
	login := func(method, role string) error {
		_, err := auth.Authenticate(t.Context(), &controlpb.AuthenticateRequest{Method: method, Nonce: begun.GetNonce(), Proof: []byte("arn:aws:iam::222222222222:role/" + role)})
		return err
	}
	const rounds = 50
	for range rounds {
		for _, method := range []string{identity.MethodSigV4, identity.MethodMTLS, methodToken, methodOpen} {
			if err := login(method, "nobody"); err == nil {
				t.Fatalf("admitted by %s", method)
			}
		}
	}
	if n := log.count(` refused" method`); n == 0 || n >= rounds {
		t.Errorf("%d lines in the log", n)
	}
	if err := login(identity.MethodSigV4, "ops"); err != nil {
		t.Errorf("refused logins have used the nonce: %v", err)
	}
	if err := login(identity.MethodSigV4, "ops"); status.Code(err) != codes.Unauthenticated {
		t.Errorf("the nonce of a login, again: %v", err)
	}
}

func TestBindingsHaveLoginsOfTheirOwn(t *testing.T) {
	var now time.Duration
	nonces, err := authority.NewNonces(func() time.Duration { return now })
	if err != nil {
		t.Fatal(err)
	}
	login := func(binding string) error {
		nonce, err := nonces.Give()
		if err != nil {
			t.Fatal(err)
		}
		return (&attempt{AuthenticateRequest: &controlpb.AuthenticateRequest{Nonce: nonce}, nonces: nonces}).spend(authority.Claims{Binding: binding}, 2)
	}
	for i, want := range []error{nil, nil, authority.ErrBusy} {
		if err := login("busy"); !errors.Is(err, want) {
			t.Errorf("login %d: %v", i, err)
		}
	}
	if err := login("quiet"); err != nil {
		t.Errorf("another binding: %v", err)
	}
	now += time.Minute
	if err := login("busy"); err != nil {
		t.Errorf("a minute later: %v", err)
	}
}

// TestHeldConnectionsKeepNobodyOut: callers that open every connection, with or without a login, lose their own.
func TestHeldConnectionsKeepNobodyOut(t *testing.T) {
	const most = 4
	for what, hold := range map[string]func(*countedConn){"strangers": func(*countedConn) {}, "a binding": func(c *countedConn) { c.belongsTo("greedy") }} {
		t.Run(what, func(t *testing.T) {
			inner, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			l := limitConnections(inner, most)
			defer l.Close()
			open := func() *countedConn {
				caller, err := net.Dial("tcp", inner.Addr().String())
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { caller.Close() })
				c, err := l.Accept()
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { c.Close() })
				return c.(*countedConn)
			}
			agent := open()
			agent.belongsTo("honest")
			for range 3 * most {
				hold(open())
			}
			login := open()
			hold(open())
			for name, c := range map[string]*countedConn{"an agent's": agent, "a login's": login} {
				if _, err := io.WriteString(c, "x"); err != nil {
					t.Errorf("%s connection: %v", name, err)
				}
			}
			if len(l.tokens) != most {
				t.Errorf("%d connections are open", len(l.tokens))
			}
		})
	}
}

// TestCallsClaimTheirConnection: an authenticated call takes its connection out of those of strangers.
func TestCallsClaimTheirConnection(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.Connections = 4
	b.startOnLoopback()
	conn := b.connect()
	ask := func() (from string) {
		t.Helper()
		var p peer.Peer
		if _, err := controlpb.NewStatusServiceClient(conn).Status(t.Context(), &controlpb.StatusRequest{}, grpc.Peer(&p)); err != nil {
			t.Fatal(err)
		}
		return p.LocalAddr.String()
	}
	before := ask()
	stranger := metadata.AppendToOutgoingContext(t.Context(), "via", "a proxy") // an open cluster admits all others
	for range 3 * b.config.Connections {
		if _, err := controlpb.NewAuthServiceClient(b.connect()).Begin(stranger, &controlpb.BeginRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	if after := ask(); after != before {
		t.Errorf("the connection from %s was replaced by one from %s", before, after)
	}
}
