package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/linear/listappend"
)

// process lets a processor work until processing ends. Its processes crash only during load.
func (w *worker) process(ctx, load, processing context.Context) error {
	for {
		p, err := w.begin(ctx, kgo.ConsumerGroup(consumerGroup), kgo.ConsumeTopics(w.Topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(sessionTimeout/10))
		if err != nil {
			return err
		}
		for end := w.endOfLife().Add(sessionTimeout); err == nil && !over(processing) && (over(load) || time.Now().Before(end)); {
			err = p.processSome(ctx, processing)
		}
		switch {
		case err != nil:
			w.notice(p.name, err)
			p.crash()
		case over(processing):
			p.close()
			return nil
		case w.rng.IntN(2) == 0:
			p.close()
		default:
			p.crash()
		}
	}
}

// sessionTimeout is how long a processor's partitions stay unread after a crash.
const sessionTimeout = 6 * time.Second

// processSome appends the results of some records, in one transaction with the consumer group's offsets.
func (p *process) processSome(ctx, processing context.Context) error {
	fetches := p.session.PollRecords(processing, 1+p.rng.IntN(50))
	fetches.EachError(func(_ string, _ int32, err error) {
		if !over(processing) {
			p.notice(p.name, err) // the client retries by itself
		}
	})
	if fetches.NumRecords() == 0 {
		return nil
	}
	t, err := p.transaction()
	if err != nil {
		return err
	}
	p.change(func() { t.Group = consumerGroup })
	for _, r := range fetches.Records() {
		value, of, err := decode(r.Value)
		if err != nil {
			return fmt.Errorf("record at offset %d of partition %d: %w", r.Offset, r.Partition, err)
		}
		p.change(func() {
			t.Consumed = append(t.Consumed, listappend.Record{Partition: p.partition(r.Partition), Offset: r.Offset, Value: value})
		})
		if of == 0 {
			p.send(t, p.rng.Int32N(p.Partitions), value)
		}
	}
	return p.endProcessed(ctx, t)
}

// endProcessed commits or aborts a transaction with the offsets of what it consumed.
func (p *process) endProcessed(ctx context.Context, t *transaction) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := p.flush(ctx, t); err != nil {
		_, aborted := p.session.End(ctx, kgo.TryAbort)
		return errors.Join(err, aborted)
	}
	if p.rng.IntN(8) == 0 {
		_, err := p.session.End(ctx, kgo.TryAbort)
		return err
	}
	p.change(func() { t.Outcome = listappend.Unknown })
	committed, err := p.session.End(kgo.PreTxnCommitFnContext(ctx, func(r *kmsg.TxnOffsetCommitRequest) error {
		p.change(func() { t.Offsets = p.offsetsOf(r) })
		return nil
	}), kgo.TryCommit)
	if !committed {
		return err // without one, the consumer group was rebalanced
	}
	p.change(func() { t.Outcome = listappend.Committed })
	if p.rng.IntN(5) > 0 {
		later, err := p.offsets(ctx)
		if err != nil && !errors.Is(err, kerr.UnstableOffsetCommit) { // of a partition that another processor commits now
			p.notice(p.name, err)
		}
		p.change(func() { t.Later = later })
	}
	return nil
}

func (r *run) offsetsOf(request *kmsg.TxnOffsetCommitRequest) (all []listappend.GroupOffset) {
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			all = append(all, listappend.GroupOffset{Group: request.Group, Partition: r.partition(p.Partition), Offset: p.Offset})
		}
	}
	return all
}
