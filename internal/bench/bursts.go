package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// writeBursts sends Burst records at a time to one partition, and waits until they are acknowledged, or until their transaction is
// committed. The next burst goes to the next partition.
func (r *run) writeBursts(ctx context.Context, client *kgo.Client, index int) error {
	streams, values := r.streams(index), fillers(int(r.config.RecordSize), uint64(index))
	interval := time.Duration(0)
	if r.config.Rate > 0 {
		interval = time.Duration(float64(time.Second) * float64(r.config.Clients*r.config.Burst) / r.config.Rate)
	}
	// Producers start one after the other, not all at once.
	due := time.Now().Add(interval * time.Duration(index) / time.Duration(r.config.Clients))
	for n := 0; !r.over() && ctx.Err() == nil; n++ {
		if wait := time.Until(due); wait > 0 && !sched.Pause(ctx, wait) {
			break
		}
		if err := r.burst(ctx, client, index, &streams[n%len(streams)], values, due); err != nil {
			return err
		}
		if due = due.Add(interval); interval == 0 {
			due = time.Now()
		}
	}
	return nil
}

func (r *run) burst(ctx context.Context, client *kgo.Client, index int, to *recordStream, values [][]byte, due time.Time) error {
	if r.config.Transactional {
		if err := client.BeginTransaction(); err != nil {
			return fmt.Errorf("producer %d begins a transaction: %w", index, err)
		}
	}
	for i := range r.config.Burst {
		r.send(ctx, client, to, values[i%len(values)], due)
	}
	if err := r.flush(ctx, client, index); err != nil || !r.config.Transactional {
		return err
	}
	if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return fmt.Errorf("producer %d commits a transaction: %w", index, err)
	}
	r.markers.Add(1)
	return nil
}
