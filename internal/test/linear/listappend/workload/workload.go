package workload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/test/linear/listappend"
)

// Config is what a workload needs to know.
type Config struct {
	Brokers    []string
	Topic      string // is created
	Partitions int32

	Writers, Processors, Readers uint64

	For  time.Duration // how long clients work at least
	Seed uint64
	// TransactionTimeout is the time after which the cluster aborts a transaction.
	TransactionTimeout time.Duration
	// Disturb causes faults while clients work. When it returns, the cluster must be healthy.
	Disturb func(context.Context) error
	Logger  *slog.Logger // receives client errors, which are not failures
}

// Default returns a workload of half a minute without faults.
func Default() Config {
	return Config{
		Topic: "events", Partitions: 4, Writers: 3, Processors: 2, Readers: 2, For: 30 * time.Second, TransactionTimeout: 5 * time.Second,
		Disturb: func(context.Context) error { return nil }, Logger: slog.New(slog.DiscardHandler),
	}
}

// timeout limits how long clients wait for a cluster without faults. It is long because the machine may be busy.
const timeout = 2 * time.Minute

// consumerGroup is that of the processors.
const consumerGroup = "processors"

// run is the state of a workload.
type run struct {
	Config
	client *kgo.Client

	mu           sync.Mutex
	value        int64 // the last one that was sent
	transactions []*transaction
	reads        []listappend.Read
}

// Run lets clients work, and returns what they did and saw. An error means that the cluster didn't serve them after the disturbance.
func Run(ctx context.Context, c Config) (listappend.History, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers...))
	if err != nil {
		return listappend.History{}, err
	}
	defer client.Close()
	r := &run{Config: c, client: client}
	created, err := kadm.NewClient(client).CreateTopic(ctx, c.Partitions, -1, nil, c.Topic)
	if err = errors.Join(err, created.Err); err != nil {
		return listappend.History{}, fmt.Errorf("create topic %s: %w", c.Topic, err)
	}
	if err := r.work(ctx); err != nil {
		return r.history(nil), err
	}
	last, err := r.appendEverywhere(ctx, "end")
	if err != nil {
		return r.history(nil), err
	}
	for i := range uint64(2) {
		if err := r.worker("last reader", i).readAll(ctx, last); err != nil {
			return r.history(nil), err
		}
	}
	groups, err := r.offsets(ctx)
	return r.history(groups), err
}

// work runs the clients until all their transactions have ended and everything is processed.
func (r *run) work(ctx context.Context) error {
	clients, ctx := errgroup.WithContext(ctx)
	load, endLoad := context.WithCancel(ctx)
	defer endLoad()
	processing, endProcessing := context.WithCancel(ctx)
	defer endProcessing()

	var writers sync.WaitGroup
	for i := range r.Writers {
		w := r.worker("writer", i)
		writers.Add(1)
		clients.Go(func() error {
			defer writers.Done()
			return w.write(ctx, load)
		})
	}
	for i := range r.Processors {
		p := r.worker("processor", i)
		clients.Go(func() error { return p.process(ctx, load, processing) })
	}
	for i := range r.Readers {
		reader := r.worker("reader", i)
		clients.Go(func() error { return reader.readAgain(load) })
	}
	clients.Go(func() error {
		defer endProcessing()
		enough := time.After(r.For)
		err := r.Disturb(ctx)
		if err == nil {
			select {
			case <-enough:
			case <-ctx.Done():
			}
		}
		endLoad()
		if err != nil {
			return fmt.Errorf("disturb the cluster: %w", err)
		}
		writers.Wait()
		last, err := r.appendEverywhere(ctx, "half-time")
		if err != nil {
			return err
		}
		return r.awaitProcessed(ctx, last)
	})
	return clients.Wait()
}

// appendEverywhere commits a value to each partition, and returns their offsets. A reader that reaches them has read everything
// before.
func (r *run) appendEverywhere(ctx context.Context, id string) (map[int32]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for w := r.worker(id, 0); ; {
		p, err := w.begin(ctx)
		if err != nil {
			return nil, err
		}
		t, err := p.transaction()
		if err == nil {
			for partition := range r.Partitions {
				p.send(t, partition, 0)
			}
			err = p.end(ctx, t, true)
		}
		p.close()
		if err == nil {
			offsets := map[int32]int64{}
			for _, a := range t.Appends {
				offsets[a.Partition.Index] = a.Offset
			}
			return offsets, nil
		}
		w.notice(p.name, err)
	}
}

// awaitProcessed waits until the consumer group has processed the records at the offsets.
func (r *run) awaitProcessed(ctx context.Context, last map[int32]int64) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		now, err := r.offsets(ctx)
		left := maps.Clone(last)
		for _, o := range now {
			if o.Offset > last[o.Partition.Index] {
				delete(left, o.Partition.Index)
			}
		}
		if err == nil && len(left) == 0 {
			return nil
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("the processors didn't get to the offsets %v within %s, but to %v: %w", last, timeout, now, errors.Join(err, ctx.Err()))
		}
	}
}

// offsets returns the offsets that the consumer group has committed, or -1. Those that it couldn't get are in the error. It names the
// partitions: a request for all leaves out a partition whose first offset is about to be committed.
func (r *run) offsets(ctx context.Context) (all []listappend.GroupOffset, err error) {
	req, topic := kmsg.NewPtrOffsetFetchRequest(), kmsg.NewOffsetFetchRequestTopic()
	topic.Topic = r.Topic
	for i := range r.Partitions {
		topic.Partitions = append(topic.Partitions, i)
	}
	req.Group, req.RequireStable, req.Topics = consumerGroup, true, append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, r.client)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("offsets of consumer group %s: %w", consumerGroup, err)
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if refused := kerr.ErrorForCode(p.ErrorCode); refused != nil {
				err = errors.Join(err, fmt.Errorf("offset of consumer group %s in partition %d: %w", consumerGroup, p.Partition, refused))
				continue
			}
			all = append(all, listappend.GroupOffset{Group: consumerGroup, Partition: r.partition(p.Partition), Offset: p.Offset})
		}
	}
	return all, err
}

func (r *run) partition(index int32) listappend.Partition {
	return listappend.Partition{Topic: r.Topic, Index: index}
}

func (r *run) history(groups []listappend.GroupOffset) listappend.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := listappend.History{Reads: r.reads, Groups: groups}
	for _, t := range r.transactions {
		copied := t.Transaction
		copied.Appends = slices.Clone(t.Appends) // a crashed client may still get results for its records
		h.Transactions = append(h.Transactions, copied)
	}
	return h
}
