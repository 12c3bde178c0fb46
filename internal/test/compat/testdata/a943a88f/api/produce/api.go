package produce

import context "context"
import tls "crypto/tls"
import aclgate "github.com/isthmusdata/isthmus/internal/kafka/aclgate"
import alias "github.com/isthmusdata/isthmus/internal/kafka/alias"
import slowproducer "github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
import meter "github.com/isthmusdata/isthmus/internal/meter"
import rows "github.com/isthmusdata/isthmus/internal/mirroring/rows"
import tracing "github.com/isthmusdata/isthmus/internal/obs/tracing"
import pipeline "github.com/isthmusdata/isthmus/internal/pipeline"
import record "github.com/isthmusdata/isthmus/internal/record"
import relay "github.com/isthmusdata/isthmus/internal/relay"
import contract "github.com/isthmusdata/isthmus/internal/schema/contract"
import tagset "github.com/isthmusdata/isthmus/internal/schema/tagset"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import wire "github.com/isthmusdata/isthmus/internal/wire"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import net "net"
import time "time"

func API(h *Handler) wire.API { panic(0) }

type Answer struct {
	Code       int16
	Offset     topic.Offset
	LogStart   topic.Offset
	AppendTime int64
	Text       string
	Next       time.Duration
}

const AskEnd EffectKind = 9

type Batch struct {
	Ref         any
	Share       string
	Partition   topic.Partition
	Bytes       record.Batch
	AppendTime  bool
	NoAcks      bool
	Punctual    bool
	Patience    time.Duration
	Waited      time.Duration
	Transaction uint64
	Turn        pipeline.Turn
	Tags        tagset.Tags
	_           func() // unexported fields, which can't be compared
}

const CancelUpload EffectKind = 2

type Changes interface {
	CatchUp(ctx context.Context, since time.Time)
	KeepRecent(ctx context.Context)
}

const ClientsDisconnected ReportKind = 8

const CloseLink EffectKind = 15

const CloseStream EffectKind = 8

type CommitStream interface {
	Close() error
	Recv() (segment.Reply, error)
	Send(*segment.Commit) error
}

type Config struct {
	FlushInterval  time.Duration
	FlushBytes     int
	IdleWait       time.Duration
	Relay          bool
	Pace           bool
	UploadDeadline time.Duration
	AttemptTimeout time.Duration
	RetryMin       time.Duration
	RetryMax       time.Duration
	HedgeBudget    float64
	HedgeMin       time.Duration
	MaxUploads     int
	MaxSegments    int
	Memory         int64
	AnswerTimeout  time.Duration
	StreamGrace    time.Duration
	ResendAfter    time.Duration
	ResolveTimeout time.Duration
	AckIdle        time.Duration
	Validation     string
	MaxInflated    int
}

func (Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Sequencer    Sequencer
	Uploader     func(ctx context.Context, share string) (Uploader, error)
	Log          *slog.Logger
	Metrics      prometheus.Registerer
	Meter        *meter.Meter
	Transactions Transactions
	Wall         func() time.Time
	Tracer       *tracing.Tracer
	Group        string
	ACLs         *aclgate.Gate
	Peers        Peers
	Changes      Changes
	Contracts    *contract.Cache
	HeldBack     *HeldBack
	Aliases      func(listener string, clientID string) *alias.View
}

const Disconnect EffectKind = 5

const Drained EffectKind = 12

type Effect struct {
	Kind    EffectKind
	Session uint64
	Put     *Put
	Commit  *segment.Commit
	Batch   *Batch
	Answer  Answer
	Report  *Report
}

type EffectKind uint8

const Ended ReportKind = 10

const ForeignObject ReportKind = 7

type Handler struct {
	_ int // unexported fields
}

func (*Handler) Serve(ctx context.Context, r *wire.Request, reply func(wire.Reply)) { panic(0) }
func (*Handler) AcceptRelayed(ctx context.Context, in relay.Batch, reply func(relay.Answer)) {
	panic(0)
}
func (*Handler) Redirect(next func(topic.Partition) (Leader, bool)) (quiet func() time.Duration) {
	panic(0)
}
func (*Handler) RedirectAt(next func(listener string, p topic.Partition) (Leader, bool)) (quiet func() time.Duration) {
	panic(0)
}

const HedgeRefused ReportKind = 6

const HedgeStarted ReportKind = 4

const HedgeWon ReportKind = 5

type HeldBack struct {
	_ func() // unexported fields, which can't be compared
}

func (*HeldBack) Producers() []slowproducer.Producer { panic(0) }

type Leader struct {
	NodeID int32
	Host   string
	Port   int32
	Zone   string
	Epoch  int32
}

const Login EffectKind = 10

const MaxInFlight = 4096

func NewHandler(topics Topics, runner *Runner) *Handler { panic(0) }

