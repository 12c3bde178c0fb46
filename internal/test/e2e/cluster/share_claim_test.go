//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestShareClaim: the command stores the same marker as an agent with the role jobs, and never takes another cluster's objects.
func TestShareClaim(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) { c.Raft.Limits.SweepInterval = time.Second })
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs"), func(c *agent.Config) { c.Jobs.Poll = 50 * time.Millisecond })
	marker := filepath.Join(l.dir, "bucket", segment.MarkerKey("isthmus", "default"))
	var stored []byte
	eventually.True(t, "the agent has stored the marker", func() bool {
		var err error
		stored, err = os.ReadFile(marker)
		return err == nil && len(stored) > 0
	})
	if out := l.operate("share", "claim", "default"); !strings.Contains(out, "was there") {
		t.Errorf("the marker is there, but claim says %q", out)
	}
	l.must(l.running("jobs-1").Stop(l.ctx))
	l.must(os.Remove(marker))
	if out := l.operate("share", "claim", "default"); !strings.Contains(out, "written") {
		t.Errorf("the marker is missing, but claim says %q", out)
	}
	if again, err := os.ReadFile(marker); err != nil || string(again) != string(stored) {
		t.Errorf("the agent stored %q, and claim %q, %v", stored, again, err)
	}

	l.must(os.Remove(marker))
	const other = `{"cluster_id":"them"}`
	l.must(os.WriteFile(marker, []byte(other), 0o600))
	refusal(t, 1, []string{"share", "claim", "default", "--control", l.controlAddr()}, "share default", "them")
	if left, err := os.ReadFile(marker); err != nil || string(left) != other {
		t.Errorf("the marker of another cluster is %q, %v", left, err)
	}
}
