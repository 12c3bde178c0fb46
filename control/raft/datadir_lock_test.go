package raft

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// A child process has copies of all descriptors between its fork and its exec.
func TestACopiedDescriptorDoesNotKeepTheLock(t *testing.T) {
	path := t.TempDir()
	for range 2 {
		dir, err := openDir(path)
		if err != nil {
			t.Fatal(err)
		}
		copied, err := unix.Dup(int(dir.lock.Fd()))
		if err != nil {
			t.Fatal(err)
		}
		defer unix.Close(copied)
		if err := dir.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestALockThatARestoreRemovedDoesNotCount(t *testing.T) {
	path := t.TempDir()
	restoring, err := openDir(path)
	if err != nil {
		t.Fatal(err)
	}
	late, err := os.OpenFile(restoring.lock.Name(), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer late.Close()
	if err := (&Restored{dir: restoring}).Close(); err != nil {
		t.Fatal(err)
	}
	if err := takeLock(late); !errors.Is(err, ErrInUse) {
		t.Errorf("lock the removed file: %v, want ErrInUse", err)
	}
	holder, err := openDir(path)
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close()
	if err := takeLock(late); !errors.Is(err, ErrInUse) {
		t.Errorf("lock the replaced file: %v, want ErrInUse", err)
	}
}
