package produce

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Handler answers Produce, versions 3 to 13. (Versions 0 to 2 are only advertised, see internal/wire.)
//
// Batches of a connection reach the writer in the order in which they were read, and none passes an earlier one of its
// producer and partition (see order.go). An error in one partition does not affect the others.
//
// acks=1 waits like acks=all, because there is no weaker promise. acks=0 has no response, and the handler
// closes the connection if anything is wrong with the request.
//
// Any agent with the role serves any partition. It refuses one only to move the client (see redirect.go).
//
// A transactional batch names the transaction in which it may be placed. From version 12 on, that is the transaction of the batch's
// epoch. Before, it is the transaction that is open when the agent receives it (see transactions.go).
//
// Version 13 names topics by id (see topic_ids.go).
//
// A throttle time asks a client to pause (see pace.go). When memory is short, the agent slows clients down by reading their requests later.
type Handler struct {
	cfg    Config
	topics Topics
	runner *Runner

	checker    *record.Checker
	collectors *sync.Pool // holds *tagset.Collector values.
	lanes      pipeline.Budget

	noLookupUntil atomic.Int64 // until this time since the runner's start, relayed batches don't wait for lookups of topics
}

// NewHandler returns a handler whose batches go to runner.
func NewHandler(topics Topics, runner *Runner) *Handler {
	return &Handler{
		cfg: runner.cfg, topics: topics, runner: runner,
		checker:    record.NewChecker(int64(runner.cfg.MaxInflated), runtime.GOMAXPROCS(0)),
		collectors: &sync.Pool{New: func() any { return new(tagset.Collector) }},
	}
}

// API returns the wire.API that serves Produce requests with h.
func API(h *Handler) wire.API { return wire.ProduceAPI(h) }

var _ wire.Handler = (*Handler)(nil)

// Serve checks a request and hands its batches to the writer.
func (h *Handler) Serve(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
	req, ok := r.Body.(*kmsg.ProduceRequest)
	if !ok {
		reply(wire.Reply{Close: true})
		return
	}
	h.runner.m.requests.WithLabelValues(acksLabel(req.Acks)).Inc()
	turns := h.pipelineOf(r.Conn)
	if turns.Overflowed() {
		h.runner.rateLog.Warn("overflow", "closed the connection of a producer with errors in too many partitions", "client_id", r.ClientID)
		reply(wire.Reply{Close: true})
		return
	}
	p := newPending(h, req, reply)
	p.takeTurns(turns)
	p.abort, p.refused, p.clientID = r.Conn.Abort, r.Refused, r.ClientID
	p.redirects = h.runner.deps.Redirects.Client(r)
	p.read = r.Read
	h.keepRecent(ctx)
	client := h.runner.deps.ACLs.Client(r)
	batches := h.accept(ctx, p, &client, h.checkTransactionalID(ctx, r.Conn, &client, req))
	p.dropRefused()
	if p.closing { // a batch without a producer id could not be checked against its contract, and later batches must not overtake it
		p.logRefusals()
		p.abort()
	}
	if p.closing || ctx.Err() != nil {
		reply(wire.Reply{Close: true})
		return
	}
	if len(batches) == 0 {
		p.finish()
		return
	}
	for _, b := range batches {
		b.Waited = p.waited
	}
	h.runner.deps.count(batches)
	h.follow(r, p, batches)
	p.release = r.Hold()
	p.waiting, p.holding = len(batches), len(batches)
	// Once the batches are submitted, the runner's goroutine may change the pending request at any moment. So replyEarly must read it first.
	early := p.replyEarly()
	if err := h.runner.submit(ctx, time.Duration(req.TimeoutMillis)*time.Millisecond, batches); err != nil {
		p.fail(err)
		return
	}
	if early != nil {
		early()
	}
}

// accept checks every partition of a request, and returns the valid batches. It fills in the answers of the refused partitions. transaction
// is nil, or a refusal of the request's transactional id, which every partition then gets.
func (h *Handler) accept(ctx context.Context, p *pending, client *aclgate.Client, transaction *refusal) []*Batch {
	batches := make([]*Batch, 0, len(p.slots))
	now := h.runner.deps.Wall().UnixMilli()
	i := 0
	for ti := range p.req.Topics {
		t := &p.req.Topics[ti]
		found, r := topic.Topic{}, transaction
		byID := p.req.Version >= topicIDVersion
		if r == nil && byID {
			t.Topic, r = h.nameOf(ctx, t.TopicID)
		}
		if r == nil {
			r = deniedBy(client.Check(acl.Write, acl.OnTopic(t.Topic)))
			if r != nil && byID && !client.Sees(t.Topic) { // the usual refusal would reveal the topic's name
				r = refuse(r.code, "the ACLs don't allow writing to the topic with the id %s", topic.ID(t.TopicID))
			}
		}
		if r == nil {
			found, r = h.findTopic(ctx, p.req.Acks, t)
		}
		otherID := r == nil && found.ID != t.TopicID
		unknown := r != nil && r.code == kafka.UnknownTopicOrPartition
		if byID && (otherID || unknown) {
			r = unknownID(t.TopicID) // the topic was deleted between the lookup by id and the lookup by name
		}
		for pi := range t.Partitions {
			s := &p.slots[i]
			i++
			s.p, s.topic, s.mirror = p, t.Topic, found.Mirror
			if r != nil {
				s.refuse(r)
				continue
			}
			if h.redirected(ctx, s, &found, &t.Partitions[pi]) {
				continue
			}
			if bad := h.checkCurrent(ctx, s, &found, &t.Partitions[pi], now); bad != nil {
				s.refuse(bad)
				continue
			}
			h.runner.m.batchBytes.Add(float64(len(s.batch.Bytes)))
			if tracer := h.runner.deps.Tracer; tracer != nil {
				s.traced = tracer.Find(s.batch.Bytes, 0)
			}
			batches = append(batches, &s.batch)
		}
	}
	return h.inTransactions(ctx, p, batches)
}

