//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestIcebergSink writes records of the fetch-only group to an Iceberg table, with Iceberg's own connector. It commits its
// offsets in the transactions in which it announces new files, so that the table has each record once, although its worker is
// killed.
func TestIcebergSink(t *testing.T) {
	t.Parallel()
	iceberg := openDriver(t, "iceberg")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	both := c.startGroup("connect")
	c.isthmus("topic", "create", "events", "--partitions", "2")
	c.isthmus("topic", "create", "control-iceberg")
	warehouse := "file://" + filepath.Join(t.TempDir(), "warehouse")

	const records, users = 1000, 5
	worker := startDistributed(t, iceberg, c, both)
	worker.configure("sink", "org.apache.iceberg.connect.IcebergSinkConnector", map[string]string{
		"topics":                             "events",
		"value.converter":                    "org.apache.kafka.connect.json.JsonConverter",
		"value.converter.schemas.enable":     "false",
		"iceberg.tables":                     "e2e.events",
		"iceberg.tables.auto-create-enabled": "true",
		"iceberg.catalog.type":               "hadoop",
		"iceberg.catalog.warehouse":          warehouse,
		"iceberg.control.commit.interval-ms": "1000",
		"iceberg.kafka.bootstrap.servers":    brokers(both),
	})
	want := make(map[string]tally)
	arrived := func() {
		t.Helper()
		eventually.Succeeds(t, "the table has all events", func() error {
			rows := exec.CommandContext(t.Context(), iceberg.path, "Rows", warehouse, "e2e.events")
			var stderr strings.Builder
			rows.Stderr = &stderr
			out, err := rows.Output()
			if err != nil {
				return fmt.Errorf("read the table: %w\n%s", err, stderr.String())
			}
			got := make(map[string]bool)
			for row := range strings.Lines(string(out)) {
				if got[row] {
					t.Fatalf("the table has the row %q twice", row)
				}
				got[row] = true
			}
			if sent := sumOf(want); len(got) != sent {
				return fmt.Errorf("%d of %d rows", len(got), sent)
			}
			return nil
		})
	}
	sendEvents(t, c, want, 0, records, users)
	arrived()
	sendEvents(t, c, want, records, 2*records, users)
	worker.Kill()
	sendEvents(t, c, want, 2*records, 3*records, users)
	worker.start()
	arrived()
	record(t, "Apache Iceberg", iceberg.version, "sink connector: a table from the fetch-only group, each record once after kill -9", works)
}

// sumOf returns how many events were counted for all users.
func sumOf(counted map[string]tally) (all int) {
	for _, one := range counted {
		all += one.Count
	}
	return all
}
