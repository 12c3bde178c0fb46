// Package follow keeps mirrors up to date with their sources.
//
// A cursor is one partition of one mirror. Its position is the next offset to copy. A pass is what a cursor has read since it got its
// position from the control plane. In any doubt the pass is dropped, and the next pass begins at the position. A route is where partitions
// are read: a broker of Kafka, or a share of this cluster. A route has two lanes, each with one fetch in flight: the tail for cursors that
// have caught up, and the history for all other cursors. An outbox collects the rows for one share. A job filters one response for one
// owner, and its lane waits for it only briefly.
package follow

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// Config has the same fields as mirror.Config, which explains them.
type Config struct {
	Memory      int64
	KeyMemory   int64
	FlushBytes  int
	MaxInflated int
}

// Deps is what a Follower needs. Most fields come from mirror.Deps, which explains them.
type Deps struct {
	Kafka    func(name string) (Kafka, bool)
	Owns     func(kafka string, p topic.Partition) bool
	Read     func(context.Context, *kmsg.FetchRequest) (*kmsg.FetchResponse, error)
	Stored   func(ctx context.Context, p topic.Partition, from, end int64, each func(b record.Batch, base int64) error) error // see stored.Reader
	Write    func(context.Context, string, []rows.Row) (func(context.Context) ([]int16, error), error)
	Hurry    func() // asks the caller of Report to send the next report to the control plane early
	Log      *slog.Logger
	Registry prometheus.Registerer

	OffsetSince     func(context.Context, topic.Partition, int64) (int64, bool, error)
	ForgetLocations func()

	SchemaDoubts   map[string]func() error
	Schema         func(context.Context, *mirrorpb.Source, schema.Tag, time.Time) (filter.Schema, error)
	RegisterSchema func(ctx context.Context, m *mirrorpb.Mirror, d filter.Derivation, from, derived *formats.Schema) (int32, error)
	Filters        *source.Filters
}

// Kafka is what a Follower needs from a Kafka cluster. remote.Cluster implements it.
type Kafka interface {
	Look(ctx context.Context, names []string) (*remote.View, error)
	LookEverywhere(ctx context.Context, v *remote.View, names []string) ([]*remote.View, error)
	Survey(ctx context.Context, names []string) (*remote.View, error)
	SurveySince(ctx context.Context, name string, since int64) (*remote.View, error)
	Fetch(ctx context.Context, broker int32, history bool, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error)
	EndsOfEpochs(ctx context.Context, broker int32, req *kmsg.OffsetForLeaderEpochRequest) (*kmsg.OffsetForLeaderEpochResponse, error)
	Refusal(code int16, operation, thing string) error
}

// Follower copies the partitions of one agent. One goroutine calls Report, and then Apply if the report got an answer.
type Follower struct {
	config     Config
	deps       Deps
	checker    *record.Checker
	running    sync.WaitGroup
	slots      [lanes]chan struct{} // one element for each job that is running
	queued     [lanes]atomic.Int64  // the jobs that wait for a slot
	gates      [lanes]*fair.Gate    // let an owner have a quarter of the slots
	processors float64              // how many all jobs together may use
	keyMemory  keyMemory
	replayGate *fair.Gate
	replays    *semaphore.Weighted

	read, copied, refused prometheus.Counter
	buffered, assigned    prometheus.Gauge

	mu          sync.Mutex // guards the fields below, and all state that they point to. It is not held while records are examined
	digest      []byte
	incarnation uint32
	leaderAhead time.Duration // the leader's clock is ahead of the agent's clock by at least this much
	mirrors     map[topic.ID]*mirror
	watchers    map[string]*watcher        // by the name of the source
	checkers    map[string]*record.Checker // by owner. A job keeps its checker for long, so nobody else may need it
	routes      map[routeKey]*route
	outboxes    map[uint64]*outbox // by the id of the share
	held        [lanes]int64       // the bytes of all shares' rows in memory, separately for the tail and the history
	asked       []*cursor          // the cursors whose positions the last report asked for
	turn        uint64             // rises with each read or report. Cursors and mirrors keep their last value, so they take turns
}

// New returns a Follower without mirrors.
func New(config Config, deps Deps) (*Follower, error) {
	f := &Follower{
		config: config, deps: deps, checker: record.NewChecker(int64(config.MaxInflated), max(2, runtime.GOMAXPROCS(0))),
		mirrors: map[topic.ID]*mirror{}, watchers: map[string]*watcher{}, routes: map[routeKey]*route{}, outboxes: map[uint64]*outbox{},
		checkers: map[string]*record.Checker{}, processors: 0.75 * float64(runtime.GOMAXPROCS(0)),
		keyMemory:  keyMemory{total: config.KeyMemory, held: map[string]int64{}},
		replayGate: fair.NewGate(replaysOfOwner), replays: semaphore.NewWeighted(replaysAtOnce),

		read:     prometheus.NewCounter(prometheus.CounterOpts{Name: "isthmus_mirror_read_bytes_total", Help: "Bytes fetched from the sources of mirrors."}),
		copied:   prometheus.NewCounter(prometheus.CounterOpts{Name: "isthmus_mirror_copied_bytes_total", Help: "Bytes of batches that mirrors have got."}),
		refused:  prometheus.NewCounter(prometheus.CounterOpts{Name: "isthmus_mirror_refused_rows_total", Help: "Rows for mirrors that were refused, or whose outcome is unknown."}),
		buffered: prometheus.NewGauge(prometheus.GaugeOpts{Name: "isthmus_mirror_buffered_bytes", Help: "Bytes that were read for mirrors and are not placed yet."}),
		assigned: prometheus.NewGauge(prometheus.GaugeOpts{Name: "isthmus_mirror_assigned_partitions", Help: "Partitions of mirrors that this agent copies or watches."}),
	}
	for l := range lanes {
		ofOwner := max(1, runtime.GOMAXPROCS(0)/2)
		f.gates[l], f.slots[l] = fair.NewGate(ofOwner), make(chan struct{}, 4*ofOwner)
	}
	var err error
	for _, metric := range []prometheus.Collector{f.read, f.copied, f.refused, f.buffered, f.assigned} {
		err = errors.Join(err, deps.Registry.Register(metric))
	}
	return f, err
}

// Wait waits for the goroutines that Apply has started. The context of Apply must have ended.
func (f *Follower) Wait() { f.running.Wait() }

// Sleep returns after d, when wake receives a value, or when ctx ends.
func Sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
}

// bell wakes one goroutine, now or when it next sleeps.
type bell chan struct{}

func newBell() bell { return make(bell, 1) }

func (b bell) ring() {
	select {
	case b <- struct{}{}:
	default:
	}
}
