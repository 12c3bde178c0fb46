package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These cases time a worker's tasks with a bucket as slow as S3 Standard. That leaves out the seconds until it asks for one.
func tablesRatios() []Case {
	only := []System{Isthmus}
	return []Case{
		{"ratio-many-tables", "one new record in each of 60 tables of a share, against 6", only, ratioManyTables},
		{"ratio-table-of-a-year", "a table of a year's records, in order and shuffled, against as many of one day", only, ratioTableOfAYear},
	}
}

func (e *Env) startForTables(ctx context.Context) (*Cluster, error) {
	return e.StartIsthmus(ctx, Options{Fetch: -1, Query: "latency=s3-standard", Control: []string{"--min-table-freshness", "1s"}})
}

func ratioManyTables(ctx context.Context, e *Env, _ System) (Sample, error) {
	counts, rounds := []int{6, 60, 250}, 3
	if e.Short || e.earlier { // an earlier program may need minutes
		counts, rounds = counts[:2], 1
	}
	s := Sample{Extra: map[string]float64{}}
	for _, n := range counts {
		seconds, err := e.laterCommits(ctx, n, rounds)
		if err != nil {
			return Sample{}, fmt.Errorf("%d tables: %w", n, err)
		}
		s.Extra[fmt.Sprint(n, " tables s")] = seconds
	}
	s.Extra["ratio"] = s.Extra["60 tables s"] / s.Extra["6 tables s"]
	return s, nil
}

// laterCommits returns how long it takes on average to add a row to each of some tables that have rows.
func (e *Env) laterCommits(ctx context.Context, tables, rounds int) (mean float64, err error) {
	c, err := e.startForTables(ctx)
	if err != nil {
		return 0, err
	}
	defer c.Stop()
	var names []string
	for i := range tables {
		names = append(names, "t"+strconv.Itoa(i))
	}
	if err := c.operate(ctx, slices.Concat([]string{"topic", "create", "--partitions", "1"}, names)...); err != nil {
		return 0, err
	}
	if err := c.operate(ctx, slices.Concat([]string{"table", "create", "--format", "json", "--freshness", "1s"}, names)...); err != nil {
		return 0, err
	}
	for round := range 1 + rounds {
		one := func(i int) *kgo.Record { return &kgo.Record{Topic: names[i], Value: []byte(`{"id":1}`)} }
		if err := writeRecords(ctx, c.producers[0].kafka, "", tables, one); err != nil {
			return 0, err
		}
		if err := pause(ctx, time.Second); err != nil { // until the tables are due
			return 0, err
		}
		seconds, err := c.timeTables(ctx, tables, int64(round+1))
		if err != nil {
			return 0, err
		}
		if round > 0 {
			mean += seconds / float64(rounds)
		}
	}
	return mean, nil
}

func ratioTableOfAYear(ctx context.Context, e *Env, _ System) (Sample, error) {
	const day = 24 * time.Hour
	records := 200_000
	if e.Short {
		records = 20_000
	}
	values := bytes.Split(orders(records), []byte("\n"))
	s := Sample{Extra: map[string]float64{}}
	for _, shape := range []struct {
		name     string
		span     time.Duration
		shuffled bool
	}{{"day", day, false}, {"year", 365 * day, false}, {"shuffled year", 365 * day, true}} {
		first, rng := time.Now().Truncate(day).Add(-shape.span), rand.New(rand.NewPCG(1, 2))
		seconds, err := e.firstCommit(ctx, records, func(i int) *kgo.Record {
			at := i
			if shape.shuffled {
				at = rng.IntN(records)
			}
			return &kgo.Record{Value: values[i], Timestamp: first.Add(shape.span / time.Duration(records) * time.Duration(at))}
		})
		if err != nil {
			return Sample{}, fmt.Errorf("%s: %w", shape.name, err)
		}
		s.Extra[shape.name+" s"] = seconds
	}
	s.Extra["ratio"], s.Extra["ratio shuffled"] = s.Extra["year s"]/s.Extra["day s"], s.Extra["shuffled year s"]/s.Extra["day s"]
	return s, nil
}

// firstCommit returns how long it takes to make a table of some records.
func (e *Env) firstCommit(ctx context.Context, records int, record func(i int) *kgo.Record) (seconds float64, err error) {
	c, err := e.startForTables(ctx)
	if err != nil {
		return 0, err
	}
	defer c.Stop()
	if err := c.operate(ctx, "topic", "create", "orders", "--partitions", "1", "--config", "retention.ms=-1"); err != nil {
		return 0, err
	}
	if err := writeRecords(ctx, c.producers[0].kafka, "orders", records, record); err != nil {
		return 0, err
	}
	if err := c.operate(ctx, "table", "create", "orders", "--format", "json"); err != nil {
		return 0, err
	}
	return c.timeTables(ctx, 1, int64(records))
}

// timeTables runs a new worker until each table has a number of rows, and returns how long its tasks for tables have taken.
func (c *Cluster) timeTables(ctx context.Context, tables int, rows int64) (seconds float64, err error) {
	if _, err := c.AddAgent(ctx, "maintenance", "jobs"); err != nil {
		return 0, err
	}
	defer c.StopWorkers()
	for began := time.Now(); time.Since(began) < 5*time.Minute; {
		if err := pause(ctx, 100*time.Millisecond); err != nil {
			return 0, err
		}
		sums, err := counters(ctx, c.workers)
		if err != nil {
			return 0, err
		}
		before := seconds
		if seconds = sums.Sum("isthmus_jobs_task_seconds_sum", `kind="tables"`); seconds == before {
			continue
		}
		if done, err := c.tablesHave(ctx, tables, rows); done || err != nil {
			return seconds, err
		}
	}
	return 0, fmt.Errorf("the tables have not got %d rows each", rows)
}

func (c *Cluster) tablesHave(ctx context.Context, tables int, rows int64) (bool, error) {
	var out bytes.Buffer
	var all []tableSummary
	if _, err := c.timed(ctx, nil, &out, "table", "list", "--output", "json", "--control", c.address); err != nil {
		return false, err
	}
	if err := json.Unmarshal(out.Bytes(), &all); err != nil {
		return false, fmt.Errorf("list tables: %w", err)
	}
	if i := slices.IndexFunc(all, func(t tableSummary) bool { return t.Fault != "" || t.Errors > 0 || t.Rows > rows }); i >= 0 {
		return false, fmt.Errorf("a table should get %d rows: %+v", rows, all[i])
	}
	return len(all) == tables && !slices.ContainsFunc(all, func(t tableSummary) bool { return t.Rows < rows }), nil
}
