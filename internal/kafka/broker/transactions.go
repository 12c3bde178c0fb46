package broker

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// The requests of transactional producers, and those about transactions, are tunnelled by every agent. If the control plane doesn't
// answer, clients get COORDINATOR_NOT_AVAILABLE (15) and ask again. An agent never resends the requests of older clients by itself; see
// controlpb.OnceIn.

// addPartitionsToTxn serves AddPartitionsToTxn. Versions 4 and 5 are for brokers.
func (b *broker) addPartitionsToTxn() wire.API {
	return b.tunnelled(kmsg.AddPartitionsToTxn, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrAddPartitionsToTxnResponse()
		for _, t := range r.(*kmsg.AddPartitionsToTxnRequest).Topics {
			rt := kmsg.NewAddPartitionsToTxnResponseTopic()
			rt.Topic = t.Topic
			for _, p := range t.Partitions {
				rp := kmsg.NewAddPartitionsToTxnResponseTopicPartition()
				rp.Partition, rp.ErrorCode = p, f.code
				rt.Partitions = append(rt.Partitions, rp)
			}
			resp.Topics = append(resp.Topics, rt)
		}
		return resp
	})
}

// addOffsetsToTxn serves AddOffsetsToTxn.
func (b *broker) addOffsetsToTxn() wire.API {
	return b.tunnelled(kmsg.AddOffsetsToTxn, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrAddOffsetsToTxnResponse()
		resp.ErrorCode = f.code
		return resp
	})
}

// endTxn serves EndTxn.
func (b *broker) endTxn() wire.API {
	return b.tunnelled(kmsg.EndTxn, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrEndTxnResponse()
		resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = f.code, -1, -1
		return resp
	})
}

// writeTxnMarkers serves WriteTxnMarkers, only to abort a transaction.
func (b *broker) writeTxnMarkers() wire.API {
	return b.tunnelled(kmsg.WriteTxnMarkers, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrWriteTxnMarkersResponse()
		for _, m := range r.(*kmsg.WriteTxnMarkersRequest).Markers {
			rm := kmsg.NewWriteTxnMarkersResponseMarker()
			rm.ProducerID = m.ProducerID
			for _, t := range m.Topics {
				rt := kmsg.NewWriteTxnMarkersResponseMarkerTopic()
				rt.Topic = t.Topic
				for _, p := range t.Partitions {
					rp := kmsg.NewWriteTxnMarkersResponseMarkerTopicPartition()
					rp.Partition, rp.ErrorCode = p, f.code
					rt.Partitions = append(rt.Partitions, rp)
				}
				rm.Topics = append(rm.Topics, rt)
			}
			resp.Markers = append(resp.Markers, rm)
		}
		return resp
	})
}

// txnOffsetCommit serves TxnOffsetCommit. Version 6 (topic ids) is not supported.
func (b *broker) txnOffsetCommit() wire.API {
	return b.tunnelled(kmsg.TxnOffsetCommit, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrTxnOffsetCommitResponse()
		for _, t := range r.(*kmsg.TxnOffsetCommitRequest).Topics {
			rt := kmsg.NewTxnOffsetCommitResponseTopic()
			rt.Topic = t.Topic
			for _, p := range t.Partitions {
				rp := kmsg.NewTxnOffsetCommitResponseTopicPartition()
				rp.Partition, rp.ErrorCode = p.Partition, f.code
				rt.Partitions = append(rt.Partitions, rp)
			}
			resp.Topics = append(resp.Topics, rt)
		}
		return resp
	})
}

// describeProducers serves DescribeProducers.
func (b *broker) describeProducers() wire.API {
	return b.tunnelled(kmsg.DescribeProducers, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeProducersResponse()
		for _, t := range r.(*kmsg.DescribeProducersRequest).Topics {
			rt := kmsg.NewDescribeProducersResponseTopic()
			rt.Topic = t.Topic
			for _, p := range t.Partitions {
				rp := kmsg.NewDescribeProducersResponseTopicPartition()
				rp.Partition, rp.ErrorCode, rp.ErrorMessage = p, f.code, f.text
				rt.Partitions = append(rt.Partitions, rp)
			}
			resp.Topics = append(resp.Topics, rt)
		}
		return resp
	})
}

// describeTransactions serves DescribeTransactions.
func (b *broker) describeTransactions() wire.API {
	return b.tunnelled(kmsg.DescribeTransactions, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeTransactionsResponse()
		for _, id := range r.(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
			x := kmsg.NewDescribeTransactionsResponseTransactionState()
			x.TransactionalID, x.ErrorCode, x.ProducerID, x.ProducerEpoch, x.StartTimestamp = id, f.code, -1, -1, -1
			resp.TransactionStates = append(resp.TransactionStates, x)
		}
		return resp
	})
}

// listTransactions serves ListTransactions. Tools ask every broker and print all that they get, so an agent lists only the
// transactions that it coordinates.
func (b *broker) listTransactions() wire.API {
	return b.api(kmsg.ListTransactions, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, func(_ kmsg.Request, f fault) kmsg.Response {
			resp := kmsg.NewPtrListTransactionsResponse()
			resp.ErrorCode = f.code
			return resp
		}).(*kmsg.ListTransactionsResponse)
		elsewhere := b.listedElsewhere(r, RoleProduce)
		resp.TransactionStates = slices.DeleteFunc(resp.TransactionStates, func(x kmsg.ListTransactionsResponseTransactionState) bool {
			return elsewhere(x.TransactionalID)
		})
		return resp, nil
	})
}
