package fetch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// shareCallTimeout is long enough for the control plane to fail over.
const shareCallTimeout = 10 * time.Second

// call sends the control plane the acknowledgements and what the session owes it, and acquires up to so many records and bytes.
func (s *shareFetch) call(records int32, bytes int64) { s.callAll(records > 0, records, bytes) }

// look is call without records, but learns where each queue continues.
func (s *shareFetch) look() { s.callAll(true, 0, 0) }

func (s *shareFetch) callAll(acquire bool, records int32, bytes int64) {
	x, closes := s.session, s.epoch == epochFinal
	var failed error
	for chunk := range slices.Chunk(s.parts, queuepb.MaxPartitions) {
		c := &queuepb.Call{Group: s.group, Member: s.member, Session: x.id, MaxRecords: records, MaxBytes: bytes, Exact: s.exact, Close: closes}
		c.Abandoned = s.abandoned
		var asked []*sharePart
		for _, p := range chunk {
			owed, wants := x.owed[p.Partition], acquire && p.wanted && p.code == 0
			if !wants && owed == nil && p.rest == nil && len(p.acknowledgements) == 0 && !closes {
				continue
			}
			asked, c.Partitions = append(asked, p), append(c.Partitions, &queuepb.Partition{
				TopicId: p.Topic[:], Index: p.Index, Acquire: wants, Acknowledgements: p.acknowledgements, RestOfBatch: p.rest,
				Empty: owed.GetEmpty(), Undelivered: owed.GetUndelivered(), Start: optionalStart(owed),
			})
		}
		if len(asked) == 0 || s.code != 0 {
			continue
		}
		x.calls++
		c.Number = x.calls
		var answer *queuepb.Answer
		if failed == nil {
			answer, failed = s.send(c)
		}
		if failed != nil {
			s.unanswered(c, asked, failed)
			continue
		}
		got, size := s.answered(asked, answer)
		if records, bytes = records-got, bytes-size; got > 0 && (records <= 0 || bytes <= 0) {
			acquire = false
		}
	}
}

func optionalStart(owed *queuepb.Partition) *int64 {
	if owed == nil {
		return nil
	}
	return owed.Start
}

// send doesn't end with the client's connection: a member may acknowledge and leave at once.
func (s *shareFetch) send(c *queuepb.Call) (*queuepb.Answer, error) {
	ctx, timeout := s.h.ctx, shareCallTimeout
	if s.abandoned { // perhaps because the agent stops
		ctx, timeout = context.WithoutCancel(ctx), s.h.cfg.PlanTimeout
	}
	ctx, cancel := s.h.sched.Timeout(ctx, timeout)
	defer cancel()
	answer, err := s.h.deps.Queues.CallQueues(ctx, s.from, c)
	switch {
	case errors.Is(err, topic.ErrDenied):
		return &queuepb.Answer{Code: int32(kafka.GroupAuthorizationFailed), Reason: "the control plane does not allow this agent to send the request"}, nil
	case err == nil && answer.GetCode() == 0 && len(answer.GetPartitions()) != len(c.GetPartitions()):
		return nil, fmt.Errorf("the control plane answered for %d of %d partitions", len(answer.GetPartitions()), len(c.GetPartitions()))
	}
	return answer, err
}

