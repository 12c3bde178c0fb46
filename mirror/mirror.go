package mirror

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/stored"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/mirror/internal/follow"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// Config has the role's limits, in bytes.
type Config struct {
	Memory      int64 // the memory for records on their way from a source to a bucket
	KeyMemory   int64 // the memory for the keys by which filters judge deletes
	FlushBytes  int   // when this many bytes of a share wait, they are stored at once
	MaxInflated int   // the largest decompressed size of a batch that comes from Kafka or goes through a filter
}

// Deps is what the role gets from its agent. All fields except the maps are required.
type Deps struct {
	ClusterID string
	Sources   map[string]source.Source // by name
	// SchemaDoubts has a function for each outside registry. It returns an error while an id at the registry may stand for another schema than
	// the one that this cluster has copied. The mirrors that use the registry wait meanwhile.
	SchemaDoubts map[string]func() error
	// Schema returns a schema of a source's record values, for a filter. It returns nil only if a lookup after the time since has found no
	// such schema. Even after ctx has ended, it returns a cached schema, and goes on loading a missing schema for a later call.
	Schema func(ctx context.Context, from *mirrorpb.Source, tag schema.Tag, since time.Time) (filter.Schema, error)
	// RegisterSchema gives a mirror a schema that its filter has derived from one that Schema has returned for d.Tag, and returns its id.
	RegisterSchema func(ctx context.Context, m *mirrorpb.Mirror, d filter.Derivation, from, derived *formats.Schema) (int32, error)
	// SchemaHistory yields the fields of a source's schemas for values, oldest first. tag names one of them.
	SchemaHistory func(ctx context.Context, from *mirrorpb.Source, tag schema.Tag) iter.Seq2[[]*schemapb.Field, error]
	// Describe returns the id of a topic in this cluster, and the log starts and stable offsets of its partitions.
	Describe func(ctx context.Context, name string) (*mirrorpb.SourceTopic, error)
	// Poll sends a report to the control plane.
	Poll func(context.Context, *mirrorpb.Report) (*mirrorpb.Work, error)
	// Owns reports whether this agent copies a partition of a source. kafka names the source's cluster, and is empty for this cluster.
	Owns func(kafka string, p topic.Partition) bool
	// Read fetches from this cluster.
	Read func(context.Context, *kmsg.FetchRequest) (*kmsg.FetchResponse, error)
	// OffsetSince returns the offset of the first record at or after a time in a partition of this cluster, or else the partition's end.
	OffsetSince func(ctx context.Context, p topic.Partition, millis int64) (offset int64, atEnd bool, _ error)
	// ForgetLocations makes Read ask the control plane again where records are.
	ForgetLocations func()
	// Plan returns locations of a mirror that the agent copies, and Get reads from one of their objects.
	Plan func(context.Context, segment.PlanQuery) (segment.PartitionPlan, error)
	Get  func(ctx context.Context, o segment.Object, position, length int64) ([]byte, error)
	// Write stores and commits rows in the order of the calls. wait returns a Kafka error code for each row.
	Write    func(ctx context.Context, share string, rows []rows.Row) (wait func(context.Context) ([]int16, error), err error)
	Log      *slog.Logger
	Registry prometheus.Registerer
}

// Runner runs the role mirror in one agent.
type Runner struct {
	deps     Deps
	clusters map[string]*remote.Cluster // the connections to Kafka sources, by name; open while Run runs
	follower *follow.Follower
	filters  *source.Filters
	lists    lists
	stars    stars
	checker  *record.Checker // for samples
	sampling *semaphore.Weighted
	urgent   chan struct{} // holds a value if the next report to the control plane should be sent early
}

