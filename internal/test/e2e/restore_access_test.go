//go:build e2e

package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestNoRestoreUndoesARevocation: the agents of a revoked group keep trying through every kind of restore, and get nothing (I22).
func TestNoRestoreUndoesARevocation(t *testing.T) {
	t.Parallel()
	var cases sync.WaitGroup // a restore only waits, for 20 seconds, so all cases run at once
	for _, from := range []string{"journal", "gap", "backup", "replica"} {
		cases.Go(func() { t.Run(from, func(t *testing.T) { revokeAndRestore(t, from) }) })
	}
	cases.Wait()
}

func revokeAndRestore(t *testing.T, from string) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	bucket, replica := filepath.Join(t.TempDir(), "bucket"), filepath.Join(t.TempDir(), "replica")
	c := startClusterOf(t, 1, "file://"+bucket)
	c.isthmus("topic", "create", "events", "--partitions", "1")
	c.isthmus("grant", "create", "--group", "prod", "--access", "produce")
	c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch")
	write(t, c.prod, &kgo.Record{Topic: "events", Value: []byte("secret")})
	backup, journal := filepath.Join(c.dir, "backup"), filepath.Join(bucket, "isthmus", "meta", "1", "journal")
	c.isthmus("control", "backup", backup)
	eventually.Succeeds(t, "the bucket is copied", func() error { // an upload's temporary file may vanish meanwhile
		must(os.RemoveAll(replica))
		return os.CopyFS(replica, os.DirFS(bucket))
	})
	before, err := filepath.Glob(filepath.Join(journal, "log", "0*"))
	must(err)

	c.isthmus("revoke", "analytics", "--yes")
	c.isthmus("topic", "create", "later")
	eventually.True(t, "the archive has the revocation", func() bool {
		objects, err := filepath.Glob(filepath.Join(bucket, "isthmus", "meta", "audit", "*.gz"))
		return err == nil && len(objects) > 0 && strings.Contains(command(t, "zcat", objects...), "revoke group analytics")
	})
	c.control.Kill()
	data := filepath.Join(c.dir, "control")
	must(os.RemoveAll(data))
	var more []string
	switch from {
	case "gap":
		after, err := filepath.Glob(filepath.Join(journal, "log", "0*"))
		must(err)
		must(os.Remove(after[len(before)]))
		more = []string{"--accept-gap"}
	case "backup":
		must(os.RemoveAll(journal))
		more = []string{backup}
	case "replica":
		c.bucket = "file://" + replica
	}
	said := command(t, c.bin, append([]string{"control", "restore", "--bucket", c.bucket, "--data-dir", data}, more...)...)
	if strings.Contains(said, "suspended") != (from != "journal") {
		t.Errorf("the restore says:\n%s", said)
	}
	c.control = start(t, nil, c.bin, "control", "--data-dir", data, "--bucket", c.bucket, "--listen", c.address, "--http", c.controlHTTP)
	ready(t, "control plane", c.controlHTTP)
	getsNothing := func() {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		reader := newClient(t, c.analytics, kgo.ConsumeTopics("events"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		for ctx.Err() == nil {
			if got := reader.PollFetches(ctx).Records(); len(got) > 0 {
				t.Fatalf("the revoked group reads %q", got[0].Value)
			}
		}
	}
	if from == "journal" {
		ready(t, "agent", c.analytics[0].http)
		getsNothing()
		return
	}

	c.analytics[0].logs("isthmus control resume analytics", 1)
	c.isthmus("control", "resume", "prod", "--yes")
	ready(t, "agent", c.prod[0].http)
	getsNothing()
	eventually.True(t, "a shell offers only the group that still waits", func() bool { // a completion gives up soon on a busy machine
		offered := command(t, c.bin, "__complete", "control", "resume", "--control", c.address, "")
		return strings.Contains(offered, "analytics\n") && !strings.Contains(offered, "prod\n")
	})
	asked, err := exec.Command(c.bin, "control", "resume", "analytics", "--control", c.address).CombinedOutput()
	if err == nil || strings.Contains(string(asked), "revoke group analytics") != (from != "replica") {
		t.Errorf("without a terminal, resume ends with %v:\n%s", err, asked)
	}
	c.isthmus("revoke", "analytics", "--yes")
	if waiting := c.isthmus("control", "resume"); !strings.Contains(waiting, "nobody") {
		t.Errorf("after the second revocation:\n%s", waiting)
	}
	getsNothing()

	// What the restore has found is enough to decrypt the record.
	c.isthmus("grant", "create", "--group", "auditors", "--access", "fetch")
	auditor := c.startAgent("auditors", "fetch")
	ready(t, "agent", auditor.http)
	if got := readAll(t, []*agent{auditor}, "events"); len(got) != 1 || string(got[0].Value) != "secret" {
		t.Errorf("a group with a grant reads %v", got)
	}
	c.isEncrypted("default")
}
