//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// Each record comes before its schema is copied. The topic guid has a registry with GUIDs, and the topic high has another cluster's.
func TestTablesFiltersAndContractsReadOutsideTags(t *testing.T) {
	t.Parallel()
	other := &boundCluster{testCluster: startControl(t)}
	other.addAgent("prod-1", "prod", rolesOf("produce"))
	there := other.registryAt("prod-1", "")
	registered, _ := there.registers("high-value", registration("Order", "int"))
	high, err := strconv.Atoi(registered)
	other.must(err)

	l := startControl(t, func(c *controlConfig) { c.MinTableFreshness = time.Second })
	file, guid := filepath.Join(l.dir, "high.yaml"), schema.Tag{GUID: schema.GUID{0xab, 15: 1}}
	l.must(os.WriteFile(file, fmt.Appendf(nil, "registry: {url: %q}", there.url), 0o600))
	_, source := (&boundCluster{testCluster: l}).startOutside("guid", []registry.Version{
		{Subject: "guid-value", Version: 1, ID: 5, GUID: guid.String(), Schema: oneFieldRecord("Cart", "int")},
	})
	operator := l.dialControl()
	l.operate("share", "create", "out", "--bucket", l.bucket)
	for _, g := range []client.AccessGrant{
		{Name: "write", Group: "prod", Share: "default", Access: "produce", Create: true},
		{Name: "tables", Group: "maintenance", Share: "default", Access: "jobs"},
		{Name: "erase", Group: "maintenance", Share: "out", Access: "jobs"},
		{Name: "read", Group: "analytics", Share: "out", Access: "fetch"},
	} {
		l.must(operator.PutGrant(l.ctx, g))
	}
	l.addAgent("prod-1", "prod", rolesOf("produce"), func(c *agent.Config) { c.Sources = []string{source, "high=" + file} })
	l.addAgent("mirror-1", "prod", rolesOf("mirror"), func(c *agent.Config) { c.Kafka = l.address("prod-1") })
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs"), func(c *agent.Config) { c.Jobs.Poll = 50 * time.Millisecond })
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	producer := l.client("prod")
	for _, c := range []struct {
		topic, prefix, record string
		headers               []kgo.RecordHeader
	}{
		{"guid", "", "Cart", []kgo.RecordHeader{{Key: schema.ValueHeader, Value: append([]byte{1}, guid.GUID[:]...)}}},
		{"high", withSchemaID(int32(high), ""), "Order", nil},
	} {
		record := func(payload string) *kgo.Record {
			return &kgo.Record{Topic: c.topic, Value: []byte(c.prefix + payload), Headers: c.headers}
		}
		mirror := c.topic + "-kept"
		l.create(c.topic, 1)
		l.operate("topic", "alter", c.topic, "--registry", c.topic, "--registry-group", "prod")
		l.operate("table", "create", c.topic, "--format", "registry", "--freshness", "1s")
		l.operate("mirror", "create", mirror, "--from", c.topic, "--share", "out", "--group", "prod", "--freshness", "100ms", "--yes", "--format", "registry", "--keep", "f")
		l.produce(producer, record("\x0e"))

		got := l.tableWith(operator, c.topic, 1)
		if rows := l.rowsOf(&got); len(rows) != 1 || !strings.HasSuffix(rows[0], c.record+" 7]") {
			t.Errorf("the table of %s has %q", c.topic, rows)
		}

		l.operate("topic", "alter", c.topic, "--contract")
		eventually.True(t, "the contract holds", func() bool {
			return errors.Is(producer.ProduceSync(l.ctx, record("\x80")).FirstErr(), kerr.InvalidRecord)
		})
		l.produce(producer, record("\x10"))
		reader := l.client("analytics", kgo.ConsumeTopics(mirror), kgo.MetadataMaxAge(100*time.Millisecond))
		if first := values(l.poll(reader, 1))[0]; first != c.prefix+"\x0e" {
			t.Errorf("mirror %s begins with %q", mirror, first)
		}
	}
}

func TestStatusReportsWhatAMirrorsReadersCannotDecode(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	_, source := (&boundCluster{testCluster: l}).startOutside("corp", []registry.Version{{Subject: "carts-value", Version: 1, ID: 5, Schema: oneFieldRecord("Cart", "int")}})
	l.operate("share", "create", "out", "--bucket", l.bucket)
	l.must(l.dialControl().PutGrant(l.ctx, client.AccessGrant{Name: "write", Group: "prod", Share: "default", Access: "produce", Create: true}))
	l.addAgent("prod-1", "prod", rolesOf("produce"), func(c *agent.Config) { c.Sources = []string{source} })
	l.addAgent("mirror-1", "prod", rolesOf("mirror"), func(c *agent.Config) { c.Kafka = l.address("prod-1") })
	l.create("carts", 1)
	l.operate("topic", "alter", "carts", "--registry", "corp", "--registry-group", "prod")
	l.operate("mirror", "create", "copy", "--from", "carts", "--share", "out", "--group", "prod", "--freshness", "100ms", "--yes")
	l.produce(l.client("prod"), &kgo.Record{Topic: "carts", Value: []byte(withSchemaID(9, "\x0e"))})
	reports := func(want bool) {
		for line, words := range map[string]string{"status": "can't decode all of mirror copy", "mirror describe copy": "name the schema 9"} {
			eventually.True(t, fmt.Sprintf("%s says %q: %t", line, words, want), func() bool {
				_, stdout, _ := command(t, append(strings.Fields(line), "--output", "json", "--control", l.controlAddr())...)
				return stdout != "" && strings.Contains(stdout, words) == want
			})
		}
	}
	reports(true)
	l.operate("topic", "alter", "carts", "--forget-missing-schemas")
	reports(false)
}

func TestStatusAdvisesAMirrorOfKafkaWithoutARegistry(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	kafka, err := kfake.NewCluster(kfake.SeedTopics(1, "carts"))
	l.must(err)
	t.Cleanup(kafka.Close)
	file := filepath.Join(l.dir, "old.yaml")
	l.must(os.WriteFile(file, fmt.Appendf(nil, "kafka: {brokers: [%q], topics: [carts]}", kafka.ListenAddrs()[0]), 0o600))
	l.operate("share", "create", "out", "--bucket", l.bucket)
	l.must(l.dialControl().PutGrant(l.ctx, client.AccessGrant{Name: "write", Group: "prod", Share: "default", Access: "produce"}))
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("mirror-1", "prod", rolesOf("mirror"), func(c *agent.Config) { c.Sources, c.Kafka = []string{"old=" + file}, l.address("prod-1") })
	l.operate("mirror", "create", "baskets", "--from", "old/carts", "--share", "out", "--group", "prod", "--freshness", "100ms", "--yes")
	l.produce(l.client("prod", kgo.SeedBrokers(kafka.ListenAddrs()...)), &kgo.Record{Topic: "carts", Value: []byte(withSchemaID(7, "\x0e"))})
	eventually.True(t, "status advises a registry", func() bool {
		_, stdout, _ := command(t, "status", "--output", "json", "--control", l.controlAddr())
		return strings.Contains(stdout, "isthmus topic alter MIRROR --registry SOURCE")
	})
	l.operate("topic", "alter", "baskets", "--registry", "old")
}
