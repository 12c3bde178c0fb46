package jobs

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Kind is the kind of a task.
type Kind string

// The kinds of tasks.
const (
	Deletion      Kind = "deletion"
	Sweep         Kind = "sweep"
	Compaction    Kind = "compaction"
	LogCompaction Kind = "log_compaction"
	Check         Kind = "check" // has no lease, see Checker
)

// Task is work that the control plane has leased to the worker.
type Task struct {
	Number uint64 // 0: there is nothing to do
	Kind   Kind
	Share  string
	Keys   []string // of a deletion: the objects to delete
	Claim  bool     // the share's prefix has no marker yet
	// Of a compaction: what to merge, and the object to store, which has no nonce yet.
	Runs   []Run
	Output segment.Object
}

// Result ends a task.
type Result struct {
	Task    uint64
	Failed  bool
	Left    []uint32 // of a deletion: positions in Keys of objects that may still be there
	Claimed bool     // the prefix has the cluster's marker
	Compacted
}

// Control is the control plane. over means that the lease of a task has ended, so its result changes nothing.
type Control interface {
	// Lease returns a task of any share except those of skip: a compaction that takes at most so much memory, or any
	// other task if memory is 0.
	Lease(ctx context.Context, memory int64, skip []string) (Task, error)
	// Report says which objects a sweep has found.
	Report(ctx context.Context, task uint64, found []objstore.Info) (over bool, err error)
	// Finish ends a task. refused is how many ranges of a compaction were not applied, because their records have changed.
	Finish(ctx context.Context, r Result) (over bool, refused int, err error)
}

// Checker is a Control that has workers check whether the objects of the index are stored. Its methods return an error that wraps
// errors.ErrUnsupported if the control plane is too old for that.
type Checker interface {
	// Unchecked returns objects of one share and group, in any share except those of skip.
	Unchecked(ctx context.Context, skip []string) ([]segment.Check, error)
	// Checked says what the worker has found of some of them. The others come again.
	Checked(ctx context.Context, share string, checks []segment.Check) error
	// ReportMissing says of which locations a compaction has not found the objects.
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

// Deps are the dependencies of a worker.
type Deps struct {
	Cluster   string // name: the first part of every key
	ClusterID string // tells clusters with the same name apart
	Control   Control
	Stores    func(ctx context.Context, share string) (Store, error)
	Busy      func() bool // reports whether clients use the agent; nil: never
	Log       *slog.Logger
	Registry  prometheus.Registerer
	Sched     sched.Sched // nil: the machine's
	// Nonce fills b with random bytes that nobody can guess; nil: from the operating system.
	Nonce func(b []byte) error
}
