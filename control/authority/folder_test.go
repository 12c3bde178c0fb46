package authority

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/isthmusdata/isthmus/control/internal/filesum"
)

var files = []string{"ca.crt", "ca.key", "token.key"}

// TestNoChangedBitIsRead changes a bit of every byte of every file. The error must name the file and the
// byte.
func TestNoChangedBitIsRead(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ca")
	opened(t, dir, newClock())
	for _, name := range files {
		path := filepath.Join(dir, name)
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		raw, err := io.ReadAll(f)
		if err != nil {
			t.Fatal(err)
		}
		for i, b := range raw {
			if _, err := f.WriteAt([]byte{b ^ 1<<(i%8)}, int64(i)); err != nil {
				t.Fatal(err)
			}
			var damage *filesum.Damage
			if _, err := Load(Options{Dir: dir, Cluster: "isthmus", ClusterID: "id-1"}); !errors.As(err, &damage) || damage.Path != path || damage.Offset != int64(i) {
				t.Errorf("%s, byte %d: %v", name, i, err)
			}
			if _, err := f.WriteAt([]byte{b}, int64(i)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestFilesWithoutChecksums: files of an earlier version are accepted and get checksums.
func TestFilesWithoutChecksums(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ca")
	pin := opened(t, dir, newClock()).Pin()
	sealed := map[string][]byte{}
	for _, name := range files {
		path := filepath.Join(dir, name)
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		sealed[name] = raw
		if err := os.WriteFile(path, raw[:bytes.LastIndexByte(raw[:len(raw)-1], '\n')+1], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := opened(t, dir, newClock()).Pin(); got != pin {
		t.Errorf("pin %s became %s", pin, got)
	}
	for name, want := range sealed {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
