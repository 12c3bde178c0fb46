package raft

import (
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
