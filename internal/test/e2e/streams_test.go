//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestKafkaStreams runs restoresState with a program of Kafka Streams.
func TestKafkaStreams(t *testing.T) {
	t.Parallel()
	streams := openDriver(t, "streams")
	restoresState(t, func(brokers, state string) *process {
		return streams.job(t, "UserTotals", brokers, state)
	}, func(c *cluster) { isPurged(t, c, "app-users-repartition") }, "restored total", "restored second")
	record(t, "Kafka Streams", streams.version, "repartition topic, key-value store and windows, at least once", works)
	record(t, "Kafka Streams", streams.version, "local state deleted: restores its stores from changelog topics", works)
	record(t, "Kafka Streams", streams.version, "deletes records of the repartition topic that it has processed", works)
}

// TestQuixStreams runs restoresState with a program of Quix Streams, which uses librdkafka.
func TestQuixStreams(t *testing.T) {
	t.Parallel()
	quix := openDriver(t, "quix")
	const restored = `Recovery successful for <RecoveryPartition "changelog__quix--repartition.events.u--`
	restoresState(t, func(brokers, state string) *process {
		return start(t, nil, quix.path, "totals", "--bootstrap", brokers, "--state", state)
	}, func(*cluster) {}, restored+"default", restored+"tumbling_window_1000")
	record(t, "Quix Streams", quix.version, "repartition topic, state and windows, at least once", works)
	record(t, "Quix Streams", quix.version, "local state deleted: restores it from changelog topics", works)
}

// restoresState runs a program that regroups the records of "events" by user through a repartition topic. It writes
// each user's count and sum to "totals", and those of each second to "seconds". The program is stopped, its local state
// is deleted, and it runs again with more records. The results must match all sent records. So the program must restore
// its state from changelog topics, and neither lose nor repeat a record. It must also log the texts in restored.
// restoresState calls done when all results are there and the program still runs.
func restoresState(t *testing.T, run func(brokers, state string) *process, done func(*cluster), restored ...string) {
	t.Helper()
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	both := c.startGroup("streams")
	c.isthmus("topic", "create", "events", "--partitions", "4")
	c.isthmus("topic", "create", "totals", "--partitions", "1")
	c.isthmus("topic", "create", "seconds", "--partitions", "1")

	const records, users = 2000, 5
	began := time.Now().Truncate(time.Second).Add(-time.Minute)
	totals, seconds := make(map[string]tally), make(map[string]tally)
	send := func(from, to int) {
		var sent []*kgo.Record
		for n := from; n < to; n++ {
			user, at := fmt.Sprintf("p%d", n%users), began.Add(time.Duration(n%records)*2500*time.Microsecond)
			sent = append(sent, &kgo.Record{Topic: "events", Timestamp: at, Value: fmt.Appendf(nil, `{"u":%q,"n":%d}`, user, n)})
			second := at.Truncate(time.Second).UTC().Format(time.RFC3339)
			total, part := totals[user], seconds[second+user]
			totals[user] = tally{"", user, total.Count + 1, total.Sum + n}
			seconds[second+user] = tally{second, user, part.Count + 1, part.Sum + n}
		}
		write(t, c.prod, sent...)
	}
	state := filepath.Join(t.TempDir(), "state")
	stops := func(program *process) {
		t.Helper()
		holdsResults(t, c, "totals", totals)
		holdsResults(t, c, "seconds", seconds)
		done(c)
		program.signal(syscall.SIGTERM)
		program.ends()
	}

	send(0, records)
	stops(run(brokers(both), state))
	if err := os.RemoveAll(state); err != nil {
		t.Fatal(err)
	}
	send(records, 2*records) // in the same seconds
	program := run(brokers(both), state)
	stops(program)
	for _, text := range restored {
		program.logs(text, 1)
	}
	holdsResults(t, c, "totals", totals) // it has repeated nothing since
	holdsResults(t, c, "seconds", seconds)
}

