package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// describeSource implements mirror.Deps.Describe. Owners in other accounts see its errors, so those have no addresses.
func (a *Agent) describeSource(ctx context.Context, name string) (*mirrorpb.SourceTopic, error) {
	silent, denied := errors.New("the control plane has not answered"), fmt.Errorf("the group may not read topic %s", name)
	found, err := a.client.Topics(ctx, topic.Query{Names: []string{name}})
	if err != nil {
		return nil, silent
	} else if found[0].Code != 0 {
		return nil, denied
	}
	t := found[0].Topic
	var queries []segment.OffsetQuery
	for i := range t.Partitions {
		for _, at := range []int64{segment.TimestampEarliest, segment.TimestampLatest} {
			queries = append(queries, segment.OffsetQuery{Partition: topic.Partition{Topic: t.ID, Index: i}, Timestamp: at, ReadCommitted: true})
		}
	}
	offsets, err := a.client.ListOffsets(ctx, queries)
	if err != nil {
		return nil, silent
	}
	described := &mirrorpb.SourceTopic{Name: name, Id: t.ID[:]}
	for pair := range slices.Chunk(offsets, 2) {
		if pair[0].Code != 0 || pair[1].Code != 0 {
			return nil, denied
		}
		described.Partitions = append(described.Partitions, &mirrorpb.SourcePartition{Start: int64(pair[0].Offset), Stable: int64(pair[1].Offset)})
	}
	return described, nil
}
