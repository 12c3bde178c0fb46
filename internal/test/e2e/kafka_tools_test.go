//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// tools are Apache Kafka's command-line tools, with a cluster of two groups. Tools that write use the produce-only
// group, tools that read use the fetch-only group, and administrative ones use either.
type tools struct {
	*cluster
	home    string // folder of the jars
	version string
}

// briefTools are the tools in a short run.
var briefTools = []string{"group.protocol=consumer (KIP-848)", "kafka-topics: create, list, describe, alter, delete", "kafka-console-producer and -consumer",
	"kafka-transactions: list, describe, describe-producers, find-hanging, abort",
	"TransactionalMessageCopier, killed with -9 again and again",
	"kafka-producer-perf-test with transactions, kafka-console-consumer with read_committed", "kafka-log-dirs", "kafka-delete-records",
	"kafka-configs: set, describe, delete a user's password",
	"kafka-acls", "kafka-configs: quotas of users and clients"}

// TestKafkaTools runs Apache Kafka's own tools. It calls the same classes as Kafka's scripts.
func TestKafkaTools(t *testing.T) {
	t.Parallel()
	java := openDriver(t, "java")
	key := "ISTHMUS_SECRETS_KEY=" + filepath.Join(t.TempDir(), "secrets.key") // passwords need one
	k := &tools{cluster: startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"), key), home: filepath.Dir(java.path), version: java.version}
	for _, f := range []struct {
		name string
		ask  func(*testing.T, *tools) string
	}{
		{"kafka-topics: create, list, describe, alter, delete", usesTopics},
		{"kafka-verifiable-producer and -consumer", verifies},
		{"kafka-verifiable-consumer: cooperative rebalancing", cooperates},
		{"kafka-verifiable-consumer: a static member returns", returns},
		{"kafka-producer-perf-test and kafka-consumer-perf-test", measures},
		{"kafka-console-producer and -consumer", talks},
		{"kafka-consumer-groups: list, describe, reset to earliest and to a time, delete offsets, delete", looksAfterGroups},
		{"kafka-get-offsets: latest, earliest, a time, max-timestamp", getsOffsets},
		{"kafka-configs: describe, alter, delete a topic's", configures},
		{"kafka-transactions: list, describe, describe-producers, find-hanging, abort", managesTransactions},
		{"TransactionalMessageCopier, killed with -9 again and again", copies},
		{"kafka-producer-perf-test with transactions, kafka-console-consumer with read_committed", readsCommitted},
		{"group.protocol=consumer (KIP-848)", usesConsumerProtocol},
		{"kafka-acls", managesACLs},
		{"kafka-configs: quotas of users and clients", managesQuotas},
		{"kafka-configs: set, describe, delete a user's password", managesUsers},
		{"kafka-log-dirs", describesLogDirs},
		{"kafka-delete-records", deletesRecords},
	} {
		if testing.Short() && !slices.Contains(briefTools, f.name) {
			continue
		}
		t.Run(f.name, func(t *testing.T) { record(t, "Apache Kafka's tools", k.version, f.name, f.ask(t, k)) })
	}
}

// attempt runs a tool by the name of its class. It returns its standard output and its error.
func (k *tools) attempt(input string, bootstrap []*agent, class string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "java", k.command(bootstrap, class, args...)...)
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	err := cmd.Run()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", class, strings.Join(args, " "), err, stdout.String(), stderr.String())
	} else if complaint.MatchString(stderr.String()) {
		err = fmt.Errorf("%s %s complains:\n%s%s", class, strings.Join(args, " "), stdout.String(), stderr.String())
	}
	return stdout.String(), err
}

// command returns the arguments of java for a tool.
func (k *tools) command(bootstrap []*agent, class string, args ...string) []string {
	return k.java(class, append([]string{"--bootstrap-server", brokers(bootstrap)}, args...)...)
}

