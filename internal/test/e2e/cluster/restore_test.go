//go:build e2e

package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/isthmusdata/isthmus/control"
)

// TestRestoredClusterKeepsItsAuthority if the control plane had a key for secrets, and gets a new one otherwise.
func TestRestoredClusterKeepsItsAuthority(t *testing.T) {
	t.Parallel()
	var cases sync.WaitGroup // a restore only waits, for 20 seconds, so all cases run at once
	for _, withKey := range []bool{false, true} {
		for _, fromBackup := range []bool{false, true} {
			cases.Go(func() {
				t.Run(fmt.Sprintf("key %t, backup %t", withKey, fromBackup), func(t *testing.T) { restoreAuthority(t, withKey, fromBackup) })
			})
		}
	}
	cases.Wait()
}

func restoreAuthority(t *testing.T, withKey, fromBackup bool) {
	key := ""
	if withKey {
		key = filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(key, []byte(strings.Repeat("secret ", 8)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	l := startControl(t, func(c *controlConfig) { c.SecretsKey = key })
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.create("events", 1)
	l.produce(l.client("prod"), texts("events", "a", "b")...)
	if err := l.dialControl().CreateUser(l.ctx, "alice", []string{"prod"}, "secret"); (err == nil) != withKey {
		t.Fatalf("the first user gets %v", err)
	}
	restore := []string{"control", "restore", "--bucket", l.bucket, "--data-dir", filepath.Join(l.dir, "restored"), "-o", "json"}
	if withKey {
		restore = append(restore, "--secrets-key", key)
	}
	if fromBackup {
		backup := filepath.Join(l.dir, "backup")
		l.operate("control", "backup", backup)
		restore = append(restore, backup)
	}
	pin := l.pin()
	l.kill("prod-1")
	l.must(l.node.Stop(l.ctx))
	if fromBackup {
		l.must(os.RemoveAll(l.journal()))
	}

	report := decode[restoreReport](t, succeeds(t, restore...))
	if kept := report.Pin == pin; kept != withKey || kept != (report.Authority == "restored") || report.Topics != 1 || len(report.Missing) > 0 {
		t.Errorf("%+v, the pin was %s", report, pin)
	}
	if withKey {
		l = passwordsAfterRestore(t, l, key)
	} else {
		l = startControlOn(t, t.TempDir(), l.bucket, func(c *controlConfig) { c.SecretsKey, c.Raft.Dir = "", filepath.Join(l.dir, "restored") })
	}
	l.readsEncrypted("events", "a", "b")
}

// readsEncrypted expects that a new agent reads these values from a topic, and that no object of the default share is plain.
func (l *testCluster) readsEncrypted(topic string, want ...string) {
	l.t.Helper()
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	if got := values(l.read(topic, len(want))); !slices.Equal(got, want) {
		l.t.Errorf("read %q, want %q", got, want)
	}
	if e := l.encryption("default"); !e.Encrypted || e.PlainObjects == nil || *e.PlainObjects != 0 {
		l.t.Errorf("the share is not wholly encrypted: %s", l.operate("share", "list"))
	}
}

func (l *testCluster) journal() string { return filepath.Join(l.dir, "bucket/isthmus/meta/1/journal") }

// TestCheckComparesBuckets in full and sampled.
func TestCheckComparesBuckets(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.create("events", 1)
	for i := range 40 {
		l.produce(l.client("prod"), texts("events", string(rune('a'+i%26)))...)
	}
	check := func(percent string) (found clusterCheck) {
		t.Helper()
		if err := json.Unmarshal([]byte(l.operate("control", "check", "--sample", percent, "-o", "json")), &found); err != nil || len(found.Shares) != 1 {
			t.Fatal(found, err)
		}
		return found
	}
	objects := 0
	l.node.Server().Peek(func(s *control.State) { objects = s.Stats().Segments })
	if all := check("100").Shares[0]; all.Live != objects || len(all.Missing)+len(all.Unknown) > 0 {
		t.Errorf("everything: %+v, there are %d objects", all, objects)
	}
	if half := check("50").Shares[0]; half.Live == 0 || half.Live >= objects || len(half.Missing)+len(half.Unknown) > 0 {
		t.Errorf("half: %+v of %d objects", half, objects)
	}
	refusal(t, 2, []string{"control", "check", "--sample", "0", "--control", l.controlAddr()}, "percentage")
}
