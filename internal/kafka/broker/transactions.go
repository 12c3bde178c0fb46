package broker

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// The requests of transactional producers, and those about transactions, are tunnelled by every agent. If the control plane doesn't
// answer, clients get COORDINATOR_NOT_AVAILABLE (15) and ask again. An agent never resends the requests of older clients by itself; see
// controlpb.OnceIn.

// AddPartitionsToTxn, key 24, versions 0 to 3. Versions 4 and 5 are for brokers.
func (b *broker) addPartitionsToTxn() wire.API {
	return b.tunnelled(kmsg.AddPartitionsToTxn, 0, 3, kafka.CoordinatorNotAvailable, func(r kmsg.Request, f fault) kmsg.Response {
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

// AddOffsetsToTxn, key 25, versions 0 to 4.
func (b *broker) addOffsetsToTxn() wire.API {
	return b.tunnelled(kmsg.AddOffsetsToTxn, 0, 4, kafka.CoordinatorNotAvailable, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrAddOffsetsToTxnResponse()
		resp.ErrorCode = f.code
		return resp
	})
}

// EndTxn, key 26, versions 0 to 5.
func (b *broker) endTxn() wire.API {
	return b.tunnelled(kmsg.EndTxn, 0, 5, kafka.CoordinatorNotAvailable, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrEndTxnResponse()
		resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = f.code, -1, -1
		return resp
	})
}

// WriteTxnMarkers, key 27, versions 0 and 1: only to abort a transaction.
func (b *broker) writeTxnMarkers() wire.API {
	return b.tunnelled(kmsg.WriteTxnMarkers, 0, 1, kafka.CoordinatorNotAvailable, func(r kmsg.Request, f fault) kmsg.Response {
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

// TxnOffsetCommit, key 28, versions 0 to 5. Version 6 (topic ids) is not supported.
func (b *broker) txnOffsetCommit() wire.API {
	return b.tunnelled(kmsg.TxnOffsetCommit, 0, 5, kafka.CoordinatorNotAvailable, func(r kmsg.Request, f fault) kmsg.Response {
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

// DescribeProducers, key 61, version 0.
func (b *broker) describeProducers() wire.API {
	return b.tunnelled(kmsg.DescribeProducers, 0, 0, kafka.LeaderNotAvailable, func(r kmsg.Request, f fault) kmsg.Response {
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

// DescribeTransactions, key 65, version 0.
func (b *broker) describeTransactions() wire.API {
	return b.tunnelled(kmsg.DescribeTransactions, 0, 0, kafka.CoordinatorNotAvailable, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeTransactionsResponse()
		for _, id := range r.(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
			x := kmsg.NewDescribeTransactionsResponseTransactionState()
			x.TransactionalID, x.ErrorCode, x.ProducerID, x.ProducerEpoch, x.StartTimestamp = id, f.code, -1, -1, -1
			resp.TransactionStates = append(resp.TransactionStates, x)
		}
		return resp
	})
}

// ListTransactions, key 66, versions 0 to 2. Tools ask every broker and print all that they get, so an agent lists only the
// transactions that it coordinates.
func (b *broker) listTransactions() wire.API {
	return b.api(kmsg.ListTransactions, 0, 2, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, kafka.CoordinatorNotAvailable, func(_ kmsg.Request, f fault) kmsg.Response {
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
