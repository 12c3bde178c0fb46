package filestore

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/moby/sys/mountinfo"
)

// mount is the file system of a store.
type mount struct {
	kind   string // such as ext4, nfs4 or fuse.sshfs; empty if unknown
	point  string // where it is mounted
	source string // the device, or the server and its folder
	// remote is true if calls may never return, and if other machines may change the folder. That is so unless the file
	// system is known to be on a local disk.
	remote bool
	calls  chan struct{} // holds one value for each call in progress, if remote
}

// String describes the file system for errors.
func (m *mount) String() string {
	if m.kind == "" {
		return "the file system"
	}
	text := "the " + m.kind + " file system at " + m.point
	if m.remote && m.source != "" && m.source != "none" && m.source != m.kind {
		text += " (" + m.source + ")"
	}
	return text
}

var localKinds = []string{
	"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "jfs", "nilfs2", "overlay", "tmpfs", "ramfs",
	"apfs", "hfs", "ufs", "ffs",
}

// findMount returns the file system of a path without touching it. The path must be absolute, and without symbolic links.
func findMount(path string) *mount {
	var found *mountinfo.Info
	table, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		return !isBelow(path, m.Mountpoint), false
	})
	for _, m := range table {
		if found == nil || len(m.Mountpoint) >= len(found.Mountpoint) { // of several mounts at one place, the last is visible
			found = m
		}
	}
	if err != nil || found == nil {
		return &mount{} // this system has no such table
	}
	m := &mount{kind: found.FSType, point: found.Mountpoint, source: found.Source, remote: !slices.Contains(localKinds, found.FSType)}
	m.calls = callsOf(m.point)
	return m
}

func isBelow(path, folder string) bool {
	return path == folder || strings.HasPrefix(path, strings.TrimSuffix(folder, string(filepath.Separator))+string(filepath.Separator))
}

// maxCalls limits the calls in progress on one mount. Each blocks a thread of the process while the server is
// unresponsive, and a Go program may have 10,000.
const maxCalls = 64

// callsAt has the limit of each mount point, which all stores there share.
var callsAt sync.Map

func callsOf(point string) chan struct{} {
	calls, _ := callsAt.LoadOrStore(point, make(chan struct{}, maxCalls))
	return calls.(chan struct{})
}
