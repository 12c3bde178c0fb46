//go:build e2e

package e2e

import (
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestFarCommits: librdkafka commits asynchronously, 100 times a second, through an agent that is 160 ms from the control plane. With
// either protocol it keeps its partition, and the last commit counts.
func TestFarCommits(t *testing.T) {
	const commits = 500
	python := driver{path: filepath.Join(filepath.Dir(openDriver(t, "confluent-kafka").path), "venv/bin/python")}
	c := startClusterOf(t, 0, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "far", "--partitions", "1")
	link, err := faultnet.Open("127.0.0.1:0", c.address)
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	link.Delay(160 * time.Millisecond)
	c.address = link.Address
	a := c.startAgent("far", "fetch")
	ready(t, "agent", a.http)

	members := map[string]*driverRun{}
	for _, protocol := range []string{"classic", "consumer"} {
		members[protocol] = python.start(t, "-B", "clients/python/async_commits.py", a.kafka, "far", protocol, strconv.Itoa(commits))
	}
	for protocol, m := range members {
		if said := m.wait(); len(said) != 1 || said[0].Offset != commits || !slices.Equal(said[0].Partitions, []int32{0}) {
			t.Errorf("%s: %v", protocol, said[:min(len(said), 5)])
		}
	}
	// A round trip is as long as 16 commits. A slow machine only joins more.
	if calls := metric(t, a.http, "isthmus_broker_calls_total", `api="OffsetCommit"`); calls == 0 || calls > commits {
		t.Errorf("%d commits took %.0f calls", len(members)*commits, calls)
	}
}
