package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

func parquetCases() []Case {
	return []Case{{"ratio-parquet", "a worker makes tables of orders in three formats, against DuckDB with one thread", []System{Isthmus}, ratioParquet}}
}

// orderFormats have the schemas of orders, each as the name and the text of a file.
var orderFormats = []struct{ name, file, schema string }{
	{name: "JSON"},
	{"Avro", "order.avsc", ordersInAvro},
	{"Protobuf", "order.proto", ordersInProtobuf},
}

// ratioParquet measures all that the worker does for a new table: it also reads the topic, writes Kafka's columns, and stores the files.
func ratioParquet(ctx context.Context, e *Env, _ System) (Sample, error) {
	if out, err := exec.CommandContext(ctx, "scripts/clients/duckdb.sh").CombinedOutput(); err != nil {
		return Sample{}, fmt.Errorf("install DuckDB: %w: %s", err, out)
	}
	records := 450_000
	if e.Short {
		records = 50_000
	}
	c, err := e.StartIsthmus(ctx, Options{Fetch: -1, Control: []string{"--compact-after", "2s"}})
	if err != nil {
		return Sample{}, err
	}
	defer c.Stop()
	lines := filepath.Join(c.dir, "orders.jsonl")
	if err := os.WriteFile(lines, orders(records), 0o600); err != nil {
		return Sample{}, err
	}
	for _, f := range orderFormats {
		if err := c.fillWithOrders(ctx, f.name, f.file, f.schema, lines); err != nil {
			return Sample{}, err
		}
	}
	worker, err := c.AddAgent(ctx, "maintenance", "jobs")
	if err != nil {
		return Sample{}, err
	}
	if err := c.Compacted(ctx, 20); err != nil {
		return Sample{}, err
	}
	least, err := c.leastSeconds(ctx, worker, lines, records)
	if err != nil {
		return Sample{}, err
	}
	duckDB := (least["converting"] - least["starting"]) / duckDBTimes
	s := Sample{Extra: map[string]float64{"DuckDB CPU-s": duckDB}}
	for _, f := range orderFormats {
		s.Extra[f.name+" times DuckDB's CPU"] = least[f.name] / duckDB
	}
	s.ResidentMB, err = peakMemory(worker.Pid())
	return s, err
}

// duckDBTimes is how often one process of DuckDB converts the orders.
const duckDBTimes = 2

// leastSeconds returns the CPU time of each format, and of DuckDB. Other work on a machine can double it, so the best of some turns counts.
func (c *Cluster) leastSeconds(ctx context.Context, worker *Agent, lines string, records int) (least map[string]float64, err error) {
	least = map[string]float64{}
	measure := func(name string, work func() (float64, error)) {
		if err == nil {
			var seconds float64
			seconds, err = work()
			least[name] = min(cmp.Or(least[name], seconds), seconds)
		}
	}
	turns := 3
	if c.env.Short {
		turns = 1
	}
	for range turns {
		measure("starting", func() (float64, error) { return c.duckDBSeconds(ctx, lines, records, 0) })
		measure("converting", func() (float64, error) { return c.duckDBSeconds(ctx, lines, records, duckDBTimes) })
		for _, f := range orderFormats {
			measure(f.name, func() (float64, error) { return c.tableSeconds(ctx, worker, f.name, f.file != "", records) })
		}
	}
	return least, err
}

// fillWithOrders creates a topic, gives it a schema unless file is empty, and writes the lines to it.
func (c *Cluster) fillWithOrders(ctx context.Context, topic, file, schema, lines string) error {
	if err := c.operate(ctx, "topic", "create", topic, "--partitions", "4"); err != nil {
		return err
	}
	produce := []string{"produce", topic, "--file", lines, "--brokers", c.producers[0].kafka}
	if file != "" {
		file, produce = filepath.Join(c.dir, file), append(produce, "--schema", "latest")
		if err := os.WriteFile(file, []byte(schema), 0o600); err != nil {
			return err
		}
		if err := c.operate(ctx, "schema", "add", topic, file); err != nil {
			return err
		}
	}
	_, err := c.timed(ctx, nil, nil, produce...)
	return err
}

// tableSeconds creates a table, and returns the worker's CPU time until that has all records. Then it deletes the table.
func (c *Cluster) tableSeconds(ctx context.Context, worker *Agent, topic string, hasSchema bool, records int) (float64, error) {
	format := "json"
	if hasSchema {
		format = "registry"
	}
	before, after := Counters{}, Counters{}
	if err := readCounters(ctx, worker.Process, before); err != nil {
		return 0, err
	}
	if err := c.operate(ctx, "table", "create", topic, "--format", format, "--layout", "nested"); err != nil {
		return 0, err
	}
	if _, err := c.tableWith(ctx, topic, int64(records)); err != nil {
		return 0, err
	}
	if err := readCounters(ctx, worker.Process, after); err != nil {
		return 0, err
	}
	return after.Sum("process_cpu_seconds_total") - before.Sum("process_cpu_seconds_total"), c.operate(ctx, "table", "delete", topic, "--yes")
}

// duckDBSeconds returns the CPU time in which DuckDB starts, and converts lines of JSON to Parquet a number of times.
func (c *Cluster) duckDBSeconds(ctx context.Context, lines string, records, times int) (float64, error) {
	const settings = "settings.sql"
	if err := os.WriteFile(filepath.Join(c.dir, settings), []byte("SET threads = 1"), 0o600); err != nil {
		return 0, err
	}
	var notes bytes.Buffer
	cmd := exec.CommandContext(ctx, testcache.Path("clients", "duckdb", "driver"), "queries", settings)
	query := fmt.Sprintf("COPY (FROM read_json('%s')) TO 'orders.parquet' (FORMAT parquet, COMPRESSION zstd)\n", lines)
	cmd.Dir, cmd.Stdin, cmd.Stderr = c.dir, strings.NewReader(strings.Repeat(query, times)), &notes
	out, err := cmd.Output()
	if err != nil {
		return 0, fmt.Errorf("run DuckDB: %w: %s", err, &notes)
	}
	if string(out) != strings.Repeat(fmt.Sprintf("{\"rows\": [[%d]]}\n", records), times) {
		return 0, fmt.Errorf("DuckDB should write %d rows: %s", records, out)
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), nil
}
