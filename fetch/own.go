package fetch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Read answers a Fetch of the agent itself. It has no connection, session, ACLs or quota, but the group's grants apply. It finds topics by
// id if the first has one, and otherwise by name. It doesn't change req, and the caller owns the bytes of the response.
//
// The whole response is from the incarnation that the agent has when Read returns. To demand a certain one, name it as the partitions'
// current leader epoch.
func (h *Handler) Read(ctx context.Context, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
	if n := partitionsOf(req); n > h.cfg.MaxRequestPartitions {
		return nil, fmt.Errorf("fetch %d partitions: one request may have at most %d", n, h.cfg.MaxRequestPartitions)
	}
	own := *req
	if own.Version = 12; len(req.Topics) > 0 && req.Topics[0].TopicID != [16]byte{} {
		own.Version = 13
	}
	f := &fetch{h: h, req: &own, own: true, version: own.Version, start: h.now(), wants: wantsOf(&own),
		refused: func(string, int16, string) {}, allowance: func() int64 { return math.MaxInt64 }}
	h.mu.Lock()
	h.checkIncarnation()
	f.since, f.epoch = h.planner.arrive(), int32(h.incarnation)
	h.mu.Unlock()
	h.metrics.requests.Inc()
	reply := f.serve(ctx)
	defer reply.Done()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if int32(h.deps.Incarnation()) != f.epoch {
		return nil, errors.New("the control plane was restored during the fetch")
	}
	resp := kmsg.NewPtrFetchResponse()
	resp.Version = own.Version
	if err := resp.ReadFrom(bytes.Join(reply.Gathered, nil)); err != nil {
		return nil, fmt.Errorf("decode the agent's own fetch: %w", err)
	}
	return resp, nil
}

// OffsetSince returns the offset of a partition's first record at or after a time. If it has none, that is its end, and atEnd is set.
func (h *Handler) OffsetSince(ctx context.Context, p topic.Partition, millis int64) (_ int64, atEnd bool, _ error) {
	bounded, cancel := h.sched.Timeout(ctx, h.cfg.PlanTimeout)
	defer cancel()
	// The end comes first, or a record that arrives in between would be before it.
	end, err := h.deps.Index.ListOffsets(bounded, []segment.OffsetQuery{{Partition: p, Timestamp: segment.TimestampLatest}})
	if err != nil {
		return 0, false, err
	} else if end[0].Code != 0 {
		return 0, false, fmt.Errorf("the control plane answered with code %d", end[0].Code)
	}
	offset, err := h.offsetSince(ctx, p, millis, topic.NoOffset)
	if offset == topic.NoOffset {
		return int64(end[0].Offset), true, err
	}
	return int64(offset), false, err
}
