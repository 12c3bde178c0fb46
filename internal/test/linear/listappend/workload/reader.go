package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/linear/listappend"
)

// readAgain reads from the beginning, for a random time, until load ends.
func (w *worker) readAgain(load context.Context) error {
	for !over(load) {
		some, cancel := context.WithTimeout(load, time.Duration(w.rng.Int64N(int64(w.For/2))))
		err := w.read(some, nil)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// readAll reads until it has the records at the offsets. There must be no open transactions.
func (w *worker) readAll(ctx context.Context, last map[int32]int64) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return w.read(ctx, last)
}

// read reads from the beginning until ctx ends, or until it has the records at the offsets, and adds what it saw to the history.
func (w *worker) read(ctx context.Context, last map[int32]int64) error {
	w.processes++
	name := fmt.Sprintf("%s.%d", w.name, w.processes)
	reads, start := make([]listappend.Read, w.Partitions), map[int32]kgo.Offset{}
	for i := range w.Partitions {
		reads[i] = listappend.Read{Reader: name, Partition: w.partition(i)}
		start[i] = kgo.NewOffset().AtStart()
	}
	client, err := kgo.NewClient(append(w.clientOptions(name, &faultnet.Dialer{}), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{w.Topic: start}))...)
	if err != nil {
		return err
	}
	defer client.Close()
	for left := len(last); ctx.Err() == nil && (last == nil || left > 0); {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) {
			if !errors.Is(err, ctx.Err()) {
				w.notice(name, err) // the client retries by itself
			}
		})
		for _, r := range fetches.Records() {
			value, _, err := decode(r.Value)
			if err != nil {
				return fmt.Errorf("record at offset %d of partition %d: %w", r.Offset, r.Partition, err)
			}
			read := &reads[r.Partition]
			read.Entries = append(read.Entries, listappend.Entry{Offset: r.Offset, Value: value})
			if offset, ok := last[r.Partition]; ok && r.Offset >= offset && !read.Complete {
				read.Complete = true
				left--
			}
		}
	}
	w.change(func() { w.reads = append(w.reads, reads...) })
	if last != nil && ctx.Err() != nil {
		return fmt.Errorf("%s didn't get to the offsets %v within %s: %w", name, last, timeout, ctx.Err())
	}
	return nil
}
