package main

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

// The host of a virtual machine may take back memory that has been free for some seconds. Whoever touches it next pays for getting it
// again, which can be more than all else that a write to a tmpfs costs. How much of it a sample meets depends on what ran before.
//
// So a sample writes to a reserve: a file that is filled beforehand, and shrinks as the tmpfs grows. Linux hands out first what was
// freed last. The load's process pays for both, and every system gets the same.
const (
	maxReserve   = 8 << 30
	reserveLead  = 256 << 20 // is freed ahead of the writers
	reserveCheck = 10 * time.Millisecond
)

// reserve holds touched memory for as many bytes as a sample may write, and gives it to the sample's files until stop is called.
func (e *Env) reserve(bytes int64) (stop func() error, err error) {
	if e.Short {
		return func() error { return nil }, nil
	}
	f, err := e.fillReserve(bytes)
	if err != nil {
		return nil, fmt.Errorf("reserve memory for the sample: %w", err)
	}
	quit, done := make(chan struct{}), make(chan error, 1)
	go func() { done <- e.spendReserve(f, quit) }()
	return func() error {
		close(quit)
		if err := errors.Join(<-done, f.Close()); err != nil {
			return fmt.Errorf("give reserved memory to the sample: %w", err)
		}
		return nil
	}, nil
}

// fillReserve returns a file without a name. It takes at most a third of the memory that is left.
func (e *Env) fillReserve(bytes int64) (*os.File, error) {
	text, err := field("/proc/meminfo", "MemAvailable")
	if err != nil {
		return nil, err
	}
	var available int64
	if _, err := fmt.Sscanf(text, "%d kB", &available); err != nil {
		return nil, fmt.Errorf("available memory, %q: %w", text, err)
	}
	room, err := freeBytes(e.Dir)
	if err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(e.Dir, "reserve-")
	if err != nil {
		return nil, err
	}
	err = os.Remove(f.Name())
	zeros := make([]byte, 1<<20)
	for left := min(toFree(bytes), available<<10/3, room/3); left > 0 && err == nil; left -= int64(len(zeros)) {
		_, err = f.Write(zeros) // fallocate would not touch the pages
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// toFree is how much of the reserve is freed when the tmpfs has grown. It is a quarter more, because heaps and sockets take some, and the
// host takes what was freed too early.
func toFree(grown int64) int64 { return reserveLead + grown + grown/4 }

// spendReserve shrinks the file as the others on its tmpfs grow, until quit is closed.
func (e *Env) spendReserve(f *os.File, quit <-chan struct{}) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	start, err := freeBytes(e.Dir)
	if err != nil {
		return err
	}
	tick := time.NewTicker(reserveCheck)
	defer tick.Stop()
	for size := info.Size(); size > 0; {
		free, err := freeBytes(e.Dir)
		if err != nil {
			return err
		}
		grown := start - free + info.Size() - size
		if left := max(info.Size()-toFree(grown), 0); left < size {
			size = left
			if err := f.Truncate(size); err != nil {
				return err
			}
		}
		select {
		case <-quit:
			return nil
		case <-tick.C:
		}
	}
	e.warn("the sample wrote more than its reserve of %d MB, so fresh memory may have slowed it", info.Size()/1e6)
	return nil
}

func freeBytes(dir string) (int64, error) {
	var s syscall.Statfs_t
	err := syscall.Statfs(dir, &s)
	return int64(s.Bavail) * int64(s.Bsize), os.NewSyscallError("statfs", err) //nolint:unconvert // its type depends on the system
}
