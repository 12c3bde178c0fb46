//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/releases"
)

const root = "../../.."

// buildNext builds today's program with one more rule for the control plane's log, as a later version may have it.
func buildNext(t *testing.T) string {
	t.Helper()
	source, err := filepath.Abs(filepath.Join(root, "control/rules.go"))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(source)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.Replace(string(text), "const Rules = ", "const Rules = 1 + ", 1)
	if changed == string(text) {
		t.Fatalf("%s has no const Rules", source)
	}
	dir := t.TempDir()
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{source: filepath.Join(dir, "rules.go")}})
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"rules.go": []byte(changed), "overlay.json": overlay} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	program := filepath.Join(dir, "isthmus")
	build := exec.Command("go", "build", "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, "./cmd/isthmus")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the next version: %v\n%s", err, out)
	}
	return program
}

// TestReleasedVersion runs the agents of the newest release with today's control plane, and the other way round, and restarts a
// process of each.
func TestReleasedVersion(t *testing.T) {
	t.Parallel()
	old := releases.Program(t, root)
	today := need(t, "ISTHMUS_BIN")
	for name, program := range map[string]struct{ control, agent string }{"its agents": {today, old}, "its control plane": {old, today}} {
		t.Run(name, func(t *testing.T) {
			c := &cluster{t: t, bin: program.agent, dir: t.TempDir(), address: freeport.Of(t), controlHTTP: freeport.Of(t)}
			c.control = start(t, nil, program.control, "control", "--data-dir", filepath.Join(c.dir, "control"), "--bucket", "file://"+filepath.Join(c.dir, "bucket"),
				"--listen", c.address, "--http", c.controlHTTP)
			ready(t, "control plane", c.controlHTTP)
			c.addAgents()
			var load progress
			restarted := make(chan struct{})
			underLoad(t, c, time.Hour, func() {
				defer close(restarted)
				load.continues(t, "at first")
				for _, p := range []*process{c.control, c.prod[0].process, c.analytics[0].process} {
					p.Kill()
					p.start()
					load.continues(t, "after a restart of "+p.args[0])
				}
			}, func(b *bench.Config) { b.Watch, b.Until = &load, restarted })
		})
	}
}

// versionsWithOtherRules returns today's program and a later one. In a short run, it skips that build, and returns the newest release
// and today's program, whose rules are the same until the first change after a release.
func versionsWithOtherRules(t *testing.T) (old, next string) {
	t.Helper()
	today := need(t, "ISTHMUS_BIN")
	if !testing.Short() {
		return today, buildNext(t)
	}
	return releases.Program(t, root), today
}

// TestRollingUpgrade upgrades three control nodes one after the other, and then all agents. The new version's log has rules that the
// old one doesn't know. They may take effect only when all nodes know them.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	old, next := versionsWithOtherRules(t)
	t.Run("disks", func(t *testing.T) {
		nodes := newNodes(t, 3)
		c := startVersion(t, old, "file://"+filepath.Join(t.TempDir(), "bucket"), nodes)
		c.bin = old
		c.upgradeUnderLoad(nodes, next)
	})
	t.Run("diskless", func(t *testing.T) {
		c, key := disklessCluster(t)
		nodes := newNodes(t, 2)
		c.bin, c.address = old, nodes[0].address+","+nodes[1].address
		for _, n := range nodes {
			c.startDiskless(n, key)
			ready(t, "control node "+n.id, n.http)
		}
		c.upgradeUnderLoad(nodes, next)
	})
}

// upgradeUnderLoad starts agents, and then replaces the program of each process in the manual's order.
func (c *cluster) upgradeUnderLoad(nodes []*controlNode, program string) {
	t := c.t
	c.addAgents()
	var load progress
	upgraded := make(chan struct{})
	replace := func(p *process, what, http string) {
		upgrade(p, program, http)
		load.continues(t, "after the upgrade of "+what)
	}
	underLoad(t, c, time.Hour, func() {
		defer close(upgraded)
		load.continues(t, "at first")
		for _, n := range nodes {
			replace(n.process, "control node "+n.id, n.http)
			for _, other := range nodes {
				if other.Exited() {
					t.Errorf("node %s has ended after the upgrade of node %s: %v", other.id, n.id, other.Wait())
				}
			}
		}
		for _, a := range slices.Concat(c.prod, c.analytics) {
			replace(a.process, "agent "+a.kafka, a.http)
		}
	}, func(b *bench.Config) { b.Watch, b.Until = &load, upgraded })
}

// TestDisklessUpgrade upgrades two diskless nodes from the newest release, and rolls them back. Each version is the standby of the other,
// and takes over from it. The agents are today's, so the log has whatever they send.
func TestDisklessUpgrade(t *testing.T) {
	t.Parallel()
	old, release := releases.Program(t, root), releases.Newest()
	c, key := disklessCluster(t)
	today, nodes := c.bin, newNodes(t, 2)
	c.bin, c.address = old, nodes[0].address+","+nodes[1].address
	for _, n := range nodes {
		c.startDiskless(n, key)
		ready(t, "control node "+n.id, n.http)
	}
	c.bin = today
	c.prod = []*agent{c.startAgent("both", "produce,fetch")}
	c.analytics = c.prod
	ready(t, "agent", c.prod[0].http)

	var load progress
	peace := make(chan struct{})
	underLoad(t, c, time.Hour, func() {
		defer close(peace)
		load.continues(t, "at first")
		for _, program := range []string{today, old} {
			for i, n := range nodes {
				n.terminate()
				n.name = program
				n.start()
				ready(t, "control node "+n.id, n.http)
				load.continues(t, "after node "+n.id+" was replaced")
				c.isthmus("control", "transfer")
				load.continues(t, "after a transfer")
				ready(t, "the other node", nodes[1-i].http)
			}
			waits := strings.Contains(c.isthmus("control", "status", "--output", "json"), fmt.Sprintf("the log has rules %d,", release.Rules))
			if waits != (program == today && release.Rules < control.Rules) {
				t.Errorf("with %s, the status says that new rules wait: %t", program, waits)
			}
		}
	}, func(b *bench.Config) { b.Rate, b.Partitions, b.Watch, b.Until = 300, 4, &load, peace })
}
