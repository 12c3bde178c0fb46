//go:build e2e

package e2e

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	batch "github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// planted is in every part of a record that no filter names. shown is in parts that pass, so a search that finds it works.
const planted, shown = "PLANTED", "SHOWN"

// TestI17NoSecretLeavesItsShare filters JSON, Avro and Protobuf with real processes, and searches all that they store, log and export. A
// bounded job of Flink reads a mirror whose last records were withheld.
func TestI17NoSecretLeavesItsShare(t *testing.T) {
	t.Parallel()
	flink, dir, signals := openDriver(t, "flink"), t.TempDir(), &exported{}
	collector := httptest.NewServer(signals)
	t.Cleanup(collector.Close)
	c := startClusterOf(t, 1, "file://"+filepath.Join(dir, "own"), "ISTHMUS_OTLP="+collector.URL, "OTEL_METRIC_EXPORT_INTERVAL=1000", "OTEL_BSP_SCHEDULE_DELAY=200",
		"ISTHMUS_LOG_LEVEL=debug", "ISTHMUS_MIN_TABLE_FRESHNESS=1s", "ISTHMUS_COMPACT_AFTER=1s")
	properties(t, filepath.Join(dir, "filters.yaml"), "filters: {secret: "+strings.Repeat(planted, 5)+"}")
	others := []*agent{c.startAgent("export", "mirror", "--source", "own="+filepath.Join(dir, "filters.yaml")), c.startAgent("maintenance", "jobs")}
	for _, a := range others {
		ready(t, "agent", a.http)
	}
	c.isthmus("topic", "create", "orders", "avro", "protobuf", "--partitions", "1")
	c.isthmus("topic", "create", "prices", "--partitions", "1", "--config", "cleanup.policy=compact")
	plant(t, c)

	var said strings.Builder
	want := map[string]struct{ rows, misfits int }{"orders": {3, 8}, "prices": {3, 8}, "avro": {1, 1}, "protobuf": {1, 2}}
	for topic := range want {
		said.WriteString(c.isthmus("mirror", "create", "acme-"+topic, "--from", topic, "--share", "for-acme", "--bucket", "file://"+filepath.Join(dir, "partner"),
			"--group", "export", "--jobs-group", "maintenance", "--yes", "--wait", "0s",
			"--where", "tenant=acme", "--keep", "id,items.sku,@header.traceparent", "--hash", "@key,customer"))
	}
	c.isthmus("grant", "delete", "trusted-analytics-fetch") // it is for the sources
	c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "for-acme")
	for topic, w := range want {
		eventually.Succeeds(t, "the mirror of "+topic+" has caught up", func() error {
			var got struct{ Misfits, OffsetsBehind int }
			text := c.isthmus("mirror", "describe", "acme-"+topic, "--wait", "1m", "--output", "json")
			if err := json.Unmarshal([]byte(text), &got); err != nil || got.Misfits != w.misfits {
				return fmt.Errorf("want %d misfits: %s", w.misfits, text)
			}
			said.WriteString(text)
			return nil
		})
		c.isthmus("table", "create", "acme-"+topic, "--freshness", "1s")
	}
	for topic, w := range want {
		consumer := newClient(t, c.analytics, kgo.ConsumeTopics("acme-"+topic))
		var got []*kgo.Record
		eventually.True(t, "the partner reads "+topic, func() bool {
			got = append(got, consumer.PollRecords(nil, 0).Records()...) //nolint:staticcheck // without a context it doesn't wait
			return len(got) >= w.rows
		})
		ends, err := kadm.NewClient(consumer).ListEndOffsets(t.Context(), "acme-"+topic)
		if err != nil || len(got) != w.rows || ends["acme-"+topic][0].Offset != got[w.rows-1].Offset+1 {
			t.Errorf("the mirror of %s has %d records, and ends at %v, %v", topic, len(got), ends, err)
		}
		eventually.True(t, "the table of "+topic+" has rows", func() bool {
			var table struct{ Rows, Errors int }
			succeeds(t, json.Unmarshal([]byte(c.isthmus("table", "describe", "acme-"+topic, "--output", "json")), &table))
			return table.Rows > 0 && table.Errors == 0
		})
	}

	properties(t, filepath.Join(dir, "job.sql"), fmt.Sprintf(`CREATE TABLE orders (id STRING) WITH ('connector' = 'kafka', 'topic' = 'acme-orders', 'format' = 'json',
  'properties.bootstrap.servers' = '%s', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset');
SELECT id FROM orders`, brokers(c.analytics)))
	job := flink.job(t, "Script", filepath.Join(dir, "job.sql"))
	if job.ends(); strings.Count(job.output(), "+I["+shown) != 3 {
		t.Errorf("Flink has read:\n%s", job.output())
	}

	said.WriteString(c.isthmus("audit") + c.isthmus("access", "orders") + c.isthmus("export") + scrape(t, c.controlHTTP))
	processes := []*process{c.control}
	for _, a := range slices.Concat(others, c.analytics, c.prod) {
		said.WriteString(scrape(t, a.http))
		a.terminate() // which sends its last spans
		processes = append(processes, a.process)
	}
	c.control.terminate()
	for _, p := range processes {
		said.WriteString(p.output())
	}
	secrets, err := segmenttest.InFolder(filepath.Join(dir, "own"), "isthmus")
	succeeds(t, err)
	partner := stored(t, filepath.Join(dir, "partner"), secrets)
	if !strings.Contains(partner["batches"], shown) || !strings.Contains(partner["rows"], shown) || !strings.Contains(signals.String(), "produce orders") ||
		!strings.Contains(stored(t, filepath.Join(dir, "own"), secrets)["batches"], planted) {
		t.Error("the search misses what must be there")
	}
	partner["logs, metrics and messages"], partner["OTLP"] = said.String(), signals.String()
	partner["control plane"] = stored(t, filepath.Join(c.dir, "control"), secrets)["files"]
	for where, text := range partner {
		if at := strings.Index(text, planted); at >= 0 {
			t.Errorf("%s: %q", where, text[max(at-200, 0):min(at+100, len(text))])
		}
	}
}

