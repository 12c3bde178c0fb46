package creds

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"

	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	deniedPause   = time.Minute // between renewals after AccessDenied
	firstBackoff  = time.Second
	maxBackoff    = 30 * time.Second
	maxPause      = 200 * time.Millisecond // between the attempts of one renewal
	lookAgain     = time.Minute            // because timers stop while a machine sleeps
	jitter        = 0.1                    // of the time until a renewal, in both directions
	exactEnough   = 2 * time.Second        // the Date header has whole seconds
	skewWarn      = time.Minute            // a larger skew is logged as a warning
	skewWrong     = 4 * time.Minute        // at a larger skew, AWS may refuse signatures
	sameAgainFrom = 30 * time.Second       // until the next attempt, if the platform returned the same credentials
)

// Provider has the credentials of one role for one share. Its methods are safe for concurrent use. Run renews the
// credentials in the background.
type Provider struct {
	o       Options
	session string // the session's name
	region  string
	source  *source
	sts     *sts.Client // nil: ambient
	wake    chan struct{}

	mu        sync.Mutex
	held      held
	attempted time.Time     // when the last renewal began
	notBefore time.Time     // no earlier renewal, because of a failure
	failures  int           // in a row
	err       *Error        // of the last renewal
	skew      time.Duration // AWS's clock minus this machine's
	skewTold  bool
	flight    *flight
}

// held are credentials with their times, by the clock of AWS.
type held struct {
	aws.Credentials
	have      bool
	dead      bool // a bucket refused them
	expires   time.Time
	refreshAt time.Time
}

// flight is a renewal in progress.
type flight struct {
	done chan struct{}
	err  error // set before done is closed
}

// New returns a provider. It reads the SDK's configuration, but sends no request.
func New(ctx context.Context, o Options) (*Provider, error) {
	o = o.withDefaults()
	p := &Provider{o: o, wake: make(chan struct{}, 1)}
	if err := o.Validate(); err != nil {
		return nil, &Error{Class: ErrRequest, Role: o.RoleARN, Cause: err}
	}
	options := []func(*config.LoadOptions) error{config.WithAppID("isthmus"), config.WithLogger(logging.Nop{})}
	if o.Region != "" {
		options = append(options, config.WithRegion(o.Region))
	}
	if o.Mode == Ambient { // this package keeps the credentials until they expire
		options = append(options, config.WithCredentialsCacheOptions(func(c *aws.CredentialsCacheOptions) { c.ExpiryWindow = 0 }))
	}
	if o.Source != nil {
		options = append(options, config.WithCredentialsProvider(o.Source))
	}
	if o.Client != nil {
		options = append(options, config.WithHTTPClient(o.Client))
	}
	sdk, err := awsconfig.Load(ctx, options...)
	if err != nil {
		return nil, &Error{Class: ErrSource, Role: o.RoleARN, Cause: err, Try: "check ~/.aws/config and the AWS_ variables"}
	}
	p.source = &source{inner: sdk.Credentials}
	if p.region = sdk.Region; p.region == "" {
		p.region = o.Near
	}
	if p.region == "" && o.STSEndpoint != "" {
		p.region = "us-east-1" // other servers need it only for the signature
	}
	if o.Mode == Ambient {
		return p, nil
	}
	if p.region == "" {
		return nil, &Error{Class: ErrRegion, Role: o.RoleARN, Try: "set AWS_REGION: isthmus uses the STS of a region, never the global one"}
	}
	p.session, err = o.sessionName()
	if err != nil {
		return nil, &Error{Class: ErrRequest, Role: o.RoleARN, Cause: err}
	}
	p.sts = sts.NewFromConfig(sdk, func(s *sts.Options) {
		s.Region = p.region
		s.Credentials = p.source
		if o.STSEndpoint != "" {
			s.BaseEndpoint = aws.String(o.STSEndpoint)
		}
		s.Retryer = retry.NewStandard(func(r *retry.StandardOptions) { r.MaxBackoff = maxPause })
	})
	return p, nil
}

// String describes the credentials in logs.
func (p *Provider) String() string {
	switch {
	case p.o.Mode != Ambient:
	case p.o.Of != "":
		return p.o.Of
	default:
		return "the agent's own credentials"
	}
	return p.o.RoleARN + " as " + p.session
}

// now is AWS's time, as far as it is known. The caller holds mu.
func (p *Provider) now() time.Time {
	now := p.o.Clock.Now()
	if p.skew.Abs() > exactEnough {
		now = now.Add(p.skew)
	}
	return now
}

// valid reports whether the credentials can be used. The caller holds mu.
func (p *Provider) valid() bool {
	return p.held.have && !p.held.dead && (p.held.expires.IsZero() || p.now().Add(p.o.ExpirySkew).Before(p.held.expires))
}

