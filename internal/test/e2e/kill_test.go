//go:build e2e

package e2e

import (
	"path/filepath"
	"testing"
	"time"
)

// TestKillUnderLoad kills agents of both groups while idempotent producers and a reader run, and restarts them. Then
// it kills the control plane. No acknowledged record may be lost, duplicated or reordered.
func TestKillUnderLoad(t *testing.T) {
	t.Parallel()
	c := startPairs(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	underLoad(t, c, 45*time.Second, func() {
		for _, victim := range []*process{c.prod[0].process, c.analytics[0].process, c.prod[1].process, c.analytics[1].process, c.control} {
			pause()
			victim.Kill()
			pause()
			victim.start()
		}
	})
}
