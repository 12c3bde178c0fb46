//go:build !linux

package raft

import "golang.org/x/sys/unix"

// inode returns the number of an open file. born is 0: only the Linux version reports it.
func inode(fd int) (number uint64, born int64, err error) {
	var st unix.Stat_t
	err = unix.Fstat(fd, &st)
	return st.Ino, 0, err
}
