package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/proxydial"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Client is a client of one control plane. Its methods may be called concurrently.
type Client struct {
	config  Config
	log     *slog.Logger
	m       *metrics
	nodes   nodes
	login   *login // nil: calls carry no token
	extra   []grpc.DialOption
	session atomic.Uint64 // sent with calls; 0: an operator's tool

	first firstCall
	grace time.Duration // see FinishChanges

	incarnation atomic.Uint32 // of the last login
	seen        seenIncarnation
	subscribed  atomic.Pointer[controlpb.MetricsSubscriptions]
	unreadCA    atomic.Bool // the last call of Config.Authorities failed
	unenforced  atomic.Bool // see SawUnenforced
	batcher     batcher
	logins      loginBatcher
	tokenLogins loginBatcher
	changes     *changes
}

type node struct {
	addr       string
	host       string // the name in its certificate; the same as addr unless a name has several addresses
	conn       *grpc.ClientConn
	tlsFailure *tlsFailure       // nil: plain text
	proxy      *proxydial.Dialer // nil: only direct connections
	learned    bool              // learned from the control plane, not from Config.Addrs
	through    string            // the address of a node that passes connections on to the leader; addr is then only for people
}

// Dial prepares connections. The first call opens them. Extra options are for tests.
func Dial(c Config, log *slog.Logger, r prometheus.Registerer, extra ...grpc.DialOption) (*Client, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	m, err := newMetrics(r)
	if err != nil {
		return nil, fmt.Errorf("register metrics: %w", err)
	}
	cl := &Client{config: c, log: log, m: m, login: newLogin(c.Auth), extra: extra, changes: newChanges(c.Patience)}
	cl.nodes.redialBudget, cl.nodes.began = newRedialBudget(), time.Now()
	for _, addr := range c.Addrs {
		n, err := cl.openNode(addr, addr, false)
		if err != nil {
			return nil, errors.Join(err, cl.Close())
		}
		cl.nodes.all = append(cl.nodes.all, n)
	}
	return cl, nil
}

// dial prepares a connection. It presents the certificate if there is one.
func (c *Client) dial(n node, certificate func() *tls.Certificate) (*grpc.ClientConn, error) {
	transport := insecure.NewCredentials()
	if c.config.TLS != nil {
		transport = &verifyingTransport{
			TransportCredentials: credentials.NewTLS(c.config.TLS), failure: n.tlsFailure, proxy: n.proxy,
			config: func() *tls.Config { return withClientCertificate(c.tlsFor(n), certificate) },
		}
	}
	if n.through != "" {
		transport = relayTransport{transport}
	}
	route := grpc.WithNoProxy()
	if n.proxy != nil {
		route = grpc.WithContextDialer(n.proxy.Dial)
	}
	options := slices.Concat(c.config.dialOptions(transport), n.authority(), []grpc.DialOption{route, grpc.WithPerRPCCredentials(&c.seen)}, c.extra)
	conn, err := grpc.NewClient("passthrough:///"+cmp.Or(n.through, n.addr), options...)
	if err != nil {
		return nil, fmt.Errorf("prepare connection to control plane %s: %w", n.addr, err)
	}
	return conn, nil
}

func (c Config) dialOptions(transport credentials.TransportCredentials) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithTransportCredentials(transport),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: c.KeepaliveTime, Timeout: c.KeepaliveTimeout, PermitWithoutStream: true}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: c.BackoffMin, Multiplier: 1.6, Jitter: 0.2, MaxDelay: c.BackoffMax},
			MinConnectTimeout: c.ConnectTimeout,
		}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(c.MessageBytes), grpc.MaxCallSendMsgSize(c.MessageBytes)),
		grpc.WithStaticStreamWindowSize(controlpb.StreamWindow), grpc.WithStaticConnWindowSize(controlpb.ConnectionWindow),
		grpc.WithDisableServiceConfig(),
		grpc.WithIdleTimeout(0),
	}
}

// Close closes all connections and ends their streams.
func (c *Client) Close() error {
	c.login.close()
	return c.nodes.close()
}

// Session returns the session that calls use: that of the last login, or 0.
func (c *Client) Session() uint64 { return c.session.Load() }

// Incarnation returns the cluster's incarnation at the last login. It increases when the cluster is restored.
func (c *Client) Incarnation() uint32 { return c.incarnation.Load() }

