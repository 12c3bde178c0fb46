//go:build e2e

package cluster

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/releases"
)

// TestAnUpgradeKeepsTheAccessOfRunningGroups starts with the last release, under which a cluster without grants lets every group in.
func TestAnUpgradeKeepsTheAccessOfRunningGroups(t *testing.T) {
	t.Parallel()
	d, old, at := newDesk(t), releases.Program(t, repository), freeport.Of(t)
	serve := func(program, line, ready string) *process {
		cmd := proc.Command(d.env, program, strings.Fields(line)...)
		cmd.Dir = d.dir
		p := start(t, cmd)
		eventually.True(t, line+" is ready", func() bool { return p.logs(ready) || p.Exited() })
		if p.Exited() {
			t.Fatalf("%s has ended:\n%s", line, p.stderr.String())
		}
		return p
	}
	agent := func(program, group, roles string) (brokers string) {
		kafka := freeport.Of(t)
		serve(program, fmt.Sprintf("agent --control %s --group %s --roles %s --kafka %s --gossip 127.0.0.1:0 --http=", at, group, roles, kafka), "agent serves")
		return " --brokers " + kafka
	}
	controlLine := fmt.Sprintf("control --data-dir control --bucket file://%s/bucket --listen %s --http=", d.dir, at)
	node := serve(old, controlLine, "control node is up")
	prod, analytics := agent(old, "prod", "produce"), agent(old, "analytics", "fetch")
	d.runs("produce events --create --value before" + prod)

	node.stops()
	serve(programPath(), controlLine, "control node is up")
	d.says("grant list --control "+at, "prod-produce-default", "analytics-fetch-default")
	d.runs("produce events --value after" + prod)
	d.runs("produce later --create --value new" + prod)
	if got := d.runs("consume events"+analytics) + d.runs("consume later"+analytics); got != "before\nafter\nnew\n" {
		t.Errorf("read %q", got)
	}

	// Nobody gains anything: neither another role, nor a group that comes later.
	isRefused(t, "consume events"+agent(programPath(), "prod", "fetch"))
	isRefused(t, "consume events"+agent(programPath(), "etl", "fetch"))
}

// TestAStoredClusterKeepsTheAccessOfItsGroups starts on the data of a version whose grants didn't count without bindings. Only the group
// partner has grants there.
func TestAStoredClusterKeepsTheAccessOfItsGroups(t *testing.T) {
	if !isolated(t) {
		return
	}
	dir := t.TempDir()
	unpackCluster(t, repository+"/internal/test/compat/testdata/690e28d/cluster.tar.gz", dir)
	t.Chdir(dir)
	// The bucket has the address that is stored. A node whose folder has moved waits for two looks at its turn.
	l := startControlOn(t, dir, "file:///proc/self/cwd/bucket", distrustsAgents, func(c *controlConfig) { c.Raft.TurnLook = 500 * time.Millisecond })
	newDesk(t).says("grant list --control "+l.controlAddr(), "prod-produce-default", "analytics-fetch-default")
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.addAgent("etl-1", "etl", rolesOf("fetch"))
	l.operate("topic", "create", "later")
	l.produce(l.client("prod"), texts("later", "a")...)
	if got := l.consume("later"); got != "a\n" {
		t.Errorf("read %q", got)
	}
	isRefused(t, "consume later --brokers "+l.address("etl-1"))
}

func unpackCluster(t *testing.T, archive, dir string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	f, err := os.Open(archive)
	must(err)
	defer f.Close()
	plain, err := gzip.NewReader(f)
	must(err)
	for files := tar.NewReader(plain); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		must(err)
		if h.Typeflag == tar.TypeDir {
			must(os.MkdirAll(filepath.Join(dir, h.Name), 0o700))
			continue
		}
		content, err := io.ReadAll(files)
		must(err)
		must(os.WriteFile(filepath.Join(dir, h.Name), content, 0o600))
	}
}