func deniedBy(denied *acl.Attempt) *refusal {
	if denied == nil {
		return nil
	}
	return refuse(denied.Code(), "%s", denied.Refusal())
}

// check checks one partition of a request, and fills in its batch if that is valid.
func (h *Handler) check(ctx context.Context, s *slot, t *topic.Topic, part *kmsg.ProduceRequestTopicPartition, now int64) *refusal {
	if bad := checkPartition(t, part.Partition); bad != nil {
		return bad
	}
	b, bad := checkRecords(part.Records)
	if bad != nil {
		return bad
	}
	if bad := checkHeader(b, t, s.p.req.Version); bad != nil {
		return bad
	}
	var tags tagset.Tags
	switch {
	case t.Contract:
		if tags, bad = h.checkContract(ctx, s.p, b, t, now); bad != nil && s.batch.tooEarly(b.ProducerID()) {
			return refuse(kafka.NotEnoughReplicas, "%s", bad.text)
		}
	case h.cfg.Validation != ValidateHeaders || t.Config.Cleanup.Keyed() || t.Registry != "":
		tags, bad = h.walk(b, t, now, nil)
	default:
		bad = checkHeaderTimes(b, t, now)
	}
	if bad != nil {
		return bad
	}
	s.batch = Batch{
		Ref: s, Share: t.Share, Partition: topic.Partition{Topic: t.ID, Index: part.Partition}, Bytes: b, Turn: s.batch.Turn, Tags: tags,
		AppendTime: t.Config.TimestampType == topic.LogAppendTime,
		NoAcks:     s.p.req.Acks == 0,
		Patience:   time.Duration(s.p.req.TimeoutMillis) * time.Millisecond,
	}
	return nil
}

// findTopic finds a topic that clients may write to. If the cached topic lacks a requested partition or a grant, findTopic asks the control
// plane. The topic may have grown or been granted since, and an answer may say "unknown" only after a confirmed read (I9).
func (h *Handler) findTopic(ctx context.Context, acks int16, t *kmsg.ProduceRequestTopic) (topic.Topic, *refusal) {
	found, r := h.lookup(ctx, acks, t.Topic)
	grown := func(p kmsg.ProduceRequestTopicPartition) bool { return p.Partition >= found.Partitions }
	mayBeStale := func() bool { return found.Unwritable != "" || slices.ContainsFunc(t.Partitions, grown) }
	if r == nil && !found.Internal && mayBeStale() {
		h.topics.Forget(t.Topic)
		found, r = h.lookup(ctx, acks, t.Topic)
	}
	if r == nil && found.Unwritable != "" {
		return found, refuse(kafka.TopicAuthorizationFailed, "%s", found.Unwritable)
	}
	return found, r
}

// lookup finds a topic, or returns why clients cannot write to it.
func (h *Handler) lookup(ctx context.Context, acks int16, name string) (topic.Topic, *refusal) {
	if acks < -1 || acks > 1 {
		return topic.Topic{}, refuse(kafka.InvalidRequiredAcks, "acks must be -1, 0 or 1, not %d", acks)
	}
	t, err := h.topics.Lookup(ctx, name)
	return t, h.notFound(name, err)
}

// notFound turns the error of a topic's lookup into a refusal. It returns nil if err is nil.
func (h *Handler) notFound(name string, err error) *refusal {
	var known interface{ KafkaCode() int16 }
	switch {
	case err == nil:
		return nil
	case errors.Is(err, topic.ErrUnknown):
		return refuse(kafka.UnknownTopicOrPartition, "%s", topic.Hidden(h.runner.deps.Group, name))
	case errors.Is(err, topic.ErrDenied):
		return refuse(kafka.TopicAuthorizationFailed, "topic %q: %v", name, err)
	// The lookup gives this code only if the group once had a grant for the topic, so it doesn't reveal a hidden topic's existence.
	case errors.As(err, &known) && known.KafkaCode() == kafka.TopicAuthorizationFailed:
		return refuse(kafka.TopicAuthorizationFailed, "%s", topic.Hidden(h.runner.deps.Group, name))
	case errors.As(err, &known):
		return refuse(known.KafkaCode(), "topic %q: %v", name, err)
	default:
		return refuse(kafka.NotEnoughReplicas, "look up topic %q: %v", name, err)
	}
}

// count records a request in the meter: its bytes by share, and one request for each share.
func (d *Deps) count(batches []*Batch) {
	var tally meter.Request
	for _, b := range batches {
		tally.Add(b.Share, len(b.Bytes))
	}
	tally.Tell(d.Meter, meter.ProduceRequests, meter.ProduceBytes)
}
