package userfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

func TestRead(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("0123456789"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := Read(file, 10); err != nil || string(text) != "0123456789" {
		t.Errorf("read %q: %v", text, err)
	}
	for path, want := range map[string]string{
		file: "larger than 9B", dir: "is a folder", "/dev/zero": "larger than 9B", filepath.Join(dir, "none"): "no such file",
	} {
		if _, err := Read(path, 9); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
	// A sparse file of 1 TB is refused by its size alone.
	if err := os.Truncate(file, 1<<40); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(file, units.GiB); err == nil {
		t.Error("a file of 1 TB is read")
	}
	if _, _, err := Open(dir); err == nil {
		t.Error("a folder is opened as a file")
	}
	if f, size, err := Open(file); err != nil || size != 1<<40 {
		t.Errorf("a large file: %d bytes, %v", size, err)
	} else if err := f.Close(); err != nil {
		t.Error(err)
	}
}
