package node

import context "context"
import aws "github.com/aws/aws-sdk-go-v2/aws"
import client "github.com/isthmusdata/isthmus/control/client"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import server "github.com/isthmusdata/isthmus/control/server"
import objstore "github.com/isthmusdata/isthmus/internal/objstore"
import open "github.com/isthmusdata/isthmus/internal/objstore/open"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import net "net"
import http "net/http"
import time "time"

type Admission struct {
	TLSCert      string
	TLSKey       string
	ClientCAs    []string
	STSRegions   []string
	STSEndpoint  string
	Issuers      []string
	Audiences    []string
	BoundTokens  bool
	JWKS         []string
	RequireLogin bool
}

type Config struct {
	server.Config
	HTTP        string
	Health      string
	Metrics     string
	ConsoleURL  string
	Admission   Admission
	Meta        MetaRole
	IssueTokens bool
	PublishPin  bool
	SecretsKey  string
}

func (*Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Log         *slog.Logger
	Registry    *prometheus.Registry
	Open        func(ctx context.Context, url string, by open.Access) (objstore.Store, error)
	Wall        func() time.Time
	Listener    net.Listener
	Credentials aws.CredentialsProvider
	ParseAccess func(text []byte, cluster string) (*controlpb.AccessFile, error)
	Google      *http.Client
}

type MetaRole struct {
	ARN        string
	ExternalID string
}

func (*MetaRole) Validate(bucket string) error { panic(0) }

type Node struct {
	_ func() // unexported fields, which can't be compared
}

func (*Node) DialAs(token string) (*client.Client, error) { panic(0) }
func (*Node) Server() *server.Node                        { panic(0) }
func (*Node) Stop(ctx context.Context) error              { panic(0) }

func OpenBucket(ctx context.Context, config Config, deps Deps) (bucket objstore.Store, closeBucket func() error, err error) {
	panic(0)
}

type Ready interface {
	Addr() net.Addr
	OutsideAddr() net.Addr
	Pin() string
	Stop(context.Context) error
}

func Start(ctx context.Context, config Config, deps Deps) (*Node, error) { panic(0) }

func StartReady(ctx context.Context, config Config, deps Deps) (Ready, error) { panic(0) }
