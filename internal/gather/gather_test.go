package gather

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// connect returns both ends of TLS on a pipe, so a write waits until the receiver reads.
func connect(t *testing.T, version uint16) (sender, receiver *tls.Conn, writes *faultnet.Writes) {
	t.Helper()
	pair := testca.MustSign(t, nil, &x509.Certificate{DNSNames: []string{"server"}})
	a, b := net.Pipe()
	t.Cleanup(func() { a.Close(); b.Close() })
	writes = new(faultnet.Writes)
	sender = tls.Server(Under(writes.Conn(a)), &tls.Config{Certificates: []tls.Certificate{pair.TLS()}, MinVersion: version, MaxVersion: version, SessionTicketsDisabled: true})
	receiver = tls.Client(b, &tls.Config{RootCAs: pair.Pool(), ServerName: "server", MinVersion: version})
	shaken := make(chan error, 1)
	go func() { shaken <- receiver.Handshake() }()
	if err := errors.Join(sender.Handshake(), <-shaken); err != nil {
		t.Fatal(err)
	}
	writes.Store(0)
	return sender, receiver, writes
}

// send announces n bytes, and writes b in pieces of random sizes.
func send(conn *tls.Conn, rng *rand.Rand, n int, b []byte) error {
	return Records(conn, int64(n), func() error {
		for len(b) > 0 {
			size := min(len(b), 1+rng.IntN(1<<rng.IntN(19)))
			if _, err := conn.Write(b[:size]); err != nil {
				return err
			}
			b = b[size:]
		}
		return nil
	})
}

func sendMiB(conn *tls.Conn) error {
	return Records(conn, 1<<20, func() error { _, err := conn.Write(make([]byte, 1<<20)); return err })
}

// TestEveryByteArrivesWithoutALaterWrite: if a byte stayed behind, the bubble would report a deadlock.
func TestEveryByteArrivesWithoutALaterWrite(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		synctest.Test(t, func(t *testing.T) {
			sender, receiver, _ := connect(t, version)
			rng, random := rand.New(rand.NewPCG(1, uint64(version))), rand.NewChaCha8([32]byte{})
			for round := range 100 {
				want := make([]byte, []int{1 + rng.IntN(600<<10), (1 + rng.IntN(20)) << 14}[round%2])
				if _, err := random.Read(want); err != nil {
					t.Fatal(err)
				}
				announced := []int{len(want), len(want) / 2, 2 * len(want)}[round%3]
				sent := make(chan error)
				go func() { sent <- send(sender, rng, announced, want) }()
				got := make([]byte, len(want))
				_, err := io.ReadFull(receiver, got)
				if err := errors.Join(err, <-sent); err != nil || !bytes.Equal(got, want) {
					t.Fatalf("round %d, %d bytes of which %d were announced: equal: %t, error: %v", round, len(want), announced, bytes.Equal(got, want), err)
				}
			}
		})
	}
}

func writesForAMiB(t *testing.T) int64 {
	t.Helper()
	sender, receiver, writes := connect(t, tls.VersionTLS13)
	sent := make(chan error)
	go func() { sent <- sendMiB(sender) }()
	_, err := io.CopyN(io.Discard, receiver, 1<<20)
	if err := errors.Join(err, <-sent); err != nil {
		t.Fatal(err)
	}
	return writes.Load()
}

// TestPeersThatDoNotReadTakeBoundedMemory: once they have all buffers, others write as they would without this package.
func TestPeersThatDoNotReadTakeBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan error)
		for range maxBuffers + 3 {
			sender, _, _ := connect(t, tls.VersionTLS13)
			if err := sender.SetWriteDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			go func() { ended <- sendMiB(sender) }()
		}
		synctest.Wait()
		if writes := writesForAMiB(t); len(lent) != maxBuffers || writes < 64 {
			t.Errorf("%d buffers are lent, and a MiB took %d writes", len(lent), writes)
		}
		for range maxBuffers + 3 {
			if err := <-ended; !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("a write that nobody read returned %v", err)
			}
		}
		if writes := writesForAMiB(t); len(lent) != 0 || writes > 11 {
			t.Errorf("afterwards, %d buffers are lent, and a MiB took %d writes", len(lent), writes)
		}
	})
}

// TestCloseDoesNotWaitForTheLastBytes: crypto/tls waits 5 s for its last alert, unless a write is under way.
func TestCloseDoesNotWaitForTheLastBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender, _, _ := connect(t, tls.VersionTLS13)
		sent := make(chan error)
		go func() { sent <- send(sender, rand.New(rand.NewPCG(1, 2)), Bytes/2, make([]byte, Bytes/2)) }()
		synctest.Wait()
		began := time.Now()
		if err := sender.Close(); err != nil || time.Since(began) != 0 {
			t.Errorf("Close returned %v after %v", err, time.Since(began))
		}
		if err := <-sent; !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("the write returned %v", err)
		}
	})
}
