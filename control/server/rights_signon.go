package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// A node with a console checks what the provider says about a person, and signs a token. All nodes have the authority's keys, so each of
// them accepts it. The console then calls the leader with this token, like any other client.

// ErrUnbound means that no binding matches a person who has signed on.
var ErrUnbound = errors.New("no binding matches")

// signOnsOfPerson is how often a person may sign on or out within the life of a token. Each time is an event in the audit.
const signOnsOfPerson = 60

// SignOn returns a token for a person whom a provider has vouched for.
func (n *Node) SignOn(p identity.Person) (token string, err error) {
	s := n.service
	claims, why := s.bindPerson(authority.Claims{Method: access.MethodSSO, Identity: p.Name}, func(b *controlpb.Binding) bool {
		m := b.GetMatch()
		return m.GetMethod() == access.MethodSSO && p.Has(m.GetIssuer(), m.GetClaim(), m.GetSubject())
	})
	if why != "" {
		s.m.logins.WithLabelValues(access.MethodSSO, "unbound").Inc()
		if why == inNoBinding {
			return "", fmt.Errorf("%w %s", ErrUnbound, p.Name)
		}
		return "", fmt.Errorf("%s %s", p.Name, why)
	}
	token, _, err = s.authority.Sign(claims)
	return token, err
}

// SignedOn returns whose token it is and how long it stays valid. It accepts only tokens from SignOn, of any node, and only while this
// node's state has one of their bindings.
func (n *Node) SignedOn(token string) (name string, left time.Duration, err error) {
	s := n.service
	c, err := s.authority.Verify(token)
	if err != nil {
		return "", 0, err
	}
	if c.Method != access.MethodSSO {
		return "", 0, errors.New("the token is not from a sign-on")
	}
	if _, err := s.tokenCaller(context.Background(), c); err != nil {
		return "", 0, err
	}
	return c.Identity, time.UnixMilli(c.Expires).Sub(s.wallTime()), nil
}

// NodeTLS returns the configuration with which a client in this process verifies control nodes of this cluster, whatever certificate they
// show to agents. It presents no certificate.
func (n *Node) NodeTLS() *tls.Config {
	c := n.service.members.TLS()
	c.ServerName, c.GetClientCertificate, c.Certificates = nodeName, nil, nil
	return c
}

// SignOn records that a person has signed on.
func (s *rightsService) SignOn(ctx context.Context, _ *controlpb.SignOnRequest) (*controlpb.SignOnResponse, error) {
	c, err := s.signedOn(ctx)
	if err == nil {
		err = s.auditSignOn(ctx, c, "signed on to the console")
	}
	if err != nil {
		return nil, err
	}
	s.m.logins.WithLabelValues(access.MethodSSO, "ok").Inc()
	return &controlpb.SignOnResponse{}, nil
}

// SignOut makes this leader refuse the caller's token.
func (s *rightsService) SignOut(ctx context.Context, _ *controlpb.SignOutRequest) (*controlpb.SignOutResponse, error) {
	c, err := s.signedOn(ctx)
	if err != nil {
		return nil, err
	}
	s.signedOut.add(c, s.wallTime())
	return &controlpb.SignOutResponse{}, s.auditSignOn(ctx, c, "signed out of the console")
}

// signedOn returns the claims of a caller whose token is from a sign-on.
func (s *service) signedOn(ctx context.Context) (c authority.Claims, err error) {
	if _, _, err := s.authorizePerson(ctx); err != nil {
		return c, err
	}
	token, err := bearer(ctx)
	if err != nil {
		return c, err
	}
	if c, err = s.authority.Verify(token); err != nil || c.Method != access.MethodSSO {
		return c, fmt.Errorf("%w: only a console signs people on and out", errDenied)
	}
	return c, nil
}

func (s *service) auditSignOn(ctx context.Context, c authority.Claims, detail string) error {
	now := time.Now()
	if !s.loginRates.get(now, "sign-ons of "+c.Identity, signOnsOfPerson/authority.TokenLife.Seconds(), signOnsOfPerson).AllowN(now, 1) {
		return fmt.Errorf("%w: %s has signed on or out %d times in %v, which is the limit: try again in a minute", errDenied, c.Identity, signOnsOfPerson, authority.TokenLife)
	}
	event := &controlpb.AuditEvent{Kind: access.AuditLogin, Identity: c.Identity, Binding: c.Binding, Detail: detail}
	if _, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{event}}}}); err != nil {
		return fmt.Errorf("write the audit: %w", err)
	}
	return nil
}

// signedOut holds the tokens of people who have signed out, until they expire. The zero value is ready to use.
type signedOut struct {
	mu      sync.Mutex
	expires map[signOn]int64
}

// signOn identifies a token.
type signOn struct {
	person string
	issued int64
}

func (x *signedOut) add(c authority.Claims, now time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.expires == nil {
		x.expires = map[signOn]int64{}
	}
	maps.DeleteFunc(x.expires, func(_ signOn, expires int64) bool { return expires <= now.UnixMilli() })
	x.expires[signOn{c.Identity, c.Issued}] = c.Expires
}

func (x *signedOut) has(c authority.Claims) bool {
	if c.Method != access.MethodSSO {
		return false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	_, found := x.expires[signOn{c.Identity, c.Issued}]
	return found
}
