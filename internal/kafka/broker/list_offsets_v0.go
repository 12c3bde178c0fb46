package broker

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// oldOffsets answers version 0 of ListOffsets. It asks for up to a given number of offsets before a time, newest
// first. Kafka answers with the first offsets of its log files and the log end offset. Here a partition counts as one
// file, last changed at the timestamp of its newest record.
func (b *broker) oldOffsets(ctx context.Context, r *wire.Request, req *kmsg.ListOffsetsRequest) kmsg.Response {
	resp := b.findOffsets(ctx, r, at(req, func(ts int64) int64 { return ts }))
	starts := b.findOffsets(ctx, r, at(req, func(int64) int64 { return segment.TimestampEarliest }))
	asked := make(map[partitionName]kmsg.ListOffsetsRequestTopicPartition)
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			asked[partitionName{t.Topic, p.Partition}] = p
		}
	}
	for i, t := range resp.Topics {
		for j := range t.Partitions {
			p, start := &t.Partitions[j], starts.Topics[i].Partitions[j]
			if p.ErrorCode == 0 {
				p.ErrorCode = start.ErrorCode
			}
			if p.ErrorCode == 0 {
				ask := asked[partitionName{t.Topic, p.Partition}]
				p.OldStyleOffsets = notAfter(ask.Timestamp, p.Offset, start.Offset)
				p.OldStyleOffsets = p.OldStyleOffsets[:min(len(p.OldStyleOffsets), max(0, int(ask.MaxNumOffsets)))]
			}
		}
	}
	return resp
}

// notAfter lists the offsets for a timestamp. found is the answer of a newer version to the same timestamp, and start
// the log start offset.
func notAfter(ts, found, start int64) []int64 {
	switch {
	case ts == segment.TimestampLatest && found > start:
		return []int64{found, start}
	case ts >= 0 && found >= 0:
		return []int64{} // a record is as new as ts, so the file was changed later
	}
	return []int64{start}
}

// at copies the request with other timestamps. The copy has version 1, the first that answers with one offset.
func at(req *kmsg.ListOffsetsRequest, ts func(int64) int64) *kmsg.ListOffsetsRequest {
	other := *req
	other.Version, other.Topics = 1, slices.Clone(req.Topics)
	for i := range other.Topics {
		t := &other.Topics[i]
		t.Partitions = slices.Clone(t.Partitions)
		for j := range t.Partitions {
			t.Partitions[j].Timestamp = ts(t.Partitions[j].Timestamp)
		}
	}
	return &other
}
