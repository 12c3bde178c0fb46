package fetch

import context "context"
import tls "crypto/tls"
import aclgate "github.com/isthmusdata/isthmus/internal/kafka/aclgate"
import meter "github.com/isthmusdata/isthmus/internal/meter"
import tracing "github.com/isthmusdata/isthmus/internal/obs/tracing"
import queuepb "github.com/isthmusdata/isthmus/internal/queue/queuepb"
import sched "github.com/isthmusdata/isthmus/internal/sched"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import wire "github.com/isthmusdata/isthmus/internal/wire"
import prometheus "github.com/prometheus/client_golang/prometheus"
import kmsg "github.com/twmb/franz-go/pkg/kmsg"
import io "io"
import slog "log/slog"
import net "net"
import time "time"

func API(h *Handler) wire.API { panic(0) }

type Config struct {
	CacheBytes           int64
	FlightBytes          int64
	CopiedBytes          int64
	ColdCacheBytes       int64
	ColdFlightBytes      int64
	IdleBufferBytes      int64
	PrefetchBytes        int64
	MaxResponseBytes     int64
	MaxRequestPartitions int
	MaxRequestLocations  int
	MaxWait              time.Duration
	PlanBytes            int64
	PlanTimeout          time.Duration
	Patience             time.Duration
	AskBackoff           time.Duration
	LocationLife         time.Duration
	MaxLocations         int
	MaxPartitions        int
	WatchIdle            time.Duration
	MaxWaitingPartitions int
	MaxSessions          int
	MaxSessionPartitions int
	MaxConnSessions      int
	SessionIdle          time.Duration
	MaxChunk             int64
	ChunkAlign           int64
	CoalesceGap          int64
	LongExtent           int64
	ReadTimeout          time.Duration
	ReadAttempts         int
	RetryBackoff         time.Duration
	TailReads            int
	ColdReads            int
	HedgeBudget          int
	HedgeFloor           time.Duration
	PeerTimeout          time.Duration
	PeerDialTimeout      time.Duration
	PeerCooldown         time.Duration
	PeerConns            int
	PeerServeConns       int
}

func (*Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Cluster      string
	Group        string
	Incarnation  func() uint32
	Index        Index
	Topics       Topics
	OffsetsTopic OffsetsTopic
	Queues       Queues
	ACLs         *aclgate.Gate
	Meter        *meter.Meter
	Tracer       *tracing.Tracer
	Stores       func(share string) (Getter, error)
	Owners       Owners
	PeerTLS      *tls.Config
	PeerCheck    func(tls.ConnectionState) error
	Peers        PeerTransport
	Poison       bool
	Sched        sched.Sched
	Log          *slog.Logger
	Registry     prometheus.Registerer
}

type Getter interface {
	GetRange(ctx context.Context, key string, position int64, length int64) ([]byte, error)
}

type Handler struct {
	_ func() // unexported fields, which can't be compared
}

func (*Handler) Close()                                                             { panic(0) }
func (*Handler) Serve(ctx context.Context, r *wire.Request, reply func(wire.Reply)) { panic(0) }
func (*Handler) Withdraw()                                                          { panic(0) }
func (*Handler) Refine(ctx context.Context, in segment.Location, ts int64) (topic.Offset, int64, error) {
	panic(0)
}
func (*Handler) FindRecord(ctx context.Context, in segment.Location, from topic.Offset, ts int64) (topic.Offset, int64, error) {
	panic(0)
}
func (*Handler) Read(ctx context.Context, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
	panic(0)
}
func (*Handler) PeerServer() *PeerServer                                  { panic(0) }
func (*Handler) AnswerPeer(ctx context.Context, conn io.ReadWriter) error { panic(0) }
func (*Handler) TakeUsage() []Usage                                       { panic(0) }
func (*Handler) Run(ctx context.Context) error                            { panic(0) }

type Index interface {
	ListOffsets(ctx context.Context, queries []segment.OffsetQuery) ([]segment.OffsetFound, error)
	Plan(ctx context.Context, queries []segment.PlanQuery) ([]segment.PartitionPlan, error)
	Watch(ctx context.Context) (Watch, error)
}

func New(cfg Config, deps Deps) (*Handler, error) { panic(0) }

type OffsetsRead struct {
	Code          int16
	LogStart      topic.Offset
	HighWatermark topic.Offset
	Batches       []byte
}

type OffsetsTopic interface {
	ReadOffsetsTopic(ctx context.Context, partition int32, offset topic.Offset, maxBytes int32) (OffsetsRead, error)
}

type Owners interface {
	Owner(chunk string) (addr string, self bool)
}

type PeerServer struct {
	_ int // unexported fields
}

func (*PeerServer) Serve(l net.Listener) error { panic(0) }
func (*PeerServer) Close()                     { panic(0) }

type PeerTransport interface {
	Ask(ctx context.Context, addr string, frame []byte, want int64) ([]byte, error)
}

type Queues interface {
	CallQueues(ctx context.Context, from *wire.Request, c *queuepb.Call) (*queuepb.Answer, error)
}

func ReadPeerAnswer(r io.Reader, want int64, begun func()) ([]byte, error) { panic(0) }

type Refusal struct {
	Group string
	Roles []string
	Log   *slog.Logger
}

func (Refusal) API() wire.API         { panic(0) }
func (Refusal) ShareAPIs() []wire.API { panic(0) }

type Reporter interface {
	ReportUnreadable(ctx context.Context, l segment.Location, fault segment.Fault) error
}

func ShareAPIs(h *Handler) []wire.API { panic(0) }

type Topics interface {
	Forget(name string)
	Lookup(ctx context.Context, name string) (topic.Topic, error)
	LookupAll(ctx context.Context, names []string, ids []topic.ID) ([]topic.Topic, []error)
	LookupID(ctx context.Context, id topic.ID) (topic.Topic, error)
}

type Usage struct {
	Topic   topic.ID
	Bytes   int64
	Records int64
}

type Watch interface {
	Add(partitions []topic.Partition) error
	Recv() ([]segment.Event, error)
	Remove(partitions []topic.Partition) error
}
