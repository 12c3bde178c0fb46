package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func tablesCases() []Case {
	only := []System{Isthmus}
	return []Case{
		{"tables-json", "a topic with 500 MB of JSON becomes a table with 13 columns", only, backfill("json")},
		{"tables-raw", "the same, with the values in one column", only, backfill("raw")},
	}
}

// tableSummary is what isthmus table describe prints.
type tableSummary struct {
	Rows, Errors, Bytes int64
	Fault               string
}

// backfill fills a topic, lets a worker merge its segments, and measures that worker while it writes the table.
func backfill(format string) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, _ System) (Sample, error) {
		records := 500_000
		if e.Short {
			records = 50_000
		}
		c, err := e.StartIsthmus(ctx, Options{Fetch: -1, Control: []string{"--compact-after", "2s"}})
		if err != nil {
			return Sample{}, err
		}
		defer c.Stop()
		if err := c.operate(ctx, "topic", "create", "orders", "--partitions", "4"); err != nil {
			return Sample{}, err
		}
		rng, bytes := rand.New(rand.NewPCG(1, 2)), 0
		if err := writeRecords(ctx, c.producers[0].kafka, "orders", records, func(i int) *kgo.Record {
			r := &kgo.Record{Key: fmt.Append(nil, "customer-", rng.IntN(100_000)), Value: order(rng, i)}
			bytes += len(r.Key) + len(r.Value)
			return r
		}); err != nil {
			return Sample{}, err
		}
		worker, err := c.AddAgent(ctx, "maintenance", "jobs")
		if err != nil {
			return Sample{}, err
		}
		if err := c.Compacted(ctx, 50); err != nil {
			return Sample{}, err
		}
		before, after := Counters{}, Counters{}
		if err := readCounters(ctx, worker.Process, before); err != nil {
			return Sample{}, err
		}
		if err := c.operate(ctx, "table", "create", "orders", "--format", format); err != nil {
			return Sample{}, err
		}
		table, err := c.tableWith(ctx, "orders", int64(records))
		if err != nil {
			return Sample{}, err
		}
		if err := readCounters(ctx, worker.Process, after); err != nil {
			return Sample{}, err
		}
		r, gib := requestsIn(after).less(requestsIn(before)), float64(bytes)/(1<<30)
		cents, err := priced(r)
		if err != nil {
			return Sample{}, err
		}
		s := Sample{Puts: r.puts / gib, Gets: r.gets / gib, CentsPerGiB: cents / gib, Extra: map[string]float64{
			"converted MB/CPU-s": float64(bytes) / 1e6 / (after.Sum("process_cpu_seconds_total") - before.Sum("process_cpu_seconds_total")),
			"% of the size left": 100 * float64(table.Bytes) / float64(bytes),
		}}
		s.ResidentMB, err = peakMemory(worker.Pid())
		return s, err
	}
}

// tableWith waits until a table has a number of rows, none of them with an error.
func (c *Cluster) tableWith(ctx context.Context, topic string, rows int64) (t tableSummary, err error) {
	for began := time.Now(); t.Rows != rows; time.Sleep(500 * time.Millisecond) {
		out, err := exec.CommandContext(ctx, c.env.Binary, "table", "describe", topic, "--output", "json", "--control", c.address).Output()
		if err == nil {
			err = json.Unmarshal(out, &t)
		}
		if err != nil {
			return t, fmt.Errorf("describe table %s: %w", topic, err)
		}
		if t.Fault != "" || t.Errors > 0 || t.Rows > rows || time.Since(began) > 10*waitLimit {
			return t, fmt.Errorf("table %s should get %d rows: %+v", topic, rows, t)
		}
	}
	return t, nil
}

// order returns about a kilobyte of JSON with 13 fields. Its texts come from 2,000 words.
func order(rng *rand.Rand, id int) []byte {
	text := func(words int) string {
		var b strings.Builder
		for range words {
			fmt.Fprintf(&b, "%x ", uint32(rng.IntN(1+rng.IntN(2000)))*2654435761>>8)
		}
		return b.String()
	}
	return fmt.Appendf(nil, `{"id":%d,"customer":%d,"price":%.2f,"quantity":%d,"paid":%t,"country":"c%d","status":"s%d","placed":%d,"session":"%016x",`+
		`"title":%q,"address":{"street":%q,"zip":%d},"tags":[%q,%q],"note":%q}`,
		id, rng.IntN(100_000), rng.Float64()*500, 1+rng.IntN(9), rng.IntN(2) == 0, rng.IntN(40), rng.IntN(5), 1_800_000_000_000+id, rng.Uint64(),
		text(8), text(4), rng.IntN(100_000), text(1), text(1), text(100))
}
