package client

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// partitionsAtOnce is the maximum number of partitions in a request. A control node accepts 10,000.
const partitionsAtOnce = 5000

// inParts splits many queries into several requests and joins the answers.
func inParts[Q, A any](ctx context.Context, queries []Q, ask func(context.Context, []Q) ([]A, error)) ([]A, error) {
	if len(queries) <= partitionsAtOnce {
		return ask(ctx, queries)
	}
	answers := make([]A, 0, len(queries))
	for part := range slices.Chunk(queries, partitionsAtOnce) {
		some, err := ask(ctx, part)
		if err != nil {
			return nil, err
		}
		answers = append(answers, some...)
	}
	return answers, nil
}

// Plan returns the locations of records, one answer for each query. Every answer comes from a confirmed read at the leader.
func (c *Client) Plan(ctx context.Context, queries []segment.PlanQuery) ([]segment.PartitionPlan, error) {
	return inParts(ctx, queries, c.plan)
}

func (c *Client) plan(ctx context.Context, queries []segment.PlanQuery) ([]segment.PartitionPlan, error) {
	return c.planWith(ctx, &controlpb.PlanRequest{}, queries)
}

// PlanOwnMirror is Plan for a filtered mirror that the agent copies. It needs no grant to read, so no client may get the result.
func (c *Client) PlanOwnMirror(ctx context.Context, q segment.PlanQuery) (segment.PartitionPlan, error) {
	plans, err := c.planWith(ctx, &controlpb.PlanRequest{OwnMirrors: true}, []segment.PlanQuery{q})
	if err != nil {
		return segment.PartitionPlan{}, err
	}
	return plans[0], nil
}

