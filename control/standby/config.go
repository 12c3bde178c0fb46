package standby

import (
	"context"
	"log/slog"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/logtable"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Config is what copying needs besides the cluster's two buckets.
type Config struct {
	Cluster string
	// Open opens a bucket of a share. The caller of Open closes it.
	Open func(context.Context, *controlpb.BucketPlace) (objstore.Store, error)
	// CheckSecrets returns an error if a failover could not decrypt the cluster's keys. It may be nil.
	CheckSecrets func(ctx context.Context, clusterID string, sealed []byte) error
	Sched        sched.Sched
	Logger       *slog.Logger
	// Limits are DefaultLimits if they are zero.
	Limits Limits
}

// Limits bound the memory of a process, and say how often it does its seldom work.
type Limits struct {
	// Entries is how many bytes of entries may wait for their objects. Beyond that, the copy skips to a snapshot.
	Entries int
	// Deletions is how many may wait. Beyond that, a sweep finds them again.
	Deletions int
	// Objects is how many bytes of objects may be on their way, beside small ones.
	Objects int64
	// Parts is how many parts follow a snapshot of the copy, unless the state is large.
	Parts int
	// Sweep is the time between two sweeps, and Check between two checks of the copy's journal.
	Sweep, Check time.Duration
}

// DefaultLimits returns the limits of isthmus standby run.
func DefaultLimits() Limits {
	return Limits{Entries: 64 << 20, Deletions: 250_000, Objects: 24 * chunkSize, Parts: 2048, Sweep: 24 * time.Hour, Check: 10 * time.Minute}
}

// Bucket is one of the cluster's two buckets.
type Bucket struct {
	Store objstore.Store
	URL   string
	// OpenTable and WithoutTable are as in raft.RestoreOptions. They are needed to close the journal that a failover has left behind.
	OpenTable    logtable.Opener
	WithoutTable bool
}

// side is a Bucket whose requests end in time.
type side struct {
	raft.Bucket
	store objstore.Store
	url   string
}

func (c *Config) sideOf(b Bucket) side {
	store := timed{b.Store, c.Sched}
	return side{
		Bucket: raft.Bucket{Store: store, Name: place.Name(b.URL), Cluster: c.Cluster, Sched: c.Sched, OpenTable: b.OpenTable, WithoutTable: b.WithoutTable},
		store:  store, url: b.URL,
	}
}
