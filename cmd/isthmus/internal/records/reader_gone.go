package records

import (
	"context"
	"io"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// watchReader calls gone when the pipe out loses its reader, as after "| head -3". Otherwise a command that waits for records would
// notice that only when it writes the next one. The result reports whether this has happened.
func watchReader(ctx context.Context, out io.Writer, gone func()) func() bool {
	var closed atomic.Bool
	file, ok := out.(*os.File)
	if !ok {
		return closed.Load
	}
	signal.Ignore(syscall.SIGPIPE) // a write returns an error instead, and what was printed can be committed
	if info, err := file.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return closed.Load
	}
	go func() {
		fds := []unix.PollFd{{Fd: int32(file.Fd())}}
		for ctx.Err() == nil {
			n, err := unix.Poll(fds, 500)
			if err != nil && err != unix.EINTR {
				return
			}
			if n > 0 && fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0 {
				closed.Store(true)
				gone()
				return
			}
		}
	}()
	return closed.Load
}