// UseSession makes calls use the session of another client.
func (c *Client) UseSession(session uint64) { c.session.Store(session) }

// retryPolicy says when a call may be retried.
type retryPolicy int

const (
	always                retryPolicy = iota // the call may be executed again at any time
	alwaysInAnySession                       // and the next session may repeat it
	onceATerm                                // the call may be executed twice, but only by two leaders and while it waits
	onceATermInAnySession                    // and the next session may repeat it
	onlyIfRefused                            // only if it was certainly not executed
)

// changes reports whether a late copy of a call could undo something newer.
func (r retryPolicy) changes() bool { return r >= onceATerm }

// call is one attempt at a node. trailer receives the server's trailer after an error.
type call func(ctx context.Context, n node, trailer *metadata.MD) error

// do makes a call, with retries. It logs in first if necessary, and once more if the control plane refuses
// the token.
func (c *Client) do(ctx context.Context, method string, r retryPolicy, try call) error {
	if begin, ok := ctx.Value(whileCallingKey{}).(func() func()); ok {
		defer begin()()
	}
	defer c.first.begin()()
	try = notingPair(ctx, method, r, try)
	if !r.changes() {
		return c.doAs(ctx, nil, method, r, try)
	}
	ctx, cancel := withGrace(ctx, c.grace)
	defer cancel()
	x := c.changes.begin(ctx)
	defer x.end()
	return c.doAs(ctx, x, method, r, try)
}

// doAs is like do, for a call that has already started or has no ID.
func (c *Client) doAs(ctx context.Context, x *change, method string, r retryPolicy, try call) error {
	if c.login == nil {
		return c.try(ctx, x, method, r, try)
	}
	for again := false; ; again = true {
		if err := c.ensure(ctx); err != nil {
			return err
		}
		used := c.login.token.Load()
		err := c.try(ctx, x, method, r, func(ctx context.Context, n node, trailer *metadata.MD) error {
			return try(c.withToken(ctx), n, trailer)
		})
		if !errors.Is(err, errToken) || again {
			return err
		}
		c.login.token.CompareAndSwap(used, nil)
	}
}

// try makes a call, with retries. The method is for metrics and the debug log: people read the errors, so those leave it out.
func (c *Client) try(ctx context.Context, x *change, method string, r retryPolicy, try call) error {
	start, code := time.Now(), codes.OK
	defer func() { c.m.answered(method, code, time.Since(start)) }()
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, c.config.Patience, fmt.Errorf("%w within %s", ErrUnavailable, c.config.Patience))
		defer cancel()
	}
	atOnce := true // whether to retry without a pause after a late attempt
	for pause := c.config.BackoffMin; ; pause = min(2*pause, c.longestPause(method)) {
		f := c.attempt(x.mark(ctx), try)
		if f == nil {
			return nil
		}
		code = f.code
		if ctx.Err() != nil {
			return gaveUp(context.Cause(ctx), f.err)
		}
		if !f.mayRetry(r) {
			return f.err
		}
		c.m.retries.WithLabelValues(method).Inc()
		c.log.Debug("retrying call", "method", method, "error", f.err)
		if f.late && x != nil {
			x.renew()
			if atOnce {
				atOnce = false
				continue // the leader has just sent what the new ID needs
			}
		}
		atOnce = true
		if err := sleep(ctx, pause); err != nil {
			return gaveUp(err, f.err)
		}
	}
}

// longestPause is short if another node may soon lead. But a login that a leader puts off waits longer: each attempt costs the leader a TLS
// handshake, so hundreds of agents that start together would keep it from finishing any login.
func (c *Client) longestPause(method string) time.Duration {
	putOff := method == loginCall && c.login.reachedLeader && !c.nodes.lacksLeader()
	if c.nodes.count() > 1 && !putOff {
		return min(c.config.BackoffMax, electionPause)
	}
	return c.config.BackoffMax
}

// mayRetry reports whether another attempt is allowed and may succeed. The membership loop replaces an ended
// session, and the next attempt uses the new one.
func (f *fault) mayRetry(r retryPolicy) bool {
	if r == onlyIfRefused && !f.refused {
		return false
	}
	return f.transient || (f.ended && r != always)
}

// attempt calls the node that answered last. If that does not lead, the next attempt uses the leader.
func (c *Client) attempt(ctx context.Context, try call) *fault {
	return c.attemptAt(ctx, c.nodes.get(), try)
}

