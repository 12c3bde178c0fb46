//go:build e2e

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// fileStream begins the classes of Connect's connectors for files.
const fileStream = "org.apache.kafka.connect.file.FileStream"

// confluent is the package of Confluent's classes in Apache Pulsar's jar, and confluentVersion is their version there.
const confluent, confluentVersion = "org.apache.pulsar.kafka.shade.io.confluent.", "7.0.1"

// wholeFile is a batch size in lines that the tests never reach. When the file source fills a batch, it may hold back the
// last lines of its file until the file grows.
const wholeFile = "100000"

// TestKafkaConnect sends a real log file through the produce-only group, with a worker of Kafka Connect (file source).
// A second worker (file sink) writes it from the fetch-only group to another file. Both files must have the same
// bytes, even if both workers are restarted in the middle.
func TestKafkaConnect(t *testing.T) {
	t.Parallel()
	connect := openDriver(t, "connect")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "lines", "--partitions", "1")
	dir := t.TempDir()
	in, out := filepath.Join(dir, "in"), filepath.Join(dir, "out")
	text := realLog(t)
	half := bytes.IndexByte(text[len(text)/2:], '\n') + len(text)/2 + 1
	appendTo(t, in, text[:half])

	source := startWorker(t, connect, brokers(c.prod), "source", fileStream+"SourceConnector", "file="+in, "topic=lines", "batch.size="+wholeFile)
	sink := startWorker(t, connect, brokers(c.analytics), "sink", fileStream+"SinkConnector", "file="+out, "topics=lines")
	holds(t, out, text[:half])
	for _, worker := range []*process{source, sink} {
		worker.signal(syscall.SIGTERM)
		worker.wait() // its exit code is that of a signal
	}
	appendTo(t, in, text[half:])
	source.start()
	sink.start()
	holds(t, out, text)

	record(t, "Kafka Connect", connect.version, "file source to the produce-only group", works)
	record(t, "Kafka Connect", connect.version, "file sink from the fetch-only group", works)
	record(t, "Kafka Connect", connect.version, "both stopped and started again, resume without repeating", works)
}

// TestKafkaConnectDistributed runs a file source and a file sink on two distributed workers. These keep their state in
// compacted topics of a group with both roles. The source writes to the produce-only group, and the sink reads from the
// fetch-only group. The source's worker is killed while it reads, and the other one must continue. When that one has
// stopped too, the first one is started again, and knows the connectors only from the topics. The text must arrive whole.
// Only lines that the killed worker had read last may arrive again.
func TestKafkaConnectDistributed(t *testing.T) {
	t.Parallel()
	connect := openDriver(t, "connect")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	state := c.startGroup("connect")
	c.isthmus("topic", "create", "lines", "--partitions", "1")
	dir := t.TempDir()
	in, out := filepath.Join(dir, "in"), filepath.Join(dir, "out")
	text := realLog(t)
	first, second := lineAfter(text, len(text)/3), lineAfter(text, 2*len(text)/3)
	appendTo(t, in, text[:first])

	workers := make(map[string]*worker)
	var either *worker
	for range 2 {
		either = startDistributed(t, connect, c, state)
		workers[either.id] = either
	}
	either.configure("source", fileStream+"SourceConnector", map[string]string{"file": in, "topic": "lines", "batch.size": wholeFile})
	either.configure("sink", fileStream+"SinkConnector", map[string]string{"file": out, "topics": "lines"})
	var victim, heir *worker
	eventually.Succeeds(t, "each worker runs a task", func() error {
		source, err := runs("http://" + either.id + "/connectors/source/status")
		if err != nil {
			return err
		}
		sink, err := runs("http://" + either.id + "/connectors/sink/status")
		if err == nil && sink == source {
			err = fmt.Errorf("%s runs both", source)
		}
		victim, heir = workers[source], workers[sink]
		return err
	})
	holds(t, out, text[:first])

	appendTo(t, in, text[first:second])
	eventually.True(t, "the source has read on", func() bool { return len(linesOf(t, c)) > first })
	victim.Kill()
	var arrived []byte
	eventually.Succeeds(t, "the other worker has continued the source", func() error {
		arrived = linesOf(t, c)
		return wholeBut(arrived, text[:second])
	})
	t.Logf("%d bytes arrived again", len(arrived)-second)
	holds(t, out, arrived)

	heir.signal(syscall.SIGTERM)
	heir.wait() // its exit code is that of a signal
	appendTo(t, in, text[second:])
	victim.start()
	holds(t, out, append(arrived, text[second:]...))

	record(t, "Kafka Connect", connect.version, "distributed workers", works)
	record(t, "Kafka Connect", connect.version, "distributed workers: one killed with -9, the other continues its connectors", works)
}

