package server

import context "context"
import tls "crypto/tls"
import x509 "crypto/x509"
import control "github.com/isthmusdata/isthmus/control"
import compact "github.com/isthmusdata/isthmus/control/compact"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import raft "github.com/isthmusdata/isthmus/control/raft"
import tunnel "github.com/isthmusdata/isthmus/control/tunnel"
import identity "github.com/isthmusdata/isthmus/iam/identity"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import prometheus "github.com/prometheus/client_golang/prometheus"
import proto "google.golang.org/protobuf/proto"
import slog "log/slog"
import net "net"
import time "time"

func AuthorityDir(data string) string { panic(0) }

type BucketToken struct {
	Bucket  string
	Others  []string
	Cluster string
	Share   string
	Group   string
	Role    string
}

type BucketTokens interface {
	Token(ctx context.Context, r BucketToken) (token string, life time.Duration, err error)
}

func CommitMessage(r segment.Reply) proto.Message { panic(0) }

type Config struct {
	Cluster           string
	BucketURL         string
	Listen            string
	Outside           string
	Insecure          bool
	Advertise         []string
	AgentAddresses    []string
	JoinToken         string
	NoticeWebhook     string
	Access            string
	ConsoleIssuer     string
	Version           string
	AutoCreate        bool
	DefaultPartitions int32
	Tick              time.Duration
	AuditInterval     time.Duration
	MinTableFreshness time.Duration
	ArchiveInterval   time.Duration
	MeterInterval     time.Duration
	Compaction        compact.Config
	CommitWindow      int
	WatchQueue        int
	WatchPartitions   int
	PlanPartitions    int
	PlanLocations     int
	PlanBytes         int64
	TopicNames        int
	Connections       int
	Streams           uint32
	MessageBytes      int
	Raft              raft.Config
	Tunnel            tunnel.Config
}

func (Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Store          raft.Claims
	BucketFault    func() string
	Logger         *slog.Logger
	Registerer     prometheus.Registerer
	Listener       net.Listener
	Certificate    func() (*tls.Certificate, error)
	Authenticators []identity.Authenticator
	TrustDomains   map[string]*x509.CertPool
	Issuers        IssuerOptions
	CurrentRoots   map[string]func() *x509.CertPool
	Seal           func(ctx context.Context, clusterID string, secrets []byte) ([]byte, error)
	Unseal         func(ctx context.Context, clusterID string, sealed []byte) ([]byte, error)
	BucketTokens   BucketTokens
	ParseAccess    func(text []byte, cluster string) (*controlpb.AccessFile, error)
	SecondClock    raft.SecondClock
	Wall           func() time.Time
	Waiting        func(what string)
	Route          func(address string) string
}

var ErrNoBucketToken error

var ErrUnbound error

type IssuerOptions struct {
	Keys  map[string]string
	Bound bool
}

type Node struct {
	_ func() // unexported fields, which can't be compared
}

func (*Node) AccessFileReady() (err error)                                       { panic(0) }
func (*Node) SignOn(p identity.Person) (token string, err error)                 { panic(0) }
func (*Node) SignedOn(token string) (name string, left time.Duration, err error) { panic(0) }
func (*Node) NodeTLS() *tls.Config                                               { panic(0) }
func (*Node) OutsideAddr() net.Addr                                              { panic(0) }
func (*Node) Pin() string                                                        { panic(0) }
func (*Node) Addr() net.Addr                                                     { panic(0) }
func (*Node) Identity() raft.Identity                                            { panic(0) }
func (*Node) Ready() error                                                       { panic(0) }
func (*Node) Leads() bool                                                        { panic(0) }
func (*Node) WaitReady(ctx context.Context) error                                { panic(0) }
func (*Node) Warnings() (warnings []string)                                      { panic(0) }
func (*Node) Done() <-chan struct{}                                              { panic(0) }
func (*Node) Err() error                                                         { panic(0) }
func (*Node) Peek(read func(*control.State))                                     { panic(0) }
func (*Node) Snapshot(ctx context.Context) error                                 { panic(0) }
func (*Node) Stop(ctx context.Context) error                                     { panic(0) }

func RequireLogin() identity.Authenticator { panic(0) }

func Start(ctx context.Context, c Config, d Deps) (*Node, error) { panic(0) }

func WatchMessage(events []segment.Event) proto.Message { panic(0) }
