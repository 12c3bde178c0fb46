package main

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// These tests run whole clusters and use them as Kafka clients and operators do. The agents run in the test's process, but all
// connections use sockets. The packages that answer requests test the details. These tests check that the parts work together.

// patience bounds every wait of a test. No test depends on how long something takes.
const patience = 90 * time.Second

// testCluster is a cluster with two groups of agents, which share only a bucket: prod produces (agents prod-1 and prod-2), and
// analytics fetches (analytics-1 and analytics-2).
type testCluster struct {
	*localCluster
	t   *testing.T
	ctx context.Context // ends after patience
	dir string          // holds control/ and bucket/
}

// startTestCluster starts a cluster with both groups. The changes apply to every agent's configuration.
func startTestCluster(t *testing.T, changes ...func(*agent.Config)) *testCluster {
	t.Helper()
	dir := t.TempDir()
	return startTestClusterOn(t, dir, "file://"+filepath.Join(dir, "bucket"), changes...)
}

// startTestClusterOn starts a cluster with both groups on the given bucket.
func startTestClusterOn(t *testing.T, dir, bucket string, changes ...func(*agent.Config)) *testCluster {
	t.Helper()
	l := startControlAlone(t, dir, bucket)
	for _, name := range []string{"prod-1", "prod-2"} {
		l.addAgent(name, "prod", rolesOf("produce"), changes...)
	}
	for _, name := range []string{"analytics-1", "analytics-2"} {
		l.addAgent(name, "analytics", rolesOf("fetch"), changes...)
	}
	return l
}

// startControlAlone starts a control plane without agents.
func startControlAlone(t *testing.T, dir, bucket string, changes ...func(*controlConfig)) *testCluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	// While the control plane is stopped, the system could give a port of its own choice to another test.
	reserved := func(c *controlConfig) { c.Listen = freeport.Of(t) }
	c, err := startCluster(ctx, dir, bucket, logOf(t), append([]func(*controlConfig){reserved}, changes...)...)
	if err != nil {
		cancel()
		t.Fatal(err)
	}
	c.poison = true
	t.Cleanup(func() {
		for _, a := range c.states() {
			if a.Up {
				_ = c.kill(a.Name) // faster than a graceful stop, which some tests do themselves
			}
		}
		if err := c.stop(ctx); err != nil {
			t.Errorf("stop the control plane: %v", err)
		}
		cancel()
	})
	return &testCluster{localCluster: c, t: t, ctx: ctx, dir: dir}
}

// addAgent starts an agent. It flushes as often as possible, so that tests are fast.
func (l *testCluster) addAgent(name, group string, has roles, changes ...func(*agent.Config)) {
	l.t.Helper()
	config := loopbackAgent(group, has)
	config.Kafka = freeport.Of(l.t) // a restart listens there again
	config.Produce.FlushInterval = 25 * time.Millisecond
	for _, change := range changes {
		change(&config)
	}
	if err := l.add(l.ctx, name, config); err != nil {
		l.t.Fatal(err)
	}
}

// running returns an agent, and fails the test if it was killed.
func (l *testCluster) running(name string) *agent.Agent {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.agents[name]
	if a == nil || a.agent == nil {
		l.t.Fatalf("no agent %s is running", name)
	}
	return a.agent
}

// address is the address of an agent for Kafka clients.
func (l *testCluster) address(name string) string {
	l.t.Helper()
	return l.running(name).KafkaAddress()
}

// restartControl stops the control plane, calls meanwhile, and starts the control plane again with the same data and address.
func (l *testCluster) restartControl(meanwhile func()) {
	l.t.Helper()
	address := l.controlAddr()
	if err := l.control.stop(l.ctx); err != nil {
		l.t.Fatalf("stop the control plane: %v", err)
	}
	meanwhile()
	config := defaultControlConfig()
	config.Raft.Dir, config.BucketURL, config.Listen, config.HTTP = filepath.Join(l.dir, "control"), l.bucket, address, ""
	var err error
	if l.control, err = startControl(l.ctx, config, l.log, obs.NewRegistry(), openBucket); err != nil {
		l.t.Fatalf("start the control plane again: %v", err)
	}
}

