package run

import (
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// wallClock returns the time of day.
type wallClock func() time.Time

// testClockEnv names a file with a number of milliseconds that the process adds to its wall clock. Tests use it to make the clock of
// one process jump. Durations do not change, because they use the monotonic clock.
const testClockEnv = "ISTHMUS_TEST_CLOCK"

// testClock returns the shifted clock, or nil if the variable is not set.
func testClock(log *slog.Logger) (wallClock, error) {
	path := os.Getenv(testClockEnv)
	if path == "" {
		return nil, nil
	}
	offset, err := clockOffset(path)
	if err != nil {
		return nil, err
	}
	log.Warn("a file shifts the wall clock of this process; use this only for tests", "file", path, "offset", offset)
	var last atomic.Int64 // used if the file can no longer be read
	last.Store(int64(offset))
	return func() time.Time {
		if offset, err := clockOffset(path); err != nil {
			log.Error("cannot read the offset of the wall clock; keeping the last one", "error", err)
		} else {
			last.Store(int64(offset))
		}
		return time.Now().Add(time.Duration(last.Load()))
	}, nil
}

func clockOffset(path string) (time.Duration, error) {
	text, err := userfile.Read(path, userfile.Config)
	if err != nil {
		return 0, fmt.Errorf("read the offset of the wall clock (%s): %w", testClockEnv, err)
	}
	ms, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("offset of the wall clock in %s (%s): %w", path, testClockEnv, err)
	}
	return time.Duration(ms) * time.Millisecond, nil
}
