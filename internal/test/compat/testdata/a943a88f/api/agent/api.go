package agent

import context "context"
import aws "github.com/aws/aws-sdk-go-v2/aws"
import client "github.com/isthmusdata/isthmus/control/client"
import login "github.com/isthmusdata/isthmus/control/client/login"
import fetch "github.com/isthmusdata/isthmus/fetch"
import certs "github.com/isthmusdata/isthmus/internal/certs"
import broker "github.com/isthmusdata/isthmus/internal/kafka/broker"
import objstore "github.com/isthmusdata/isthmus/internal/objstore"
import open "github.com/isthmusdata/isthmus/internal/objstore/open"
import tracing "github.com/isthmusdata/isthmus/internal/obs/tracing"
import units "github.com/isthmusdata/isthmus/internal/text/units"
import wire "github.com/isthmusdata/isthmus/internal/wire"
import jobs "github.com/isthmusdata/isthmus/jobs"
import produce "github.com/isthmusdata/isthmus/produce"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import http "net/http"
import time "time"

type Agent struct {
	_ func() // unexported fields, which can't be compared
}

func (*Agent) Failed() <-chan error { panic(0) }
func (*Agent) Bucket(ctx context.Context, share string, role string) (objstore.Store, error) {
	panic(0)
}
func (*Agent) Certificate() *certs.Holder         { panic(0) }
func (*Agent) KafkaAddress() string               { panic(0) }
func (*Agent) ListenerAddress(name string) string { panic(0) }
func (*Agent) Session() (*client.Client, uint64)  { panic(0) }
func (*Agent) Stop(ctx context.Context) error     { panic(0) }
func (*Agent) Kill()                              { panic(0) }

func CanaryKey(cluster string) string { panic(0) }

type Config struct {
	Login            login.Config
	Join             string
	State            string
	Group            string
	Roles            []string
	Zone             string
	Kafka            string
	Advertise        string
	Gossip           string
	Peer             string
	HTTP             string
	Health           string
	Metrics          string
	TLSCert          string
	TLSKey           string
	Insecure         bool
	Memory           units.Bytes
	Cache            units.Bytes
	KafkaLogins      []string
	Listeners        []Listener
	PlaintextSecrets bool
	WaitForBinding   bool
	Credentials      Credentials
	AllowExcess      bool
	SchemaRegistry   string
	Sources          []string
	FlushBytes       units.Bytes
	MaxFrame         units.Bytes
	Produce          produce.Config
	Fetch            fetch.Config
	Jobs             jobs.Config
	Wire             wire.Config
	Broker           broker.Config
}

func (*Config) FitMemory(set func(flag string) bool)        { panic(0) }
func (*Config) Validate() error                             { panic(0) }
func (*Config) AskPlatform(ctx context.Context) (err error) { panic(0) }

type Credentials struct {
	Mode        string
	STSEndpoint string
	Audience    string
	Duration    time.Duration
	Narrow      bool
	Own         aws.CredentialsProvider
	Google      *http.Client
	_           int // unexported fields
}

func Default() Config { panic(0) }

type Deps struct {
	Log      *slog.Logger
	Registry *prometheus.Registry
	Open     func(ctx context.Context, url string, by open.Access) (objstore.Store, error)
	Version  string
	Wall     func() time.Time
	Tracer   *tracing.Tracer
	Poison   bool
}

type Listener struct {
	Name      string
	Address   string
	Advertise string
	TLSCert   string
	TLSKey    string
	Logins    []string
}

func (Listener) String() string { panic(0) }

func LoginWays() []string { panic(0) }

func ParseListeners(text string) ([]Listener, error) { panic(0) }

func Start(ctx context.Context, config Config, deps Deps) (*Agent, error) { panic(0) }
