package server

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
)

// standbyService serves controlpb.StandbyService.
type standbyService struct {
	controlpb.UnimplementedStandbyServiceServer
	*service
}

// ChangePair creates, changes or removes the pair. It checks first, so that a node of version 0.6 never finds the command in the log.
func (s *standbyService) ChangePair(ctx context.Context, r *controlpb.ChangePairRequest) (*controlpb.ChangePairResponse, error) {
	who, err := s.authorizeCall(ctx, access.Call{Kind: access.CallChange}, 0)
	if err != nil {
		return nil, err
	}
	t, err := s.leading()
	if err != nil {
		return nil, err
	}
	s.refreshStandby(ctx)
	var why base.Status
	var change *controlpb.PairCommand
	err = s.node.View(ctx, func(st *control.State) {
		if r.GetPut() != nil {
			change, why = &controlpb.PairCommand{Change: &controlpb.PairCommand_Put{Put: r.GetPut()}}, s.checkPair(st, r.GetPut())
		} else if st.Pair() != nil {
			change, why = &controlpb.PairCommand{Change: &controlpb.PairCommand_Remove{Remove: true}}, checkUnpair(st.Pair(), t.standby.of(st.Pair()), r.GetForce())
		}
	})
	if err != nil {
		return nil, err
	}
	if change == nil || why.Code != 0 || r.GetDryRun() {
		return &controlpb.ChangePairResponse{Error: int32(why.Code), Reason: why.Reason}, nil
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{By: s.author(who), Op: &controlpb.Command_Pair{Pair: change}})
	if err != nil {
		return nil, fmt.Errorf("change the standby: %w", err)
	}
	return &controlpb.ChangePairResponse{Error: int32(results[0].Code), Reason: results[0].Reason}, nil
}

// checkPair adds the checks that need this node's settings to those of the state.
func (s *service) checkPair(st *control.State, in *controlpb.Pair) base.Status {
	switch {
	case s.seal == nil:
		return base.Refuse(kafka.PolicyViolation, "the journal lacks the cluster's keys, so no agent would trust the standby: start the control nodes with --secrets-key")
	case !s.config.Raft.JournalSync && st.Pair() == nil:
		return base.Refuse(kafka.PolicyViolation, "a standby needs every answer in the journal: start the control nodes without --journal async")
	}
	return st.CheckPair(in)
}

// checkUnpair keeps the pair while it may be the only way to late records.
func checkUnpair(p *controlpb.Pair, seen standbyReading, force bool) base.Status {
	if force || p.GetFailover() == nil || (seen.report != nil && !seen.report.LateKept) {
		return base.Status{}
	}
	return base.Refuse(kafka.PolicyViolation, "%s may have records that the failover has lost: get them with isthmus recover, or give them up with --force",
		place.Name(p.GetStandby().GetBucket()))
}

// StandbyPosition says whether the standby has what the caller has just taken away.
func (s *standbyService) StandbyPosition(ctx context.Context, r *controlpb.StandbyPositionRequest) (*controlpb.StandbyPositionResponse, error) {
	who, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	t, err := s.leading()
	if err != nil {
		return nil, err
	}
	// A second more covers the way of this request, and a new leader's clock.
	since := s.node.Now() - max(r.GetWithinMs(), 0) - 1000
	s.refreshStandby(ctx)
	answer := &controlpb.StandbyPositionResponse{Incarnation: s.node.Identity().Incarnation}
	var p *controlpb.Pair
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		if p = st.Pair(); p == nil {
			return
		}
		seen, lastEvent := t.standby.of(p), uint64(0)
		if answer.Copied = seen.copied(p); answer.GetCopied() > 0 {
			lastEvent = seen.report.Audit
		}
		if answer.Bucket = "the second region"; rights.SeesAll() {
			answer.Bucket = place.Name(p.GetStandby().GetBucket())
		}
		if st.TookAway(who.Name(), lastEvent, since, visited) {
			answer.Needed = s.node.Applied()
		}
	})
	if err != nil || answer.GetNeeded() == 0 || p.GetCopied() {
		return answer, err
	}
	// Before the first whole copy there is no failover. So nothing waits for a region that is still lost.
	if err := s.node.Journaled(ctx); err != nil {
		return nil, err
	}
	_, announced, err := report.FirstCopy(s.node.Identity().Cluster, p.GetSince()).Find(ctx, s.store)
	if err == nil && !announced && answer.GetCopied() == 0 {
		answer.Needed = 0
	}
	return answer, err
}

// tellOfPair lets a command know that it must ask for StandbyPosition after its changes.
func (s *service) tellOfPair(ctx context.Context, who access.Caller) {
	if who.Group != "" || !s.paired.Load() {
		return
	}
	if err := grpc.SetTrailer(ctx, metadata.Pairs(controlpb.PairedTrailer, "yes")); err != nil {
		s.log.Debug("cannot send trailer", "error", err)
	}
}
