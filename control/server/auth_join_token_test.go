package server

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// joined returns agent g1 of group guests, which has joined with a new token.
func (b *testbed) joined(token string, roles ...string) *caller {
	b.t.Helper()
	hash := sha256.Sum256([]byte(token))
	b.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutJoinToken{PutJoinToken: &controlpb.JoinToken{
		Hash: hash[:], Until: time.Now().Add(time.Hour).UnixMilli(), Group: "guests", Roles: roles,
	}}})
	c := b.as("guests", "g1", roles, identity.NewCertificate(), joinToken(token))
	if err := c.Renew(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
	return c
}

// withCertificate returns a new process of that agent, which has only a certificate.
func (b *testbed) withCertificate(certificate *tls.Certificate, roles ...string) *caller {
	b.t.Helper()
	c := b.as("guests", "g1", roles, identity.NewCertificate())
	if err := c.certs.Set(*certificate, certificate.Certificate[1]); err != nil {
		b.t.Fatal(err)
	}
	return c
}

func (c *caller) renews(t *testing.T, times int) {
	t.Helper()
	for range times {
		if err := c.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// copies returns how many warnings and audit events are about copied certificates.
func (b *testbed) copies() (warnings, events int) {
	for _, w := range b.node.Warnings() {
		if strings.Contains(w, "was copied") {
			warnings++
		}
	}
	b.node.Peek(func(st *control.State) {
		all, _ := st.Audit(&controlpb.AuditRequest{})
		events = len(slices.DeleteFunc(all, func(e *controlpb.AuditEvent) bool { return e.GetKind() != access.AuditCopy }))
	})
	return warnings, events
}

func TestJoiningAgainEndsEarlierCertificates(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	first := b.joined("one", "fetch")
	second := b.joined("two", "fetch", "produce")
	for what, c := range map[string]*caller{
		"its token": first, "the same roles": b.withCertificate(first.certs.Current(), "fetch"), "the new roles": b.withCertificate(first.certs.Current(), "produce"),
	} {
		if err := c.asks(t); !errors.Is(err, client.ErrDenied) {
			t.Errorf("%s: %v", what, err)
		}
	}
	second.renews(t, 2)
}

// TestCopiedCertificateIsNoticed: whichever of the two renews first, the other is refused, and operators learn of it once.
func TestCopiedCertificateIsNoticed(t *testing.T) {
	t.Parallel()
	for what, logins := range map[string]string{"the agent goes on": "aa", "the copy goes on": "cc", "they take turns": "cac"} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			b, _ := boundBed(t)
			agent := b.joined("one", "fetch")
			who := map[rune]*caller{'a': agent, 'c': b.withCertificate(agent.certs.Current(), "fetch")}
			for _, turn := range logins {
				who[turn].renews(t, 1)
			}
			ahead, behind := who['c'], who['a']
			if strings.HasSuffix(logins, "a") {
				ahead, behind = behind, ahead
			}
			b.stop()
			b.start()
			for range 2 {
				if err := behind.Renew(t.Context()); !errors.Is(err, client.ErrDenied) || !strings.Contains(err.Error(), "copied") {
					t.Errorf("with a replaced certificate: %v", err)
				}
			}
			if warnings, events := b.copies(); warnings != 1 || events != 1 {
				t.Errorf("%d warnings, %d events", warnings, events)
			}
			b.joined("two", "fetch")
			if err := ahead.Renew(t.Context()); !errors.Is(err, client.ErrDenied) {
				t.Errorf("after the agent has joined again: %v", err)
			}
			if warnings, _ := b.copies(); warnings != 0 {
				t.Errorf("%d warnings after the agent has joined again", warnings)
			}
		})
	}
}

// TestLostAnswersAreNoCopy: the agent keeps any one of several answers to the same certificate, and both sides restart.
func TestLostAnswersAreNoCopy(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	held := b.joined("one", "fetch").certs.Current()
	for kept := range 3 {
		var answers []*tls.Certificate
		for range 3 {
			c := b.withCertificate(held, "fetch")
			c.renews(t, 1)
			answers = append(answers, c.certs.Current())
		}
		held = answers[kept]
		b.stop()
		b.start()
	}
	b.withCertificate(held, "fetch").renews(t, 2)
	if warnings, events := b.copies(); warnings+events != 0 {
		t.Errorf("%d warnings, %d events", warnings, events)
	}
}

// TestCertificateHasTheRolesOfItsLogin: so a produce agent can't read the cache of a fetch agent in its group.
func TestCertificateHasTheRolesOfItsLogin(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	b.bind("writers", "analytics", "writers", "produce")
	reader, writer := b.as("analytics", "a1", []string{"fetch"}, role("analytics")), b.as("analytics", "a2", []string{"produce"}, role("writers"))
	check := func(c *caller) error {
		c.renews(t, 1)
		state := tls.ConnectionState{}
		state.PeerCertificates = append(state.PeerCertificates, c.certs.Current().Leaf)
		return reader.certs.Check(state)
	}
	if err := check(reader); err != nil {
		t.Error(err)
	}
	if err := check(writer); err == nil || !strings.Contains(err.Error(), "not fetch") {
		t.Errorf("a produce agent: %v", err)
	}
}

// TestUsedTokenHidesNoTransientFailure: an agent still has its used token when a renewal fails for a moment. It must try again, not give up.
func TestUsedTokenHidesNoTransientFailure(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	held := b.joined("one", "fetch").certs.Current()
	b.stop()
	away := &awayOnce{}
	b.deps.Authenticators = []identity.Authenticator{away}
	b.start()
	away.Authenticator = b.node.service.authenticators[1]
	agent := b.as("guests", "g1", []string{"fetch"}, identity.NewCertificate(), joinToken("one"))
	if err := agent.certs.Set(*held, held.Certificate[1]); err != nil {
		t.Fatal(err)
	}
	agent.renews(t, 1)
}

// awayOnce fails the first login with a certificate, as a change of the leader does.
type awayOnce struct {
	identity.Authenticator
	failed atomic.Bool
}

func (*awayOnce) Method() string { return identity.MethodMTLS }

func (a *awayOnce) Authenticate(ctx context.Context, c identity.Challenge, proof []byte, p identity.Peer) (identity.Proven, error) {
	if !a.failed.Swap(true) {
		return identity.Proven{}, identity.ErrUnavailable
	}
	return a.Authenticator.Authenticate(ctx, c, proof, p)
}