func (k *tools) java(class string, args ...string) []string {
	return append([]string{"-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		"-Dlog4j2.configurationFile=" + filepath.Join(k.home, "log4j2.properties"), "-cp", filepath.Join(k.home, "jars", "*"), class}, args...)
}

// complaint matches warnings and errors that a successful tool must not print to standard error.
var complaint = regexp.MustCompile("WARN|ERROR|Exception")

// run runs a tool that must succeed without warnings.
func (k *tools) run(t *testing.T, bootstrap []*agent, class string, args ...string) string {
	t.Helper()
	out, err := k.attempt("", bootstrap, class, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (k *tools) topics(t *testing.T, bootstrap []*agent, args ...string) string {
	t.Helper()
	return k.run(t, bootstrap, "org.apache.kafka.tools.TopicCommand", args...)
}

func (k *tools) groups(t *testing.T, args ...string) string {
	t.Helper()
	return k.run(t, k.analytics, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", args...)
}

// wantMatch checks a tool's output.
func wantMatch(t *testing.T, what, output, pattern string) {
	t.Helper()
	if !regexp.MustCompile("(?m)" + pattern).MatchString(output) {
		t.Errorf("%s printed\n%s\nwant a match of %s", what, output, pattern)
	}
}

func wantNoMatch(t *testing.T, what, output, pattern string) {
	t.Helper()
	if regexp.MustCompile("(?m)" + pattern).MatchString(output) {
		t.Errorf("%s printed\n%s\nwant no match of %s", what, output, pattern)
	}
}

func usesTopics(t *testing.T, k *tools) string {
	wantMatch(t, "create", k.topics(t, k.prod, "--create", "--topic", "plans", "--partitions", "2", "--replication-factor", "3", "--config", "retention.ms=3600000"),
		`^Created topic plans\.$`)
	wantMatch(t, "list", k.topics(t, k.analytics, "--list"), `^plans$`)
	k.topics(t, k.analytics, "--alter", "--topic", "plans", "--partitions", "4")
	described := k.topics(t, k.prod, "--describe", "--topic", "plans")
	wantMatch(t, "describe", described, `^Topic: plans\s+TopicId: \S+\s+PartitionCount: 4\s.*Configs: retention\.ms=3600000$`)
	wantMatch(t, "describe", described, `^\s+Topic: plans\s+Partition: 3\s+Leader: \d+\s+Replicas: \d+(,\d+){2}\s+Isr: \d+(,\d+){2}`)
	k.topics(t, k.prod, "--delete", "--topic", "plans")
	wantNoMatch(t, "list", k.topics(t, k.analytics, "--list"), `^plans$`)
	return works
}

// toolEvent is a line from the verifiable producer or consumer.
type toolEvent struct {
	Name       string
	Partition  int32
	Offset     int64
	Value      string
	Partitions []struct {
		Partition int32
		Count     int
	}
	Success bool
}

// toolEvents returns the events with one name, or all events.
func toolEvents(t *testing.T, output, name string) []toolEvent {
	t.Helper()
	var all []toolEvent
	for text := range strings.Lines(output) {
		var e toolEvent
		if err := json.Unmarshal([]byte(text), &e); err != nil {
			t.Fatalf("a tool printed %q: %v", text, err)
		}
		if name == "" || e.Name == name {
			all = append(all, e)
		}
	}
	return all
}

// verifies checks that the consumer reads each record at the offset that the producer got.
func verifies(t *testing.T, k *tools) string {
	const count = 500
	k.isthmus("topic", "create", "verified", "--partitions", "3")
	produced := k.run(t, k.prod, "org.apache.kafka.tools.VerifiableProducer", "--topic", "verified", "--max-messages", fmt.Sprint(count), "--acks", "-1")
	consumed := k.run(t, k.analytics, "org.apache.kafka.tools.VerifiableConsumer", "--topic", "verified", "--group-id", "verifiers",
		"--max-messages", fmt.Sprint(count), "--verbose")
	type place struct {
		partition int32
		offset    int64
	}
	stored := make(map[place]string)
	for _, e := range toolEvents(t, produced, "producer_send_success") {
		stored[place{e.Partition, e.Offset}] = e.Value
	}
	if len(stored) != count {
		t.Errorf("the producer was told %d places, want %d", len(stored), count)
	}
	read := toolEvents(t, consumed, "record_data")
	for _, e := range read {
		if at := (place{e.Partition, e.Offset}); stored[at] != e.Value {
			t.Errorf("the consumer read %q at %v, where the producer put %q", e.Value, at, stored[at])
		}
	}
	if len(read) != count {
		t.Errorf("the consumer read %d records, want %d", len(read), count)
	}
	commits := toolEvents(t, consumed, "offsets_committed")
	if len(commits) == 0 || !commits[len(commits)-1].Success {
		t.Errorf("the consumer's commits ended with %v", commits)
	}
	return works
}

func measures(t *testing.T, k *tools) string {
	const count = 20_000
	k.isthmus("topic", "create", "measured", "--partitions", "3")
	wantMatch(t, "ProducerPerformance", k.run(t, k.prod, "org.apache.kafka.tools.ProducerPerformance", "--topic", "measured",
		"--num-records", fmt.Sprint(count), "--record-size", "200", "--throughput", "-1"), fmt.Sprintf(`^%d records sent, `, count))
	wantMatch(t, "ConsumerPerformance", k.run(t, k.analytics, "org.apache.kafka.tools.ConsumerPerformance", "--topic", "measured",
		"--num-records", fmt.Sprint(count)), fmt.Sprintf(`^\S+ \S+, \S+ \S+, [\d.]+, [\d.]+, %d, `, count))
	return works
}

func talks(t *testing.T, k *tools) string {
	k.isthmus("topic", "create", "talk")
	said := "greeting:hello\nquestion:how are you?\nanswer:grüß Gott\n"
	if _, err := k.attempt(said, k.prod, "org.apache.kafka.tools.ConsoleProducer", "--topic", "talk",
		"--reader-property", "parse.key=true", "--reader-property", "key.separator=:"); err != nil {
		t.Fatal(err)
	}
	heard, err := k.attempt("", k.analytics, "org.apache.kafka.tools.consumer.ConsoleConsumer", "--topic", "talk", "--from-beginning", "--max-messages", "3",
		"--formatter-property", "print.key=true", "--formatter-property", "key.separator=:")
	if err != nil {
		t.Fatal(err)
	}
	if heard != said {
		t.Errorf("the consumer printed %q, want %q", heard, said)
	}
	return works
}

// threeTimes stores three records with timestamps that are not in order. The second one is the latest.
func threeTimes(t *testing.T, k *tools, topic string) (times [3]time.Time) {
	t.Helper()
	k.isthmus("topic", "create", topic)
	now := time.Now().Truncate(time.Second).UTC()
	times = [3]time.Time{now.Add(-30 * time.Second), now.Add(-10 * time.Second), now.Add(-20 * time.Second)}
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap(k.prod)...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	for _, at := range times {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Timestamp: at, Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatalf("produce to %s: %v", topic, err)
		}
	}
	return times
}

func looksAfterGroups(t *testing.T, k *tools) string {
	times := threeTimes(t, k, "looked-after")
	k.run(t, k.analytics, "org.apache.kafka.tools.VerifiableConsumer", "--topic", "looked-after", "--group-id", "keepers", "--max-messages", "3")

	wantMatch(t, "list", k.groups(t, "--list"), `^keepers$`)
	offset := func(current int) string {
		return fmt.Sprintf(`^keepers\s+looked-after\s+0\s+%d\s+3\s+%d\s`, current, 3-current)
	}
	wantMatch(t, "describe", k.groups(t, "--describe", "--group", "keepers"), offset(3))
	wantMatch(t, "describe --state", k.groups(t, "--describe", "--group", "keepers", "--state"), `^keepers\s.*\sEmpty\s+0`)

	reset := []string{"--reset-offsets", "--group", "keepers", "--topic", "looked-after", "--execute"}
	k.groups(t, append(reset, "--to-earliest")...)
	wantMatch(t, "describe after a reset to the earliest", k.groups(t, "--describe", "--group", "keepers"), offset(0))
	k.groups(t, append(reset, "--to-datetime", times[0].Add(time.Second).Format("2006-01-02T15:04:05.000")+"Z")...)
	wantMatch(t, "describe after a reset to a time", k.groups(t, "--describe", "--group", "keepers"), offset(1))

	wantMatch(t, "delete offsets", k.groups(t, "--delete-offsets", "--group", "keepers", "--topic", "looked-after"), `^looked-after\s+0\s+Successful`)
	wantNoMatch(t, "describe without offsets", k.groups(t, "--describe", "--group", "keepers"), `looked-after`)
	wantMatch(t, "delete", k.groups(t, "--delete", "--group", "keepers"), `'keepers'.*successful`)
	wantNoMatch(t, "list", k.groups(t, "--list"), `^keepers$`)
	return works
}

func getsOffsets(t *testing.T, k *tools) string {
	times := threeTimes(t, k, "offsets")
	for when, want := range map[string]int{
		"latest": 3, "earliest": 0, "max-timestamp": 1,
		fmt.Sprint(times[0].UnixMilli()): 0, fmt.Sprint(times[0].UnixMilli() + 1): 1,
	} {
		at := k.prod // every agent knows the end offsets
		if when != "latest" && when != "earliest" {
			at = k.analytics
		}
		if out := k.run(t, at, "org.apache.kafka.tools.GetOffsetShell", "--topic", "offsets", "--time", when); out != fmt.Sprintf("offsets:0:%d\n", want) {
			t.Errorf("the offset at %s is printed as %q, want %d", when, out, want)
		}
	}
	return works
}

func configures(t *testing.T, k *tools) string {
	k.isthmus("topic", "create", "configured")
	configs := func(args ...string) string {
		t.Helper()
		return k.run(t, k.analytics, "kafka.admin.ConfigCommand", append([]string{"--entity-type", "topics", "--entity-name", "configured"}, args...)...)
	}
	configs("--alter", "--add-config", "retention.ms=3600000,max.message.bytes=2000000")
	described := configs("--describe")
	wantMatch(t, "describe", described, `^\s+retention\.ms=3600000 .*DYNAMIC_TOPIC_CONFIG:retention\.ms=3600000`)
	wantMatch(t, "describe", described, `^\s+max\.message\.bytes=2000000 `)
	configs("--alter", "--delete-config", "retention.ms")
	described = configs("--describe")
	wantNoMatch(t, "describe", described, `retention\.ms`)
	wantMatch(t, "describe", described, `^\s+max\.message\.bytes=2000000 `)
	return works
}

// wantRefused checks that a tool fails with these words.
func wantRefused(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("the tool ended with: %v\nwant an error with %q", err, words)
	}
}

// managesTransactions looks at an open transaction, and aborts it. Its producer must no longer be able to commit it.
func managesTransactions(t *testing.T, k *tools) string {
	k.isthmus("topic", "create", "open")
	client := newClient(t, k.prod, kgo.TransactionalID("opened"), kgo.TransactionTimeout(10*time.Minute), kgo.DefaultProduceTopic("open"))
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(t.Context(), kgo.StringRecord("aborted")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	transactions := func(args ...string) string {
		t.Helper()
		return k.run(t, k.prod, "org.apache.kafka.tools.TransactionsCommand", args...)
	}
	list := transactions("list")
	wantMatch(t, "list", list, `^opened\s+\d+\s+\d+\s+Ongoing`)
	if n := strings.Count(list, "\nopened"); n != 1 {
		t.Errorf("%d agents list the transaction:\n%s", n, list)
	}
	wantMatch(t, "describe", transactions("describe", "--transactional-id", "opened"), `^\d+\s+opened\s+\d+\s+\d+\s+Ongoing\s.*\sopen-0\s*$`)
	wantMatch(t, "describe-producers", transactions("describe-producers", "--topic", "open", "--partition", "0"), `^\d+\s+\d+\s+-?\d+\s+0\s+\d+\s+0\s*$`)
	wantNoMatch(t, "find-hanging", transactions("find-hanging", "--topic", "open", "--partition", "0", "--max-transaction-timeout", "0"), `^open\s`)
	transactions("abort", "--topic", "open", "--partition", "0", "--start-offset", "0")
	wantMatch(t, "list", transactions("list"), `^opened\s+\d+\s+\d+\s+CompleteAbort`)
	if err := client.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
		t.Error("the producer has committed the aborted transaction")
	}
	return works
}

// copies runs Kafka's TransactionalMessageCopier, which aborts some of its transactions by itself. It is killed three times, and
// continues from the offsets that it has committed in its transactions. Each record must be copied once.
func copies(t *testing.T, k *tools) string {
	const count = 1000
	for _, topic := range []string{"original", "copy"} {
		k.isthmus("topic", "create", topic)
	}
	both := k.startAgent("copiers", "produce,fetch")
	ready(t, "agent", both.http)
	var all []*kgo.Record
	for i := range count {
		all = append(all, &kgo.Record{Topic: "original", Value: []byte(numbered("line", i))})
	}
	write(t, k.prod, all...)
	// The copier asks for its offsets before it aborts the transaction of the one that was killed. So it waits until that has
	// timed out.
	run := func() *process {
		return start(t, nil, "java", k.java("org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", both.kafka,
			"--input-topic", "original", "--input-partition", "0", "--output-topic", "copy", "--consumer-group", "copiers", "--use-group-metadata",
			"--transactional-id", "copier", "--transaction-size", "20", "--transaction-timeout", "5000", "--enable-random-aborts")...)
	}
	for range 3 {
		copier, enough := run(), stableEnd(t, k.analytics, "copy")+1+rand.Int64N(200)
		eventually.True(t, "the copier has committed", func() bool { return stableEnd(t, k.analytics, "copy") >= enough })
		copier.Kill()
	}
	run().ends()
	copied := readCommitted(t, k.cluster, "copy")
	for i, record := range copied {
		if want := numbered("line", i); string(record.Value) != want {
			t.Fatalf("the copy has %q where %q should be", record.Value, want)
		}
	}
	if len(copied) != count {
		t.Errorf("%d of %d records are copied", len(copied), count)
	}
	return works
}

// readsCommitted writes in transactions, one of which is aborted.
func readsCommitted(t *testing.T, k *tools) string {
	k.isthmus("topic", "create", "transacted")
	transact(t, k.prod, kgo.TryCommit, &kgo.Record{Topic: "transacted", Value: []byte("before")})
	transact(t, k.prod, kgo.TryAbort, &kgo.Record{Topic: "transacted", Value: []byte("aborted")})
	transact(t, k.prod, kgo.TryCommit, &kgo.Record{Topic: "transacted", Value: []byte("after")})
	k.run(t, k.prod, "org.apache.kafka.tools.ProducerPerformance", "--topic", "transacted", "--num-records", "10", "--record-size", "10",
		"--throughput", "-1", "--transactional-id", "e2e", "--transaction-duration-ms", "100")
	for level, want := range map[string]string{"read_committed": "before\nafter\n", "read_uncommitted": "before\naborted\nafter\n"} {
		read := k.run(t, k.analytics, "org.apache.kafka.tools.consumer.ConsoleConsumer", "--topic", "transacted", "--from-beginning",
			"--isolation-level", level, "--max-messages", fmt.Sprint(10+strings.Count(want, "\n")))
		if !strings.HasPrefix(read, want) {
			t.Errorf("with %s the consumer printed %q, want %q and more", level, read, want)
		}
	}
	return works
}

// deletesRecords deletes the first record of a partition, and then all.
func deletesRecords(t *testing.T, k *tools) string {
	times := threeTimes(t, k, "kept")
	file := filepath.Join(t.TempDir(), "offsets.json")
	remove := func(offset int) string {
		t.Helper()
		if err := os.WriteFile(file, fmt.Appendf(nil, `{"partitions":[{"topic":"kept","partition":0,"offset":%d}],"version":1}`, offset), 0o600); err != nil {
			t.Fatal(err)
		}
		return k.run(t, k.prod, "org.apache.kafka.tools.DeleteRecordsCommand", "--offset-json-file", file)
	}
	wantMatch(t, "delete one", remove(1), `^partition: kept-0\s+low_watermark: 1$`)
	for _, when := range []string{"earliest", fmt.Sprint(times[0].UnixMilli())} {
		if out := k.run(t, k.analytics, "org.apache.kafka.tools.GetOffsetShell", "--topic", "kept", "--time", when); out != "kept:0:1\n" {
			t.Errorf("the offset at %s is printed as %q, want 1", when, out)
		}
	}
	read := k.run(t, k.analytics, "org.apache.kafka.tools.consumer.ConsoleConsumer", "--topic", "kept", "--from-beginning", "--max-messages", "2",
		"--formatter-property", "print.offset=true", "--formatter-property", "print.value=false")
	if read != "Offset:1\nOffset:2\n" {
		t.Errorf("the consumer printed %q, want offsets 1 and 2", read)
	}
	wantMatch(t, "delete all", remove(-1), `^partition: kept-0\s+low_watermark: 3$`)
	return works
}

// describesLogDirs checks that the sizes that all brokers report contain each partition once.
func describesLogDirs(t *testing.T, k *tools) string {
	threeTimes(t, k, "sized")
	k.isthmus("topic", "alter", "sized", "--partitions", "5")
	for _, group := range [][]*agent{k.prod, k.analytics} {
		// The agents of a new group disagree about leaders for a moment, when they settle.
		eventually.Succeeds(t, "each partition has one size", func() error {
			out := k.run(t, group, "org.apache.kafka.tools.LogDirsCommand", "--describe", "--topic-list", "sized")
			var found struct {
				Brokers []struct {
					LogDirs []struct {
						Partitions []struct {
							Partition       string
							Size, OffsetLag int64
						}
					}
				}
			}
			if err := json.Unmarshal([]byte(out[strings.Index(out, "{"):]), &found); err != nil {
				t.Fatalf("the tool printed %q: %v", out, err)
			}
			sizes := map[string]int64{}
			for _, broker := range found.Brokers {
				for _, dir := range broker.LogDirs {
					for _, p := range dir.Partitions {
						if _, twice := sizes[p.Partition]; twice || p.OffsetLag != 0 {
							return fmt.Errorf("two brokers report %s, or it lags behind:\n%s", p.Partition, out)
						}
						sizes[p.Partition] = p.Size
					}
				}
			}
			if len(found.Brokers) != len(group) || len(sizes) != 5 || sizes["sized-0"] < 3*60 || sizes["sized-4"] != 0 {
				return fmt.Errorf("sizes %v of %d brokers", sizes, len(found.Brokers))
			}
			return nil
		})
	}
	return works
}
