// Package diskspace finds out what a file system has run out of. The kernel reports a full table of inodes as "no space left on
// device", while df shows free space.
package diskspace

import (
	"errors"
	"path/filepath"
	"syscall"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Advice returns what to try after a write in a folder has failed with err, or "" if the cause was not a lack of space.
func Advice(folder string, err error) string { return advice(folder, err, syscall.Statfs) }

func advice(folder string, err error, statfs func(string, *syscall.Statfs_t) error) string {
	switch {
	case errors.Is(err, syscall.EDQUOT):
		return "make room in " + folder + ", or raise this user's quota of bytes or files there"
	case !errors.Is(err, syscall.ENOSPC):
		return ""
	}
	var fs syscall.Statfs_t
	there := folder
	for errors.Is(statfs(there, &fs), syscall.ENOENT) && there != filepath.Dir(there) {
		there = filepath.Dir(there) // the folder itself could not be created
	}
	// The failed write may have freed its own few inodes since. File systems without a table of inodes report none at all.
	if fs.Files > 0 && fs.Ffree <= fewInodes && fs.Bavail > 0 {
		return "delete files on the disk of " + folder + ", which has free space but no free inodes (df -i " + shell.Quote(there) + ")"
	}
	return "make room on the disk of " + folder
}

const fewInodes = 8