// answered applies an answer, and returns the records and bytes that it has acquired.
func (s *shareFetch) answered(asked []*sharePart, answer *queuepb.Answer) (records int32, bytes int64) {
	code := int16(answer.GetCode())
	if code != 0 && code != kafka.GroupIDNotFound {
		s.code, s.reason = code, answer.GetReason()
		return 0, 0
	}
	s.lockMs, s.committed = answer.GetLockMs(), answer.GetReadCommitted()
	s.session.lock = max(s.session.lock, time.Duration(s.lockMs)*time.Millisecond)
	for i, p := range asked {
		a := &queuepb.PartitionAnswer{Code: int32(kafka.UnknownTopicOrPartition), Reason: answer.GetReason()} // clients know no error about the group here
		if code == 0 {
			a = answer.GetPartitions()[i]
		}
		delete(s.session.owed, p.Partition)
		if s.epoch == epochFinal && (a.GetCode() == 0 || s.abandoned) {
			delete(s.session.held, p.Partition)
		}
		if a.GetCode() != 0 {
			p.fail(int16(a.GetCode()), a.GetReason())
			continue
		}
		if len(p.acknowledgements) > 0 {
			p.ackCode, p.ackReason = int16(a.GetAcknowledgeCode()), a.GetAcknowledgeReason()
		}
		p.acknowledgements, p.rest, p.state = nil, nil, a
		for _, r := range a.GetAcquired() {
			p.add(r)
			records += int32(r.GetLast() - r.GetFirst() + 1)
			s.session.held[p.Partition], p.acquiredIn = true, s.session.calls
		}
		bytes += a.GetBytes()
	}
	return records, bytes
}

// add appends acquired records.
func (p *sharePart) add(r *queuepb.Acquired) {
	if n := len(p.acquired); n > 0 && p.acquired[n-1].GetLast()+1 == r.GetFirst() && p.acquired[n-1].GetDeliveries() == r.GetDeliveries() {
		p.acquired[n-1].Last = r.GetLast()
		return
	}
	p.acquired = append(p.acquired, &queuepb.Acquired{First: r.GetFirst(), Last: r.GetLast(), Deliveries: r.GetDeliveries()})
}

// fail notes the error of a call. Records that earlier calls have acquired are still delivered.
func (p *sharePart) fail(code int16, reason string) {
	if len(p.acknowledgements) > 0 {
		p.ackCode, p.ackReason = code, reason
	}
	if p.wanted && len(p.acquired) == 0 {
		p.code, p.reason = code, reason
	}
	p.acknowledgements, p.rest = nil, nil
}

// unanswered handles a call that may have been applied. The next call takes back what it has acquired.
func (s *shareFetch) unanswered(c *queuepb.Call, asked []*sharePart, err error) {
	s.h.rate.Warn("share call", "request of a share group to the control plane failed", "group", s.group, "error", err)
	for i, p := range asked {
		if c.GetPartitions()[i].GetAcquire() || p.rest != nil {
			s.session.undeliveredSince(p.Partition, c.GetNumber())
		}
		p.fail(kafka.KafkaStorageError, "the control plane did not answer; acknowledgements may or may not have been applied")
	}
}

// undeliveredSince notes that the member has got nothing of a partition from a call on.
func (x *shareSession) undeliveredSince(at topic.Partition, call uint64) {
	owed := x.owe(at)
	if n := len(owed.GetUndelivered()); n > 0 && owed.GetUndelivered()[n-1].GetLast() == queue.MaxOffset {
		owed.Undelivered[n-1].Since = min(call, owed.GetUndelivered()[n-1].GetSince())
		return
	}
	owed.Undelivered = append(owed.Undelivered, &queuepb.Undelivered{Last: queue.MaxOffset, Since: call})
}

// takeBack gives up all records that the request has acquired, from a call on.
func (s *shareFetch) takeBack(since uint64) {
	for _, p := range s.parts {
		if len(p.acquired) > 0 {
			s.session.undeliveredSince(p.Partition, since)
			p.acquired, p.rest, p.records = nil, nil, gathered{}
		}
	}
}

// unsettled reports whether the request needs another call before it is answered. Offsets without records can wait for the next
// request, but others wait for the records that it couldn't deliver.
func (s *shareFetch) unsettled() bool {
	return s.has(func(p *sharePart) bool {
		undelivered := s.session.owed[p.Partition].GetUndelivered()
		return p.rest != nil || (len(undelivered) > 0 && undelivered[len(undelivered)-1].GetLast() != queue.MaxOffset)
	})
}
