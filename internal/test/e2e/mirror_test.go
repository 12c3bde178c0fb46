//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// side is one of the two clusters between which MirrorMaker copies.
type side struct {
	*cluster
	alias string // MirrorMaker's name for the cluster. Names of copies from it begin with the alias
	title string
	acls  []*agent // where MirrorMaker connects, and so where the ACLs are
}

// TestMirrorMaker copies topics between Apache Kafka and isthmus with MirrorMaker 2, in both directions at once. Each copy
// must have the same records, order, configs and ACLs. A consumer group that has read a topic on one side continues in the copy
// on the other side, and must get exactly the records that it hasn't read yet.
func TestMirrorMaker(t *testing.T) {
	t.Parallel()
	connect := openDriver(t, "connect")
	broker := startKafka(t, "KAFKA_AUTHORIZER=yes")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("acl", "create", "--group", "mirror", "--user", "ANONYMOUS", "--super")
	c.isthmus("acl", "mode", "on", "--group", "mirror")
	mirror := c.startGroup("mirror")
	kafka := side{&cluster{t: t, prod: broker, analytics: broker}, "kafka", "Apache Kafka", broker}
	isthmus := side{c, "isthmus", "isthmus", mirror}

	const records = 1000
	for _, from := range []side{kafka, isthmus} {
		from.create(t, "orders", map[string]*string{"retention.ms": kadm.StringPtr("123456789")})
		from.allowAll(t, "User:owner", "orders")
		from.send(t, 0, records)
		from.consume(t, "readers-of-"+from.alias, "orders", records)
	}
	connect.job(t, "org.apache.kafka.connect.mirror.MirrorMaker", properties(t, filepath.Join(t.TempDir(), "mirror.properties"),
		"clusters=kafka,isthmus",
		"kafka.bootstrap.servers="+brokers(broker),
		"isthmus.bootstrap.servers="+brokers(mirror),
		"isthmus.producer.linger.ms=50",
		"isthmus.producer.batch.size=1000000",
		"kafka->isthmus.enabled=true",
		"isthmus->kafka.enabled=true",
		"topics=orders",
		"groups=readers-of-.*",
		"replication.factor=1",
		"checkpoints.topic.replication.factor=1",
		"heartbeats.topic.replication.factor=1",
		"offset-syncs.topic.replication.factor=1",
		"config.storage.replication.factor=1",
		"offset.storage.replication.factor=1",
		"status.storage.replication.factor=1",
		"offset.flush.interval.ms=1000",
		"offset.lag.max=0",
		"sync.group.offsets.enabled=true",
		"sync.group.offsets.interval.seconds=1",
		"emit.checkpoints.interval.seconds=1",
		"refresh.topics.interval.seconds=1",
		"refresh.groups.interval.seconds=1",
		"sync.topic.configs.interval.seconds=1",
		"sync.topic.acls.interval.seconds=1",
		"plugin.discovery=service_load"))

	for _, way := range []struct{ from, to side }{{kafka, isthmus}, {isthmus, kafka}} {
		group, copied := "readers-of-"+way.from.alias, way.from.alias+".orders"
		eventually.Succeeds(t, way.to.title+" has the offsets of "+group, func() error {
			if n := way.to.committed(t, group, copied); n != records {
				return fmt.Errorf("%d records are read, want %d", n, records)
			}
			return nil
		})
		checkpoints := readAll(t, way.to.analytics, way.from.alias+".checkpoints.internal")
		if !slices.ContainsFunc(checkpoints, func(r *kgo.Record) bool { return bytes.Contains(r.Key, []byte(group)) }) {
			t.Errorf("%s has %d checkpoints, and none of %s", way.to.title, len(checkpoints), group)
		}
		way.from.send(t, records, 2*records)
		inOrder(t, way.to.consume(t, group, copied, records), records, 2*records)
		inOrder(t, readAll(t, way.to.analytics, copied), 0, 2*records)
		eventually.Succeeds(t, copied+" has the configs of orders", func() error { return way.to.hasConfig(t, copied, "retention.ms", "123456789") })
		eventually.Succeeds(t, "the owner of orders may read "+copied, func() error { return way.to.onlyReads(t, "User:owner", copied) })
		record(t, "MirrorMaker 2", connect.version, fmt.Sprintf("from %s to %s: ACLs of topics", way.from.title, way.to.title), works)
		record(t, "MirrorMaker 2", connect.version, fmt.Sprintf("from %s to %s: records, topic configs, offsets of consumer groups", way.from.title, way.to.title), works)
	}
}

// create creates a topic with two partitions.
func (s side) create(t *testing.T, topic string, configs map[string]*string) {
	t.Helper()
	if _, err := kadm.NewClient(s.admin(t)).CreateTopic(t.Context(), 2, 1, configs, topic); err != nil {
		t.Fatalf("create %s in %s: %v", topic, s.title, err)
	}
}

// allowAll allows a principal every operation on a topic.
func (s side) allowAll(t *testing.T, principal, topic string) {
	t.Helper()
	acl := kadm.NewACLs().Topics(topic).Allow(principal).Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral)
	if made, err := kadm.NewClient(newClient(t, s.acls)).CreateACLs(t.Context(), acl); err != nil || made[0].Err != nil {
		t.Fatalf("create an ACL in %s: %+v, %v", s.title, made, err)
	}
}

