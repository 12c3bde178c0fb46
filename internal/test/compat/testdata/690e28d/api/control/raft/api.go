package raft

import context "context"
import tls "crypto/tls"
import raft "github.com/hashicorp/raft"
import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import objstore "github.com/isthmusdata/isthmus/internal/objstore"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import net "net"
import time "time"

type Claims interface {
	Head(ctx context.Context, key string) (objstore.Info, error)
	List(ctx context.Context, prefix string, after string, limit int) (page []objstore.Info, more bool, err error)
	objstore.Putter
	objstore.Getter
}

type Config struct {
	Dir             string
	NodeID          string
	Peers           []string
	EntryBytes      int
	InFlight        int
	QueueBytes      int
	SnapshotBytes   int64
	SnapshotAge     time.Duration
	TrailingEntries uint64
	ElectionTimeout time.Duration
	TurnLook        time.Duration
	ClockJump       time.Duration
	Limits          control.Limits
	_               func() // unexported fields, which can't be compared
}

func (Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Cluster     string
	Store       Claims
	Bucket      string
	Applied     func(*control.State, control.Result)
	Restored    func()
	Elected     func(ctx context.Context)
	SecondClock SecondClock
	Wall        func() time.Time
	Logger      *slog.Logger
	Registerer  prometheus.Registerer
}

var ErrInUse error

var ErrInvalid error

var ErrNotLeader error

var ErrOverloaded error

var ErrStopped error

var ErrStoreUnfit error

var ErrSuperseded error

var ErrTooLarge error

var ErrUnknownOutcome error

type Identity struct {
	Format      int
	Node        string
	Cluster     string
	ClusterID   string
	Incarnation uint32
	Ready       bool
}

type Layer struct {
	net.Listener
	_ int // unexported fields
}

func (*Layer) Transport(timeout time.Duration, log *slog.Logger) *raft.NetworkTransport { panic(0) }
func (*Layer) Accept() (net.Conn, error)                                                { panic(0) }
func (*Layer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) { panic(0) }
func (*Layer) Addr() net.Addr                                                           { panic(0) }

func NewLayer(l net.Listener, advertise string, config *tls.Config) *Layer { panic(0) }

type Node struct {
	_ func() // unexported fields, which can't be compared
}

func (*Node) Snapshot(ctx context.Context) error { panic(0) }
func (*Node) Identity() Identity                 { panic(0) }
func (*Node) Propose(ctx context.Context, commands ...*controlpb.Command) ([]control.Result, error) {
	panic(0)
}
func (*Node) Enqueue(commands ...*controlpb.Command) (*Pending, error)  { panic(0) }
func (*Node) Confirm(ctx context.Context) error                         { panic(0) }
func (*Node) View(ctx context.Context, read func(*control.State)) error { panic(0) }
func (*Node) Peek(read func(*control.State))                            { panic(0) }
func (*Node) Now() int64                                                { panic(0) }
func (*Node) Applied() uint64                                           { panic(0) }
func (*Node) Ready() error                                              { panic(0) }
func (*Node) Done() <-chan struct{}                                     { panic(0) }
func (*Node) Err() error                                                { panic(0) }
func (*Node) Fail(err error)                                            { panic(0) }
func (*Node) Close() error                                              { panic(0) }

func Open(ctx context.Context, c Config, d Deps) (*Node, error) { panic(0) }

type Pending struct {
	_ func() // unexported fields, which can't be compared
}

func (*Pending) Wait(ctx context.Context) ([]control.Result, error) { panic(0) }
func (*Pending) Done() <-chan struct{}                              { panic(0) }

func ReadIdentity(dir string) (Identity, error) { panic(0) }

type SecondClock func(context.Context) (time.Time, error)