// New returns a Runner. It connects to nothing.
func New(config Config, deps Deps) (_ *Runner, err error) {
	if config.Memory <= 0 || config.FlushBytes <= 0 || config.MaxInflated <= 0 {
		return nil, fmt.Errorf("the limits of the role mirror must be positive: %+v", config)
	}
	r := &Runner{deps: deps, clusters: map[string]*remote.Cluster{}, urgent: make(chan struct{}, 1)}
	r.lists, r.stars.searches = lists{}, map[topic.ID]*starSearch{}
	r.checker, r.sampling = record.NewChecker(int64(config.MaxInflated), 1), semaphore.NewWeighted(samplesAtOnce)
	if r.filters, err = source.FiltersOf(deps.Sources); err != nil {
		return nil, err
	}
	r.follower, err = follow.New(follow.Config(config), follow.Deps{
		Schema: deps.Schema, RegisterSchema: deps.RegisterSchema, Filters: r.filters, OffsetSince: deps.OffsetSince, ForgetLocations: deps.ForgetLocations,
		Stored: stored.Reader{Plan: deps.Plan, Get: deps.Get}.Read,
		Owns:   deps.Owns, Read: deps.Read, Write: deps.Write, SchemaDoubts: deps.SchemaDoubts, Hurry: r.hurry, Log: deps.Log, Registry: deps.Registry,
		Kafka: func(name string) (follow.Kafka, bool) { return r.clusters[name], r.clusters[name] != nil },
	})
	return r, err
}

const (
	pollEvery = 500 * time.Millisecond
	pollPause = 50 * time.Millisecond // the shortest time between two reports, even urgent ones
)

// Run copies records until ctx ends. It reports a fault of a source or mirror to the control plane, and goes on. Call it once.
func (r *Runner) Run(ctx context.Context) error {
	for name, file := range r.deps.Sources {
		if file.Kafka == nil {
			continue
		}
		cluster, err := remote.Open(name, file, r.deps.ClusterID, r.deps.Log)
		if err != nil {
			return err
		}
		defer cluster.Close()
		r.clusters[name] = cluster
	}
	asked := &questions{clusters: r.clusters, addFormats: r.addFormats, secret: r.filters.Secret(), hurry: r.hurry, open: map[uint64]*mirrorpb.Answer{}}
	defer asked.running.Wait()
	defer r.follower.Wait()
	followed := &followedSources{owns: func(name string) bool { return r.deps.Owns(name, topic.Partition{}) }, hurry: r.hurry}
	followed.start(ctx, r.clusters)
	defer followed.running.Wait()
	var searching sync.WaitGroup
	defer searching.Wait()
	searching.Go(func() { r.stars.run(ctx, r) })
	log := wire.NewRateLog(r.deps.Log, time.Minute)
	for ctx.Err() == nil {
		if err := r.poll(ctx, asked, followed); err != nil && ctx.Err() == nil {
			log.Warn("poll", "cannot ask the control plane for mirrors, retrying", "error", err)
		}
		follow.Sleep(ctx, pollPause, nil)
		follow.Sleep(ctx, pollEvery-pollPause, r.urgent)
	}
	return nil
}

func (r *Runner) poll(ctx context.Context, asked *questions, followed *followedSources) error {
	report := r.follower.Report()
	report.Sources = slices.Sorted(maps.Keys(r.clusters))
	report.SourceFiles = map[string]string{}
	for name := range r.clusters {
		report.SourceFiles[name] = strings.ToValidUTF8(r.deps.Sources[name].Path, "")
	}
	report.Answers, report.Hashes = asked.answers()
	if len(report.GetAnswers()) == 0 { // both may be large
		report.Followed = followed.take()
	}
	report.SecretFingerprint, report.Lists = r.filters.Secret().Fingerprint(), r.lists.names()
	report.AnswersHashes = true
	r.stars.update(r.follower.Unlisted(), report)
	// Use a short timeout: the report gives times as "so long ago", and these would be wrong if it reached the control plane late.
	bounded, cancel := context.WithTimeout(ctx, mirroring.ReportLife/3)
	defer cancel()
	work, err := r.deps.Poll(bounded, report)
	if err != nil {
		return err
	}
	r.lists.fill(report, work)
	r.follower.Apply(ctx, work)
	followed.update(work)
	asked.update(ctx, report.GetAnswers(), work.GetQuestions())
	return nil
}

func (r *Runner) hurry() {
	select {
	case r.urgent <- struct{}{}:
	default:
	}
}
