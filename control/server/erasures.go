package server

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// erasuresService serves controlpb.ErasuresService.
type erasuresService struct {
	controlpb.UnimplementedErasuresServiceServer
	*service
}

// StartErasure starts an erasure. It checks the request before it enters the log, because it may be large.
func (s *erasuresService) StartErasure(ctx context.Context, r *controlpb.StartErasureRequest) (*controlpb.StartErasureResponse, error) {
	who, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	var why base.Status
	var number uint64
	allowed := rights.Admin || len(rights.Own) > 0
	s.node.Peek(func(st *control.State) {
		allowed = allowed && !slices.ContainsFunc(r.GetTopics(), func(t *controlpb.ErasedTopic) bool { return !rights.Decides(st.ShareOfTopic(t.GetTopicId())) })
		if allowed {
			number, why = st.StartedErasure(r), st.CheckErasure(r)
		}
	})
	switch now := s.clock(); {
	case !allowed: // the same for a topic that doesn't exist
		return nil, errNoRight(rights, "admin, or own for the share of each topic")
	case number != 0:
		return &controlpb.StartErasureResponse{Number: number}, nil
	case why.Code != 0:
		return &controlpb.StartErasureResponse{Error: int32(why.Code), Reason: why.Reason}, nil
	case !rights.Admin && !s.changesOf(rights, now).AllowN(now, min(len(r.GetTopics()), changesOfOwner)): // each topic is kept in the audit
		return nil, errChangesTooOften(rights)
	}
	for _, t := range r.GetTopics() {
		t.Name, t.Share = "", ""
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{By: s.author(who), Op: &controlpb.Command_Erasure{Erasure: &controlpb.ErasureCommand{Start: r}}})
	if err != nil {
		return nil, fmt.Errorf("start an erasure: %w", err)
	}
	return &controlpb.StartErasureResponse{Error: int32(results[0].Code), Reason: results[0].Reason, Number: results[0].Number}, nil
}

// receiptsPage is how many erasures one answer lists.
const receiptsPage = 100

// ListErasures gives receipts.
func (s *erasuresService) ListErasures(ctx context.Context, r *controlpb.ListErasuresRequest) (*controlpb.ListErasuresResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	answer := &controlpb.ListErasuresResponse{}
	err = s.turn(ctx, true, func(st *control.State) {
		receipts := st.Receipts(rights, s.node.Now())
		if t := s.term.Load(); t != nil {
			receipts.LateKept = t.standby.of(st.Pair()).mayKeepLate()
		}
		if r.GetNumber() == 0 {
			answer.Receipts, answer.More = receipts.List(r.GetBefore(), receiptsPage)
		} else if one := receipts.Of(r.GetNumber()); one != nil {
			answer.Receipts = append(answer.Receipts, one)
		}
	})
	return answer, err
}
