//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/releases"
)

const streamPartitions = 24

// streamer is a producer that runs the verb stream of its driver, on a topic with its own name.
type streamer struct {
	name, library, settings string
	doubles                 bool // it isn't idempotent, so a retry may store a record again
	reorders                bool // nor does it wait for a partition's answers before it turns to another leader, with or without aliases
	*driverRun
}

// These producers ask for Metadata often, so that they notice a new agent, and so that they soon ask an older one.
const (
	rdkafkaAliases = "client.id=app,connections=8 topic.metadata.refresh.interval.ms=300 "
	javaAliases    = "client.id=app,connections=8 metadata.max.age.ms=300 "
)

func librdkafkaStreamers() []*streamer {
	return []*streamer{
		{name: "idempotent", library: "confluent-kafka", settings: rdkafkaAliases + "enable.idempotence=true"},
		{name: "transactional", library: "confluent-kafka", settings: rdkafkaAliases + "transactional.id=transactional"},
	}
}

// TestAliases adds, stops and kills agents under librdkafka with connections=8. The topics must have exactly the records that the client has
// reported as stored, in order.
func TestAliases(t *testing.T) {
	t.Parallel()
	c := startClusterOf(t, 1, "file://"+filepath.Join(t.TempDir(), "bucket"))
	all := c.stream(librdkafkaStreamers())
	if open := metric(t, c.prod[0].http, "isthmus_wire_connections"); open < 2*8 {
		t.Errorf("two producers have %v connections", open)
	}
	c.changeAgents(all)
	c.checkStreams(all)
}

// TestAliasesInAnUpgrade does the same beside a released agent, and with all kinds of producers. In the end,
// the released agent is upgraded.
func TestAliasesInAnUpgrade(t *testing.T) {
	t.Parallel()
	old := releases.Program(t, root)
	c := startClusterOf(t, 0, "file://"+filepath.Join(t.TempDir(), "bucket"))
	today := c.bin
	c.bin = old
	older := c.startAgent("prod", "produce")
	ready(t, "older agent", older.http) // if a newer one came first, the empty share would be encrypted
	c.bin = today
	c.prod, c.analytics = []*agent{c.startAgent("prod", "produce"), older}, []*agent{c.startAgent("analytics", "fetch")}
	ready(t, "agent", c.prod[0].http)
	ready(t, "agent", c.analytics[0].http)
	c.meet()
	all := c.stream(append(librdkafkaStreamers(),
		&streamer{name: "plain", library: "confluent-kafka", settings: rdkafkaAliases + "max.in.flight=1", doubles: true, reorders: true},
		&streamer{name: "java", library: "java", settings: javaAliases + "enable.idempotence=true"},
		&streamer{name: "java-transactional", library: "java", settings: javaAliases + "transactional.id=java-transactional"},
		&streamer{name: "java-plain", library: "java", settings: javaAliases + "enable.idempotence=false max.in.flight.requests.per.connection=1", doubles: true},
	))
	for range 3 {
		streamsContinue(t, all, "beside an older agent")
	}
	c.changeAgents(all)
	older.terminate()
	older.name = today
	older.start()
	ready(t, "upgraded agent", older.http)
	streamsContinue(t, all, "after the upgrade")
	c.checkStreams(all)
}