// onlyReads returns an error unless the only ACL of a topic lets a principal read it. MirrorMaker lets nobody else write to a copy.
func (s side) onlyReads(t *testing.T, principal, topic string) error {
	t.Helper()
	client := newClient(t, s.acls)
	defer client.Close()
	found, err := kadm.NewClient(client).DescribeACLs(t.Context(), kadm.NewACLs().Topics(topic).Allow().AllowHosts().Operations().ResourcePatternType(kadm.ACLPatternLiteral))
	if err != nil {
		return err
	}
	if acls := found[0].Described; len(acls) != 1 || acls[0].Principal != principal || acls[0].Operation != kadm.OpRead {
		return fmt.Errorf("%s has the ACLs %+v", topic, found[0])
	}
	return nil
}

// send writes the numbers from first to end-1 to orders, even ones to partition 0 and odd ones to partition 1.
func (s side) send(t *testing.T, first, end int) {
	t.Helper()
	client := newClient(t, s.prod, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer client.Close()
	var all []*kgo.Record
	for n := first; n < end; n++ {
		all = append(all, &kgo.Record{Topic: "orders", Partition: int32(n % 2), Value: []byte(strconv.Itoa(n))})
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := client.ProduceSync(ctx, all...).FirstErr(); err != nil {
		t.Fatalf("write to %s: %v", s.title, err)
	}
}

// consume reads records with a consumer group that begins at its committed offsets, and commits its new ones.
func (s side) consume(t *testing.T, group, topic string, records int) (all []*kgo.Record) {
	t.Helper()
	client := newClient(t, s.analytics, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for len(all) < records {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%s reads %s in %s: %v, after %d of %d records", group, topic, s.title, err, len(all), records)
		}
		all = append(all, fetches.Records()...)
	}
	if err := client.CommitRecords(ctx, all...); err != nil {
		t.Fatalf("%s commits offsets of %s in %s: %v", group, topic, s.title, err)
	}
	return all
}

func (s side) hasConfig(t *testing.T, topic, name, want string) error {
	t.Helper()
	client := s.admin(t)
	defer client.Close()
	all, err := kadm.NewClient(client).DescribeTopicConfigs(t.Context(), topic)
	if err != nil {
		return err
	}
	configs, err := all.On(topic, nil)
	if err != nil {
		return err
	}
	for _, config := range configs.Configs {
		if config.Key == name && config.MaybeValue() == want {
			return nil
		}
	}
	return fmt.Errorf("%s of %s is not %s: %v", name, topic, want, configs.Configs)
}

// inOrder checks that records have all numbers from first to end-1, each in the partition where send wrote it, and each
// partition in its order.
func inOrder(t *testing.T, records []*kgo.Record, first, end int) {
	t.Helper()
	next := map[int32]int{0: first, 1: first + 1}
	for _, r := range records {
		if string(r.Value) != strconv.Itoa(next[r.Partition]) {
			t.Fatalf("%s/%d has %s at offset %d, want %d", r.Topic, r.Partition, r.Value, r.Offset, next[r.Partition])
		}
		next[r.Partition] += 2
	}
	if next[0] != end || next[1] != end+1 {
		t.Fatalf("%d records end before %d and %d, want %d and %d", len(records), next[0], next[1], end, end+1)
	}
}

// startKafka starts a broker of Apache Kafka, with further variables for scripts/kafka.sh.
func startKafka(t *testing.T, variables ...string) []*agent {
	t.Helper()
	return startKafkaIn(t, filepath.Join(t.TempDir(), "kafka"), variables...)
}

func startKafkaIn(t *testing.T, folder string, variables ...string) []*agent {
	t.Helper()
	t.Cleanup(func() {
		if out, err := exec.Command("../../../scripts/kafka.sh", "down", folder).CombinedOutput(); err != nil {
			t.Errorf("stop Apache Kafka: %v\n%s", err, out)
		}
	})
	// The broker's port is KAFKA_PORT+1, and the controller's KAFKA_PORT+11.
	first, last := 0, 0
	for last != first+10 {
		first, last = portOf(t, freeport.Of(t)), 0
		for range 10 {
			last = portOf(t, freeport.Of(t))
		}
	}
	fields := strings.Fields(launchKafka(t, append(variables, fmt.Sprint("KAFKA_PORT=", first-1)), "up", "1", folder)) // its process id and address
	return []*agent{{kafka: fields[len(fields)-1]}}
}

// launchKafka runs a command of scripts/kafka.sh that starts a broker.
func launchKafka(t *testing.T, variables []string, args ...string) string {
	t.Helper()
	up := exec.Command("../../../scripts/kafka.sh", args...)
	up.Env = append(os.Environ(), "KAFKA_HEAP=512m")
	up.Env = append(up.Env, variables...)
	if testing.Short() {
		up.Env = append(up.Env, "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1") // the broker runs too briefly to gain from the slow compiler
	}
	var complaint strings.Builder
	up.Stderr = &complaint
	out, err := up.Output()
	if err != nil {
		t.Fatalf("start Apache Kafka: %v\n%s%s", err, out, complaint.String())
	}
	return string(out)
}

func portOf(t *testing.T, address string) int {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