// Retrieve implements aws.CredentialsProvider. It waits for STS only if there are no valid credentials.
func (p *Provider) Retrieve(ctx context.Context) (aws.Credentials, error) {
	for {
		p.mu.Lock()
		if p.valid() {
			defer p.mu.Unlock()
			return p.held.Credentials, nil
		}
		f := p.begin(ctx)
		if f == nil {
			defer p.mu.Unlock()
			return aws.Credentials{}, p.err
		}
		p.mu.Unlock()
		select {
		case <-f.done:
			if f.err != nil {
				return aws.Credentials{}, f.err
			}
		case <-ctx.Done():
			return aws.Credentials{}, ctx.Err()
		}
	}
}

// Renewable reports whether a bucket's error is a reason to renew credentials.
type Renewable int

const (
	never   Renewable = iota
	expired           // the credentials can no longer be used
	denied            // they may be unusable: revoked sessions get this error too
)

func renewable(code string) Renewable {
	switch code {
	case "ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId", "InvalidClientTokenId":
		return expired
	case "AccessDenied", "Forbidden", "AllAccessDisabled": // Forbidden is for HEAD, whose response has no code
		return denied
	}
	return never
}

// Refused handles a refusal by a bucket. used is the access key that signed the request, and code the bucket's error
// code. It reports whether there are other credentials now, with which the request can be sent again.
func (p *Provider) Refused(ctx context.Context, used, op, code string) bool {
	what := renewable(code)
	if what == never {
		return false
	}
	p.o.Metrics.denied.WithLabelValues(p.o.Share, p.o.Role, op).Inc()
	p.mu.Lock()
	if p.held.have && p.held.AccessKeyID != used {
		ok := p.valid()
		p.mu.Unlock()
		return ok // renewed after the request was signed
	}
	if what == expired {
		p.held.dead = true
	} else if now := p.o.Clock.Now(); now.Sub(p.attempted) < deniedPause {
		p.mu.Unlock()
		return false
	}
	f := p.begin(ctx)
	p.mu.Unlock()
	if f == nil {
		return false
	}
	select {
	case <-f.done:
	case <-ctx.Done():
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.valid() && p.held.AccessKeyID != used
}

// begin returns the renewal in progress, or starts one. It returns nil if it is too early after a failure. The caller
// holds mu.
func (p *Provider) begin(ctx context.Context) *flight {
	if p.flight != nil {
		return p.flight
	}
	if p.err != nil && p.o.Clock.Now().Before(p.notBefore) {
		return nil
	}
	f := &flight{done: make(chan struct{})}
	p.flight = f
	p.attempted = p.o.Clock.Now()
	go func() {
		bounded, cancel := p.bounded(ctx)
		defer cancel()
		got, err := p.fetch(bounded)
		f.err = p.finish(got, err)
		close(f.done)
	}()
	return f
}

// finish handles the result of a renewal.
func (p *Provider) finish(got aws.Credentials, err error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.flight = nil
	share, role := p.o.Share, p.o.Role
	p.o.Metrics.took.WithLabelValues(share, role).Observe(p.o.Clock.Now().Sub(p.attempted).Seconds())
	defer p.wakeRun()
	const try = "renew the credentials of the agent's own account"
	switch {
	case err != nil:
	case p.held.dead && got.AccessKeyID == p.held.AccessKeyID:
		err = &Error{Class: ErrExpired, Role: p.o.RoleARN, Cause: errors.New("the platform returned the credentials that the bucket refused"), Try: try}
	case got.CanExpire && !p.now().Add(p.o.ExpirySkew).Before(got.Expires):
		err = &Error{Class: ErrExpired, Role: p.o.RoleARN, Cause: fmt.Errorf("the new credentials already expired at %s", got.Expires.UTC().Format(time.RFC3339)), Try: try}
	}
	if err != nil {
		e := p.classify(err)
		p.o.Metrics.refreshes.WithLabelValues(share, role, Class(e)).Inc()
		p.failed(e)
		return p.err
	}
	p.o.Metrics.refreshes.WithLabelValues(share, role, "ok").Inc()
	if p.err != nil {
		p.o.Log.Info("got credentials again", "share", share, "role", role, "of", p.String())
	}
	p.err, p.failures, p.notBefore = nil, 0, time.Time{}
	p.hold(got)
	return nil
}

// failed records a failure, and logs it if its class is new.
func (p *Provider) failed(e *Error) {
	told := p.err != nil && Class(p.err) == Class(e)
	if p.held.have && !p.valid() && errors.Is(e, ErrUnavailable) {
		e = &Error{Class: ErrExpired, Role: e.Role, Cause: e, Try: e.Try}
		told = p.err != nil && errors.Is(p.err, ErrExpired)
	}
	p.err = e
	p.failures++
	wait := min(firstBackoff<<min(p.failures-1, 10), maxBackoff)
	p.notBefore = p.o.Clock.Now().Add(wait/2 + time.Duration(p.o.Rand()*float64(wait/2)))
	if told {
		return
	}
	if p.valid() {
		p.o.Log.Warn("cannot renew credentials, the current ones are still valid", "share", p.o.Share, "role", p.o.Role, "until", p.held.expires, "error", e)
	} else {
		p.o.Log.Warn("cannot get credentials", "share", p.o.Share, "role", p.o.Role, "error", e)
	}
}

// hold keeps new credentials and decides when to renew them.
func (p *Provider) hold(got aws.Credentials) {
	now := p.now()
	same := p.held.have && p.held.AccessKeyID == got.AccessKeyID
	h := held{Credentials: got, have: true}
	var until float64
	if got.CanExpire {
		h.expires = got.Expires
		until = float64(got.Expires.Unix())
		life := got.Expires.Sub(now)
		wait := time.Duration(float64(life) * p.o.RefreshFraction * (1 - jitter + 2*jitter*p.o.Rand()))
		if same { // the platform has no newer ones yet
			wait = max(wait, sameAgainFrom)
		}
		h.refreshAt = now.Add(max(wait, firstBackoff))
	}
	p.held = h
	p.o.Metrics.expiry.WithLabelValues(p.o.Share, p.o.Role).Set(until)
}

// measure compares this machine's clock with that of AWS.
func (p *Provider) measure(server time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.skew = server.Sub(p.o.Clock.Now())
	p.o.Metrics.skew.WithLabelValues(p.o.Share, p.o.Role).Set(p.skew.Seconds())
	wrong := p.skew.Abs() > skewWarn
	if wrong && !p.skewTold {
		p.o.Log.Warn("this machine's clock differs from that of AWS: set it, or AWS will refuse requests", "ahead", (-p.skew).Round(time.Second), "refused_from", "about "+skewWrong.String())
	}
	p.skewTold = wrong
}

// wakeRun wakes Run after a change.
func (p *Provider) wakeRun() { sched.Signal(p.wake) }

// Run renews credentials until ctx ends. It gets the first ones at once.
func (p *Provider) Run(ctx context.Context) {
	for {
		wait := p.due()
		if wait <= 0 {
			p.mu.Lock()
			f := p.begin(ctx)
			p.mu.Unlock()
			if f != nil {
				select {
				case <-f.done:
				case <-ctx.Done():
					return
				}
			}
			continue
		}
		timer, stop := p.o.Clock.After(wait)
		select {
		case <-ctx.Done():
			stop()
			return
		case <-p.wake:
			stop()
		case <-timer:
		}
	}
}

// due is how long Run can wait.
func (p *Provider) due() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	local := p.o.Clock.Now()
	wait := lookAgain
	switch {
	case !p.held.have, p.held.dead:
		wait = 0
	case !p.held.expires.IsZero():
		wait = p.held.refreshAt.Sub(p.now())
	}
	if p.err != nil {
		wait = max(wait, p.notBefore.Sub(local))
	}
	return min(wait, lookAgain)
}

