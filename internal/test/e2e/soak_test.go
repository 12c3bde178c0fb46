//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/soak"
)

// TestSoak runs the soak test for two minutes, or a third of that in a short run: some types of faults in random
// order, under load, in a complete cluster on Ceph. make soak runs ten minutes with all faults.
func TestSoak(t *testing.T) {
	config := soak.Default()
	config.For, config.Seed = 2*time.Minute, 158
	if testing.Short() {
		config.For = 40 * time.Second
	}
	runSoak(t, config)
}

// TestSoakLosesAllDisks restores a cluster of three nodes under load. Every acknowledged record must be there once (I22).
func TestSoakLosesAllDisks(t *testing.T) {
	config := soak.Default()
	config.For, config.Only = 30*time.Second, []string{"disks lost"}
	runSoak(t, config)
}

func runSoak(t *testing.T, config soak.Config) {
	config.Binary, config.Dir, config.Progress = need(t, "ISTHMUS_BIN"), t.TempDir(), t.Output()
	if err := config.FromEnv(); err != nil {
		t.Fatal(err)
	}
	report, err := soak.Run(t.Context(), config)
	if report != nil {
		var text strings.Builder
		if err := report.Print(&text); err != nil {
			t.Error(err)
		}
		t.Logf("\n%s", text.String())
		if !report.Sound() {
			t.Error("the soak found faults")
		}
	}
	if err != nil {
		t.Error(err)
	}
}
