package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/internal/record/crc32c"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// loopPiece is how many bytes the bare loop reads at once: as many as an agent reads of compacted history.
const loopPiece = 2 << 20

// bareLoop measures the least work that serving history from a bucket takes. Another process reads each piece of a file on the tmpfs,
// checks it and writes it to a socket. Its receiver drops the bytes.
func bareLoop(ctx context.Context, e *Env, _ System) (Sample, error) {
	dir, err := os.MkdirTemp(e.Dir, "loop-")
	if err != nil {
		return Sample{}, err
	}
	defer func() {
		if err := os.RemoveAll(dir); err != nil {
			e.warn("remove %s: %v", dir, err)
		}
	}()
	file, pieces := filepath.Join(dir, "history"), 2000
	if e.Short {
		pieces = 100
	}
	sum, err := writePieces(file, pieces)
	if err != nil {
		return Sample{}, err
	}
	own, err := os.Executable()
	if err != nil {
		return Sample{}, err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return Sample{}, err
	}
	defer func() { _ = l.Close() }() // it is no longer used, even if Close fails
	received := make(chan int64, 1)
	go func() { received <- drain(l) }()
	began := time.Now()
	cmd := proc.Command(nil, own, "loop", file, strconv.FormatUint(uint64(sum), 10), l.Addr().String())
	if out, err := cmd.CombinedOutput(); err != nil {
		return Sample{}, fmt.Errorf("run the bare loop: %w: %s", errors.Join(err, ctx.Err()), out)
	}
	want := int64(pieces) * loopPiece
	if n := <-received; n != want {
		return Sample{}, fmt.Errorf("the bare loop sent %d bytes, not %d", n, want)
	}
	s := Sample{Seconds: time.Since(began).Seconds(), MB: float64(want) / 1e6, CPUSeconds: (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()}
	s.ConsumedMB, s.MBPerSecond, s.MBPerCPUSecond = s.MB, s.MB/s.Seconds, ratio(s.MB, s.CPUSeconds)
	return s, nil
}

// writePieces writes a file of equal pieces, and returns their checksum.
func writePieces(file string, n int) (sum uint32, err error) {
	piece := make([]byte, loopPiece)
	if _, err := rand.NewChaCha8([32]byte{}).Read(piece); err != nil {
		return 0, err
	}
	f, err := os.Create(file)
	if err != nil {
		return 0, err
	}
	for i := 0; i < n && err == nil; i++ {
		_, err = f.Write(piece)
	}
	return crc32c.Checksum(piece), errors.Join(err, f.Close())
}

// drain returns how many bytes one connection brings until it ends or fails.
func drain(l net.Listener) (total int64) {
	c, err := l.Accept()
	if err != nil {
		return 0
	}
	defer c.Close()
	for b := make([]byte, loopPiece); err == nil; {
		var n int
		n, err = c.Read(b)
		total += int64(n)
	}
	return total
}

func newLoop() *cobra.Command {
	cmd := &cobra.Command{Use: "loop FILE CHECKSUM ADDRESS", Short: "Check the pieces of a file and send them to an address", Hidden: true, Args: cobra.ExactArgs(3)}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		f, err := os.Open(args[0])
		if err != nil {
			return err
		}
		defer f.Close()
		sum, err := strconv.ParseUint(args[1], 10, 32)
		if err != nil {
			return err
		}
		c, err := net.Dial("tcp", args[2])
		if err != nil {
			return err
		}
		return errors.Join(sendPieces(c, f, uint32(sum)), c.Close())
	}
	return cmd
}

func sendPieces(to io.Writer, from io.Reader, sum uint32) error {
	for piece := make([]byte, loopPiece); ; {
		if _, err := io.ReadFull(from, piece); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if crc32c.Checksum(piece) != sum {
			return errors.New("a piece has a wrong checksum")
		}
		if _, err := to.Write(piece); err != nil {
			return err
		}
	}
}