// TestKafkaStreamsExactlyOnce kills a program with exactly_once_v2 twice while it has a transaction open. The first time it
// finds its local state again, and aborts the transaction under its old id. The second time the state is deleted, so the
// transaction must time out. Consumers with read_committed must get each user's counts once, and in order.
func TestKafkaStreamsExactlyOnce(t *testing.T) {
	t.Parallel()
	streams := openDriver(t, "streams")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	both := c.startGroup("streams")
	c.isthmus("topic", "create", "events", "--partitions", "4")
	c.isthmus("topic", "create", "totals", "--partitions", "1")
	c.isthmus("topic", "create", "seconds", "--partitions", "1")

	const records, users = 1000, 5
	want, state := make(map[string]tally), filepath.Join(t.TempDir(), "state")
	run := func() *process { return streams.job(t, "UserTotals", brokers(both), state, "exactly_once_v2") }
	program := run()
	for kills := range 2 {
		sendEvents(t, c, want, 2*kills*records, (2*kills+1)*records, users)
		eventually.Succeeds(t, "Streams has committed", func() error {
			if end := stableEnd(t, c.analytics, "totals"); end < int64((2*kills+1)*records) {
				return fmt.Errorf("up to offset %d", end)
			}
			return nil
		})
		sendEvents(t, c, want, (2*kills+1)*records, (2*kills+2)*records, users)
		eventually.True(t, "Streams has a transaction open", func() bool {
			stable := stableEnd(t, c.analytics, "totals")
			ends, err := kadm.NewClient(newClient(t, c.analytics)).ListEndOffsets(t.Context(), "totals")
			end, ok := ends.Lookup("totals", 0)
			return err == nil && ok && end.Offset > stable
		})
		program.Kill()
		if kills == 1 {
			if err := os.RemoveAll(state); err != nil {
				t.Fatal(err)
			}
		}
		program = run()
	}
	eventually.Succeeds(t, "Streams has committed all", func() error {
		last := make(map[string]tally)
		for _, record := range readCommitted(t, c, "totals") {
			var one tally
			if err := json.Unmarshal(record.Value, &one); err != nil {
				t.Fatalf("totals has %q: %v", record.Value, err)
			}
			if one.Count != last[one.User].Count+1 {
				t.Fatalf("Streams counted %+v, then %+v", last[one.User], one)
			}
			last[one.User] = one
		}
		if !maps.Equal(last, want) {
			return fmt.Errorf("%v\nwant %v", last, want)
		}
		return nil
	})
	program.signal(syscall.SIGTERM)
	program.ends()
	if n := c.committed(t, "app", "events"); n != 4*records {
		t.Errorf("Streams has committed %d events, want %d", n, 4*records)
	}
	record(t, "Kafka Streams", streams.version, "exactly_once_v2: killed with -9, with and without its local state", works)
}

