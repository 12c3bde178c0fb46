package main

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/bench"
)

func fetchCases() []Case {
	both := []System{Isthmus, KafkaRF1}
	return []Case{
		{"tail-base", "40 MB/s in, nobody reads", both, tail(0)},
		{"tail-1", "40 MB/s in, 40 MB/s out", both, tail(1)},
		{"tail-4", "40 MB/s in, 160 MB/s out", both, tail(4)},
		{"cold-1", "1 GB from its beginning, one client", both, cold(1, 1, 1, false)},
		{"cold-8", "1 GB from its beginning, 8 clients that each read all of it", both, cold(8, 1, 1, false)},
		{"history-loop", "a bare loop that reads 4 GB in pieces, checks each and writes it to a socket", []System{BareLoop}, bareLoop},
		{"history-1", "8 GB from its beginning, one client", both, cold(1, 1, 8, false)},
		{"history-shared", "8 GB from its beginning, 8 clients that share its partitions", both, cold(1, 8, 8, false)},
		{"history-8", "8 GB from its beginning, 8 clients that each read all of it", both, cold(8, 1, 8, false)},
		{"compacted-1", "4 GB of compacted history, one client", []System{Isthmus}, cold(1, 1, 4, true)},
		{"compacted-8", "4 GB of compacted history, 8 clients that each read all of it", []System{Isthmus}, cold(8, 1, 4, true)},
	}
}

// tail produces 40 MB a second, while n readers each read all of it.
func tail(n int) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, s System) (Sample, error) {
		t, err := e.Target(ctx, s, Options{})
		if err != nil {
			return Sample{}, err
		}
		defer t.Close(ctx, e)
		c := t.Aim(large())
		c.Clients, c.Fanout, c.Rate = 4, n, 40e6/float64(c.RecordSize)
		c.Warmup, c.For = e.Warmup(), e.pick(8*time.Second, 2*time.Second)
		defer e.profile(ctx, t.cluster, fmt.Sprintf("tail-%d", n), c.Warmup, c.For)()
		if n == 0 {
			return e.checked(bench.Produce(ctx, c, e.log, nil))
		}
		return e.checked(bench.EndToEnd(ctx, c, e.log, nil))
	}
}

// cold writes a topic of some GB and then measures n groups of readers that each read all of it. The agents of isthmus have nothing in
// memory then, while Kafka has everything in the page cache.
func cold(n, members, gb int, compacted bool) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, s System) (Sample, error) {
		options := Options{}
		if compacted {
			options = compacting()
		}
		t, err := e.Target(ctx, s, options)
		if err != nil {
			return Sample{}, err
		}
		defer t.Close(ctx, e)
		c := t.Aim(large())
		c.ServerPIDs = nil
		c.Rate = 200e6 / float64(c.RecordSize)
		c.Warmup, c.For = 0, e.pick(time.Duration(gb)*5*time.Second, time.Second)
		if _, err := e.checked(bench.Produce(ctx, c, e.log, nil)); err != nil {
			return Sample{}, err
		}
		if compacted && !e.Short {
			if err := t.cluster.Compacted(ctx, float64(4*c.Partitions)); err != nil {
				return Sample{}, err
			}
			t.cluster.StopWorkers()
		}
		if t.cluster != nil {
			if err := t.cluster.RestartFetchers(ctx); err != nil {
				return Sample{}, err
			}
			t.Consume, t.PIDs = t.cluster.FetchAddresses(), t.cluster.PIDs()
		}
		c = t.Aim(c)
		c.Clients, c.Fanout, c.Once, c.For = members, n, true, 2*waitLimit
		defer e.profile(ctx, t.cluster, fmt.Sprintf("cold-%dx%d-%dgb-%t", n, members, gb, compacted), 0, e.pick(2*time.Second, time.Second))()
		sample, err := e.checked(bench.Fetch(ctx, c, e.log, nil))
		sample.EndToEndP50Ms, sample.EndToEndP99Ms = 0, 0 // that would be the age of the records
		if err != nil || t.cluster == nil {
			return sample, err
		}
		sums, err := counters(ctx, t.cluster.fetchers)
		if err != nil {
			return Sample{}, err
		}
		sample.Extra = map[string]float64{
			"bucket bytes per byte read": sums.Sum("isthmus_fetch_get_bytes_total") / 1e6 / sample.ConsumedMB,
			"gets per GB read":           sums.Sum("isthmus_fetch_gets_total") * 1e3 / sample.ConsumedMB,
		}
		return sample, nil
	}
}