// TestKafkaConnectExactlyOnce kills a distributed worker with exactly.once.source.support while its file source reads a growing
// file. The other worker continues. Consumers with read_committed must get every line once, and in order.
func TestKafkaConnectExactlyOnce(t *testing.T) {
	t.Parallel()
	connect := openDriver(t, "connect")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	state := c.startGroup("connect")
	c.isthmus("topic", "create", "lines", "--partitions", "1")
	in, text := filepath.Join(t.TempDir(), "in"), realLog(t)
	text = text[:lineAfter(text, min(len(text)/2, 1<<20))]

	workers := make(map[string]*worker)
	var either *worker
	for range 2 {
		either = startDistributed(t, connect, c, state, "exactly.once.source.support=enabled")
		workers[either.id] = either
	}
	written := 0
	grow := func(what string, until func() bool) {
		t.Helper()
		eventually.True(t, what, func() bool {
			if written < len(text) {
				next := min(len(text), lineAfter(text, min(written+2000, len(text)-2)))
				appendTo(t, in, text[written:next])
				written = next
			}
			return until()
		})
	}
	appendTo(t, in, nil)
	either.configure("source", fileStream+"SourceConnector", map[string]string{
		"file": in, "topic": "lines", "batch.size": wholeFile, "exactly.once.support": "required",
		"offsets.storage.topic": "source-offsets", // see docs/reference/programs.md
	})
	var victim string
	eventually.Succeeds(t, "the source runs", func() (err error) {
		victim, err = runs("http://" + either.id + "/connectors/source/status")
		return err
	})
	grow("the source has committed", func() bool { return stableEnd(t, c.analytics, "lines") > 100 })
	workers[victim].Kill()
	killed := stableEnd(t, c.analytics, "lines")
	grow("the other worker has committed", func() bool { return stableEnd(t, c.analytics, "lines") > killed+100 })
	grow("the file is complete", func() bool { return written == len(text) })
	eventually.Succeeds(t, "every line has arrived", func() error {
		got := joined(readCommitted(t, c, "lines"))
		if len(got) > len(text) || !bytes.HasPrefix(text, got) {
			t.Fatalf("%d bytes arrived of %d, the first %d are right", len(got), len(text), difference(got, text))
		}
		if len(got) < len(text) {
			return fmt.Errorf("%d of %d bytes", len(got), len(text))
		}
		return nil
	})
	record(t, "Kafka Connect", connect.version, "exactly-once file source: its worker is killed with -9, another continues", works)
}

// lineAfter returns the position of the first line that begins after a position.
func lineAfter(text []byte, position int) int {
	return position + bytes.IndexByte(text[position:], '\n') + 1
}

// linesOf returns the text in the topic lines.
func linesOf(t *testing.T, c *cluster) []byte {
	t.Helper()
	return joined(readAll(t, c.analytics, "lines"))
}

// joined returns the text of records that have a line each.
func joined(records []*kgo.Record) (text []byte) {
	for _, record := range records {
		text = append(append(text, record.Value...), '\n')
	}
	return text
}

// wholeBut checks that got is text, except that one part of it may come twice in a row, as if the writer had gone back
// once.
func wholeBut(got, text []byte) error {
	same := difference(got, text)
	end := 0
	for end < min(len(got), len(text)) && got[len(got)-1-end] == text[len(text)-1-end] {
		end++
	}
	if len(got) < len(text) || same+end < len(got) {
		return fmt.Errorf("%d bytes, want %d or more; the first %d and the last %d are right", len(got), len(text), same, end)
	}
	return nil
}

// worker is a worker of Kafka Connect.
type worker struct {
	*process
	id string // HOST:PORT of its API
}

