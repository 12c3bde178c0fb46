package creds

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"regexp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Mode is the source of credentials.
type Mode string

// The modes.
const (
	Assume      Mode = "assume"
	WebIdentity Mode = "web-identity"
	Ambient     Mode = "ambient"
)

// Modes returns all modes.
func Modes() []Mode { return []Mode{Assume, WebIdentity, Ambient} }

const (
	minDuration     = 15 * time.Minute
	maxDuration     = 12 * time.Hour
	chainedDuration = time.Hour // the longest session that AWS allows from another session
	maxPolicy       = 2048      // bytes of a session policy
)

// Options configure a Provider.
type Options struct {
	Mode        Mode
	RoleARN     string // for assume and web-identity
	ExternalID  string // empty: none
	Group       string // of the agent
	Agent       string
	Duration    time.Duration // of a session: 15m to 1h, or up to 12h with web-identity or a user's keys
	Policy      string        // session policy, JSON; empty: none
	TokenFile   string        // for web-identity
	Token       TokenFunc     // for web-identity, instead of TokenFile
	Region      string        // for STS; empty: from the environment
	Near        string        // for STS if neither Region nor the environment has one
	STSEndpoint string        // empty: the region's

	ExpirySkew      time.Duration // credentials count as expired this long before they expire
	RefreshFraction float64       // part of their lifetime after which credentials are renewed, 0.1 to 0.9
	Timeout         time.Duration // of one renewal, with its retries

	Source aws.CredentialsProvider // of the agent's own account; nil: the SDK's usual sources
	Of     string                  // describes an ambient Source in logs; empty: the agent's own credentials
	Client *http.Client            // for STS; nil: the SDK's
	Clock  Clock                   // nil: the machine's
	Rand   func() float64          // returns 0 up to, but not including, 1; nil: the machine's

	Share, Role string // for metrics and logs
	Metrics     *Metrics
	Log         *slog.Logger // nil: none
}

// TokenFunc gets a web identity token. It is called for each session. If it returns an *Error, somebody must change something. After
// another error, a later call may succeed.
type TokenFunc func(ctx context.Context) (string, error)

// Default returns options that need only a role, a group and an agent.
func Default() Options {
	return Options{Mode: Assume, Duration: time.Hour, ExpirySkew: 10 * time.Second, RefreshFraction: 0.5, Timeout: 20 * time.Second}
}

// Clock is an agent's clock.
type Clock interface {
	Now() time.Time
	// After returns a channel that receives after d, and a function that stops the timer.
	After(d time.Duration) (<-chan time.Time, func() bool)
}

// WallClock returns a clock with the time from now, which may jump. Its timers use the machine's clock.
func WallClock(now func() time.Time) Clock { return machineClock{now} }

type machineClock struct{ now func() time.Time }

func (c machineClock) Now() time.Time { return c.now() }

func (machineClock) After(d time.Duration) (<-chan time.Time, func() bool) {
	t := time.NewTimer(d)
	return t.C, t.Stop
}

var (
	roleARN     = lazyregexp.New(`^arn:aws(?:-[a-z]+)*:iam::[0-9]{12}:role/[\w+=,.@/-]{1,576}$`)
	anyRoleARN  = lazyregexp.New(`^arn:[a-z-]*:iam::[^:]*:role/[\w+=,.@/-]{1,576}$`) // of servers other than AWS
	externalID  = regexp.MustCompile(`^[\w+=,.@:/-]{2,}$`)
	notInName   = regexp.MustCompile(`[^\w+=,.@-]`)
	maxName     = 64
	maxExternal = 1224
)

// Validate reports all faults at once.
func (o Options) Validate() error {
	var faults []error
	fault := func(format string, a ...any) { faults = append(faults, fmt.Errorf(format, a...)) }
	switch o.Mode {
	case Assume, WebIdentity:
		switch {
		case roleARN.MatchString(o.RoleARN), o.STSEndpoint != "" && anyRoleARN.MatchString(o.RoleARN):
		default:
			fault("role %q is not the ARN of a role: write arn:aws:iam::ACCOUNT:role/NAME", o.RoleARN)
		}
		if o.Duration < minDuration || o.Duration > maxDuration {
			fault("session duration %v: AWS allows 15m to 12h", o.Duration)
		}
		if _, err := o.sessionName(); err != nil {
			faults = append(faults, err)
		}
	case Ambient:
		if o.RoleARN != "" {
			fault("mode ambient uses the agent's own credentials, but role %s is set too: choose one", o.RoleARN)
		}
	default:
		fault("mode %q: write assume, web-identity or ambient", o.Mode)
	}
	switch {
	case o.Mode != WebIdentity:
	case o.TokenFile == "" && o.Token == nil:
		fault("web identity without a token: set AWS_WEB_IDENTITY_TOKEN_FILE")
	case o.TokenFile != "" && o.Token != nil:
		fault("web identity with two tokens: use either the one in %s or the other one", o.TokenFile)
	}
	if o.ExternalID != "" && (!externalID.MatchString(o.ExternalID) || len(o.ExternalID) > maxExternal) {
		fault("external id %q: write 2 to %d letters, digits and +=,.@:/-", o.ExternalID, maxExternal)
	}
	if len(o.Policy) > maxPolicy {
		fault("session policy has %d bytes, the limit is %d", len(o.Policy), maxPolicy)
	}
	if o.ExpirySkew < 0 || o.ExpirySkew > minDuration/2 {
		fault("expiry skew %v is not from 0 to %v", o.ExpirySkew, minDuration/2)
	}
	if o.RefreshFraction < 0.1 || o.RefreshFraction > 0.9 {
		fault("refresh after %v of the life of credentials: write 0.1 to 0.9", o.RefreshFraction)
	}
	if o.Timeout <= 0 {
		fault("timeout %v is not above 0", o.Timeout)
	}
	return errors.Join(faults...)
}

// sessionName returns GROUP-AGENT. It never shortens the group, because trust policies may require it.
func (o Options) sessionName() (string, error) {
	group := notInName.ReplaceAllString(o.Group, "-")
	agent := notInName.ReplaceAllString(o.Agent, "-")
	if group == "" || agent == "" {
		return "", errors.New("the session name needs a group and an agent, but one of them is missing")
	}
	name := group + "-" + agent
	if len(name) > maxName {
		name = name[:maxName]
	}
	if len(name) <= len(group)+1 {
		return "", fmt.Errorf("group %q: its %d characters leave no room for the agent in the session name", o.Group, len(group))
	}
	return name, nil
}

// withDefaults sets the defaults.
func (o Options) withDefaults() Options {
	if o.Clock == nil {
		o.Clock = WallClock(time.Now)
	}
	if o.Rand == nil {
		o.Rand = rand.Float64
	}
	if o.Log == nil {
		o.Log = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
	if o.Metrics == nil {
		o.Metrics = newMetrics()
	}
	return o
}

// endpoint is the address of STS, for error messages.
func (p *Provider) endpoint() string {
	if p.o.STSEndpoint != "" {
		return p.o.STSEndpoint
	}
	domain := "amazonaws.com"
	if of, ok := awsregion.PartitionOf(p.region); ok {
		domain = of.Domain
	}
	return "sts." + p.region + "." + domain
}

// bounded returns a context with the time limit of a renewal. It doesn't end with ctx, because other requests wait for
// the renewal too.
func (p *Provider) bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), p.o.Timeout)
}
