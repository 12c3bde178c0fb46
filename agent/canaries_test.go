package agent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

func TestAWorkerWritesACanaryForEachKeyOfItsOwnShares(t *testing.T) {
	dir := t.TempDir()
	share := client.Share{Name: "orders", Bucket: "file://" + dir, KMSKey: "first"}
	a, tried := agentWith(t, share), map[string]canaryAttempt{}
	a.config.Roles = []string{"fetch", "jobs"}
	written := func() bool {
		a.writeDueCanaries(t.Context(), tried)
		_, err := os.Stat(filepath.Join(dir, canary.WorkerKey("isthmus", "orders", share.KMSKey)))
		return err == nil
	}
	if written() {
		t.Fatal("it writes to a share that it may only read")
	}
	if _, err := a.stores.jobsStore(t.Context(), "orders"); err != nil || !written() {
		t.Fatalf("after its first task there is no canary: %v", err)
	}
	share.KMSKey = "second"
	if a.stores.setShares([]client.Share{share}); !written() {
		t.Error("a new key has no canary")
	}
}
