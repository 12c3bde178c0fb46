package tunnel

import context "context"
import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import coordinator "github.com/isthmusdata/isthmus/control/coordinator"
import acl "github.com/isthmusdata/isthmus/internal/kafka/acl"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import time "time"

type Backend interface {
	Peek(read func(*control.State))
	Propose(ctx context.Context, cmds ...*controlpb.Command) ([]control.Result, error)
	View(ctx context.Context, read func(*control.State)) error
}

type Config struct {
	Coordinator            coordinator.Config
	NumPartitions          int32
	AutoCreate             bool
	OffsetsRetention       time.Duration
	OffsetMetadataMaxBytes int
	MaxRequestBytes        int
	MaxParked              int
	QueueBytes             int
	EntryBytes             int
}

func (Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

var ErrAway error

var ErrMalformed error

var ErrUnsupported error

const LogDir = "object-storage"

func New(b Backend, cfg Config, log *slog.Logger) *Tunnel { panic(0) }

type QuorumNode struct {
	Leader bool
	Voter  bool
	End    int64
}

type Tunnel struct {
	_ func() // unexported fields, which can't be compared
}

func (*Tunnel) OnACLDenial(f func(who control.Caller, mode acl.Mode, d acl.Denial)) { panic(0) }
func (*Tunnel) SealWith(seal func(user string, p *controlpb.NewPassword) (*controlpb.ScramCredential, error)) {
	panic(0)
}
func (*Tunnel) CompareWith(has func(*controlpb.User, *controlpb.NewPassword) bool) { panic(0) }
func (*Tunnel) SetQuorum(f func() ([]QuorumNode, error))                           { panic(0) }
func (*Tunnel) Register(r prometheus.Registerer) error                             { panic(0) }
func (*Tunnel) Elected(ctx context.Context) error                                  { panic(0) }
func (*Tunnel) Resigned()                                                          { panic(0) }
func (*Tunnel) OnDenied(f func(who control.Caller, key int16, what control.Call, reason string)) {
	panic(0)
}
func (*Tunnel) Call(ctx context.Context, who control.Caller, r *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	panic(0)
}
