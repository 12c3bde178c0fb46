//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// lagExporter reads the commits of the cluster of TestOtherConsoles from __consumer_offsets.
func lagExporter(t *testing.T, c *cluster) {
	exporter, address := openDriver(t, "lag-exporter"), freeport.Of(t)
	_, port, _ := strings.Cut(address, ":")
	exporter.start(t, "-b", brokers(c.analytics), "-p", port, "--from-start", "--topic-interval", "0.5", "--high-water-interval", "0.5")
	eventually.Succeeds(t, "the exporter listens", func() error { return dial(address) })
	eventually.True(t, "the exporter shows the lag", func() bool {
		return metric(t, address, "kafka_consumer_group_lag", `group="analytics-billing"`, `topic="orders"`) == 23
	})
	record(t, exporter.library, exporter.version, "the lag of a consumer group", works)
}
