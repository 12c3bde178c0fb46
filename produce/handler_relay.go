package produce

import (
	"context"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/relay"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// relayedBatch is a batch from another agent. That agent has checked the client and the records, and it counts and traces the batch.
type relayedBatch struct {
	batch  Batch
	topic  string
	topics Topics
	reply  func(relay.Answer)
}

// AcceptRelayed hands a batch of another agent to the writer. It implements relay.Accept.
//
// It blocks only briefly, because later batches would wait in the connection between the agents, where no deadline applies.
func (h *Handler) AcceptRelayed(ctx context.Context, in relay.Batch, reply func(relay.Answer)) {
	b := &relayedBatch{topic: in.Topic, topics: h.topics, reply: reply}
	bad := h.checkRelayed(ctx, b, &in)
	if bad == nil {
		if err := h.runner.submitAtOnce(&b.batch); err != nil {
			bad = refuse(kafka.NotEnoughReplicas, "%v", err)
		}
	}
	if bad != nil {
		in.Turn.Drop()
		b.answered(refused(bad.code, bad.text))
	}
}

const (
	// lookupWait is how long a relayed batch waits for its topic's lookup. After a timeout, no batch waits until lookupPause is over.
	lookupWait  = time.Second
	lookupPause = 5 * time.Second
)

// lookupBriefly finds a topic within lookupWait. While the control plane is unreachable, most calls use the cache without waiting.
func (h *Handler) lookupBriefly(ctx context.Context, name string) (topic.Topic, *refusal) {
	wait := lookupWait
	if time.Since(h.runner.start) < time.Duration(h.noLookupUntil.Load()) {
		wait = 0
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	t, bad := h.lookup(ctx, -1, name)
	if wait > 0 && ctx.Err() != nil {
		h.noLookupUntil.Store(int64(time.Since(h.runner.start) + lookupPause))
	}
	return t, bad
}

// checkRelayed checks a relayed batch, and fills in b.batch. It repeats the checks that keep one batch from spoiling a whole segment.
func (h *Handler) checkRelayed(ctx context.Context, b *relayedBatch, in *relay.Batch) *refusal {
	h.keepRecent(ctx)
	t, bad := h.lookupBriefly(ctx, in.Topic)
	mayBeStale := t.ID != in.Partition.Topic || in.Partition.Index >= t.Partitions || t.Unwritable != ""
	if bad == nil && mayBeStale {
		h.topics.Forget(in.Topic) // the relaying agent may have newer metadata of the topic
		t, bad = h.lookupBriefly(ctx, in.Topic)
	}
	switch {
	case bad != nil:
		return bad
	case t.ID != in.Partition.Topic:
		return refuse(kafka.UnknownTopicOrPartition, "topic %s was deleted", in.Topic)
	case t.Unwritable != "":
		return refuse(kafka.TopicAuthorizationFailed, "%s", t.Unwritable)
	}
	if bad := checkPartition(&t, in.Partition.Index); bad != nil {
		return bad
	}
	bytes, bad := checkRecords(in.Bytes)
	if bad != nil {
		return bad
	}
	if bad := checkProducer(bytes); bad != nil {
		return bad
	}
	anonymousTransaction := in.Transaction != 0 && bytes.ProducerID() < 0
	if bytes.IsControl() || anonymousTransaction {
		return refuse(kafka.InvalidRecord, "no client may send this batch")
	}
	b.batch = Batch{
		Ref: b, Share: t.Share, Partition: in.Partition, Bytes: bytes, AppendTime: t.Config.TimestampType == topic.LogAppendTime,
		Patience: in.Patience, Waited: in.Waited, Transaction: in.Transaction, Turn: in.Turn, Tags: in.Tags, Punctual: in.Punctual,
	}
	return nil
}

func (b *relayedBatch) topicName() string { return b.topic }

func (b *relayedBatch) answered(a Answer) {
	forgetIfOutdated(b.topics, b.topic, a.Code)
	b.reply(relay.Answer{Code: a.Code, Offset: a.Offset, LogStart: a.LogStart, AppendTime: a.AppendTime, Text: a.Text, Next: a.Next})
}

func (b *relayedBatch) disconnected() { b.reply(relay.Answer{Unknown: true}) }

// released does nothing, because the bytes of a relayed batch don't come from a pool.
func (b *relayedBatch) released() {}
