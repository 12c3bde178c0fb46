package tunnel

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// writeTxnMarkers answers WriteTxnMarkers.
//
// Aborts the open transaction of a producer in all its partitions, whichever the request names. kafka-transactions abort sends this
// request. A transaction that is not open is answered 48, an unknown partition 3. Only its own client can commit a transaction.
func (t *Tunnel) writeTxnMarkers(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.WriteTxnMarkersRequest)
	resp := kmsg.NewPtrWriteTxnMarkersResponse()
	var denied *fault
	t.backend.Peek(func(s *control.State) { denied = t.authorizeCluster(s, c) })
	for _, m := range req.Markers {
		code := kafka.InvalidRequest
		switch {
		case denied != nil:
			code = kafka.ClusterAuthorizationFailed
		case !m.Committed:
			var err error
			if code, err = t.abort(ctx, c, m); err != nil {
				return nil, err
			}
		}
		rm := kmsg.NewWriteTxnMarkersResponseMarker()
		rm.ProducerID = m.ProducerID
		for _, mt := range m.Topics {
			rt := kmsg.NewWriteTxnMarkersResponseMarkerTopic()
			rt.Topic = mt.Topic
			for _, p := range mt.Partitions {
				rp := kmsg.NewWriteTxnMarkersResponseMarkerTopicPartition()
				rp.Partition, rp.ErrorCode = p, code
				rt.Partitions = append(rt.Partitions, rp)
			}
			rm.Topics = append(rm.Topics, rt)
		}
		resp.Markers = append(resp.Markers, rm)
	}
	return resp, nil
}

// abort aborts the open transaction of a producer for an operator, unless a partition is mistyped.
func (t *Tunnel) abort(ctx context.Context, c *call, m kmsg.WriteTxnMarkersRequestMarker) (code int16, err error) {
	var x control.Transaction
	producer, epoch, known, mistyped := m.ProducerID, m.ProducerEpoch, false, false
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		for _, mt := range m.Topics {
			tp := t.visibleTopic(s, c, mt.Topic)
			mistyped = mistyped || slices.ContainsFunc(mt.Partitions, func(index int32) bool { return !hasPartition(tp, index) })
			visited(1 + len(mt.Partitions))
		}
		x, known = s.TransactionOf(producer)
	})
	switch {
	case err != nil:
		return 0, err
	case mistyped:
		return kafka.UnknownTopicOrPartition, nil
	case !known:
		return kafka.InvalidProducerIDMapping, nil
	case x.Epoch != epoch:
		return kafka.InvalidProducerEpoch, nil
	case x.State != control.TransactionOngoing:
		return kafka.InvalidTxnState, nil
	}
	rs, err := t.proposeAs(ctx, c, &controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: &controlpb.EndTransactionCommand{
		Id: x.ID, ProducerId: producer, Epoch: int32(epoch), Number: x.Number, Expired: true,
	}}})
	if err != nil {
		return 0, err
	}
	t.log.Warn("transaction aborted for an operator", "transactional_id", x.ID, "agent_group", x.Group, "producer", producer)
	return rs[0].Code, nil
}
