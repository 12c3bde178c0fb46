package client

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// loginCall is the name of a login among the calls of a client.
const loginCall = "Authenticate"

// methodOpen is the login method for callers from loopback while the cluster has no bindings.
const methodOpen = "open"

// methodToken is the login method with a join token.
const methodToken = "token"

// Auth is the identity of a client. Without it, calls have no token.
type Auth struct {
	// Group, Agent and Roles describe an agent. They are empty for an operator.
	Group, Agent string
	Roles        []string
	// Sources are the login methods, the preferred one first. The client uses the first that the control
	// plane offers. It tries the next one if a proof cannot be made or verified at the moment.
	Sources []identity.Source
	// Open allows a login without proof where the control plane offers it.
	Open bool
	// Certificate returns the client certificate for a login, or nil. An agent uses the last one from
	// Certified.
	Certificate func() *tls.Certificate
	// Certified is called with each new certificate of the agent. The certificate's chain contains its
	// authority. It must return quickly. If it is nil, the client asks for no certificate.
	Certified func(Certified)
}

// Certified is a certificate from the cluster's own authority.
type Certified struct {
	Certificate tls.Certificate // with the private key
	Authority   []byte          // DER
	Epoch       uint64          // of the group's keys when it was issued
	// KafkaChain is a certificate of the same key for Kafka clients, and its authority's. It is empty unless the binding has a host.
	KafkaChain [][]byte
}

// login is the state of the client's login.
type login struct {
	auth      Auth
	loggingIn *semaphore.Weighted // held during a login; a waiting call gives up at its own deadline

	// Guarded by loggingIn. After a refused login, all calls fail with the same error for a while instead of
	// trying again.
	denied        error
	deniedUntil   time.Time
	reachedLeader bool // by the last attempt

	token      atomic.Pointer[token]
	renewing   atomic.Bool
	skewLogged atomic.Bool // the warning about the clock was logged
	work       sync.WaitGroup
	ctx        context.Context // ends when the client is closed
	cancel     context.CancelFunc
}

// token authenticates calls. Only the control plane knows when it expires, by its own clock.
type token struct {
	value  string
	renew  time.Time // on this process's monotonic clock
	method string    // of the login
}

func newLogin(a *Auth) *login {
	if a == nil {
		return nil
	}
	l := &login{auth: *a, loggingIn: semaphore.NewWeighted(1)}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

func (l *login) close() {
	if l != nil {
		l.cancel()
		l.work.Wait()
	}
}

// withToken adds the token to the calls of ctx.
func (c *Client) withToken(ctx context.Context) context.Context {
	if c.login == nil {
		return ctx
	}
	if t := c.login.token.Load(); t != nil {
		return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+t.value)
	}
	return ctx
}

// ensure logs in if the client has no token. It renews a token in the background, long before it expires, so
// that calls do not wait.
func (c *Client) ensure(ctx context.Context) error {
	l := c.login
	if l == nil {
		return nil
	}
	t := l.token.Load()
	switch {
	case t == nil:
		return c.logIn(ctx, nil)
	case time.Now().After(t.renew):
		c.renew(t)
	}
	return nil
}

// renewRetry is the pause after a failed renewal.
const renewRetry = 10 * time.Second

func (c *Client) renew(t *token) {
	l := c.login
	if l.ctx.Err() != nil || !l.renewing.CompareAndSwap(false, true) {
		return
	}
	l.work.Go(func() {
		defer l.renewing.Store(false)
		ctx, cancel := context.WithTimeout(l.ctx, c.config.Patience)
		defer cancel()
		if err := c.logIn(ctx, t); err != nil && l.ctx.Err() == nil {
			c.log.Warn("the login was not renewed; the last one stays in use until it expires", "error", err)
			l.token.CompareAndSwap(t, &token{t.value, time.Now().Add(renewRetry), t.method})
		}
	})
}

// Renew logs in again. Call it when a new login would have a different result.
func (c *Client) Renew(ctx context.Context) error {
	if c.login == nil {
		return nil
	}
	return c.logIn(ctx, c.login.token.Load())
}

// LoginMethod returns the method of the last login, or "" if there was none.
func (c *Client) LoginMethod() string {
	if c.login == nil {
		return ""
	}
	if t := c.login.token.Load(); t != nil {
		return t.method
	}
	return ""
}

