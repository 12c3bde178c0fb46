//go:build !linux

package try

import "syscall"

// endsWithParent returns nil, because only Linux can end a process with its parent.
func endsWithParent() *syscall.SysProcAttr { return nil }
