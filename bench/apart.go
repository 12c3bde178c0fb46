package main

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/internal/bench"
)

// historyReaders is the number of clients that read history.
const historyReaders = 8

func apartCases() []Case {
	return []Case{
		{"apart", "8 MB/s to readers at the tail, while 8 others read 2 GB of history at full speed, at latency=s3-standard", []System{Isthmus}, apart(besideHistoryReaders)},
		{"apart-compaction", "8 MB/s to readers at the tail, while an agent compacts 2 GB of history at full speed, at latency=s3-standard", []System{Isthmus}, apart(besideCompaction)},
	}
}

// besideHistoryReaders lets clients read a topic again and again, until stop is called. read counts the bytes.
func besideHistoryReaders(ctx context.Context, t *Target, topic string) (read func() (float64, error), stop func() error, err error) {
	n, stop, err := readHistory(ctx, t.Consume, topic, historyReaders)
	return func() (float64, error) { return float64(n.Load()), nil }, stop, err
}

// besideCompaction starts an agent that compacts. read counts the bytes that it has stored.
func besideCompaction(ctx context.Context, t *Target, _ string) (read func() (float64, error), stop func() error, err error) {
	worker, err := t.cluster.AddAgent(ctx, "maintenance", "jobs")
	return func() (float64, error) {
		sums, err := counters(ctx, []*Agent{worker})
		return sums.Sum("isthmus_jobs_compacted_bytes_total"), err
	}, func() error { return nil }, err
}

// apart measures readers at the tail, first alone and then beside others: clients that read history from the same agent, and
// don't keep records so that the agent limits them, or an agent that compacts it. All processes share the machine's processors.
//
// The sample has the second measurement. Extra has the latencies of the first one, their ratio, and the rate of the
// others.
func apart(others func(context.Context, *Target, string) (func() (float64, error), func() error, error)) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, s System) (Sample, error) {
		t, err := e.Target(ctx, s, Options{Query: standard, Control: []string{"--compact-after", "1s"}})
		if err != nil {
			return Sample{}, err
		}
		defer t.Close(ctx, e)
		history := t.Aim(large())
		history.Topic, history.ServerPIDs, history.Warmup, history.For = "history", nil, 0, waitLimit
		enough := newEnough(int64(e.megabytes(2000, 100) * 1e6 / float64(history.RecordSize)))
		history.Watch, history.Until = enough, enough.come
		if _, err := e.checked(bench.Produce(ctx, history, e.log, nil)); err != nil {
			return Sample{}, err
		}
		tail := func(topic string) (Sample, error) {
			c := t.Aim(large())
			c.Topic, c.Partitions, c.Clients, c.Rate = topic, 12, 2, 8e6/float64(c.RecordSize)
			c.Warmup, c.For = e.Warmup(), e.pick(20*time.Second, 3*time.Second)
			return e.checked(bench.EndToEnd(ctx, c, e.log, nil))
		}
		alone, err := tail("alone")
		if err != nil {
			return Sample{}, err
		}
		done, stop, err := others(ctx, t, history.Topic)
		if err != nil {
			return Sample{}, err
		}
		before, err := done()
		began := time.Now()
		beside, failed := tail("beside")
		after, unread := done()
		rate := (after - before) / 1e6 / time.Since(began).Seconds()
		if err = errors.Join(err, failed, unread, stop()); err != nil {
			return Sample{}, err
		}
		if rate == 0 {
			return Sample{}, errors.New("nothing was done with history during the measurement")
		}
		beside.Extra = map[string]float64{
			"alone_e2e_p50_ms": alone.EndToEndP50Ms, "alone_e2e_p99_ms": alone.EndToEndP99Ms,
			"p99_ratio": beside.EndToEndP99Ms / alone.EndToEndP99Ms, "history_mb_per_second": rate,
		}
		return beside, nil
	}
}

// megabytes is how much a case writes.
func (e *Env) megabytes(full, short float64) float64 {
	if e.Short {
		return short
	}
	return full
}
