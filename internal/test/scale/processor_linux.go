package scale

import (
	"time"

	"golang.org/x/sys/unix"
)

// processorTime is how long this thread has run. The measured time of a busy machine says little.
func processorTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		return 0 // the kernel has this clock
	}
	return time.Duration(t.Nano())
}
