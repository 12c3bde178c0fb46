package server

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// readPart is how many partitions are read before the state's lock is released, and locationPart how many locations.
const readPart, locationPart = 64, 4096

// Plan returns the locations of records. One leadership check covers all partitions.
func (s *service) Plan(ctx context.Context, r *controlpb.PlanRequest) (*controlpb.PlanResponse, error) {
	who, err := s.authorizeRead(ctx, access.CallPlan, r.GetSession(), len(r.GetPartitions()), s.config.PlanPartitions)
	if err != nil {
		return nil, err
	}
	queries := make([]segment.PlanQuery, len(r.GetPartitions()))
	for i, q := range r.GetPartitions() {
		p, err := partitionOf(q.GetPartition())
		if err != nil {
			return nil, err
		}
		queries[i] = segment.PlanQuery{Partition: p, Offset: topic.Offset(q.GetOffset()), MaxBytes: min(max(q.GetMaxBytes(), 0), s.config.PlanBytes)}
	}
	var o objects
	answer := &controlpb.PlanResponse{Partitions: make([]*controlpb.PartitionPlan, 0, len(queries))}
	left, given := s.config.PlanLocations, map[topic.Partition]int{}
	plans := make([]segment.PartitionPlan, 0, readPart)
	for len(queries) > 0 {
		plans = plans[:0]
		err := s.turn(ctx, len(answer.Partitions) == 0, func(st *control.State) {
			for found := 0; len(queries) > 0 && len(plans) < readPart && found < locationPart; queries = queries[1:] {
				// A call that repeats a partition gets MaxPlanLocations for it in all, and then one each time.
				q := queries[0]
				plan := s.plan(st, who, q, max(min(left, control.MaxPlanLocations-given[q.Partition]), 1))
				given[q.Partition] += len(plan.Locations)
				plans = append(plans, plan)
				found += len(plan.Locations) + len(plan.Aborted)
				left -= len(plan.Locations)
			}
		})
		if err != nil {
			return nil, err
		}
		for _, plan := range plans {
			answer.Partitions = append(answer.Partitions, encodePlan(&o, plan))
		}
	}
	answer.Objects = s.objectsFor(who, o.list)
	return answer, nil
}

// plan returns at most limit locations of a partition, but at least one if there are records. The reader asks
// again for the rest.
func (s *service) plan(st *control.State, who access.Caller, q segment.PlanQuery, limit int) segment.PartitionPlan {
	if d := st.AllowPartition(who, access.CallPlan, q.Partition); !d.Allowed {
		s.countReadDenied(st, who, "Plan", q.Partition, d)
		return segment.PartitionPlan{Code: d.Code}
	}
	return st.PlanSome(q.Partition, q.Offset, q.MaxBytes, limit)
}

func encodePlan(o *objects, p segment.PartitionPlan) *controlpb.PartitionPlan {
	return &controlpb.PartitionPlan{
		Error: int32(p.Code), LogStart: int64(p.LogStart), HighWatermark: int64(p.HighWatermark),
		LastStable: int64(p.LastStable), Extents: o.extents(p.Locations), Aborted: encodeAborted(p.Aborted),
	}
}

// ListOffsets finds offsets by time or special timestamp.
func (s *service) ListOffsets(ctx context.Context, r *controlpb.ListOffsetsRequest) (*controlpb.ListOffsetsResponse, error) {
	who, err := s.authorizeRead(ctx, access.CallListOffsets, r.GetSession(), len(r.GetPartitions()), s.config.PlanPartitions)
	if err != nil {
		return nil, err
	}
	queries := make([]segment.OffsetQuery, len(r.GetPartitions()))
	for i, q := range r.GetPartitions() {
		p, err := partitionOf(q.GetPartition())
		if err != nil {
			return nil, err
		}
		queries[i] = segment.OffsetQuery{Partition: p, Timestamp: q.GetTimestamp(), ReadCommitted: q.GetReadCommitted(), From: topic.Offset(q.GetFrom())}
	}
	var o objects
	answer := &controlpb.ListOffsetsResponse{Partitions: make([]*controlpb.OffsetFound, 0, len(queries))}
	for part := range slices.Chunk(queries, readPart) {
		err := s.turn(ctx, len(answer.Partitions) == 0, func(st *control.State) {
			for _, q := range part {
				found := segment.OffsetFound{Offset: topic.NoOffset, Timestamp: -1}
				if d := st.AllowPartition(who, access.CallListOffsets, q.Partition); d.Allowed {
					found = st.FindOffset(q)
				} else {
					found.Code = d.Code
					s.countReadDenied(st, who, "ListOffsets", q.Partition, d)
				}
				answer.Partitions = append(answer.Partitions, encodeFound(&o, found))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	answer.Objects = s.objectsFor(who, o.list)
	return answer, nil
}

func encodeFound(o *objects, f segment.OffsetFound) *controlpb.OffsetFound {
	m := &controlpb.OffsetFound{Error: int32(f.Code), Offset: int64(f.Offset), Timestamp: f.Timestamp, Until: int64(f.Until)}
	if f.In != nil {
		m.Extent = &controlpb.Extent{}
		o.extent(m.Extent, f.In)
	}
	return m
}

// authorizeRead starts a read: it checks the number of partitions, that this node leads, and that the caller
// may make such calls.
func (s *service) authorizeRead(ctx context.Context, kind access.CallKind, session uint64, n, limit int) (who access.Caller, err error) {
	if n > limit {
		return who, fmt.Errorf("%w: %d partitions or topics in one call, at most %d are allowed", errInvalid, n, limit)
	}
	return s.authorizeCall(ctx, access.Call{Kind: kind}, session)
}

// authorizeCall checks that this node leads, and that the caller may make a call.
func (s *service) authorizeCall(ctx context.Context, call access.Call, session uint64) (who access.Caller, err error) {
	if _, err := s.leading(); err != nil {
		return who, err
	}
	if who, err = s.callerOf(ctx); err != nil {
		return who, err
	}
	if err := s.node.Confirm(ctx); err != nil {
		return who, err
	}
	s.node.Peek(func(st *control.State) {
		if who, err = inSession(st, who, session); err == nil {
			err = checkState(st, who, call)
		}
	})
	return who, err
}
