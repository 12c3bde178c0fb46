package server

import (
	"slices"
	"testing"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestTheLargestRealRequestsAreDecoded: the limit of entries must not stop an agent of a large cluster.
func TestTheLargestRealRequestsAreDecoded(t *testing.T) {
	t.Parallel()
	c, p := Default(), &controlpb.Partition{TopicId: make([]byte, 16)}
	for _, m := range []proto.Message{
		&controlpb.WatchRequest{Add: slices.Repeat([]*controlpb.Partition{p}, c.WatchPartitions)},
		&controlpb.TopicsRequest{Names: slices.Repeat([]string{"a"}, c.TopicNames)},
		&controlpb.FinishRequest{
			Ranges:  slices.Repeat([]*controlpb.CompactedRange{{Partition: p}}, maxReportedKeys),
			Damaged: slices.Repeat([]*controlpb.DamagedExtent{{Partition: p}}, maxReportedKeys),
		},
		&controlpb.FinishTablesRequest{Results: []*controlpb.TableResult{{Partitions: slices.Repeat([]*controlpb.TablePartition{{}}, 2*freeEntries)}}},
	} {
		encoded, err := proto.Marshal(m)
		must(t, err, newCodec(c.Raft.Limits.MaxPartitions).Unmarshal(mem.BufferSlice{mem.SliceBuffer(encoded)}, m.ProtoReflect().New().Interface()))
	}
}

// FuzzEntryCount: whatever is decoded has no more entries than were counted.
func FuzzEntryCount(f *testing.F) {
	f.Add([]byte("\x12\x00\x12\x02\x0a\x00\x12\x00"))
	f.Add([]byte("\x12\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, left := &controlpb.PlanRequest{}, entryCount{entries: 2}
		if left.take(b, r.ProtoReflect().Descriptor()) && proto.Unmarshal(b, r) == nil && len(r.GetPartitions()) > 2 {
			t.Errorf("%d entries got through", len(r.GetPartitions()))
		}
	})
}