// TestJavaWithTheAdvisedSettings sends requests of several megabytes to an agent with the least memory. With these settings, it is the agent
// that refuses a record above max.message.bytes. The producer must go on, and lose no other record.
func TestJavaWithTheAdvisedSettings(t *testing.T) {
	t.Parallel()
	c := startClusterOf(t, 0, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.prod = []*agent{c.startAgent("both", "produce,fetch", "--memory", "192MiB")}
	c.analytics = c.prod
	ready(t, "agent", c.prod[0].http)
	const count, size, large = 3000, 20_000, 1000
	// With the longer linger, requests are full also on a slow machine.
	s := &streamer{name: "advised", library: "java", settings: strings.Join(slowproducer.Java.Settings(), " ") + " linger.ms=10000"}
	c.startStream(s, "--count", fmt.Sprint(count), "--size", fmt.Sprint(size), "--large", fmt.Sprint(large))
	said := s.wait()
	var refused []string
	for _, e := range events(said, "error") {
		if refused = append(refused, e.Key); e.Code != int(kafka.MessageTooLarge) {
			t.Errorf("%s: %v", e.Key, e)
		}
	}
	if slices.Sort(refused); !slices.Equal(refused, []string{"advised-1500", "advised-2500", "advised-500"}) || len(events(said, "")) != count-len(refused) {
		t.Errorf("%d records are stored, and %q are refused", len(events(said, "")), refused)
	}
	c.prod[0].logs("MESSAGE_TOO_LARGE", 1)
	requests := metric(t, c.prod[0].http, "isthmus_produce_requests_total")
	if t.Logf("%v requests", requests); requests > count*size/(1<<20) {
		t.Errorf("with %v requests, their average is below Java's default limit", requests)
	}
	c.checkStream(s, said)
}

func (c *cluster) startStream(s *streamer, more ...string) {
	c.t.Helper()
	c.isthmus("topic", "create", s.name, "--partitions", fmt.Sprint(streamPartitions))
	s.driverRun = openDriver(c.t, s.library).start(c.t, append([]string{
		"stream", "--bootstrap", brokers(c.prod), "--topic", s.name, "--tag", s.name, "--partitions", fmt.Sprint(streamPartitions), "--settings", s.settings,
	}, more...)...)
}

func (c *cluster) stream(all []*streamer) []*streamer {
	c.t.Helper()
	for _, s := range all {
		c.startStream(s)
	}
	streamsContinue(c.t, all, "at first")
	return all
}

// streamsContinue waits until each producer has stored some more records in every partition.
func streamsContinue(t *testing.T, all []*streamer, when string) {
	t.Helper()
	before := make([]int, len(all))
	for i, s := range all {
		before[i] = len(s.said())
	}
	for i, s := range all {
		eventually.True(t, s.name+" continues "+when, func() bool {
			stored := make([]int, streamPartitions)
			for _, r := range events(s.said()[before[i]:], "") {
				stored[r.Partition]++
			}
			return slices.Min(stored) >= 10
		})
	}
}

// changeAgents adds an agent, stops the first one and starts it again, and kills the added one.
func (c *cluster) changeAgents(all []*streamer) {
	c.t.Helper()
	first, added := c.prod[0], c.startAgent("prod", "produce")
	c.prod = append(c.prod, added)
	ready(c.t, "added agent", added.http)
	c.meet()
	streamsContinue(c.t, all, "with another agent")
	first.terminate()
	streamsContinue(c.t, all, "after an agent has stopped")
	first.start()
	ready(c.t, "first agent", first.http)
	c.meet()
	streamsContinue(c.t, all, "after an agent has returned")
	before := metric(c.t, added.http, "isthmus_produce_requests_total")
	eventually.True(c.t, "the added agent has producers", func() bool { return metric(c.t, added.http, "isthmus_produce_requests_total") > before })
	added.Kill()
	streamsContinue(c.t, all, "after an agent was killed")
}

// checkStreams ends the producers, none of which may have had an error.
func (c *cluster) checkStreams(all []*streamer) {
	c.t.Helper()
	for _, s := range all {
		if _, err := fmt.Fprintln(s.in); err != nil {
			c.t.Fatal(err)
		}
	}
	for _, s := range all {
		said := s.wait()
		if failed := events(said, "error"); len(failed) > 0 || len(events(said, "done")) != 1 {
			c.t.Errorf("%s has %d errors: %v", s.name, len(failed), failed[:min(len(failed), 3)])
		}
		c.checkStream(s, said)
	}
}

// checkStream reads a producer's topic to its end, and compares it with what the producer has reported.
func (c *cluster) checkStream(s *streamer, said []line) {
	t := c.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	writer := newClient(t, c.prod[:1], kgo.RecordPartitioner(kgo.ManualPartitioner()))
	var ends []*kgo.Record
	for p := range int32(streamPartitions) {
		ends = append(ends, &kgo.Record{Topic: s.name, Partition: p})
	}
	if err := writer.ProduceSync(ctx, ends...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := newClient(t, c.analytics, kgo.ConsumeTopics(s.name), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	offsets, last, doubled, reordered := map[string][]int64{}, map[int32]int{}, 0, 0
	for open := streamPartitions; open > 0; {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("read %s: %v", s.name, err)
		}
		for _, r := range fetches.Records() {
			if r.Key == nil {
				open--
				continue
			}
			key := string(r.Key)
			number, err := strconv.Atoi(strings.TrimPrefix(key, s.name+"-"))
			if err != nil {
				t.Fatal(err)
			}
			if offsets[key] = append(offsets[key], r.Offset); len(offsets[key]) > 1 {
				doubled++
			} else if number < last[r.Partition] {
				reordered++
			}
			last[r.Partition] = max(last[r.Partition], number)
		}
	}
	stored, lost := events(said, ""), 0
	for _, r := range stored {
		if at := offsets[r.Key]; len(at) == 0 || (r.Offset >= 0 && !slices.Contains(at, r.Offset)) {
			lost++
		}
	}
	outcome := fmt.Sprintf("%s: %d records reported and %d found; %d lost, %d doubled, %d reordered", s.name, len(stored), len(offsets), lost, doubled, reordered)
	if t.Log(outcome); len(stored) != len(offsets) || lost > 0 || (reordered > 0 && !s.reorders) || (doubled > 0 && !s.doubles) {
		t.Error(outcome)
	}
}
