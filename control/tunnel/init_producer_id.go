package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// initProducerID answers InitProducerId.
//
// Without a transactional id, the producer gets a new id with epoch 0, whatever id and
// epoch it had before (v3+), as in Kafka. An id without an epoch, or the reverse, is
// answered 42. The new id belongs to the agent group through which it was requested.
// Agents of a group that may not produce get none (31).
//
// With a transactional id, the producer gets the next epoch of the id's producer id. That aborts the open transaction of
// an earlier process, and fences the process. Unlike Kafka, this is complete when the answer is sent, so code 51 is never returned.
// Until all agents that read records know transactions, the answer is 14, and the log names the others.
//
// A network can deliver a request long after its client got an answer to another copy. A late copy of a starting process's request would
// fence the next process. So an agent sends such a request twice: the first answer contains the current producer id and epoch, and the
// second request has no effect if they have changed.
//
// Left out: two-phase commits (v6).
func (t *Tunnel) initProducerID(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.InitProducerIDRequest)
	resp := kmsg.NewPtrInitProducerIDResponse()
	resp.ProducerID, resp.ProducerEpoch = -1, -1
	if denied := t.authorizeProducer(c, text(req.TransactionalID)); denied != nil {
		resp.ErrorCode = denied.code
		return resp, nil
	}
	if (req.ProducerID == -1) != (req.ProducerEpoch == -1) || (req.TransactionalID != nil && *req.TransactionalID == "") {
		resp.ErrorCode = kafka.InvalidRequest
		return resp, nil
	}
	owner := c.who.Group
	if c.who.Open {
		owner = "" // no owner: an open cluster has no groups to protect
	}
	command := &controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Group: owner}}}
	checked := c.from.GetChecked() && req.TransactionalID != nil && req.ProducerID == -1
	if checked && c.from.GetReplaces() == nil {
		c.replaces = t.latestEpoch(*req.TransactionalID)
		return resp, nil
	}
	if req.TransactionalID != nil {
		command = &controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: &controlpb.InitTransactionsCommand{
			Id: *req.TransactionalID, Group: owner, TimeoutMs: req.TransactionTimeoutMillis, ProducerId: req.ProducerID, Epoch: int32(req.ProducerEpoch),
			Replaces: c.from.GetReplaces(),
		}}}
	}
	rs, err := t.propose(ctx, command)
	if err != nil {
		return nil, err
	}
	if checked && rs[0].Code == kafka.ConcurrentTransactions {
		c.replaces = t.latestEpoch(*req.TransactionalID)
		return resp, nil
	}
	fillProducer(resp, rs[0])
	resp.ErrorCode = fencedCode(resp.ErrorCode, req.Version, 4)
	if rs[0].Reason != "" { // the answer has no field for it
		t.rate.Warn("producer "+text(req.TransactionalID), "producer id refused", "transactional_id", text(req.TransactionalID), "client", c.from.GetClientId(), "reason", rs[0].Reason)
	}
	return resp, nil
}

// latestEpoch returns the current producer id and epoch of a transactional id. If this node is behind, the request that names them has no
// effect.
func (t *Tunnel) latestEpoch(id string) *controlpb.ProducerEpoch {
	latest := &controlpb.ProducerEpoch{ProducerId: -1, Epoch: -1}
	t.backend.Peek(func(s *control.State) {
		if x, known := s.Transaction(id); known {
			latest.ProducerId, latest.Epoch = x.Producer, int32(x.Epoch)
		}
	})
	return latest
}

// authorizeProducer checks access to producer ids with the current state.
func (t *Tunnel) authorizeProducer(c *call, transactional string) (f *fault) {
	about := acl.TheCluster
	if transactional != "" {
		about = onTransactional(transactional)
	}
	t.backend.Peek(func(s *control.State) {
		if f = t.checkACLs(s, c, about); f == nil {
			f = t.authorize(s, c, access.Call{Transactional: transactional}, kafka.ClusterAuthorizationFailed)
		}
	})
	if f != nil && transactional != "" {
		f.code = kafka.TransactionalIDAuthorizationFailed
	}
	return f
}

func fillProducer(resp *kmsg.InitProducerIDResponse, r control.Result) {
	if resp.ErrorCode = r.Code; r.Code == 0 {
		resp.ProducerID, resp.ProducerEpoch = r.ProducerID, r.ProducerEpoch
	}
}
