//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// onePort starts three control nodes that use the same port for agents and for each other, as the runbooks do.
func onePort(t *testing.T) (*cluster, []*controlNode) {
	t.Helper()
	nodes := newNodes(t, 3)
	for _, n := range nodes {
		n.between = n.address
	}
	return startThese(t, "file://"+filepath.Join(t.TempDir(), "bucket"), nodes), nodes
}

// votes waits until all three nodes vote.
func votes(t *testing.T, c *cluster) {
	t.Helper()
	eventually.True(t, "three nodes vote", func() bool {
		s := c.isthmus("control", "status")
		return strings.Count(s, "\nnode ") == 3 && !strings.Contains(s, "is catching up")
	})
}

// TestReplaceAControlNode follows the runbook after the loss of a disk.
func TestReplaceAControlNode(t *testing.T) {
	t.Parallel()
	c, nodes := onePort(t)
	votes(t, c)
	c.isthmus("topic", "create", "events")
	lost := nodes[1]
	lost.Kill()
	if err := os.RemoveAll(lost.dir); err != nil {
		t.Fatal(err)
	}
	settings := fmt.Sprintf("cd %q\nexport CONTROL=%s,%s BUCKET=%s PEERS=%s ID=2 ADDRESS=%s DATA=%s\n",
		t.TempDir(), nodes[0].address, nodes[2].address, c.bucket, peersOf(nodes), lost.address, filepath.Join(t.TempDir(), "control"))
	t.Log(newRunbook(t, "control-nodes.md", "Replace a node", settings).run(1, 4))
	nodes[0].Kill() // the new node counts
	if topics := c.isthmus("topic", "list"); !strings.Contains(topics, "events") {
		t.Errorf("the topic is gone:\n%s", topics)
	}
}

// TestLostQuorum follows the runbook after the loss of two disks, and lets two empty nodes join the restored one.
func TestLostQuorum(t *testing.T) {
	t.Parallel()
	c, nodes := onePort(t)
	votes(t, c)
	// The leader stops second. It must complete the journal in the bucket, because the last node has no majority.
	leader := c.leader(nodes)
	followers := slices.DeleteFunc(slices.Clone(nodes), func(n *controlNode) bool { return n == leader })
	c.isthmus("topic", "create", "events")
	for _, n := range []*controlNode{followers[0], leader, followers[1]} {
		n.signal(syscall.SIGTERM)
		if err := n.Wait(); err != nil {
			t.Logf("node %s: %v", n.id, err) // the last one has nobody to hand over to
		}
		if err := os.RemoveAll(n.dir); err != nil {
			t.Fatal(err)
		}
	}
	settings := fmt.Sprintf("export KEY= BUCKET=%s PEERS=%s ID=1 ADDRESS=%s DATA=%s\n", c.bucket, peersOf(nodes), nodes[0].address, filepath.Join(t.TempDir(), "restored"))
	t.Log(newRunbook(t, "recovery.md", "Lost quorum", settings).run(1, 3))
	for _, n := range nodes[1:] {
		n.start()
		ready(t, "control node "+n.id, n.http)
	}
	votes(t, c)
	if topics := c.isthmus("topic", "list"); !strings.Contains(topics, "events") {
		t.Errorf("the topic is gone:\n%s", topics)
	}
}

// TestUpgradeRunbook follows the runbook on the machine of one node.
func TestUpgradeRunbook(t *testing.T) {
	t.Parallel()
	c, nodes := onePort(t)
	votes(t, c)
	n := c.leader(nodes)
	restart := filepath.Join(t.TempDir(), "restart")
	script := fmt.Sprintf("kill %d\nwhile kill -0 %d 2>/dev/null; do sleep 0.05; done\nsetsid %s %s >%s 2>&1 & echo $! >%s.pid\n",
		n.Pid(), n.Pid(), c.bin, strings.Join(n.args(c.bucket, "--peers", peersOf(nodes)), " "), n.Log+".new", restart)
	if err := os.WriteFile(restart, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		var pid int
		if raw, err := os.ReadFile(restart + ".pid"); err == nil {
			if _, err := fmt.Sscan(string(raw), &pid); err == nil {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
			}
		}
	})
	settings := fmt.Sprintf("export READY=http://%s/readyz RESTART='bash %s' CONTROL=%s\n", n.http, restart, c.address)
	t.Log(newRunbook(t, "install.md", "Upgrade", settings).run(1, 2))
	votes(t, c)
}
