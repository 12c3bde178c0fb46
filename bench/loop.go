package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/internal/gather"
	"github.com/isthmusdata/isthmus/internal/record/crc32c"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// loopPiece is how many bytes the bare loop holds at once: half a segment, or what an agent reads of compacted history.
const loopPiece = 2 << 20

// bareLoop measures the least work that an agent has with a byte, on its way to the bucket or from it. Another process reads each piece
// over TLS, checks it, and writes it over TLS. Each byte counts once.
func bareLoop(ctx context.Context, e *Env, _ System) (Sample, error) {
	own, err := os.Executable()
	if err != nil {
		return Sample{}, err
	}
	address, err := freeport.Address()
	if err != nil {
		return Sample{}, err
	}
	cmd := proc.Command(nil, own, "loop", address, e.cert.file, e.cert.key)
	if err := cmd.Start(); err != nil {
		return Sample{}, err
	}
	pieces, began := 2000, time.Now()
	if e.Short {
		pieces = 100
	}
	if err := feedLoop(ctx, address, e.cert.config, pieces); err != nil {
		return Sample{}, errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	if err := cmd.Wait(); err != nil {
		return Sample{}, fmt.Errorf("run the bare loop: %w", err)
	}
	s := Sample{Seconds: time.Since(began).Seconds(), MB: float64(pieces) * loopPiece / 1e6, CPUSeconds: (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()}
	s.ConsumedMB, s.MBPerSecond, s.MBPerCPUSecond = s.MB, s.MB/s.Seconds, ratio(s.MB, s.CPUSeconds)
	return s, nil
}

// feedLoop sends pieces of zeros to the bare loop, and drops what comes back.
func feedLoop(ctx context.Context, address string, config *tls.Config, pieces int) error {
	conn, err := tls.Dial("tcp", address, config)
	for began := time.Now(); err != nil && ctx.Err() == nil && time.Since(began) < waitLimit; time.Sleep(10 * time.Millisecond) {
		conn, err = tls.Dial("tcp", address, config)
	}
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // all bytes have come back, or another error is returned
	received := make(chan error, 1)
	go func() {
		_, err := io.CopyN(io.Discard, conn, int64(pieces)*loopPiece)
		received <- err
	}()
	piece := make([]byte, loopPiece)
	for range pieces {
		if _, err := conn.Write(piece); err != nil {
			return err
		}
	}
	return <-received
}

func newLoop() *cobra.Command {
	cmd := &cobra.Command{Use: "loop ADDRESS CERTIFICATE KEY", Short: "Check the pieces that one TLS connection brings, and send them back", Hidden: true, Args: cobra.ExactArgs(3)}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		pair, err := tls.LoadX509KeyPair(args[1], args[2])
		if err != nil {
			return err
		}
		l, err := net.Listen("tcp", args[0])
		if err != nil {
			return err
		}
		socket, err := l.Accept()
		if err := errors.Join(err, l.Close()); err != nil {
			return err
		}
		return echo(tls.Server(gather.Under(socket), &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13}))
	}
	return cmd
}

func echo(conn *tls.Conn) error {
	piece := make([]byte, loopPiece)
	for sum := crc32c.Checksum(piece); ; {
		if _, err := io.ReadFull(conn, piece); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if crc32c.Checksum(piece) != sum {
			return errors.New("a piece has a wrong checksum")
		}
		if err := gather.Records(conn, loopPiece, func() error { _, err := conn.Write(piece); return err }); err != nil {
			return err
		}
	}
}
