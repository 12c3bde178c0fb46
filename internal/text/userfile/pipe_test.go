//go:build unix

package userfile

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestReadPipe: a pipe is read when somebody writes to it, and given up when nobody does.
func TestReadPipe(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := read(pipe, 100, 20*time.Millisecond); err == nil || !strings.Contains(err.Error(), "its writer did not finish") {
		t.Errorf("a pipe without a writer: %v", err)
	}
	if _, _, err := Open(pipe); err == nil {
		t.Error("a pipe is opened as a file")
	}
	wrote := make(chan error, 1)
	go func() {
		f, err := os.OpenFile(pipe, os.O_WRONLY, 0)
		if err == nil {
			_, err = f.WriteString("from a pipe")
			err = firstOf(err, f.Close())
		}
		wrote <- err
	}()
	text, err := read(pipe, 100, time.Minute)
	if err != nil || string(text) != "from a pipe" {
		t.Errorf("read %q: %v", text, err)
	}
	if err := <-wrote; err != nil {
		t.Error(err)
	}
}

func firstOf(a, b error) error {
	if a != nil {
		return a
	}
	return b
}
