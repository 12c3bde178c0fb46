package fetch

import (
	"context"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Index is what fetch asks of the control plane. Every method may be called again after an error. An error that wraps
// topic.ErrDenied says that the agent has no access.
type Index interface {
	// Plan answers every query, in order, from a confirmed leader read.
	Plan(ctx context.Context, queries []segment.PlanQuery) ([]segment.PartitionPlan, error)
	// Watch opens a stream of events. It ends with ctx.
	Watch(ctx context.Context) (Watch, error)
	// ListOffsets answers every query, in order, from a confirmed leader read.
	ListOffsets(ctx context.Context, queries []segment.OffsetQuery) ([]segment.OffsetFound, error)
}

// Reporter is an Index that takes reports of records that can't be read.
type Reporter interface {
	// ReportUnreadable says that consumers stop at a location.
	ReportUnreadable(ctx context.Context, l segment.Location, fault segment.Fault) error
}

// Watch is one stream of events. Add and Remove may be called while Recv waits.
type Watch interface {
	Add(partitions []topic.Partition) error
	Remove(partitions []topic.Partition) error
	Recv() ([]segment.Event, error)
}

// Getter reads ranges of the objects of one share. Errors wrap those of package objstore.
type Getter interface {
	GetRange(ctx context.Context, key string, position, length int64) ([]byte, error)
}

// Owners says which agent of the same group and zone caches a chunk.
type Owners interface {
	Owner(chunk string) (addr string, self bool)
}

// Topics resolves names and ids. Methods return topic.ErrUnknown, topic.ErrDenied and errors with a method
// KafkaCode() int16 only after a confirmed leader read. After any other error they may be called again.
type Topics interface {
	Lookup(ctx context.Context, name string) (topic.Topic, error)
	LookupID(ctx context.Context, id topic.ID) (topic.Topic, error)
	// LookupAll does both for many topics, and asks for all that are not cached at once. It returns a topic or an error for
	// each name and then for each id.
	LookupAll(ctx context.Context, names []string, ids []topic.ID) ([]topic.Topic, []error)
	// Forget makes the next Lookup ask the control plane.
	Forget(name string)
}