func (c *Client) attemptAt(ctx context.Context, n node, try call) *fault {
	if err := n.ready(ctx, c.connectTimeout()); err != nil {
		c.findLeader(ctx, n)
		return &fault{err: err, code: codes.Unavailable, refused: true, transient: !errors.Is(err, ErrStranger) || !c.config.LeaveStrangers}
	}
	var trailer metadata.MD
	within, end := context.WithCancelCause(ctx)
	defer end(nil)
	if c.nodes.count() > 1 {
		began := time.Now()
		go c.watchNode(within, n, func() time.Duration { return time.Since(began) }, end)
	}
	sent := time.Now()
	err := try(within, n, &trailer)
	c.changes.hear(sent, trailer)
	if err == nil {
		return nil
	}
	if errors.Is(context.Cause(within), errMoved) {
		return &fault{err: fmt.Errorf("%w: %s", errMoved, n.addr), code: codes.Unavailable, transient: true}
	}
	if errors.Is(err, ErrDenied) {
		return &fault{err: err, code: codes.Unauthenticated, refused: true} // from an earlier login of this client
	}
	if errors.Is(err, errNoProof) && (errors.Is(err, identity.ErrRefused) || errors.Is(err, identity.ErrMalformed)) {
		// Retries do not help: somebody must change the configuration or the account, and should see the
		// error now.
		return &fault{err: fmt.Errorf("%w: %w", ErrDenied, err), code: codes.Unauthenticated, refused: true}
	}
	if errors.Is(err, errNoProof) {
		return &fault{err: fmt.Errorf("%w: %w", ErrUnavailable, err), code: codes.Unavailable, refused: true, transient: true}
	}
	f := classify(n.addr, err, trailer)
	if f.transient && !f.late {
		c.findLeader(ctx, n)
	}
	return f
}

// ready waits for the connection. This distinguishes a failure to connect, after which nothing was executed, from a lost answer.
func (n node) ready(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for waited := false; ; waited = true {
		n.conn.Connect()
		state := n.conn.GetState()
		switch {
		case state == connectivity.Ready:
			return nil
		case state == connectivity.Shutdown:
			return fmt.Errorf("%w: connection to %s is closed", ErrUnavailable, n.addr)
		case state == connectivity.TransientFailure && waited:
			if err := n.tlsFailure.last(); err != nil {
				return fmt.Errorf("%w: %s: %w", ErrUnavailable, n.addr, err)
			}
			return fmt.Errorf("%w: cannot connect to %s: %s (is it running? check --control)", ErrUnavailable, n.addr, n.connectError(ctx))
		}
		if state == connectivity.TransientFailure {
			n.conn.ResetConnectBackoff() // the caller already pauses between attempts
			// gRPC reports this state until it is connected. With one node, wait for that; otherwise others may answer.
			if timeout <= searchTimeout {
				var brief context.CancelFunc
				ctx, brief = context.WithTimeout(ctx, timeout/4)
				defer brief()
			}
		}
		if !n.conn.WaitForStateChange(ctx, state) {
			if err := n.tlsFailure.last(); err != nil {
				return fmt.Errorf("%w: %s: %w", ErrUnavailable, n.addr, err)
			}
			if err := n.proxy.Refusal(); err != nil {
				return fmt.Errorf("%w: cannot connect to %s within %s, neither directly nor %w", ErrUnavailable, n.addr, timeout, err)
			}
			return fmt.Errorf("%w: cannot connect to %s within %s (is it running? check --control)", ErrUnavailable, n.addr, timeout)
		}
	}
}

// connectError returns the reason of the last failure to connect. gRPC reports it only to calls, so this
// makes one without effect.
func (n node) connectError(ctx context.Context) string {
	_, err := controlpb.NewAuthServiceClient(n.conn).Begin(ctx, &controlpb.BeginRequest{})
	if err == nil {
		return "it did not answer a moment ago"
	}
	return strings.TrimPrefix(status.Convert(err).Message(), "connection error: desc = ")
}

// sleep pauses for a random time between d/2 and d.
func sleep(ctx context.Context, d time.Duration) error {
	if !sched.Pause(ctx, d/2+rand.N(d/2+1)) {
		return context.Cause(ctx)
	}
	return nil
}
