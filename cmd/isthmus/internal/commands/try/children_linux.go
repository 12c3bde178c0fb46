package try

import "syscall"

// endsWithParent keeps a killed playground from leaving its services behind.
func endsWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
