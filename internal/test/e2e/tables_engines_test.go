//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// engine is a query engine that keeps running. Its driver answers each line of input with a line of JSON.
type engine struct {
	driver
	dialect
	in   io.Writer
	out  *bufio.Reader
	stop func() // kills it
}

// dialect has what differs between the engines.
type dialect struct {
	name, title, driver, verb string // name is that of isthmus table login --engine

	table          string // format of a table's name
	millis, header string // expressions for kafka_timestamp and the value of the first header
	tables, listed string // query for the names of the tables, and the format of its rows unless they have just the name
}

var dialects = []dialect{
	{
		name: "pyiceberg", title: "PyIceberg", driver: "pyiceberg", verb: "queries", table: `lake.load_table("default.%s")`,
		tables: `[[name] for _, name in lake.list_tables("default")]`,
	},
	{
		name: "duckdb", title: "DuckDB", driver: "duckdb", verb: "queries", table: "lake.default.%s",
		millis: "epoch_ms(kafka_timestamp)", header: "kafka_headers[1].value", tables: "SELECT name FROM (SHOW ALL TABLES)",
	},
	{
		name: "spark", title: "Apache Spark", driver: "spark-sql", verb: "Queries", table: "lake.default.%s",
		millis: "unix_millis(kafka_timestamp)", header: "kafka_headers[0].value", tables: "SHOW TABLES IN lake.default", listed: "default %s false",
	},
	{
		name: "clickhouse", title: "ClickHouse", driver: "clickhouse", verb: "queries", table: "lake.`default.%s`",
		millis: "toUnixTimestamp64Milli(kafka_timestamp)", header: "kafka_headers[1].value",
		tables: "SELECT replace(name, 'default.', '') FROM system.tables WHERE database = 'lake'",
	},
}

// selectFrom returns a query for some columns of the rows that meet a condition. Bytes come in hex, and times in milliseconds.
func (d dialect) selectFrom(table, columns, where string) string {
	if d.name == "pyiceberg" {
		return fmt.Sprintf("scan("+d.table+", %q, %q)", table, columns, where)
	}
	if d.name == "clickhouse" { // it reads no offset in a time
		where = strings.ReplaceAll(where, "+00:00", "")
	}
	list := strings.NewReplacer(
		" ", ", ", "kafka_timestamp", d.millis, "kafka_headers", "hex("+d.header+")", "kafka_key", "hex(kafka_key)", "kafka_value", "hex(kafka_value)",
	).Replace(columns)
	return fmt.Sprintf("SELECT %s FROM "+d.table+" WHERE %s", list, table, where)
}

// withoutAWS keeps a program from finding credentials in files or at a metadata service.
var withoutAWS = []string{"AWS_EC2_METADATA_DISABLED=true", "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull, "AWS_CONFIG_FILE=" + os.DevNull}

// startEngine starts an engine with settings, and without credentials for any bucket.
func startEngine(t *testing.T, d dialect, settings string) *engine {
	t.Helper()
	e, dir := &engine{driver: openDriver(t, d.driver), dialect: d}, t.TempDir()
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, e.path, d.verb, saveIn(t, dir, "settings", settings))
	cmd.Dir, cmd.Env = dir, slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "AWS_") })
	cmd.Env = slices.Concat(cmd.Env, withoutAWS, []string{"TMPDIR=" + dir, "SPARK_LOCAL_DIRS=" + dir})
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stderr = log
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatalf("start %s: %v", d.title, err)
	}
	e.in, e.out, e.stop = in, bufio.NewReader(out), cancel
	t.Cleanup(func() {
		in.Close()
		defer time.AfterFunc(10*time.Second, cancel).Stop()
		cmd.Wait()
		if cancel(); t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("log of %s:\n%s", d.title, tail(string(text), 30))
		}
	})
	return e
}

// rows returns the sorted rows of a query, each with spaces between its cells.
func (e *engine) rows(query string) (rows []string, err error) {
	if _, err := fmt.Fprintln(e.in, strings.Join(strings.Fields(query), " ")); err != nil {
		return nil, fmt.Errorf("%s has ended: %w", e.title, err)
	}
	defer time.AfterFunc(3*timeout, e.stop).Stop()
	text, err := e.out.ReadString('\n')
	if err != nil {
		return nil, fmt.Errorf("%s has ended, or doesn't answer %s: %w", e.title, query, err)
	}
	var answer struct {
		Rows  [][]any
		Error string
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&answer); err != nil {
		return nil, fmt.Errorf("%s printed %.500q: %w", e.title, text, err)
	}
	if answer.Error != "" {
		return nil, fmt.Errorf("%s: %s: %.1500s", e.title, query, answer.Error)
	}
	for _, row := range answer.Rows {
		rows = append(rows, rowOf(row...))
	}
	slices.Sort(rows)
	return rows, nil
}

func rowOf(cells ...any) string { return strings.TrimSuffix(fmt.Sprintln(cells...), "\n") }