// Health is the state of credentials as one word.
type Health string

// The states.
const (
	None    Health = "none"    // not needed yet
	Fresh   Health = "fresh"   // valid, and the last renewal succeeded
	Stale   Health = "stale"   // valid, but the last renewal failed
	Expired Health = "expired" // there are no valid ones
	Denied  Health = "denied"  // STS refuses to renew them because the role can't be assumed; the current ones may still be valid
)

// State describes credentials for people and tools.
type State struct {
	Health  Health
	Valid   bool
	Expires time.Time     // zero: never
	Skew    time.Duration // AWS's clock minus this machine's
	Err     error         // of the last renewal
}

// State returns the current state.
func (p *Provider) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := State{Health: None, Valid: p.valid(), Expires: p.held.expires, Skew: p.skew}
	if p.err != nil {
		s.Err = p.err
	}
	switch {
	case p.err != nil && errors.Is(p.err, ErrTrustDenied):
		s.Health = Denied
	case s.Valid && p.err == nil:
		s.Health = Fresh
	case s.Valid:
		s.Health = Stale
	case p.held.have || p.err != nil:
		s.Health = Expired
	}
	return s
}

// Invalidate drops the current credentials. The next request gets new ones.
func (p *Provider) Invalidate() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held.dead = true
	p.wakeRun()
}

var _ aws.CredentialsProvider = (*Provider)(nil)
var _ fmt.Stringer = (*Provider)(nil)