func NewRunner(cfg Config, deps Deps) (*Runner, error) { panic(0) }

func NewWriter(cfg Config, nonce func() segment.Nonce) *Writer { panic(0) }

const NoTimestamp int64 = -1

type Now struct {
	At   time.Duration
	Unix int64
}

const OpenLink EffectKind = 13

const OpenStream EffectKind = 7

type Peers interface {
	Dial(ctx context.Context, address string) (net.Conn, error)
	Healthy() bool
	TLS() *tls.Config
	Target() string
}

type ProducerChecker interface {
	CheckProducer(ctx context.Context, transactionalID string, producer int64) (code int16, err error)
}

const Protocol ReportKind = 9

type Put struct {
	Cluster string
	Object  segment.Object
	Sealed  *segment.Sealed
	Hedge   bool
}

const PutDenied PutResult = 5

const PutExists PutResult = 2

const PutInvalid PutResult = 6

type PutResult uint8

func (PutResult) String() string { panic(0) }

const PutRetry PutResult = 3

const PutStored PutResult = 1

const PutThrottled PutResult = 4

const PutUnknown PutResult = 7

type Refusal struct {
	Group string
	Roles []string
	Log   *slog.Logger
}

func (Refusal) API() wire.API { panic(0) }

const Relay EffectKind = 14

const Release EffectKind = 6

type Report struct {
	Kind    ReportKind
	Share   string
	Segment segment.ID
	Nonce   segment.Nonce
	Bytes   int
	Batches int
	Took    time.Duration
	Text    string
}

type ReportKind uint8

const Respond EffectKind = 4

type Runner struct {
	_ func() // unexported fields, which can't be compared
}

func (*Runner) Mirror(ctx context.Context, share string, all []rows.Row) (wait func(context.Context) ([]int16, error), err error) {
	panic(0)
}
func (*Runner) Run(ctx context.Context) error   { panic(0) }
func (*Runner) SessionEnded(session uint64)     { panic(0) }
func (*Runner) Drain(ctx context.Context) error { panic(0) }

const SegmentAbandoned ReportKind = 2

const SegmentAnswered ReportKind = 3

const SegmentStored ReportKind = 1

const Send EffectKind = 3

type Sequencer interface {
	Commits(ctx context.Context, session uint64) (CommitStream, error)
	EndSession(ctx context.Context, session uint64) error
	Login(ctx context.Context) (Session, error)
}

type Session struct {
	ID          uint64
	Incarnation uint32
	Cluster     string
	Group       string
}

const Tell EffectKind = 11

type Topics interface {
	Forget(name string)
	Lookup(ctx context.Context, name string) (topic.Topic, error)
}

type TopicsByID interface {
	LookupID(ctx context.Context, id topic.ID) (topic.Topic, error)
}

type Transactions interface {
	OpenTransactions(ctx context.Context, producers []segment.Producer) (numbers []uint64, codes []int16, err error)
}

const Upload EffectKind = 1

type Uploader interface {
	PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error
}

const ValidateDeep = "deep"

const ValidateHeaders = "headers"

const ValidateRecords = "records"

func Validations() []string { panic(0) }

type Writer struct {
	_ func() // unexported fields, which can't be compared
}

func (*Writer) Reply(now Now, r *segment.Reply)                        { panic(0) }
func (*Writer) LinkUp(now Now)                                         { panic(0) }
func (*Writer) LinkDown(now Now)                                       { panic(0) }
func (*Writer) Relayed(now Now, b *Batch, a *Answer)                   { panic(0) }
func (*Writer) Start(now Now)                                          { panic(0) }
func (*Writer) SessionStarted(now Now, s Session)                      { panic(0) }
func (*Writer) SessionEnded(now Now, session uint64)                   { panic(0) }
func (*Writer) SessionDenied(now Now, session uint64)                  { panic(0) }
func (*Writer) SessionResolved(now Now, session uint64)                { panic(0) }
func (*Writer) Denied(now Now, why string)                             { panic(0) }
func (*Writer) StreamUp(now Now, session uint64)                       { panic(0) }
func (*Writer) StreamDown(now Now, session uint64)                     { panic(0) }
func (*Writer) PutDone(now Now, nonce segment.Nonce, result PutResult) { panic(0) }
func (*Writer) Append(now Now, batches ...*Batch)                      { panic(0) }
func (*Writer) Tick(now Now)                                           { panic(0) }
func (*Writer) Wake() (at time.Duration, ok bool)                      { panic(0) }
func (*Writer) Drain(now Now)                                          { panic(0) }
func (*Writer) Abort(now Now)                                          { panic(0) }
func (*Writer) Unanswered() int                                        { panic(0) }
func (*Writer) Effects(dst []Effect) []Effect                          { panic(0) }