func (c *Client) planWith(ctx context.Context, ask *controlpb.PlanRequest, queries []segment.PlanQuery) ([]segment.PartitionPlan, error) {
	for _, q := range queries {
		ask.Partitions = append(ask.Partitions, &controlpb.PlanPartition{
			Partition: partition(q.Partition), Offset: int64(q.Offset), MaxBytes: q.MaxBytes,
		})
	}
	var got *controlpb.PlanResponse
	err := c.do(ctx, "Plan", alwaysInAnySession, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		ask.Session = c.Session()
		got, err = controlpb.NewIndexServiceClient(n.conn).Plan(ctx, ask, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(got.GetPartitions()) != len(queries) {
		return nil, fmt.Errorf("plan: %w: %d answers to %d queries", ErrInternal, len(got.GetPartitions()), len(queries))
	}
	objects, err := objects(got.GetObjects())
	if err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	plans := make([]segment.PartitionPlan, len(queries))
	for i, p := range got.GetPartitions() {
		plans[i] = segment.PartitionPlan{
			Code: int16(p.GetError()), LogStart: topic.Offset(p.GetLogStart()),
			HighWatermark: topic.Offset(p.GetHighWatermark()), LastStable: topic.Offset(p.GetLastStable()), Aborted: abortedOf(p.GetAborted()),
			Stopped: p.GetStopped(),
		}
		if plans[i].Locations, err = locations(queries[i].Partition, p.GetExtents(), objects); err != nil {
			return nil, fmt.Errorf("plan %s: %w", queries[i].Partition, err)
		}
	}
	return plans, nil
}

// ListOffsets finds offsets, one answer for each query. Every answer comes from a confirmed read at the leader.
func (c *Client) ListOffsets(ctx context.Context, queries []segment.OffsetQuery) ([]segment.OffsetFound, error) {
	return inParts(ctx, queries, c.listOffsets)
}

func (c *Client) listOffsets(ctx context.Context, queries []segment.OffsetQuery) ([]segment.OffsetFound, error) {
	ask := &controlpb.ListOffsetsRequest{}
	for _, q := range queries {
		ask.Partitions = append(ask.Partitions, &controlpb.ListOffsetsPartition{
			Partition: partition(q.Partition), Timestamp: q.Timestamp, ReadCommitted: q.ReadCommitted, From: int64(q.From),
		})
	}
	var got *controlpb.ListOffsetsResponse
	err := c.do(ctx, "ListOffsets", alwaysInAnySession, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		ask.Session = c.Session()
		got, err = controlpb.NewIndexServiceClient(n.conn).ListOffsets(ctx, ask, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(got.GetPartitions()) != len(queries) {
		return nil, fmt.Errorf("list offsets: %w: %d answers to %d queries", ErrInternal, len(got.GetPartitions()), len(queries))
	}
	objects, err := objects(got.GetObjects())
	if err != nil {
		return nil, fmt.Errorf("list offsets: %w", err)
	}
	found := make([]segment.OffsetFound, len(queries))
	for i, f := range got.GetPartitions() {
		found[i] = segment.OffsetFound{Code: int16(f.GetError()), Offset: topic.Offset(f.GetOffset()), Timestamp: f.GetTimestamp(), Until: topic.Offset(f.GetUntil())}
		if f.GetExtent() == nil {
			continue
		}
		in, err := locations(queries[i].Partition, []*controlpb.Extent{f.GetExtent()}, objects)
		if err != nil {
			return nil, fmt.Errorf("list offsets of %s: %w", queries[i].Partition, err)
		}
		found[i].In = &in[0]
	}
	return found, nil
}

// Topics describes topics, from a confirmed read at the leader. It creates missing topics if the query asks it to.
func (c *Client) Topics(ctx context.Context, q topic.Query) ([]topic.Found, error) {
	ask := &controlpb.TopicsRequest{All: q.All, Names: q.Names, Create: q.Create, FeatureLevel: controlpb.FeatureLevel}
	for _, id := range q.IDs {
		ask.Ids = append(ask.Ids, append([]byte(nil), id[:]...))
	}
	var got *controlpb.TopicsResponse
	again := alwaysInAnySession
	if q.Create { // a late copy would recreate a deleted topic
		again = onceATermInAnySession
	}
	err := c.do(ctx, "Topics", again, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		ask.Session = c.Session()
		got, err = controlpb.NewIndexServiceClient(n.conn).Topics(ctx, ask, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return nil, err
	}
	if want := len(q.Names) + len(q.IDs); !q.All && len(got.GetTopics()) != want {
		return nil, fmt.Errorf("describe topics: %w: %d answers to %d queries", ErrInternal, len(got.GetTopics()), want)
	}
	found := make([]topic.Found, 0, len(got.GetTopics()))
	for _, t := range got.GetTopics() {
		f, err := topicFound(t)
		if err != nil {
			return nil, fmt.Errorf("describe topic %q: %w", t.GetName(), err)
		}
		found = append(found, f)
	}
	return found, nil
}

// Erasure describes how far the deleted records of a topic have left the bucket.
type Erasure struct {
	Trimmed  bool  // false if no records were deleted, or if the control plane is too old to tell
	Objects  int64 // that may still have such records
	NoWorker bool  // there are such objects, and no running agent may delete them
}

// Erasing returns the progress of erasing a topic's deleted records.
func (c *Client) Erasing(ctx context.Context, name string) (Erasure, error) {
	t, err := c.oneTopic(ctx, &controlpb.TopicsRequest{Names: []string{name}, Erasing: true})
	if err != nil {
		return Erasure{}, fmt.Errorf("ask for the deleted records of topic %s: %w", name, err)
	}
	return Erasure{Trimmed: t.GetTrimmed(), Objects: t.GetErasing(), NoWorker: t.GetNoWorker()}, nil
}

// Expiring returns how many records a retention would remove from a topic now, whatever the topic's configs are. A negative limit is no
// limit. If known is false, there may be more: the control plane is older, the caller doesn't see the share, or there are too many to count.
func (c *Client) Expiring(ctx context.Context, name string, retentionMs, retentionBytes int64) (records int64, known bool, err error) {
	t, err := c.oneTopic(ctx, &controlpb.TopicsRequest{Names: []string{name}, Expiring: &controlpb.Retention{Ms: retentionMs, Bytes: retentionBytes}})
	if err != nil {
		return 0, false, fmt.Errorf("count the records that topic %s would lose: %w", name, err)
	}
	return t.GetExpiring().GetRecords(), t.GetExpiring().GetComplete(), nil
}

// CountRecords returns how many records the index has for each partition of a topic. The result lacks the last partitions, or all, in the
// cases in which Expiring doesn't know.
func (c *Client) CountRecords(ctx context.Context, name string) ([]int64, error) {
	t, err := c.oneTopic(ctx, &controlpb.TopicsRequest{Names: []string{name}, Expiring: &controlpb.Retention{}})
	if err != nil {
		return nil, fmt.Errorf("count the records of topic %s: %w", name, err)
	}
	return t.GetExpiring().GetPartitionRecords(), nil
}

func (c *Client) oneTopic(ctx context.Context, ask *controlpb.TopicsRequest) (*controlpb.Topic, error) {
	var got *controlpb.TopicsResponse
	err := c.do(ctx, "Topics", alwaysInAnySession, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		ask.Session, ask.FeatureLevel = c.Session(), controlpb.FeatureLevel
		got, err = controlpb.NewIndexServiceClient(n.conn).Topics(ctx, ask, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return nil, err
	}
	if n := len(got.GetTopics()); n != 1 {
		return nil, fmt.Errorf("%w: %d answers", ErrInternal, n)
	}
	return got.GetTopics()[0], nil
}
