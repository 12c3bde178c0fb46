package creds

import context "context"
import aws "github.com/aws/aws-sdk-go-v2/aws"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import http "net/http"
import time "time"

const Ambient Mode = "ambient"

const Assume Mode = "assume"

type Claims struct {
	Issuer   string
	Subject  string
	Audience any
}

func (Claims) String() string { panic(0) }

func ClaimsOf(token string) (c Claims) { panic(0) }

func Class(err error) string { panic(0) }

type Clock interface {
	After(d time.Duration) (<-chan time.Time, func() bool)
	Now() time.Time
}

func Default() Options { panic(0) }

const Denied Health = "denied"

var ErrChainedDuration error

var ErrClockSkew error

var ErrExpired error

var ErrRegion error

var ErrRequest error

var ErrSource error

var ErrStorageDenied error

var ErrTrustDenied error

var ErrUnavailable error

type Error struct {
	Class error
	Role  string
	Cause error
	Try   string
	_     int // unexported fields
}

func (*Error) Error() string   { panic(0) }
func (*Error) Unwrap() error   { panic(0) }
func (*Error) Temporary() bool { panic(0) }

const Expired Health = "expired"

const Fresh Health = "fresh"

type Health string

type Metrics struct {
	_ int // unexported fields
}

type Mode string

func Modes() []Mode { panic(0) }

func New(ctx context.Context, o Options) (*Provider, error) { panic(0) }

func NewMetrics(reg prometheus.Registerer) (*Metrics, error) { panic(0) }

const None Health = "none"

type Options struct {
	Mode            Mode
	RoleARN         string
	ExternalID      string
	Group           string
	Agent           string
	Duration        time.Duration
	Policy          string
	TokenFile       string
	Token           TokenFunc
	Region          string
	Near            string
	STSEndpoint     string
	ExpirySkew      time.Duration
	RefreshFraction float64
	Timeout         time.Duration
	Source          aws.CredentialsProvider
	Of              string
	Client          *http.Client
	Clock           Clock
	Rand            func() float64
	Share           string
	Role            string
	Metrics         *Metrics
	Log             *slog.Logger
}

func (Options) Validate() error { panic(0) }

type Provider struct {
	_ func() // unexported fields, which can't be compared
}

func (*Provider) String() string                                                        { panic(0) }
func (*Provider) Retrieve(ctx context.Context) (aws.Credentials, error)                 { panic(0) }
func (*Provider) Refused(ctx context.Context, used string, op string, code string) bool { panic(0) }
func (*Provider) Run(ctx context.Context)                                               { panic(0) }
func (*Provider) State() State                                                          { panic(0) }
func (*Provider) Invalidate()                                                           { panic(0) }

func ReadToken(file string) (string, error) { panic(0) }

type Renewable int

const Stale Health = "stale"

type State struct {
	Health  Health
	Valid   bool
	Expires time.Time
	Skew    time.Duration
	Err     error
}

type TokenFunc func(ctx context.Context) (string, error)

func WallClock(now func() time.Time) Clock { panic(0) }

const WebIdentity Mode = "web-identity"
