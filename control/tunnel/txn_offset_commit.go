package tunnel

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/grouplog"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// txnOffsetCommit answers TxnOffsetCommit.
//
// Keeps offsets of a consumer group until the transaction ends. From version 3, the request names the member
// and its generation or epoch, so that a consumer that has lost its partitions can't commit. Newer clients (version 5) begin
// the transaction with it.
//
// Left out: topic ids (v6).
func (t *Tunnel) txnOffsetCommit(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.TxnOffsetCommitRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	code := t.authorizeTransactional(c, req.TransactionalID)
	if code == 0 {
		code = checkGroupName(req.Group, false)
	}
	if code == 0 {
		code = t.authorizeGroup(c, req.Group)
	}
	if code != 0 {
		return answerTxnCommit(req, func(int, int) int16 { return code }), nil
	}
	codes, valid := make(commitCodes, len(req.Topics)), offsetsToCommit{}
	join := &controlpb.JoinTransactionCommand{Id: req.TransactionalID, ProducerId: req.ProducerID, Epoch: int32(req.ProducerEpoch), Begun: req.Version < 5}
	notFound := kafka.IllegalGeneration
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		if hasGroup(s, req.Group) {
			notFound = kafka.UnknownMemberID
		}
		for i, rt := range req.Topics {
			visited(1)
			codes[i] = make([]int16, len(rt.Partitions))
			if f := t.checkACLs(s, c, acl.OnTopic(rt.Topic)); f != nil {
				codes[i] = repeat(f.code, len(rt.Partitions))
				continue
			}
			tp, known := s.TopicByName(rt.Topic)
			known = known && t.mayDescribe(s, c, tp)
			for j, rp := range rt.Partitions {
				visited(1)
				o := kmsg.OffsetCommitRequestTopicPartition{Partition: rp.Partition, Offset: rp.Offset, Metadata: rp.Metadata, LeaderEpoch: rp.LeaderEpoch}
				if codes[i][j] = t.checkCommitted(tp, known, o); codes[i][j] != 0 {
					continue
				}
				if t.authorize(s, c, access.Call{Group: req.Group, Topic: tp.Name, Share: tp.Share}, kafka.TopicAuthorizationFailed) != nil {
					codes[i][j] = kafka.TopicAuthorizationFailed
					continue
				}
				valid.add(i, j, &controlpb.GroupOffset{
					Group: req.Group, TopicId: tp.ID[:], Partition: rp.Partition, Offset: rp.Offset, LeaderEpoch: rp.LeaderEpoch, Metadata: text(rp.Metadata),
					AgentGroup: c.who.Group,
				})
			}
		}
	})
	if err != nil {
		return nil, err
	}
	if join.Offsets = valid.offsets; len(join.Offsets) == 0 {
		return answerTxnCommit(req, codes.at), nil
	}
	results, err := tm.hold(ctx, coordinator.Identity{Group: req.Group, Member: req.MemberID, Instance: text(req.InstanceID), Generation: req.Generation}, notFound, join)
	if err != nil {
		return nil, err
	}
	for i, code := range results {
		if code == kafka.InvalidTxnState && req.Version >= 4 {
			results[i] = kerr.TransactionAbortable.Code // for older clients the error is fatal
		}
	}
	valid.answer(codes, results)
	return answerTxnCommit(req, codes.at), nil
}

// hold checks whether the sender may commit for its consumer group, and queues the offsets at the same time. It returns a
// code for each offset. notFound is the code for a member of a group without members.
func (tm *term) hold(ctx context.Context, who coordinator.Identity, notFound int16, join *controlpb.JoinTransactionCommand) ([]int16, error) {
	done, err := tm.t.awaitQueue(ctx, join.GetOffsets())
	if err != nil {
		return nil, err
	}
	ch := make(chan jobResult, 1)
	var refused int16
	err = tm.change(ctx, func(l *grouplog.Log, now int64) {
		if l.Bytes() >= tm.t.cfg.QueueBytes {
			refused = kafka.CoordinatorNotAvailable
			return
		}
		if who.Generation >= 0 || who.Member != "" || who.Instance != "" { // older clients don't identify their consumer
			l.With(now, func(m *coordinator.Machine) { refused = m.CheckOffsets(now, who, notFound, join.GetOffsets()) })
			switch refused {
			case kafka.RebalanceInProgress: // it is still a member of the generation
				refused = 0
			case kafka.StaleMemberEpoch: // producers don't know that code
				refused = kafka.IllegalGeneration
			}
		}
		if refused == 0 {
			l.Enqueue([]*controlpb.Command{{Op: &controlpb.Command_JoinTransaction{JoinTransaction: join}}}, func(rs []control.Result, err error) { done(); ch <- jobResult{rs, err} })
		}
	})
	if err != nil || refused != 0 {
		done()
		return repeat(refused, len(join.GetOffsets())), err
	}
	results, err := await(ctx, ch)
	if err != nil {
		return nil, err
	}
	r := results[0]
	if r.Reason != "" {
		tm.t.rate.Warn("commit "+who.Group, "offsets of a transaction refused", "group", who.Group, "transactional_id", join.GetId(), "reason", r.Reason)
	}
	switch {
	case r.Code != 0:
		return repeat(fencedCode(r.Code, 0, 1), len(join.GetOffsets())), nil
	case len(r.Codes) != len(join.GetOffsets()):
		return nil, errors.New("commit offsets in a transaction: the state did not answer each of them")
	}
	return r.Codes, nil
}

func answerTxnCommit(req *kmsg.TxnOffsetCommitRequest, code func(topic, partition int) int16) *kmsg.TxnOffsetCommitResponse {
	resp := kmsg.NewPtrTxnOffsetCommitResponse()
	for i, rt := range req.Topics {
		at := kmsg.NewTxnOffsetCommitResponseTopic()
		at.Topic = rt.Topic
		for j, rp := range rt.Partitions {
			ap := kmsg.NewTxnOffsetCommitResponseTopicPartition()
			ap.Partition, ap.ErrorCode = rp.Partition, code(i, j)
			at.Partitions = append(at.Partitions, ap)
		}
		resp.Topics = append(resp.Topics, at)
	}
	return resp
}
