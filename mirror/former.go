package mirror

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// FormerSource is a topic at Kafka, from which a command reads late records with the same file and limits as the agents.
type FormerSource struct {
	sample
	cluster *remote.Cluster
}

// OpenFormerSource connects to Kafka, and checks that a name still stands for the topic with the given ids.
func OpenFormerSource(ctx context.Context, kafka string, file source.Source, clusterID, name string, id topic.ID) (*FormerSource, error) {
	if file.Kafka == nil {
		return nil, fmt.Errorf("%s has no section kafka", file.Path)
	}
	cluster, err := remote.Open(kafka, file, "", slog.New(slog.DiscardHandler)) // it logs only what its errors say too
	if err != nil {
		return nil, err
	}
	s := &FormerSource{sample{name: name}, cluster}
	switch err = s.openAt(ctx, cluster); {
	case s.clusterID != "" && s.clusterID != clusterID:
		err = fmt.Errorf("%s names another cluster than the one that was mirrored", file.Path)
	case err == nil && s.id != id:
		err = fmt.Errorf("%s/%s was deleted with these records", kafka, name)
	case err == nil:
		return s, nil
	}
	cluster.Close()
	return nil, err
}

// Close closes the connections.
func (s *FormerSource) Close() { s.cluster.Close() }

// Bounds returns the log start and the last stable offset that a partition had when it was opened.
func (s *FormerSource) Bounds(index int32) (start, stable int64) {
	if int(index) >= len(s.partitions) {
		return 0, 0
	}
	return s.partitions[index].Start, s.partitions[index].Stable
}

// Read shows the batches with the committed records between two offsets to each, with their first offsets. They may have further records.
func (s *FormerSource) Read(ctx context.Context, index int32, from, end int64, each func(b record.Batch, base int64) error) error {
	const attempts = 5 // with a passing error, or an empty answer, which Kafka gives while it waits for tiered storage or a quota
	for empty := 0; from < end; {
		next := from
		got, err := s.fetchAt(ctx, int(index), from)
		if err == nil {
			next, err = rows.EachBatch(got, from, func(b record.Batch) error { return each(b, b.BaseOffset()) })
		} else if kerr.IsRetriable(err) && empty+1 < attempts {
			err = nil
		}
		if err != nil {
			return err
		}
		if empty++; next > from {
			from, empty = next, 0
		} else if empty == attempts {
			return fmt.Errorf("the source sends nothing from offset %d of partition %d on", from, index)
		} else if !sched.Pause(ctx, time.Duration(empty)*time.Second) {
			return ctx.Err()
		}
	}
	return nil
}
