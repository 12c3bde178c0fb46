//go:build e2e

package cluster

import (
	"bytes"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// throttles counts how often brokers told a client to wait.
type throttles struct{ told atomic.Int64 }

func (h *throttles) OnBrokerThrottle(_ kgo.BrokerMetadata, d time.Duration, afterResponse bool) {
	if d > 0 && afterResponse {
		h.told.Add(1)
	}
}

var _ kgo.HookBrokerThrottle = (*throttles)(nil)

// TestClientsAreHeldToAQuota: clients that exceed the quota of their group must wait, and lose nothing. The audit log has what
// they did.
func TestClientsAreHeldToAQuota(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) { c.AuditInterval = 100 * time.Millisecond })
	l.operate("group", "create", "prod", "--bytes-in", "400000")
	l.operate("group", "create", "analytics", "--bytes-out", "400000")
	for _, name := range []string{"prod-1", "prod-2"} {
		l.addAgent(name, "prod", rolesOf("produce"))
	}
	for _, name := range []string{"analytics-1", "analytics-2"} {
		l.addAgent(name, "analytics", rolesOf("fetch"))
	}
	eventually.True(t, "each agent has its half", func() bool {
		for name, kind := range map[string]string{"prod-1": "bytes_in", "prod-2": "bytes_in", "analytics-1": "bytes_out", "analytics-2": "bytes_out"} {
			if metric(t, l.running(name), "isthmus_wire_quota", "quota", kind) != 200_000 {
				return false
			}
		}
		return true
	})
	l.create("events", 1)

	var in, out throttles
	producer := l.client("prod", kgo.WithHooks(&in), kgo.ProducerBatchCompression(kgo.NoCompression()))
	var sent []*kgo.Record
	for i, size := range []int{540_000, 60_000, 60_000, 60_000} { // the first alone exceeds the quota, however slow the machine is
		sent = append(sent, &kgo.Record{Topic: "events", Value: bytes.Repeat([]byte{byte(i)}, size)})
	}
	l.produce(producer, sent...)
	if in.told.Load() == 0 {
		t.Error("a producer of 720 kB at 200 kB/s was never told to wait")
	}
	reader := l.client("analytics", kgo.WithHooks(&out), kgo.ConsumeTopics("events"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for i, r := range l.poll(reader, len(sent)) {
		if r.Offset != int64(i) || !bytes.Equal(r.Value, sent[i].Value) {
			t.Errorf("record %d came with offset %d", i, r.Offset)
		}
	}
	if out.told.Load() == 0 {
		t.Error("a consumer of 720 kB at 200 kB/s was never told to wait")
	}
	reader.Close()
	eventually.True(t, "the audit log shows what was produced and fetched", func() bool {
		return l.audited("prod", "produce") == int64(len(sent)) && l.audited("analytics", "fetch") >= int64(len(sent))
	})
}

// audited returns how many records the audit log has for a group and a kind of event.
func (l *testCluster) audited(group, kind string) (records int64) {
	l.t.Helper()
	for line := range strings.Lines(l.operate("audit", "-o", "json", "--limit", "1000", "--group", group)) {
		var e struct {
			Kind, Topic, Share string
			Bytes, Records     int64
		}
		l.must(json.Unmarshal([]byte(line), &e))
		if e.Kind == kind && e.Topic == "events" && e.Share == "default" && e.Bytes > 60_000*e.Records {
			records += e.Records
		}
	}
	return records
}
