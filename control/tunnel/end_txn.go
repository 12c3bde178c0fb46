package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// endTxn answers EndTxn.
//
// Commits or aborts a transaction. Any process that knows the producer id and epoch can do that, through any agent, as Apache Flink does
// after a restart. A client that got no answer may retry. Newer clients (version 5) get the epoch of the next transaction.
func (t *Tunnel) endTxn(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.EndTxnRequest)
	resp := kmsg.NewPtrEndTxnResponse()
	resp.ProducerID, resp.ProducerEpoch = -1, -1
	if resp.ErrorCode = t.authorizeTransactional(c, req.TransactionalID); resp.ErrorCode != 0 {
		return resp, nil
	}
	end := &controlpb.EndTransactionCommand{
		Id: req.TransactionalID, ProducerId: req.ProducerID, Epoch: int32(req.ProducerEpoch), Commit: req.Commit, Renew: req.Version >= 5,
	}
	if !end.GetRenew() {
		// Older clients use the epoch for the next transaction too, which this request must not end if it is late.
		err := t.backend.View(ctx, func(s *control.State) {
			open, _ := s.OpenTransaction(req.ProducerID, req.ProducerEpoch)
			end.Number = max(open, 1) // none has number 1
		})
		if err != nil {
			return nil, err
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	rs, err := t.propose(ctx, &controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: end}})
	if err != nil {
		return nil, err
	}
	if resp.ErrorCode = fencedCode(rs[0].Code, req.Version, 2); resp.ErrorCode == 0 {
		resp.ProducerID, resp.ProducerEpoch = rs[0].ProducerID, rs[0].ProducerEpoch
	}
	return resp, nil
}