// plant writes the sources. The last records of each are withheld.
func plant(t *testing.T, c *cluster) {
	const good = `{"tenant":"acme","id":"SHOWN","customer":"PLANTED","mail":"PLANTED","PLANTED":1,"items":[{"sku":"SHOWN","note":"PLANTED"}]}`
	values := map[string][]string{"orders": {
		good, `{"tenant":"other","id":"PLANTED"}`, good, "PLANTED", `{"tenant":"acme","id":"PLANTED"`, `{"tenant":"acme","id":{"PLANTED":"PLANTED"}}`,
		`{"tenant":"acme","id":"PLANTED","tenant":"other"}`, `{"tenant":"acme","id":"PLANTED","\u0069d":1}`, `{"tenant":["PLANTED"],"id":"PLANTED"}`,
		`{"tenant":"acme","items":"PLANTED"}`, `{"PLANTED":1,"PLANTED":2}`, `{"tenant":"acme","id":"SHOWN","\u0050LANTED":"PLANTED"}`, `{"id":"PLANTED"}`,
	}}
	values["prices"] = values["orders"]
	registry, err := sr.NewClient(sr.URLs("http://" + c.prod[0].kafka))
	succeeds(t, err)
	register := func(topic string, s sr.Schema, payloads ...string) {
		made, err := registry.CreateSchema(t.Context(), topic+"-value", s)
		succeeds(t, err)
		for _, payload := range payloads {
			values[topic] = append(values[topic], string(schema.AppendID(nil, int32(made.ID)))+payload)
		}
	}
	register("avro", sr.Schema{Schema: `{"type":"record","name":"Order","fields":[{"name":"tenant","type":"string"},{"name":"id","type":"string"},
{"name":"customer","type":"string"},{"name":"mail","type":["null","string"]}]}`},
		"\x08acme\x0aSHOWN\x0ePLANTED\x02\x0ePLANTED", "\x08acme\x0ePLANTED\x0ePLANTED\x00PLANTED", "\x08bolt\x0ePLANTED\x0ePLANTED\x00")
	const acme = "\x00\x0a\x04acme"
	register("protobuf", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message Order { string tenant = 1; string id = 2; string customer = 3; string mail = 4; }`},
		acme+"\x12\x05SHOWN\x1a\x07PLANTED\x22\x07PLANTED", acme+"\x12\x07PLANTED\x2a\x07PLANTED", acme+"\x12\x07PLANTED\x0a\x04bolt")

	producer := newClient(t, c.prod, kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ManualFlushing())
	for topic, all := range values {
		for i, value := range all {
			producer.Produce(t.Context(), &kgo.Record{Topic: topic, Key: fmt.Append(nil, planted, i), Value: []byte(value), Headers: []kgo.RecordHeader{
				{Key: planted, Value: []byte(planted)}, {Key: "traceparent", Value: []byte("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")},
			}}, func(_ *kgo.Record, err error) {
				if err != nil {
					t.Error(err)
				}
			})
		}
	}
	succeeds(t, producer.Flush(t.Context()))
}

// stored returns the files in a folder, decrypted: whole, the batches that begin anywhere in them, and the rows of Parquet files.
func stored(t *testing.T, dir string, secrets *segmenttest.Secrets) map[string]string {
	found := map[string]string{}
	succeeds(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if data, err = secrets.Decrypt(data); errors.Is(err, segmenttest.ErrUncommitted) {
			return nil // nobody can read it, such as the output of a task that its worker's stop has interrupted
		}
		found["files"] += path + string(data)
		for at := range data {
			if b, _, err := batch.Split(data[at:]); err == nil && batch.CheckCRC(b) == nil {
				records, err := batch.Inflate(b, 1<<20)
				succeeds(t, err)
				found["batches"] += string(records)
			}
		}
		if strings.HasSuffix(path, ".parquet") {
			for rows, row := parquet.NewReader(bytes.NewReader(data)), make([]parquet.Row, 1); err == nil; {
				_, err = rows.ReadRows(row)
				found["rows"] += fmt.Sprint(row[0])
			}
			if errors.Is(err, io.EOF) {
				return nil
			}
		}
		return err
	}))
	return found
}

func scrape(t *testing.T, address string) string {
	response, err := http.Get("http://" + address + "/metrics")
	succeeds(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	succeeds(t, err)
	return string(text)
}

// exported keeps all that it gets by OTLP.
type exported struct {
	mu     sync.Mutex
	bodies []byte
}

func (e *exported) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if unzipped, notZipped := gzip.NewReader(bytes.NewReader(body)); err == nil && notZipped == nil {
		body, err = io.ReadAll(unzipped)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.bodies = append(e.bodies, body...)
}

func (e *exported) String() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return string(e.bodies)
}
