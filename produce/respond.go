package produce

import (
	"time"

	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/redirect"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/obs/tracing"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// pending is a request that waits for the answers of its partitions, or whose bytes are still in use. After submit, only the
// runner's goroutine uses it.
type pending struct {
	h     *Handler
	req   *kmsg.ProduceRequest
	reply func(wire.Reply)
	slots []slot // the batch and answer of each partition, in the order of the request

	conn *pipeline.Conn

	clientID string
	read     time.Time     // when the request was read
	waited   time.Duration // how long the request has waited for the schemas of contracts

	redirects redirect.Client

	waiting int    // batches that are not answered
	holding int    // batches whose bytes may still be read
	release func() // frees the memory of the request
	closing bool   // close the connection, because a batch may or may not be stored
	replied bool   // the request has acks=0, and was completed as soon as its batches were accepted
	abort   func() // closes the connection: the only way to report an error after an acks=0 request was completed

	flow    *flow // the statistics of the connection's requests; nil if they don't include this request
	records int   // the number of records in the accepted batches

	refused func(about string, code int16, reason string) // logs an error code of the response; nil if the caller logs refusals itself
}

// slot is one partition of a request: its batch, and its answer.
type slot struct {
	p      *pending
	topic  string
	mirror bool
	batch  Batch
	answer Answer
	faults []kmsg.ProduceResponseTopicPartitionErrorRecord
	traced []tracing.Record

	transaction *pipeline.Transaction // nil unless the batch is of an older client's transaction
}

func newPending(h *Handler, req *kmsg.ProduceRequest, reply func(wire.Reply)) *pending {
	n := 0
	for i := range req.Topics {
		n += len(req.Topics[i].Partitions)
	}
	return &pending{h: h, req: req, reply: reply, slots: make([]slot, n)}
}

// partition returns the index of the request's i-th partition, counted over all its topics.
func (p *pending) partition(i int) int32 {
	for t := range p.req.Topics {
		parts := p.req.Topics[t].Partitions
		if i < len(parts) {
			return parts[i].Partition
		}
		i -= len(parts)
	}
	return -1
}

func (s *slot) refuse(r *refusal) {
	s.answer = refused(r.code, r.text)
	s.faults = r.records
}

// answered records the answer for the batch.
func (s *slot) answered(a Answer) {
	if a.Code == kafka.PolicyViolation && s.batch.tooEarly(s.batch.producer.ID) {
		a.Code = kafka.NotEnoughReplicas
	}
	if a.Code == kafka.NotEnoughReplicas && s.mirror {
		a.Text = fmt.Sprintf("topic %s %s", s.topic, mirroring.NotPromoted)
	}
	a.Code = inVersion(a.Code, s.p.req.Version)
	s.answer = a
	forgetIfOutdated(s.p.h.topics, s.topic, a.Code)
	s.p.oneDone()
}

// forgetIfOutdated forgets a cached topic if an answer shows that it was deleted, and perhaps created again, or that its grant has ended.
func forgetIfOutdated(topics Topics, name string, code int16) {
	if code == kafka.UnknownTopicOrPartition || code == kafka.UnknownTopicID || code == kafka.TopicAuthorizationFailed {
		topics.Forget(name)
	}
}

func (s *slot) topicName() string { return s.topic }

// disconnected notes that the batch gets no answer, because it may or may not be stored.
func (s *slot) disconnected() {
	s.p.closing = true
	s.p.oneDone()
}

func (p *pending) oneDone() {
	if p.waiting--; p.waiting == 0 {
		p.finish()
	}
}

// released notes that the batch's bytes are no longer used.
func (s *slot) released() {
	s.batch.Bytes = nil
	if s.p.holding--; s.p.holding == 0 {
		s.p.release()
	}
}

// replyEarly returns a function that completes an acks=0 request. Call that function as soon as the batches are accepted. replyEarly
// returns nil for other requests, and if a partition was refused. After a refusal, the connection closes once the other batches are done.
func (p *pending) replyEarly() func() {
	if p.req.Acks != 0 || p.anyRefused() {
		return nil
	}
	p.replied = true
	reply := p.reply
	return func() { reply(wire.Reply{None: true}) }
}

func (p *pending) anyRefused() bool {
	for i := range p.slots {
		if p.slots[i].answer.Code != 0 {
			return true
		}
	}
	return false
}

// fail answers a request whose batches the runner has not accepted.
func (p *pending) fail(err error) {
	p.release()
	p.replied = false
	if !errors.Is(err, errFull) {
		p.closing = true // the agent is stopping, or the client has left
	}
	for i := range p.slots {
		if s := &p.slots[i]; s.answer.Code == 0 {
			s.answer = refused(kafka.NotEnoughReplicas, err.Error())
			s.batch.drop()
		}
	}
	p.finish()
}

// logRefusals logs the first refused partition for each code.
func (p *pending) logRefusals() {
	var seen []int16
	for i := range p.slots {
		if s := &p.slots[i]; s.answer.Code != 0 && p.refused != nil && !slices.Contains(seen, s.answer.Code) {
			seen = append(seen, s.answer.Code)
			p.refused(fmt.Sprintf("%s/%d", s.topic, p.partition(i)), s.answer.Code, s.answer.Text)
		}
	}
}

// finish answers the request.
func (p *pending) finish() {
	p.logRefusals()
	p.leaveTransactions()
	pause := p.leaveFlow()
	switch {
	case p.replied:
		if p.closing || p.anyRefused() {
			p.abort()
		}
	case p.closing:
		p.reply(wire.Reply{Close: true})
	case p.req.Acks == 0:
		p.reply(wire.Reply{None: true, Close: p.anyRefused()})
	default:
		res := p.response()
		res.ThrottleMillis = int32(pause.Milliseconds())
		p.reply(wire.Reply{Body: res})
	}
}

// leaveFlow stops counting the request as in flight, and returns how long its client should pause. After a refusal the client shouldn't
// pause, because it has to retry.
func (p *pending) leaveFlow() time.Duration {
	if p.flow == nil {
		return 0
	}
	next := p.slots[0].answer.Next
	for i := range p.slots {
		next = min(next, p.slots[i].answer.Next)
	}
	return p.flow.answer(time.Since(p.h.runner.start), p.records, next)
}

// response builds the response from the answers of all partitions. With an error, offsets are -1, except for the log start, which clients
// need to interpret UNKNOWN_PRODUCER_ID.
func (p *pending) response() *kmsg.ProduceResponse {
	res := p.req.ResponseKind().(*kmsg.ProduceResponse)
	res.Topics = make([]kmsg.ProduceResponseTopic, len(p.req.Topics))
	parts := make([]kmsg.ProduceResponseTopicPartition, len(p.slots))
	i := 0
	for ti := range p.req.Topics {
		asked := &p.req.Topics[ti]
		t := &res.Topics[ti]
		t.Topic, t.TopicID = asked.Topic, asked.TopicID
		first := i
		for pi := range asked.Partitions {
			p.slots[i].fill(&parts[i], asked.Partitions[pi].Partition)
			i++
		}
		t.Partitions = parts[first:i:i]
	}
	return res
}

func (s *slot) fill(out *kmsg.ProduceResponseTopicPartition, index int32) {
	*out = kmsg.NewProduceResponseTopicPartition()
	out.Partition = index
	out.ErrorCode = s.answer.Code
	out.BaseOffset = int64(s.answer.Offset)
	out.LogStartOffset = int64(s.answer.LogStart)
	out.LogAppendTime = s.answer.AppendTime
	out.ErrorRecords = s.faults
	if s.answer.Code != 0 {
		out.BaseOffset = int64(topic.NoOffset)
		out.LogAppendTime = NoTimestamp
		if s.answer.Text != "" {
			out.ErrorMessage = &s.answer.Text
		}
	}
}
