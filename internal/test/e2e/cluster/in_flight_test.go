//go:build e2e

package cluster

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// TestManySmallRequestsShareSegments: librdkafka sends thousands of requests before its first answer. With the limit of other agents,
// each segment could have only 64 of them.
func TestManySmallRequestsShareSegments(t *testing.T) {
	t.Parallel()
	const requests = 3000
	l := startControl(t)
	l.addAgent("prod-1", "prod", rolesOf("produce"), func(c *agent.Config) { c.Produce.FlushInterval = time.Second })
	l.create("events", 1)
	c := l.dial("prod-1")
	for range requests {
		c.send(9, produceRequest(-1, "events", recordtest.Batch(recordtest.Options{Size: 10})))
	}
	for i := range int64(requests) {
		if p := receive[*kmsg.ProduceResponse](c).Topics[0].Partitions[0]; p.ErrorCode != 0 || p.BaseOffset != i {
			t.Fatalf("request %d: code %d, offset %d", i, p.ErrorCode, p.BaseOffset)
		}
	}
	if got := metric(t, l.running("prod-1"), "isthmus_produce_segments_total"); int(got) >= requests/wire.Default().MaxInFlight {
		t.Errorf("%v segments", got)
	}
}
