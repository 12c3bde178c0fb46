package server

import (
	"context"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Transactions reports which transactions the producers of older clients have open.
func (s *service) Transactions(ctx context.Context, r *controlpb.TransactionsRequest) (*controlpb.TransactionsResponse, error) {
	if _, err := s.authorizeRead(ctx, access.CallCommit, r.GetSession(), len(r.GetProducers()), s.config.PlanPartitions); err != nil {
		return nil, err
	}
	answer := &controlpb.TransactionsResponse{Numbers: make([]uint64, len(r.GetProducers())), Errors: make([]int32, len(r.GetProducers()))}
	s.node.Peek(func(st *control.State) {
		for i, p := range r.GetProducers() {
			if r.TransactionalId != nil {
				answer.Errors[i] = int32(st.CheckProducer(r.GetTransactionalId(), p.GetId()))
				continue
			}
			number, code := st.OpenTransaction(p.GetId(), int16(p.GetEpoch()))
			answer.Numbers[i], answer.Errors[i] = number, int32(code)
		}
	})
	return answer, nil
}
