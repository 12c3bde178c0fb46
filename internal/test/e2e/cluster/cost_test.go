//go:build e2e

package cluster

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestCostOfACluster: the control plane reports what agents did for each group and share, with the same numbers as the agents'
// own metrics, and also after the agents have stopped and the control plane has restarted.
func TestCostOfACluster(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) { c.MeterInterval = 100 * time.Millisecond })
	measured := func(args ...string) (m cost.Measured) {
		t.Helper()
		l.must(json.Unmarshal([]byte(l.operate(append([]string{"cost", "-o", "json"}, args...)...)), &m))
		return m
	}
	if m := measured(); len(m.Spent) != 0 || m.All.Cost != 0 {
		t.Errorf("nothing was done yet: %+v", m)
	}
	if table := l.operate("cost"); !strings.Contains(table, "made no requests") {
		t.Errorf("nothing was done yet:\n%s", table)
	}
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.create("events", 1)
	const n, size = 50, 20_000
	var sent []*kgo.Record
	for i := range n {
		sent = append(sent, &kgo.Record{Topic: "events", Value: bytes.Repeat([]byte{byte(i)}, size)})
	}
	l.produce(l.client("prod", kgo.ProducerBatchCompression(kgo.NoCompression())), sent...)
	reader := l.client("analytics", kgo.ConsumeTopics("events"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	l.poll(reader, n)
	reader.Close()
	for _, name := range []string{"prod-1", "analytics-1"} {
		l.must(l.running(name).Stop(l.ctx)) // it reports the rest of its usage
	}
	wrote, read := l.metered("prod-1"), l.metered("analytics-1")
	if wrote.produceBytes < n*size || wrote.produceRequests == 0 || wrote.puts == 0 || wrote.putBytes < n*size || wrote.gets != 0 {
		t.Errorf("the producing agent counted %+v", wrote)
	}
	if read.fetchBytes < n*size || read.fetchRequests == 0 || read.gets == 0 || read.getBytes < n*size || read.puts != 0 {
		t.Errorf("the fetching agent counted %+v", read)
	}
	check := func(when string, args ...string) {
		t.Helper()
		eventually.True(t, when+", all usage is reported", func() bool {
			m := measured(args...)
			return len(m.Spent) == 2 && m.Spent[0].Group == "analytics" && m.Spent[0].Share == "default" && m.Spent[1].Group == "prod" &&
				m.Spent[0].Gets == read.gets && m.Spent[1].Puts == wrote.puts &&
				m.All.In == float64(wrote.produceBytes)/(1<<30) && m.All.Out == float64(read.fetchBytes)/(1<<30) &&
				m.All.Kafka == wrote.produceRequests+read.fetchRequests && m.All.Cost > 0 && m.All.Month > m.All.Cost &&
				len(m.Storage) == 1 && m.Storage[0].GiB*(1<<30) >= n*size && len(m.Beside) > 0
		})
	}
	check("while the control plane runs")
	l.restartControl(func() {})
	check("after a restart")
	check("of the month", "--since", "30d")
	table := l.operate("cost", "--since", "2h")
	for _, word := range []string{"analytics", "prod", "default", "STORED NOW", "PUT a GiB written"} {
		if !strings.Contains(table, word) {
			t.Errorf("no %q in\n%s", word, table)
		}
	}
	storage := func() cost.ShareCost {
		t.Helper()
		m := measured()
		if len(m.Storage) != 1 {
			t.Fatalf("one share has objects: %+v", m.Storage)
		}
		return m.Storage[0]
	}
	full := storage()
	if full.Month <= 0 || full.AllMonth != full.Month+full.GarbageMonth {
		t.Errorf("the price of storage: %+v", full)
	}
	l.operate("topic", "delete", "events")
	if s := storage(); s.GiB != full.GiB || s.Objects != full.Objects {
		t.Errorf("a deleted topic is stored until it is purged: %+v, and before %+v", s, full)
	}
	l.purge("events")
	eventually.True(t, "objects of a purged topic are garbage, and cost money until they are deleted", func() bool {
		s := storage()
		return s.GiB == 0 && s.Objects == 0 && s.GarbageGiB >= full.GiB && s.GarbageObjects >= full.Objects && s.AllMonth >= full.Month
	})
	if code, _, stderr := command(t, "cost", "--control", l.controlAddr(), "--write", "5", "--zone-aware", "--retention", "1d"); code != 0 || !strings.Contains(stderr, "ignoring --write, --zone-aware.") {
		t.Errorf("with the flags of an estimate: exit code %d: %s", code, stderr)
	}
	if code, _, stderr := command(t, "cost", "--control", l.controlAddr(), "--since", "90d"); code == 0 || !strings.Contains(stderr, "90d") {
		t.Errorf("--since 90d: exit code %d, %s", code, stderr)
	}
}

// TestCostOfJobs: the report has the requests of agents that maintain objects.
func TestCostOfJobs(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) {
		c.MeterInterval, c.Raft.Limits.SweepInterval = 100*time.Millisecond, time.Second
	})
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs"), func(c *agent.Config) { c.Jobs.Poll = 50 * time.Millisecond })
	eventually.True(t, "the agent has listed the share", func() bool { return l.metered("jobs-1").lists > 0 })
	l.must(l.running("jobs-1").Stop(l.ctx))
	counted := l.metered("jobs-1")
	eventually.True(t, "the report has the agent's requests", func() bool {
		var m cost.Measured
		l.must(json.Unmarshal([]byte(l.operate("cost", "-o", "json")), &m))
		return len(m.Spent) == 1 && m.Spent[0].Group == "maintenance" && m.Spent[0].Lists == counted.lists && m.Spent[0].Cost > 0
	})
}

// purge frees the records of a deleted topic.
func (l *testCluster) purge(name string) {
	l.t.Helper()
	c := l.dialControl()
	deleted, err := c.DeletedTopics(l.ctx)
	l.must(err)
	at := slices.IndexFunc(deleted, func(d client.DeletedTopic) bool { return d.Name == name })
	if at < 0 {
		l.t.Fatalf("%s is not a deleted topic: %+v", name, deleted)
	}
	if code, reason, err := c.PurgeTopic(l.ctx, deleted[at].ID); err != nil || code != 0 {
		l.t.Fatalf("purge %s: code %d, %s, %v", name, code, reason, err)
	}
}

// metered is what an agent's metrics have counted for the share default.
type metered struct{ produceBytes, produceRequests, fetchBytes, fetchRequests, puts, putBytes, gets, getBytes, lists int64 }

func (l *testCluster) metered(name string) metered {
	l.t.Helper()
	count := func(what, label, value string) int64 {
		return int64(metric(l.t, l.running(name), "isthmus_meter_"+what+"_total", "share", "default", label, value))
	}
	return metered{
		produceBytes: count("kafka_bytes", "api", "produce"), produceRequests: count("kafka_requests", "api", "produce"),
		fetchBytes: count("kafka_bytes", "api", "fetch"), fetchRequests: count("kafka_requests", "api", "fetch"),
		puts: count("s3_requests", "op", "put"), putBytes: count("s3_bytes", "op", "put"),
		gets: count("s3_requests", "op", "get"), getBytes: count("s3_bytes", "op", "get"),
		lists: count("s3_requests", "op", "list"),
	}
}
