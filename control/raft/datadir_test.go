package raft

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

func TestOnlyAFullDataDirectoryIsExplained(t *testing.T) {
	dir := t.TempDir()
	if err := explainNoRoom(dir, syscall.ENOSPC); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "the disk of "+dir) {
		t.Errorf("a full disk: %v", err)
	}
	for _, other := range []error{syscall.EIO, &objstore.Error{Op: "put", Cause: syscall.ENOSPC}} {
		if err := explainNoRoom(dir, other); err.Error() != other.Error() {
			t.Errorf("%v becomes %v", other, err)
		}
	}
}
