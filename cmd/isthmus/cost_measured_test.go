package main

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestCostOfACluster: the control plane reports what agents did for each group and share, with the same numbers as the agents'
// own metrics, and also after the agents have stopped and the control plane has restarted.
func TestCostOfACluster(t *testing.T) {
	dir := t.TempDir()
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"), func(c *controlConfig) { c.MeterInterval = 100 * time.Millisecond })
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
	prod, analytics := l.running("prod-1").Parts().Meter, l.running("analytics-1").Parts().Meter
	for _, name := range []string{"prod-1", "analytics-1"} {
		l.must(l.running(name).Stop(l.ctx)) // it tells what it has not told yet
	}
	wrote, read := prod.Share("default").Counts(), analytics.Share("default").Counts()
	if wrote[meter.ProduceBytes] < n*size || wrote[meter.ProduceRequests] == 0 || wrote.Calls(meter.Put) == 0 || wrote[meter.PutBytes] < n*size || wrote.Calls(meter.Get) != 0 {
		t.Errorf("the producing agent counted %+v", wrote)
	}
	if read[meter.FetchBytes] < n*size || read[meter.FetchRequests] == 0 || read.Calls(meter.Get) == 0 || read[meter.GetBytes] < n*size || read.Calls(meter.Put) != 0 {
		t.Errorf("the fetching agent counted %+v", read)
	}
	check := func(when string, args ...string) {
		t.Helper()
		eventually.True(t, when+", all is told", func() bool {
			m := measured(args...)
			return len(m.Spent) == 2 && m.Spent[0].Group == "analytics" && m.Spent[0].Share == "default" && m.Spent[1].Group == "prod" &&
				m.Spent[0].Gets == read.Calls(meter.Get) && m.Spent[1].Puts == wrote.Calls(meter.Put) &&
				m.All.In == float64(wrote[meter.ProduceBytes])/(1<<30) && m.All.Out == float64(read[meter.FetchBytes])/(1<<30) &&
				m.All.Kafka == wrote[meter.ProduceRequests]+read[meter.FetchRequests] && m.All.Cost > 0 && m.All.Month > m.All.Cost &&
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
	if _, _, err := costOf(t, "--control", l.controlAddr(), "--since", "90d"); err == nil || !strings.Contains(err.Error(), "90d") {
		t.Errorf("--since 90d: %v", err)
	}
}

// TestCostOfJobs: the report has the requests of agents that look after objects.
func TestCostOfJobs(t *testing.T) {
	dir := t.TempDir()
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"), func(c *controlConfig) {
		c.MeterInterval, c.Raft.Limits.SweepInterval = 100*time.Millisecond, time.Second
	})
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs"), func(c *agent.Config) { c.Jobs.Poll = 50 * time.Millisecond })
	counted := l.running("jobs-1").Parts().Meter.Share("default")
	eventually.True(t, "the agent has listed the share", func() bool {
		c := counted.Counts()
		return c.Calls(meter.List) > 0
	})
	l.must(l.running("jobs-1").Stop(l.ctx))
	lists := counted.Counts()
	eventually.True(t, "the report has the agent's requests", func() bool {
		var m cost.Measured
		l.must(json.Unmarshal([]byte(l.operate("cost", "-o", "json")), &m))
		return len(m.Spent) == 1 && m.Spent[0].Group == "maintenance" && m.Spent[0].Lists == lists.Calls(meter.List) && m.Spent[0].Cost > 0
	})
}

// purge frees the records of a deleted topic.
func (l *testCluster) purge(name string) {
	l.t.Helper()
	login := login.Default()
	login.Addresses = []string{l.controlAddr()}
	c, err := dialControl(&login, l.log)
	l.must(err)
	defer c.Close()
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
