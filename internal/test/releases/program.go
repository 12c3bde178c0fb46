//go:build e2e

package releases

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

// Program returns the program of the newest release. It builds the program from the repository at root, unless the cache has it.
func Program(t *testing.T, root string) string {
	t.Helper()
	commit := Newest().Commit
	dir := testcache.Path("released", commit)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	// Tests in this process and in other checkouts wait for one build.
	lock, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		t.Fatalf("lock %s: %v", lock.Name(), err)
	}
	program := filepath.Join(dir, "isthmus")
	if _, err := os.Stat(program); err == nil {
		return program
	} else if !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}

	// With -trimpath and without cgo, as in make e2e, unchanged libraries come from Go's build cache.
	// The program gets its name last, so that an interrupted build leaves nothing that a later test would run.
	const script = `set -euo pipefail
		git -C "$1" archive "$2" | tar x -C "$3"
		CGO_ENABLED=0 GOGC=400 go -C "$3" build -trimpath -ldflags=-w -o "$4.new" ./cmd/isthmus
		mv "$4.new" "$4"`
	if out, err := exec.Command("bash", "-c", script, "build", root, commit, t.TempDir(), program).CombinedOutput(); err != nil {
		t.Fatalf("build release %s: %v\n%s", commit, err, out)
	}
	return program
}
