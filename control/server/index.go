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
	plans, reaches := make([]segment.PartitionPlan, 0, readPart), make([]control.Reach, 0, readPart)
	for len(queries) > 0 {
		plans, reaches = plans[:0], reaches[:0]
		err := s.turn(ctx, len(answer.Partitions) == 0, func(st *control.State) {
			for found := 0; len(queries) > 0 && len(plans) < readPart && found < locationPart; queries = queries[1:] {
				// A call that repeats a partition gets MaxPlanLocations for it in all, and then one each time.
				q := queries[0]
				plan, reach := s.plan(st, who, q, r.GetOwnMirrors(), max(min(left, control.MaxPlanLocations-given[q.Partition]), 1))
				given[q.Partition] += len(plan.Locations)
				plans, reaches = append(plans, plan), append(reaches, reach)
				found += len(plan.Locations) + len(plan.Aborted)
				left -= len(plan.Locations)
			}
		})
		if err != nil {
			return nil, err
		}
		for i, plan := range plans {
			answer.Partitions = append(answer.Partitions, encodePlan(&o, plan, reaches[i]))
		}
	}
	answer.Objects = s.objectsFor(who, o.list)
	return answer, nil
}

// plan returns at most limit locations of a partition, but at least one if there are records. The reader asks
// again for the rest.
func (s *service) plan(st *control.State, who access.Caller, q segment.PlanQuery, ownMirror bool, limit int) (segment.PartitionPlan, control.Reach) {
	var reach control.Reach
	if ownMirror {
		reach = st.ReachOfCopier(who, q.Partition)
	} else {
		reach = st.ReachOf(who, access.CallPlan, q.Partition)
	}
	if !reach.Allowed {
		s.countReadDenied(st, who, "Plan", q.Partition, reach.Decision)
		return segment.PartitionPlan{Code: reach.Code}, reach
	}
	plan := reach.Plan(st.PlanSome(q.Partition, q.Offset, q.MaxBytes, limit))
	if who.Group != "" { // people ask at the end for a consumer's lag
		plan = st.RefuseAtStop(q, plan)
	}
	return plan, reach
}

func encodePlan(o *objects, p segment.PartitionPlan, reach control.Reach) *controlpb.PartitionPlan {
	return &controlpb.PartitionPlan{
		Error: int32(p.Code), LogStart: int64(p.LogStart), HighWatermark: int64(p.HighWatermark),
		LastStable: int64(p.LastStable), Extents: o.extents(p.Locations, reach), Aborted: encodeAborted(p.Aborted), Stopped: p.Stopped,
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
		found, reaches := make([]segment.OffsetFound, len(part)), make([]control.Reach, len(part))
		err := s.turn(ctx, len(answer.Partitions) == 0, func(st *control.State) {
			for i, q := range part {
				found[i], reaches[i] = s.findOffset(st, who, q)
			}
		})
		if err != nil {
			return nil, err
		}
		for i := range part {
			answer.Partitions = append(answer.Partitions, encodeFound(&o, found[i], reaches[i]))
		}
	}
	answer.Objects = s.objectsFor(who, o.list)
	return answer, nil
}

// findOffset answers whoever may see a topic. An agent gets the location of the record only if it may read it.
func (s *service) findOffset(st *control.State, who access.Caller, q segment.OffsetQuery) (segment.OffsetFound, control.Reach) {
	d := st.AllowPartition(who, access.CallListOffsets, q.Partition)
	if !d.Allowed {
		s.countReadDenied(st, who, "ListOffsets", q.Partition, d)
		return segment.OffsetFound{Code: d.Code, Offset: topic.NoOffset, Timestamp: -1}, control.Reach{}
	}
	found := st.FindOffset(q)
	if found.In == nil || who.Group == "" {
		return found, control.Reach{}
	}
	reach := st.ReachOf(who, access.CallPlan, q.Partition)
	return reach.Found(found), reach
}

func encodeFound(o *objects, f segment.OffsetFound, reach control.Reach) *controlpb.OffsetFound {
	m := &controlpb.OffsetFound{Error: int32(f.Code), Offset: int64(f.Offset), Timestamp: f.Timestamp, Until: int64(f.Until)}
	if f.In != nil {
		m.Extent = &controlpb.Extent{}
		o.extent(m.Extent, f.In, reach)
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
		if who, err = s.inSession(st, who, session); err == nil {
			err = checkState(st, who, call)
		}
	})
	return who, err
}
