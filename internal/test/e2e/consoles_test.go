//go:build e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

// TestOtherConsoles shows a topic and a consumer group in consoles for Apache Kafka, with the settings of docs/reference/kafka-tools.md#consoles-for-apache-kafka.
func TestOtherConsoles(t *testing.T) {
	t.Parallel()
	c := startClusterWithGrants(t)
	var records []*kgo.Record
	for i := range 50 { // two of Kaskade's pages
		records = append(records, &kgo.Record{Topic: "orders", Key: []byte(numbered("key", i)), Value: []byte(numbered("order", i))})
	}
	write(t, c.prod, records...)
	member := newClient(t, c.analytics, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("analytics-billing"), kgo.DisableAutoCommit())
	eventually.True(t, "the member reads", func() bool { return member.PollFetches(t.Context()).NumRecords() > 0 })
	if err := member.CommitRecords(t.Context(), &kgo.Record{Topic: "orders", Offset: 1}, &kgo.Record{Topic: "orders", Partition: 1, Offset: 24}); err != nil {
		t.Fatal(err)
	}
	// The group has 23 of the 50 records left.

	t.Run("web consoles' calls", func(t *testing.T) { adminCallsOfConsoles(t, c) })
	t.Run("lag exporter", func(t *testing.T) { lagExporter(t, c) })
	t.Run("Kaskade", func(t *testing.T) { kaskade(t, c) })
}

// startClusterWithGrants starts a cluster in which the group analytics may read the topic orders, but not payroll. No agent is an operator.
func startClusterWithGrants(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), address: freeport.Of(t), controlHTTP: freeport.Of(t)}
	ca, err := security.NewCA(t.TempDir(), "acme")
	if err != nil {
		t.Fatal(err)
	}
	data, admin := filepath.Join(c.dir, "control"), filepath.Join(c.dir, "admin")
	c.control = start(t, nil, c.bin, "control", "--data-dir", data, "--bucket", "file://"+filepath.Join(c.dir, "bucket"),
		"--listen", c.address, "--http", c.controlHTTP, "--client-ca", "acme="+ca.File())
	ready(t, "control plane", c.controlHTTP)
	command(t, c.bin, "control", "admin-cert", "--data-dir", data, "--out", admin, "--name", "ada")
	login := func(cert, key string) []string {
		return []string{"--control-ca", admin + "/ca.crt", "--login", "mtls", "--login-cert", cert, "--login-key", key}
	}
	for _, line := range []string{
		"topic create orders --partitions 2",
		"topic create payroll",
		"binding create me --uri spiffe://acme/me --admin",
		"binding create prod-agents --uri spiffe://acme/prod --group prod --roles produce",
		"binding create analytics-agents --uri spiffe://acme/analytics --group analytics --roles fetch",
		"grant create --group prod --access produce",
		"grant create --group analytics --access fetch --topic orders",
	} {
		c.isthmus(append(strings.Fields(line), login(admin+"/admin.crt", admin+"/admin.key")...)...)
	}
	join := func(group, role string) []*agent {
		agents := make([]*agent, groupSize)
		for i := range agents {
			cert, key, err := ca.Client(fmt.Sprint(group, i), "spiffe://acme/"+group)
			if err != nil {
				t.Fatal(err)
			}
			agents[i] = c.startAgent(group, role, login(cert, key)...)
			ready(t, "agent", agents[i].http)
		}
		return agents
	}
	c.prod, c.analytics = join("prod", "produce"), join("analytics", "fetch")
	c.meet()
	return c
}

func kaskade(t *testing.T, c *cluster) {
	console := openDriver(t, "kaskade")
	shows := func(run *driverRun, what, part string) {
		t.Helper()
		eventually.True(t, "Kaskade shows "+what, func() bool {
			return slices.ContainsFunc(events(run.said(), "row"), func(l line) bool { return strings.Contains(l.Message, part) })
		})
		for _, l := range slices.Concat(events(run.said(), "error"), events(run.said(), "warning")) {
			t.Errorf("Kaskade complains: %s", l.Message)
		}
		record(t, console.library, console.version, what, works)
	}
	open := func(args ...string) *driverRun {
		for _, limit := range []string{"consumer.idle", "consumer.assignment", "consumer.request", "admin.read"} {
			args = append(args, "--timeout", fmt.Sprintf("%s=%.0f", limit, timeout.Seconds()))
		}
		return console.start(t, append(args, "-b", brokers(c.analytics))...)
	}

	consumer := open("consumer", "-t", "orders", "--earliest", "-k", "string", "-v", "string", "--kafka", "group.id=analytics-kaskade")
	admin := open("admin")
	shows(consumer, "records of a topic", " | order-")
	// Name, partitions, replicas, in sync, consumer groups, members, records, lag.
	shows(admin, "topics, with their consumer groups, records and lag", "orders | 2 | 1 | 1 | 1 | 1 | ≈50 | ≈23")
	if said := fmt.Sprint(admin.said()); strings.Contains(said, "payroll") {
		t.Errorf("Kaskade shows a topic without a grant: %s", said)
	}
	if _, err := fmt.Fprintln(admin.in, "down d"); err != nil { // describe the last topic
		t.Fatal(err)
	}
	shows(admin, "a topic's configs", "cleanup.policy | delete")
}

// adminCallsOfConsoles stands in for Kafbat UI and AKHQ, which no registry has. They are built on Java's admin client.
func adminCallsOfConsoles(t *testing.T, c *cluster) {
	jars, err := filepath.Glob(testcache.Path("kafka/*/kafka-clients-*.jar"))
	if err != nil || len(jars) == 0 {
		t.Fatalf("Apache Kafka is not installed (%v): run make e2e", err)
	}
	folder := filepath.Dir(jars[len(jars)-1])
	got := command(t, needProgram(t, "java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", folder+"/*",
		"clients/consoles/AdminCalls.java", brokers(c.analytics), "orders", "analytics-billing")
	const want = `brokers: 3
configs of a broker: true
features: true
sizes of partitions: true
topics: true
partitions: 2
configs of a topic: delete
end offset: 25
producers: 1
consumer groups: [analytics-billing]
members: 1
committed offset: 2
ACLs: SecurityDisabledException
quotas: 0
KRaft quorum: 1
reassignments: {}
`
	if got != want {
		t.Errorf("the admin client got:\n%s\nwant:\n%s", got, want)
	}
}