// logIn replaces the token old, unless another call has done so already.
func (c *Client) logIn(ctx context.Context, old *token) error {
	l := c.login
	if err := l.loggingIn.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("log in: %w during another call's login: %w", ErrUnavailable, context.Cause(ctx))
	}
	defer l.loggingIn.Release(1)
	if l.token.Load() != old {
		return nil
	}
	if old == nil && l.denied != nil && time.Now().Before(l.deniedUntil) {
		return l.denied
	}
	var got *token
	err := c.try(ctx, nil, loginCall, always, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = c.loginAt(ctx, n, trailer)
		return err
	})
	l.denied = nil
	if err != nil {
		err = fmt.Errorf("log in: %w", err)
		if errors.Is(err, ErrDenied) || errors.Is(err, ErrSuspended) {
			l.denied, l.deniedUntil = err, time.Now().Add(c.config.DeniedPause/2)
		}
		return err
	}
	l.token.Store(got)
	if old == nil && l.auth.Group == "" {
		c.followLogin(ctx)
	}
	return nil
}

// loginAt logs in at one node. It opens a new connection, to present the current client certificate.
func (c *Client) loginAt(ctx context.Context, n node, trailer *metadata.MD) (*token, error) {
	conn, err := c.dial(n, c.login.auth.Certificate)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // no call is in progress on it
	service := controlpb.NewAuthServiceClient(conn)
	begun, err := c.begin(ctx, service, trailer)
	if c.login.reachedLeader = err == nil; err != nil {
		if !n.learned { // a load balancer may have chosen a follower. A client that knows of several nodes tries again sooner
			c.learn(trailer.Get(controlpb.NodesTrailer), false)
		}
		return nil, err
	}
	if c.login.auth.Open && slices.Contains(begun.GetMethods(), methodOpen) {
		return c.authenticate(ctx, service, begun, openSource{}, trailer)
	}
	var first error
	for i, source := range c.login.auth.Sources {
		if !slices.Contains(begun.GetMethods(), source.Method()) || (source.Method() == identity.MethodMTLS && !c.hasCertificate()) {
			continue
		}
		if first != nil { // a nonce is valid only once
			if begun, err = c.begin(ctx, service, trailer); err != nil {
				return nil, err
			}
		}
		t, err := c.authenticate(ctx, service, begun, source, trailer)
		if err == nil && first != nil {
			c.log.Warn("logged in with another method, because the preferred one failed", "method", source.Method(), "error", first)
		}
		if err == nil || ctx.Err() != nil {
			return t, err
		}
		c.m.logins.WithLabelValues(source.Method(), "failed").Inc()
		f := classify(n.addr, err, *trailer)
		transient := f.transient
		switch {
		case errors.Is(f.err, ErrSuspended): // the identity is valid, and the refusal of a used token would look final
			return nil, err
		case source.Method() == methodToken && transient:
			return nil, err
		case source.Method() == methodToken && first != nil: // agents keep a used token in their options, so the first cause matters more
			return nil, status.Errorf(status.Code(err), "%s; and then: %s", status.Convert(first).Message(), status.Convert(err).Message())
		case errors.Is(err, errNoProof):
		case c.tokenFollows(i) && transient:
			return nil, err // the identity may still be valid, and the token's refusal would hide that another attempt can succeed
		case !c.tokenFollows(i) && !transient:
			return nil, err // the control plane has refused; another method would get the same answer
		}
		if first == nil {
			first = err
		}
	}
	if first != nil {
		return nil, first
	}
	err = fmt.Errorf("%w: the control plane accepts logins by %s, and none of these is configured (see --login)", ErrDenied, strings.Join(begun.GetMethods(), ", "))
	if !c.login.auth.Open {
		return nil, err
	}
	// The refusal explains why a login is needed. The cause may just be the name in --control.
	t, why := c.authenticate(ctx, service, begun, openSource{}, trailer)
	if status.Code(why) != codes.Unauthenticated {
		return t, why
	}
	return nil, fmt.Errorf("%w; it says: %s", err, strings.TrimPrefix(status.Convert(why).Message(), "not logged in: log in: "))
}

