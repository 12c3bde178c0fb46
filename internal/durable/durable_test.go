package durable

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/renameio/v2"
)

func TestOnlyTheOwnerCanReadAReplacedFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	if err := errors.Join(os.WriteFile(path, []byte("the old key"), 0o600), os.Chmod(path, 0o644), Replace(path, []byte("new"))); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != "new" {
		t.Errorf("the file has %q: %v", got, err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v: %v", info, err)
	}
}

func TestWhatACrashHasLeftIsRemoved(t *testing.T) {
	folder := t.TempDir()
	path, own := filepath.Join(folder, "key"), filepath.Join(folder, ".key20260131")
	crashed, err := renameio.NewPendingFile(path, renameio.WithTempDir(folder))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(crashed.Close(), os.WriteFile(own, nil, 0o600), Replace(path, []byte("new"))); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(crashed.Name()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the unfinished file stays: %v", err)
	}
	if _, err := os.Stat(own); err != nil {
		t.Errorf("the user's own copy: %v", err)
	}
}

func TestAFailedReplacementLeavesNoCopy(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "key")
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	if Replace(path, []byte("new")) == nil {
		t.Error("a file has replaced a folder")
	}
	if files, err := os.ReadDir(folder); err != nil || len(files) != 1 {
		t.Errorf("the folder has %v: %v", files, err)
	}
}
