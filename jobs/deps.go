package jobs

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Deps are the dependencies of a worker.
type Deps struct {
	Cluster   string // name: the first part of every key
	ClusterID string // tells clusters with the same name apart
	Control   Control
	Stores    func(ctx context.Context, share string) (Store, error)
	Busy      func() bool             // reports whether clients use the agent; nil: never
	Schemas   *columns.RegistryClient // for the schemas that topics don't have; nil: none
	// TopicSchemas returns the schemas of a topic, for its table; nil: topics have none.
	TopicSchemas func(name string, id topic.ID) columns.TopicSchemas
	Log          *slog.Logger
	Registry     prometheus.Registerer
	Sched        sched.Sched // nil: the machine's
	// Nonce fills b with random bytes that nobody can guess; nil: from the operating system.
	Nonce func(b []byte) error
	// WallClock returns the time of day, which passes even while the machine is suspended; nil: the machine's.
	WallClock func() time.Time
}

// Control is the control plane. over means that the lease of a task has ended, so its result changes nothing.
type Control interface {
	// Lease returns a task of any share except those in skip: a compaction that takes at most the given memory, or any
	// other task if memory is 0.
	Lease(ctx context.Context, memory int64, skip []string) (Task, error)
	// Report sends the objects that a sweep found.
	Report(ctx context.Context, task uint64, found []objstore.Info) (over bool, err error)
	// Finish ends a task. refused is how many ranges of a compaction were not applied, because their records have changed.
	Finish(ctx context.Context, r Result) (over bool, refused int, err error)
}

// Checker is a Control that has workers check whether the objects of the index are stored.
type Checker interface {
	// Unchecked returns objects of one share and group, in any share except those in skip.
	Unchecked(ctx context.Context, skip []string) ([]segment.Check, error)
	// Checked reports the results for some of them. Unchecked will return the others again.
	Checked(ctx context.Context, share string, checks []segment.Check) error
	// ReportMissing reports the locations whose objects a compaction did not find.
	ReportMissing(ctx context.Context, share string, missing []segment.Location) error
}

// Store is what the role may do with the objects of a share.
type Store interface {
	objstore.Putter
	objstore.Getter
	Delete(ctx context.Context, key string) error
	List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error)
	Multipart(ctx context.Context, key string) (objstore.Multipart, error)
}