// tokenFollows reports whether the next method is a join token. It can help an agent whose identity is
// unknown or no longer valid.
func (c *Client) tokenFollows(i int) bool {
	rest := c.login.auth.Sources[i+1:]
	return len(rest) > 0 && rest[0].Method() == methodToken
}

// hasCertificate reports whether a new connection would present a client certificate.
func (c *Client) hasCertificate() bool {
	return c.config.TLS != nil && c.login.auth.Certificate != nil && c.login.auth.Certificate() != nil
}

// errNoProof means that the client could not create the proof. Nothing was sent.
var errNoProof = errors.New("cannot prove this client's identity")

// openSource is the login method without a proof.
type openSource struct{}

func (openSource) Method() string                                            { return methodOpen }
func (openSource) Proof(context.Context, identity.Challenge) ([]byte, error) { return nil, nil }

// maxSkew is the difference of the clocks above which the client logs a warning.
const maxSkew = 30 * time.Second

func (c *Client) begin(ctx context.Context, service controlpb.AuthServiceClient, trailer *metadata.MD) (*controlpb.BeginResponse, error) {
	begun, err := service.Begin(ctx, &controlpb.BeginRequest{}, grpc.Trailer(trailer))
	if err != nil {
		return nil, err
	}
	if skew := time.Until(time.UnixMilli(begun.GetTime())); skew.Abs() > maxSkew && !c.login.skewLogged.Swap(true) {
		c.log.Warn("this machine's clock differs from the control plane's; logins may fail because of that", "ahead", -skew.Round(time.Second))
	}
	return begun, nil
}

func challengeOf(begun *controlpb.BeginResponse, claim identity.Claim) identity.Challenge {
	return identity.Challenge{Server: begun.GetClusterId(), Nonce: begun.GetNonce(), Claim: claim, STSRegions: begun.GetStsRegions()}
}

// authenticate creates a proof and sends it.
func (c *Client) authenticate(ctx context.Context, service controlpb.AuthServiceClient, begun *controlpb.BeginResponse, source identity.Source, trailer *metadata.MD) (*token, error) {
	a := &c.login.auth
	r := &controlpb.AuthenticateRequest{Method: source.Method(), Nonce: begun.GetNonce(), Group: a.Group, Agent: a.Agent, Roles: a.Roles}
	var key *ecdsa.PrivateKey
	if a.Certified != nil && a.Group != "" {
		var err error
		if key, r.Csr, err = certificateRequest(); err != nil {
			return nil, fmt.Errorf("%w: %w", errNoProof, err)
		}
	}
	var err error
	r.Proof, err = source.Proof(ctx, challengeOf(begun, identity.Claim{Group: a.Group, Agent: a.Agent, Roles: a.Roles, CSR: r.Csr}))
	if err != nil {
		return nil, fmt.Errorf("%w by %s: %w", errNoProof, source.Method(), err)
	}
	sent := time.Now()
	got, err := service.Authenticate(ctx, r, grpc.Trailer(trailer))
	if err != nil {
		return nil, err
	}
	if len(got.GetCertificate()) > 0 && key != nil {
		a.Certified(Certified{
			Certificate: tls.Certificate{Certificate: [][]byte{got.GetCertificate(), got.GetAuthority()}, PrivateKey: key},
			Authority:   got.GetAuthority(), Epoch: got.GetCertificateEpoch(), KafkaChain: got.GetKafkaChain(),
		})
	}
	c.m.logins.WithLabelValues(source.Method(), "ok").Inc()
	level := slog.LevelDebug // an operator's command
	if a.Group != "" {
		level = slog.LevelInfo
	}
	c.log.Log(ctx, level, "logged in to the control plane", "method", source.Method(), "identity", got.GetIdentity(), "binding", got.GetBinding(), "certificate", len(got.GetCertificate()) > 0)
	return &token{got.GetToken(), sent.Add(time.Duration(got.GetRenewMs()) * time.Millisecond), source.Method()}, nil
}

// certificateRequest creates a new key and a request for its certificate. Each login has its own key, so a leaked one is useless after an
// hour.
func certificateRequest() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("create the key of a certificate: %w", err)
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, nil, fmt.Errorf("sign a certificate request: %w", err)
	}
	return key, csr, nil
}
