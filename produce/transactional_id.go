package produce

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// ProducerChecker is a Transactions that knows which transactional id a producer belongs to. ACLs need it.
type ProducerChecker interface {
	// CheckProducer returns 0 if producer is the current producer id of the transactional id, and otherwise a Kafka error code.
	CheckProducer(ctx context.Context, transactionalID string, producer int64) (code int16, err error)
}

// checkedProducer caches a connection's last verified pair of transactional id and producer id. Its zero value is the key in wire.Conn.
type checkedProducer struct {
	id       string
	producer int64
}

// checkTransactionalID refuses a request with a transactional batch, unless the ACLs let the client use the transactional id. Batches name
// only their producer id, which must belong to that transactional id. Otherwise a client could write into another client's transaction.
func (h *Handler) checkTransactionalID(ctx context.Context, conn *wire.Conn, client *aclgate.Client, req *kmsg.ProduceRequest) *refusal {
	var id string
	if req.TransactionID != nil {
		id = *req.TransactionID
	}
	var checked *checkedProducer
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			b := record.Batch(req.Topics[i].Partitions[j].Records)
			switch {
			case len(b) < record.HeaderSize || !b.IsTransactional():
			case checked == nil:
				if denied := client.Check(acl.Write, acl.Resource{Type: acl.TransactionalID, Name: id}); denied != nil || h.runner.deps.ACLs.Mode() != acl.On {
					return deniedBy(denied)
				}
				checked = &checkedProducer{id, b.ProducerID()}
			case b.ProducerID() != checked.producer:
				return refuse(kafka.InvalidProducerIDMapping, "the transactional batches of a request must have the same producer id")
			}
		}
	}
	if checked == nil {
		return nil
	}
	return h.checkProducer(ctx, conn, *checked)
}

// checkProducer checks that a producer id belongs to a transactional id. It asks the control plane only once for each connection, because a
// producer id never moves to another transactional id.
func (h *Handler) checkProducer(ctx context.Context, conn *wire.Conn, p checkedProducer) *refusal {
	if conn != nil && conn.Value(checkedProducer{}) == p {
		return nil
	}
	checker, ok := h.runner.deps.Transactions.(ProducerChecker)
	if !ok {
		return refuse(kafka.InvalidTxnState, "this agent has no access to transactions")
	}
	code, err := checker.CheckProducer(ctx, p.id, p.producer)
	switch {
	case err != nil:
		return refuse(kafka.NotEnoughReplicas, "look up the transactional id: %v", err)
	case code != 0:
		return refuse(code, "producer id %d doesn't belong to the transactional id %.100q", p.producer, p.id)
	case conn != nil:
		conn.SetValue(checkedProducer{}, p)
	}
	return nil
}
