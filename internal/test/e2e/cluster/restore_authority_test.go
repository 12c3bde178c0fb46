//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRestoreWithoutTheSecretsKey is refused while the cluster still runs, until --new-authority asks for it. The cluster then goes to
// diskless nodes and back, so both kinds get a new authority, each with a new key.
func TestRestoreWithoutTheSecretsKey(t *testing.T) {
	t.Parallel()
	keyFile := func(word string) string {
		file := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(file, []byte(strings.Repeat(word+" ", 12)), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	lost, next := keyFile("lost"), keyFile("next")
	l := startControl(t, func(c *controlConfig) { c.SecretsKey = lost })
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.create("events", 1)
	l.produce(l.client("prod"), texts("events", "a", "b")...)
	l.must(l.dialControl().CreateUser(l.ctx, "alice", []string{"prod"}, "secret"))
	backup, pin := filepath.Join(l.dir, "backup"), l.pin()
	l.operate("control", "backup", backup)
	restore := func(more ...string) []string {
		return append([]string{"control", "restore", "--bucket", l.bucket, "--data-dir", filepath.Join(l.dir, "restored"), "-o", "json"}, more...)
	}
	refusal(t, 1, restore(backup, "--secrets-key", lost), "restore without the file")
	refusal(t, 1, restore(), "--new-authority")
	refusal(t, 1, restore("--secrets-key", next), "--new-authority")
	refusal(t, 1, restore("--secrets-key", lost, "--share-bucket", "misspelt=file://"+t.TempDir()), "no share misspelt")
	if _, err := os.Stat(filepath.Join(l.dir, "restored")); !os.IsNotExist(err) {
		t.Errorf("the refusals have left a data directory: %v", err)
	}
	l.produce(l.client("prod"), texts("events", "c")...)
	if code := commitOffset(l.dial("prod-1"), "reader", "events", 2, ""); code != 0 {
		t.Fatalf("commit an offset: code %d", code)
	}
	l.kill("prod-1")
	l.must(l.node.Stop(l.ctx))

	type report struct {
		Authority, Pin string
		IssueAgain     []string `json:"issue_again"`
	}
	diskless := decode[report](t, succeeds(t, restore("--diskless", "--new-authority", "--secrets-key", next)...))
	succeeds(t, "control", "admin-cert", "--bucket", l.bucket, "--secrets-key", next, "--out", t.TempDir())
	refusal(t, 1, restore("--secrets-key", lost), "--new-authority")
	refusal(t, 1, restore("--secrets-key", lost+"-gone"), "--new-authority")
	refusal(t, 1, restore("--new-authority"), "needs a new --secrets-key")
	onDisk := decode[report](t, succeeds(t, restore("--new-authority", "--secrets-key", keyFile("third"))...))
	for _, r := range []report{diskless, onDisk} {
		if r.Authority != "new" || r.Pin == pin || len(r.IssueAgain) == 0 {
			t.Errorf("%+v, the pin was %s", r, pin)
		}
		pin = r.Pin
	}
	l = passwordsAfterRestore(t, l, "")
	l.readsEncrypted("events", "a", "b", "c")
	if offset, _ := committedOffset(l.dial("analytics-1"), "reader", "events"); offset != 2 {
		t.Errorf("the consumer group is at offset %d", offset)
	}
}