// TestKafkaStreamsRestore restores a store from a compacted topic with a value for each of many keys, in isthmus and in Apache
// Kafka, and logs how long each takes. In isthmus, each key had an older value, which log compaction has removed.
func TestKafkaStreamsRestore(t *testing.T) {
	streams := openDriver(t, "streams")
	keys := 1_000_000
	if testing.Short() {
		t.Parallel() // nobody reads the times of a short run
		keys = 20_000
	}
	fill := func(at []*agent, value string) {
		t.Helper()
		client, err := kgo.NewClient(kgo.SeedBrokers(at[0].kafka), kgo.DefaultProduceTopic("table"), kgo.MaxBufferedRecords(100_000))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		var failed atomic.Pointer[error]
		for i := range keys {
			r := &kgo.Record{Key: fmt.Appendf(nil, "key %d", i), Value: fmt.Appendf(nil, "%s value %0100d", value, i)}
			client.Produce(t.Context(), r, func(_ *kgo.Record, err error) {
				if err != nil {
					failed.Store(&err)
				}
			})
		}
		if err := client.Flush(t.Context()); err != nil || failed.Load() != nil {
			t.Fatalf("fill the table: %v, %v", err, failed.Load())
		}
	}
	restore := func(name string, at []*agent) {
		t.Helper()
		state := filepath.Join(t.TempDir(), "state")
		args := []string{"RestoredTable", brokers(at), state, "table", fmt.Sprint(keys)}
		first := streams.job(t, args...)
		first.logs("filled", 1)
		first.signal(syscall.SIGTERM) // it commits its offsets
		first.ends()
		if err := os.RemoveAll(state); err != nil {
			t.Fatal(err)
		}
		second := streams.job(t, args...)
		second.logs("filled", 1)
		second.logs(fmt.Sprintf("restored %d in ", keys), 1)
		_, took, _ := strings.Cut(second.output(), fmt.Sprintf("restored %d in ", keys))
		took, _, _ = strings.Cut(took, "\n")
		t.Logf("%s: %d records restored in %s ms", name, keys, took)
		second.signal(syscall.SIGTERM)
		second.ends()
	}

	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"), "ISTHMUS_COMPACT_AFTER=2s")
	both := c.startAgent("streams", "produce,fetch")
	ready(t, "agent", both.http)
	c.isthmus("topic", "create", "table", "--partitions", "1", "--config", "cleanup.policy=compact", "--config", "min.cleanable.dirty.ratio=0.01")
	fill([]*agent{both}, "old")
	fill([]*agent{both}, "new")
	time.Sleep(3 * time.Second) // younger records are not compacted
	worker := c.startAgent("maintenance", "jobs")
	ready(t, "agent", worker.http)
	eventually.Succeeds(t, "the topic is compacted", func() error {
		if n := metric(t, worker.http, "isthmus_jobs_tasks_total", `kind="log_compaction"`, `result="ok"`); n == 0 {
			return errors.New("no log compaction has ended")
		}
		return nil
	})
	fresh := c.startAgent("streams", "produce,fetch") // the other remembers for a minute where the old records are
	ready(t, "agent", fresh.http)
	both.Kill()
	restore("isthmus", []*agent{fresh})

	kafka := startKafka(t)
	admin := kadm.NewClient(newClient(t, kafka))
	if _, err := admin.CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": kadm.StringPtr("compact")}, "table"); err != nil {
		t.Fatal(err)
	}
	fill(kafka, "new")
	restore("Apache Kafka", kafka)
}

// isPurged waits until all records of a topic are deleted.
func isPurged(t *testing.T, c *cluster, topic string) {
	t.Helper()
	client := kadm.NewClient(newClient(t, c.analytics))
	eventually.Succeeds(t, topic+" is purged", func() error {
		starts, startErr := client.ListStartOffsets(t.Context(), topic)
		ends, endErr := client.ListEndOffsets(t.Context(), topic)
		if err := errors.Join(startErr, endErr, starts.Error(), ends.Error()); err != nil {
			return err
		}
		left := int64(0)
		ends.Each(func(end kadm.ListedOffset) { left += end.Offset })
		starts.Each(func(start kadm.ListedOffset) { left -= start.Offset })
		if left != 0 {
			return fmt.Errorf("%d records are left", left)
		}
		return nil
	})
}

// holdsResults waits until the last results in a topic are the wanted ones.
func holdsResults(t *testing.T, c *cluster, topic string, want map[string]tally) {
	t.Helper()
	eventually.Succeeds(t, "the results in "+topic+" are complete", func() error {
		got := make(map[string]tally)
		for _, record := range readAll(t, c.analytics, topic) {
			var one tally
			if err := json.Unmarshal(record.Value, &one); err != nil || one.User != string(record.Key) {
				t.Fatalf("%s has %q: %q: %v", topic, record.Key, record.Value, err)
			}
			got[one.Window+one.User] = one
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("%v\nwant %v", got, want)
		}
		return nil
	})
}
