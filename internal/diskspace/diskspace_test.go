package diskspace

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

func TestAdviceNamesWhatIsLacking(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error
		fs   syscall.Statfs_t
		want string
	}{
		{"bytes", syscall.ENOSPC, syscall.Statfs_t{Files: 1000, Ffree: 500}, "make room on the disk of /my disk/new"},
		{"inodes", syscall.ENOSPC, syscall.Statfs_t{Files: 1000, Bavail: 100}, "no free inodes (df -i '/my disk')"},
		{"the failed write has freed an inode", syscall.ENOSPC, syscall.Statfs_t{Files: 1000, Ffree: 1, Bavail: 100}, "no free inodes"},
		{"no table of inodes", syscall.ENOSPC, syscall.Statfs_t{Bavail: 100}, "make room on the disk"},
		{"quota", syscall.EDQUOT, syscall.Statfs_t{}, "quota"},
	} {
		got := advice("/my disk/new", fmt.Errorf("write: %w", c.err), func(path string, fs *syscall.Statfs_t) error {
			if path != "/my disk" {
				return syscall.ENOENT
			}
			*fs = c.fs
			return nil
		})
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: %q lacks %q", c.name, got, c.want)
		}
	}
	if got := Advice(t.TempDir(), syscall.EIO); got != "" {
		t.Errorf("advice for another error: %q", got)
	}
}
