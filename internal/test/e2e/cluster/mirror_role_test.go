//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// TestTheRoleMirror: two agents of prod have only this role, and analytics may read only the share of the mirrors.
func TestTheRoleMirror(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	operator, bound := l.dialControl(), &boundCluster{testCluster: l}
	l.operate("share", "create", "out", "--bucket", l.bucket)
	for _, g := range []client.AccessGrant{
		{Name: "write", Group: "prod", Share: "default", Access: "produce", Create: true},
		{Name: "read", Group: "analytics", Share: "out", Access: "fetch"},
	} {
		l.must(operator.PutGrant(l.ctx, g))
	}
	kafka, err := kfake.NewCluster(kfake.SeedTopics(mirroredPartitions, "carts"))
	l.must(err)
	t.Cleanup(kafka.Close)
	_, source := bound.startOutside("old", []registry.Version{{Subject: "carts-value", Version: 1, ID: 7, Schema: oneFieldRecord("Cart", "int")}})
	file := strings.TrimPrefix(source, "old=")
	text, err := os.ReadFile(file)
	l.must(err)
	l.must(os.WriteFile(file, fmt.Appendf(text, "\nkafka: {brokers: [%q], topics: [carts]}", kafka.ListenAddrs()[0]), 0o600))
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	for _, name := range []string{"mirror-1", "mirror-2"} {
		l.addAgent(name, "prod", rolesOf("mirror"), func(c *agent.Config) { c.Sources, c.Kafka = []string{source}, l.address("prod-1") })
	}
	l.create("orders", mirroredPartitions)
	id, _ := bound.registryAt("prod-1", "").registers("orders-value", registration("Order", "int"))
	for name, from := range map[string]string{"copy": "orders", "baskets": "old/carts"} {
		l.operate("mirror", "create", name, "--from", from, "--share", "out", "--group", "prod", "--freshness", "100ms", "--yes")
	}
	both := []*mirrored{l.mirrored("orders", "copy", l.address("prod-1")), l.mirrored("carts", "baskets", kafka.ListenAddrs()[0])}
	for _, m := range both {
		m.transact(mirroredPartitions, kgo.TryCommit, kgo.TryAbort, kgo.TryCommit)
	}
	partner := bound.registryAt("analytics-1", "")
	partner.awaits("GET /schemas/ids/" + id + " => 200 Order")
	partner.awaits("GET /registries/old/schemas/ids/7 => 200 Cart")
	if got, err := l.admin("prod").BrokerMetadata(l.ctx); err != nil || len(got.Brokers) != 1 {
		t.Errorf("clients see the brokers %v, %v", got.Brokers, err)
	}

	busy, other := "mirror-1", "mirror-2"
	if metric(t, l.running(busy), "isthmus_mirror_assigned_partitions") == 0 {
		busy, other = other, busy
	}
	l.kill(busy)
	for _, m := range both {
		m.trimAndGrow()
	}
	for _, m := range both {
		m.transact(mirroredPartitions+1, kgo.TryCommit, kgo.TryAbort)
		m.awaitSameBounds()
	}
	l.must(l.running(other).Stop(l.ctx))
	l.prints("mirror alter baskets --group heir", "isthmus topic alter baskets --registry old --registry-group heir")
	l.operate("topic", "alter", "baskets", "--registry", "old", "--registry-group", "heir")
}

// mirroredPartitions makes two runs.
const mirroredPartitions = 33

// mirrored is a producer of a source, and a consumer of its mirror.
type mirrored struct {
	*testCluster
	source, mirror     string
	producer, consumer *kgo.Client
}

func (l *testCluster) mirrored(source, mirror, broker string) *mirrored {
	return &mirrored{
		l, source, mirror,
		l.client("prod", kgo.SeedBrokers(broker), kgo.TransactionalID("writer"), kgo.RecordPartitioner(kgo.ManualPartitioner())),
		l.client("analytics", kgo.ConsumeTopics(mirror), kgo.MetadataMaxAge(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond)),
	}
}

// transact writes to the first and last partition, and expects the committed records at the same offsets of the mirror.
func (m *mirrored) transact(partitions int32, ends ...kgo.TransactionEndTry) {
	m.t.Helper()
	var want []*kgo.Record
	for i, commit := range ends {
		value := append(schema.AppendID(nil, 7), byte(i))
		records := []*kgo.Record{{Topic: m.source, Value: value}, {Topic: m.source, Value: value}, {Topic: m.source, Partition: partitions - 1, Value: value}}
		m.must(m.producer.BeginTransaction())
		m.produce(m.producer, records...)
		if m.must(m.producer.EndTransaction(m.ctx, commit)); commit {
			want = append(want, records...)
		}
	}
	list := func(records []*kgo.Record) (all []string) {
		for _, r := range records {
			all = append(all, fmt.Sprintf("%d %d %x %d", r.Partition, r.Offset, r.Value, r.Timestamp.UnixMilli()))
		}
		slices.Sort(all)
		return all
	}
	if got := list(m.poll(m.consumer, len(want))); !slices.Equal(got, list(want)) {
		m.t.Fatalf("%s has %q, want %q", m.mirror, got, list(want))
	}
}

func (m *mirrored) trimAndGrow() {
	admin := kadm.NewClient(m.producer)
	trimmed, err := admin.DeleteRecords(m.ctx, kadm.OffsetsList{{Topic: m.source, At: 1}}.Offsets())
	m.must(errors.Join(err, trimmed.Error()))
	grown, err := admin.CreatePartitions(m.ctx, 1, m.source)
	m.must(errors.Join(err, grown.Error()))
	eventually.True(m.t, "the producer knows the new partition", func() bool {
		m.producer.ForceMetadataRefresh()
		leader, _, _ := m.producer.PartitionLeader(m.source, mirroredPartitions)
		return leader >= 0
	})
}

func (m *mirrored) awaitSameBounds() {
	bounds := func(c *kgo.Client, topic string) [2]int64 {
		starts, err := kadm.NewClient(c).ListStartOffsets(m.ctx, topic)
		m.must(err)
		ends, err := kadm.NewClient(c).ListEndOffsets(m.ctx, topic)
		m.must(err)
		return [2]int64{starts[topic][0].Offset, ends[topic][0].Offset}
	}
	eventually.Succeeds(m.t, m.mirror+" starts and ends where its source does", func() error {
		if got, want := bounds(m.consumer, m.mirror), bounds(m.producer, m.source); got != want || got[0] != 1 {
			return fmt.Errorf("%v, want %v", got, want)
		}
		return nil
	})
}