// startDistributed starts a worker that keeps its state at some agents. Its sources write to the produce-only group, and
// its sinks read from the fetch-only group.
func startDistributed(t *testing.T, connect driver, c *cluster, state []*agent, more ...string) *worker {
	t.Helper()
	id := freeport.Of(t)
	return &worker{id: id, process: connect.job(t, "org.apache.kafka.connect.cli.ConnectDistributed", properties(t, filepath.Join(t.TempDir(), "worker.properties"), append(more,
		"bootstrap.servers="+brokers(state),
		"producer.bootstrap.servers="+brokers(c.prod),
		"consumer.bootstrap.servers="+brokers(c.analytics),
		"group.id=connect-workers",
		"config.storage.topic=connect-configs",
		"offset.storage.topic=connect-offsets",
		"status.storage.topic=connect-status",
		"key.converter=org.apache.kafka.connect.storage.StringConverter",
		"value.converter=org.apache.kafka.connect.storage.StringConverter",
		"offset.flush.interval.ms=1000",
		"scheduled.rebalance.max.delay.ms=1000",
		"plugin.discovery=service_load",
		"listeners=HTTP://"+id)...))}
}

// configure creates a connector, or changes it. It waits until the worker can do so.
func (w *worker) configure(name, class string, settings map[string]string) {
	w.t.Helper()
	settings["connector.class"] = class
	body, err := json.Marshal(settings)
	if err != nil {
		w.t.Fatal(err)
	}
	eventually.Succeeds(w.t, "Connect takes the "+name, func() error {
		request, err := http.NewRequestWithContext(w.t.Context(), http.MethodPut, "http://"+w.id+"/connectors/"+name+"/config", bytes.NewReader(body))
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/json")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if answer, err := io.ReadAll(response.Body); err != nil || response.StatusCode/100 != 2 {
			return fmt.Errorf("%s: %s, %w", response.Status, answer, err)
		}
		return nil
	})
}

// startWorker starts a standalone worker with one connector, and waits until the connector runs.
func startWorker(t *testing.T, connect driver, brokers, name, class string, settings ...string) *process {
	t.Helper()
	w := startStandalone(t, connect, brokers, properties(t, filepath.Join(t.TempDir(), name+".properties"), append(settings,
		"name="+name, "connector.class="+class)...))
	eventually.Succeeds(t, "Connect runs the "+name, func() error {
		_, err := runs("http://" + w.id + "/connectors/" + name + "/status")
		return err
	})
	return w.process
}

// startStandalone starts a standalone worker, with the connectors in some files.
func startStandalone(t *testing.T, connect driver, brokers string, connectors ...string) *worker {
	t.Helper()
	dir, id := t.TempDir(), freeport.Of(t)
	settings := properties(t, filepath.Join(dir, "worker.properties"),
		"bootstrap.servers="+brokers,
		"key.converter=org.apache.kafka.connect.storage.StringConverter",
		"value.converter=org.apache.kafka.connect.storage.StringConverter",
		"offset.storage.file.filename="+filepath.Join(dir, "offsets"),
		"offset.flush.interval.ms=1000",
		"producer.linger.ms=50",
		"consumer.auto.offset.reset=earliest",
		"plugin.discovery=service_load",
		"listeners=HTTP://"+id)
	return &worker{id: id, process: connect.job(t, append([]string{"org.apache.kafka.connect.cli.ConnectStandalone", settings}, connectors...)...)}
}

// runs asks a worker whether a connector and its task run. It returns the id of the worker that runs the task.
func runs(url string) (worker string, err error) {
	response, err := http.Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	type state struct {
		State, Trace string
		Worker       string `json:"worker_id"`
	}
	var status struct {
		Connector state
		Tasks     []state
	}
	if err := json.NewDecoder(response.Body).Decode(&status); err != nil {
		return "", fmt.Errorf("%s: %w", response.Status, err)
	}
	if len(status.Tasks) != 1 || status.Connector.State != "RUNNING" || status.Tasks[0].State != "RUNNING" {
		return "", fmt.Errorf("%+v", status)
	}
	return status.Tasks[0].Worker, nil
}

func properties(t *testing.T, path string, lines ...string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func appendTo(t *testing.T, path string, text []byte) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = file.Write(text)
	}
	if err == nil {
		err = file.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// holds waits until a file has the expected length, and compares its content.
func holds(t *testing.T, path string, want []byte) {
	t.Helper()
	var got []byte
	eventually.Succeeds(t, path+" is complete", func() (err error) {
		if got, err = os.ReadFile(path); err == nil && len(got) < len(want) {
			err = fmt.Errorf("%d of %d bytes, the first %d are right", len(got), len(want), difference(got, want))
		}
		return err
	})
	if !bytes.Equal(got, want) {
		t.Fatalf("%s has %d bytes, want %d; first difference at byte %d", path, len(got), len(want), difference(got, want))
	}
}
