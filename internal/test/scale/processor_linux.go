package scale

import (
	"time"

	"golang.org/x/sys/unix"
)

// processorTime is how long this thread has run. Elapsed time means little on a busy machine.
func processorTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		return 0 // the kernel has this clock
	}
	return time.Duration(t.Nano())
}
