package jobs

import context "context"
import objstore "github.com/isthmusdata/isthmus/internal/objstore"
import sched "github.com/isthmusdata/isthmus/internal/sched"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import table "github.com/isthmusdata/isthmus/internal/table"
import columns "github.com/isthmusdata/isthmus/internal/table/columns"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import prometheus "github.com/prometheus/client_golang/prometheus"
import slog "log/slog"
import time "time"

const Check Kind = "check"

type Checker interface {
	Checked(ctx context.Context, share string, checks []segment.Check) error
	ReportMissing(ctx context.Context, share string, missing []segment.Location) error
	Unchecked(ctx context.Context, skip []string) ([]segment.Check, error)
}

type Compacted struct {
	Outputs    []Output
	Ranges     []Range
	Damaged    []segment.Location
	Partitions []Partition
}

const Compaction Kind = "compaction"

type Config struct {
	Poll           time.Duration
	Parallel       int
	BusyParallel   int
	RequestTimeout time.Duration
	Attempts       int
	Memory         int64
	PartBytes      int64
	RestMin        time.Duration
	RestMax        time.Duration
	PageKeys       int
	ReportKeys     int
}

func (*Config) Validate() error { panic(0) }

type Control interface {
	Finish(ctx context.Context, r Result) (over bool, refused int, err error)
	Lease(ctx context.Context, memory int64, skip []string) (Task, error)
	Report(ctx context.Context, task uint64, found []objstore.Info) (over bool, err error)
}

func Default() Config { panic(0) }

const Deletion Kind = "deletion"

type Deps struct {
	Cluster      string
	ClusterID    string
	Control      Control
	Stores       func(ctx context.Context, share string) (Store, error)
	Busy         func() bool
	Schemas      *columns.RegistryClient
	TopicSchemas func(name string, id topic.ID) columns.TopicSchemas
	Log          *slog.Logger
	Registry     prometheus.Registerer
	Sched        sched.Sched
	Nonce        func(b []byte) error
	WallClock    func() time.Time
}

type Kind string

const LogCompaction Kind = "log_compaction"

func Marker(clusterID string) ([]byte, error) { panic(0) }

func New(c Config, d Deps) (*Worker, error) { panic(0) }

type Output struct {
	segment.Object
	Size uint32
}

type Partition struct {
	topic.Partition
	End        topic.Offset
	Removed    topic.Offset
	Tombstones bool
}

type Range struct {
	segment.Location
	Inputs segment.Inputs
	Output int
	Cut    topic.Offset
}

type Result struct {
	Task    uint64
	Failed  bool
	Left    []uint32
	Claimed bool
	Compacted
}

type Run struct {
	Partition  topic.Partition
	Locations  []segment.Location
	Dirty      topic.Offset
	Tombstones topic.Offset
	Aborted    []segment.AbortedTransaction
	Start      topic.Offset
}

type Store interface {
	Delete(ctx context.Context, key string) error
	List(ctx context.Context, prefix string, after string, limit int) (page []objstore.Info, more bool, err error)
	Multipart(ctx context.Context, key string) (objstore.Multipart, error)
	objstore.Putter
	objstore.Getter
}

const Sweep Kind = "sweep"

type TableSource interface {
	FinishTables(ctx context.Context, task uint64, results []table.Result) (over bool, refused []uint64, err error)
	LeaseTables(ctx context.Context) (table.Task, error)
}

const Tables Kind = "tables"

type Task struct {
	Number uint64
	Kind   Kind
	Share  string
	Keys   []string
	Claim  bool
	Runs   []Run
	Output segment.Object
}

type Worker struct {
	_ func() // unexported fields, which can't be compared
}

func (*Worker) Run(ctx context.Context) error { panic(0) }
