package agentgroup

import context "context"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import net "net"
import time "time"

type Address struct {
	Listener string
	Host     string
	Port     int32
}

type Config struct {
	Cluster        string
	Group          string
	Bind           string
	Advertise      string
	Fallback       string
	ProbeInterval  time.Duration
	ProbeTimeout   time.Duration
	SuspicionMult  int
	GossipInterval time.Duration
	SyncInterval   time.Duration
	Settle         time.Duration
	JoinTimeout    time.Duration
	LeaveTimeout   time.Duration
}

func (Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Log        *slog.Logger
	Registerer prometheus.Registerer
	Listener   *Listener
	OnChange   func()
	KeyMissing func()
}

type Group struct {
	_ func() // unexported fields, which can't be compared
}

func (*Group) At(listener string) View                                           { panic(0) }
func (*Group) Check()                                                            { panic(0) }
func (*Group) Self() Member                                                      { panic(0) }
func (*Group) Members() []Member                                                 { panic(0) }
func (*Group) Leader(p topic.Partition, zone string, role string) (Member, bool) { panic(0) }
func (*Group) Owner(chunk string) (addr string, self bool)                       { panic(0) }
func (*Group) LeaderOf(p topic.Partition) (addr string, self bool)               { panic(0) }
func (*Group) RelayTarget() string                                               { panic(0) }
func (*Group) Update(self Member) error                                          { panic(0) }
func (*Group) SetCut(cut bool) error                                             { panic(0) }
func (*Group) PassedOver() bool                                                  { panic(0) }
func (*Group) Coordinator() Member                                               { panic(0) }
func (*Group) SetKeys(primary []byte, others ...[]byte) error                    { panic(0) }
func (*Group) Reseed(seeds []string)                                             { panic(0) }
func (*Group) Leave(ctx context.Context) error                                   { panic(0) }
func (*Group) Close() error                                                      { panic(0) }
func (*Group) Mirrors(kafka string, p topic.Partition) bool                      { panic(0) }
func (*Group) HandleTLS(handle func(net.Conn))                                   { panic(0) }

func Join(ctx context.Context, cfg Config, self Member, seeds []string, key []byte, deps Deps) (*Group, error) {
	panic(0)
}

func Listen(cfg Config, log *slog.Logger) (*Listener, error) { panic(0) }

type Listener struct {
	_ func() // unexported fields, which can't be compared
}

func (*Listener) Address() string { panic(0) }
func (*Listener) Close()          { panic(0) }

const MaxMeta = 500

type Member struct {
	NodeID    int32
	Agent     string
	Session   uint64
	Roles     []string
	Zone      string
	Host      string
	Port      int32
	Kafka     string
	Gossip    string
	Peer      string
	Settled   bool
	Cut       bool
	Slot      uint32
	RelaySet  uint32
	Addresses []Address
	Sources   []uint32
}

func (Member) At(listener string) (Member, bool) { panic(0) }
func (*Member) HasRole(role string) bool         { panic(0) }

func NewRing(settle time.Duration) *Ring { panic(0) }

type Ring struct {
	_ func() // unexported fields, which can't be compared
}

func (*Ring) With(now time.Duration, members []Member) *Ring { panic(0) }
func (*Ring) Members() []Member                              { panic(0) }
func (*Ring) Leader(now time.Duration, p topic.Partition, zone string, role string) (Member, bool) {
	panic(0)
}
func (*Ring) Coordinator(self Member) Member                                    { panic(0) }
func (*Ring) Owner(now time.Duration, chunk string, zone string) (Member, bool) { panic(0) }

const RoleFetch = "fetch"

func SourceHash(name string) uint32 { panic(0) }

type View struct {
	_ int // unexported fields
}

func (View) Self() Member                                                             { panic(0) }
func (View) Members() []Member                                                        { panic(0) }
func (View) Leader(p topic.Partition, zone string, role string) (Member, bool)        { panic(0) }
func (View) CoordinatorOf(p topic.Partition, zone string, role string) (Member, bool) { panic(0) }
func (View) Coordinator() Member                                                      { panic(0) }
