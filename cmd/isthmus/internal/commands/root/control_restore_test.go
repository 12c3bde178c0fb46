package root

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// operatedControl starts a control node. operate runs a command with it, which must succeed without a note about erasing.
func operatedControl(t *testing.T, dir, bucket string) (operate func(line string) string, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	address, ended := freeport.Of(t), make(chan struct{})
	go func() {
		defer close(ended)
		var said lockedBuffer
		if code := execute(ctx, append(controlArgs(dir, bucket), "--listen", address, "--journal", "sync"), &said, &said); code != 0 {
			t.Errorf("the control node ends with code %d:\n%s", code, said.String())
		}
	}()
	stop = func() { cancel(); <-ended }
	t.Cleanup(stop)
	eventually.True(t, "the control node to answer", func() bool {
		code, _, _ := command(t, "topic", "list", "--control", address)
		return code == 0
	})
	return func(line string) string {
		t.Helper()
		code, stdout, stderr := command(t, append(strings.Fields(line), "--control", address)...)
		if code != 0 || strings.Contains(stderr, "erase") {
			t.Fatalf("%s: exit code %d\n%s", line, code, stderr)
		}
		return stdout
	}, stop
}

func TestRestoreOverAGap(t *testing.T) {
	dir := t.TempDir()
	bucket := "file://" + filepath.Join(dir, "bucket")
	journal := filepath.Join(dir, "bucket", "isthmus", "meta", "1", "journal")
	operate, stop := operatedControl(t, filepath.Join(dir, "control"), bucket)
	operate("topic create kept")
	operate("topic create lost")
	stop()
	parts, err := filepath.Glob(filepath.Join(journal, "log", "0*"))
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(parts, func(name string) bool {
		b, err := os.ReadFile(name)
		return err == nil && strings.Contains(string(b), "lost")
	})
	if at < 0 {
		t.Fatalf("none of %s has the second topic", parts)
	}
	if err := os.Remove(parts[at]); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) { // a restore waits for 20 seconds
		restore := []string{"control", "restore", "--bucket", bucket, "--data-dir", filepath.Join(dir, "restored")}
		gone := filepath.Base(parts[at]) + " is gone"
		refusal(t, 1, restore, gone, "--accept-gap")
		code, stdout, stderr := command(t, append(restore, "--accept-gap")...)
		for _, want := range []string{"with 1 topic ", "everything that was acknowledged after", gone} {
			if code != 0 || !strings.Contains(stdout, want) {
				t.Errorf("with --accept-gap: exit code %d, want 0 and %q\n%s%s", code, want, stdout, stderr)
			}
		}
	})
}
