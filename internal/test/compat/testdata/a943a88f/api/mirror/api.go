package mirror

import context "context"
import filter "github.com/isthmusdata/isthmus/internal/mirroring/filter"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import rows "github.com/isthmusdata/isthmus/internal/mirroring/rows"
import schema "github.com/isthmusdata/isthmus/internal/schema"
import source "github.com/isthmusdata/isthmus/internal/source"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import prometheus "github.com/prometheus/client_golang/prometheus"
import kmsg "github.com/twmb/franz-go/pkg/kmsg"
import slog "log/slog"
import time "time"

type Config struct {
	Memory      int64
	FlushBytes  int
	MaxInflated int
}

type Deps struct {
	ClusterID      string
	Sources        map[string]source.Source
	SchemaDoubts   map[string]func() error
	Schema         func(ctx context.Context, from *mirrorpb.Source, tag schema.Tag, since time.Time) (filter.Schema, error)
	EarlierSchemas func(ctx context.Context, from *mirrorpb.Source, tag schema.Tag) ([]int32, error)
	Poll           func(context.Context, *mirrorpb.Report) (*mirrorpb.Work, error)
	Owns           func(kafka string, p topic.Partition) bool
	Read           func(context.Context, *kmsg.FetchRequest) (*kmsg.FetchResponse, error)
	Write          func(ctx context.Context, share string, rows []rows.Row) (wait func(context.Context) ([]int16, error), err error)
	Log            *slog.Logger
	Registry       prometheus.Registerer
}

func New(config Config, deps Deps) (_ *Runner, err error) { panic(0) }

type Runner struct {
	_ func() // unexported fields, which can't be compared
}

func (*Runner) Run(ctx context.Context) error { panic(0) }
