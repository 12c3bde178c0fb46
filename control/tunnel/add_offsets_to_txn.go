package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// addOffsetsToTxn answers AddOffsetsToTxn.
//
// Declares that the transaction of an older client will commit offsets of a consumer group, and begins the transaction.
func (t *Tunnel) addOffsetsToTxn(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.AddOffsetsToTxnRequest)
	resp := kmsg.NewPtrAddOffsetsToTxnResponse()
	resp.ErrorCode = t.authorizeTransactional(c, req.TransactionalID)
	if resp.ErrorCode == 0 {
		resp.ErrorCode = checkGroupName(req.Group, false)
	}
	if resp.ErrorCode == 0 {
		resp.ErrorCode = t.authorizeGroup(c, req.Group)
	}
	if resp.ErrorCode != 0 {
		return resp, nil
	}
	rs, err := t.propose(ctx, &controlpb.Command{Op: &controlpb.Command_JoinTransaction{
		JoinTransaction: &controlpb.JoinTransactionCommand{Id: req.TransactionalID, ProducerId: req.ProducerID, Epoch: int32(req.ProducerEpoch)},
	}})
	if err != nil {
		return nil, err
	}
	resp.ErrorCode = fencedCode(rs[0].Code, req.Version, 2)
	return resp, nil
}
