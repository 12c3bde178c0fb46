//go:build e2e

package cluster

import (
	"os"
	"testing"
)

// TestComposeAccessConfigWorks: with the bindings of the example both groups can log in, and records get from one to the other.
func TestComposeAccessConfigWorks(t *testing.T) {
	t.Parallel()
	accessConfig, err := os.ReadFile(repository + "/examples/docker-compose/access.yaml")
	if err != nil {
		t.Fatal(err)
	}
	w := startBoundCluster(t, string(accessConfig))
	w.run("topic", "create", "events")
	w.produce(w.client("prod"), texts("events", numbered("event", 20)...)...)
	if got := w.read("events", 20); len(got) != 20 {
		t.Errorf("analytics reads %d of 20 events", len(got))
	}
}
