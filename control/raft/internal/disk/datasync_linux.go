package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// dataSync flushes a file's content and length to the disk, but not its timestamps.
func dataSync(f *os.File) error {
	for {
		if err := unix.Fdatasync(int(f.Fd())); err != unix.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