// client returns a franz-go client of a group. It retries fast, and long enough for every fault in these tests.
func (l *testCluster) client(group string, options ...kgo.Opt) *kgo.Client {
	l.t.Helper()
	all := append([]kgo.Opt{
		kgo.SeedBrokers(l.bootstraps(group)...), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }), kgo.ProducerLinger(0),
	}, options...)
	client, err := kgo.NewClient(all...)
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(client.Close)
	return client
}

// admin returns a franz-go admin client of a group.
func (l *testCluster) admin(group string) *kadm.Client { return kadm.NewClient(l.client(group)) }

// create creates a topic through an agent of prod. Settings are KEY=VALUE.
func (l *testCluster) create(name string, partitions int32, settings ...string) {
	l.t.Helper()
	configs := map[string]*string{}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		configs[key] = kadm.StringPtr(value)
	}
	if answer, err := l.admin("prod").CreateTopic(l.ctx, partitions, -1, configs, name); err != nil || answer.Err != nil {
		l.t.Fatalf("create topic %s: %v, %v %s", name, err, answer.Err, answer.ErrMessage)
	}
}

// produce sends records in order and waits until all are acknowledged.
func (l *testCluster) produce(client *kgo.Client, records ...*kgo.Record) {
	l.t.Helper()
	if err := client.ProduceSync(l.ctx, records...).FirstErr(); err != nil {
		l.t.Fatalf("produce: %v", err)
	}
}

// texts returns records with these values for partition 0 of a topic.
func texts(topic string, values ...string) []*kgo.Record {
	records := make([]*kgo.Record, len(values))
	for i, v := range values {
		records[i] = &kgo.Record{Topic: topic, Value: []byte(v)}
	}
	return records
}

// read consumes n records of a topic from its beginning, at group analytics.
func (l *testCluster) read(topic string, n int) []*kgo.Record {
	l.t.Helper()
	return l.poll(l.client("analytics", kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())), n)
}

// poll consumes n records with a client.
func (l *testCluster) poll(client *kgo.Client, n int) []*kgo.Record {
	l.t.Helper()
	var records []*kgo.Record
	for len(records) < n {
		fetches := client.PollRecords(l.ctx, n-len(records))
		if err := fetches.Err0(); err != nil {
			l.t.Fatalf("consume: %v after %d of %d records", err, len(records), n)
		}
		fetches.EachError(func(topic string, partition int32, err error) {
			l.t.Fatalf("consume %s/%d: %v after %d of %d records", topic, partition, err, len(records), n)
		})
		records = append(records, fetches.Records()...)
	}
	return records
}

// values returns the values of records.
func values(records []*kgo.Record) []string {
	all := make([]string, len(records))
	for i, r := range records {
		all[i] = string(r.Value)
	}
	return all
}

// logOf returns a logger whose output the test shows if it fails.
func logOf(t *testing.T) *slog.Logger {
	var log lockedBuffer
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("what the cluster logged:\n%s", log.String())
		}
	})
	return slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// lockedBuffer is a buffer that several goroutines write to.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// command runs a command line to its end.
func command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var out, err lockedBuffer
	code = run(ctx, args, &out, &err)
	return code, out.String(), err.String()
}

// operate runs an operator's command, and expects that it succeeds.
func (l *testCluster) operate(args ...string) (stdout string) {
	l.t.Helper()
	code, stdout, stderr := command(l.t, append(args, "--control", l.controlAddr())...)
	if code != 0 {
		l.t.Fatalf("isthmus %s: exit code %d\n%s", strings.Join(args, " "), code, stderr)
	}
	return stdout
}

// refusal runs a command that must fail with an exit code, and checks that its error contains all of the words.
func refusal(t *testing.T, wantCode int, args []string, words ...string) {
	t.Helper()
	code, stdout, stderr := command(t, args...)
	line := "isthmus " + strings.Join(args, " ")
	if code != wantCode {
		t.Errorf("%s: exit code %d, want %d\n%s", line, code, wantCode, stderr)
	}
	if stdout != "" {
		t.Errorf("%s: an error belongs on standard error, standard output has:\n%s", line, stdout)
	}
	for _, word := range words {
		if !strings.Contains(stderr, word) {
			t.Errorf("%s: the error lacks %q:\n%s", line, word, stderr)
		}
	}
}

// numbered returns n different values.
func numbered(prefix string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("%s-%06d", prefix, i)
	}
	return all
}
