package freeport

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// TestAddressesDiffer: more addresses than a block has are all different, and all can be used.
func TestAddressesDiffer(t *testing.T) {
	all, err := Addresses(blockSize + 10)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, address := range all {
		if seen[address] {
			t.Errorf("%s came twice", address)
		}
		seen[address] = true
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Error(err)
			continue
		}
		l.Close()
	}
}

func TestPortInUseIsSkipped(t *testing.T) {
	taken := Of(t)
	l, err := net.Listen("tcp", taken)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	owned.next--
	if Of(t) == taken {
		t.Errorf("got %s, which is in use", taken)
	}
}

// TestAwaitReportsAnOpenSocket: waiting must not hide a socket that was never closed.
func TestAwaitReportsAnOpenSocket(t *testing.T) {
	for network, listen := range map[string]func(string) (io.Closer, error){
		"tcp": func(address string) (io.Closer, error) { return net.Listen("tcp", address) },
		"udp": func(address string) (io.Closer, error) { return net.ListenPacket("udp", address) },
	} {
		address := Of(t)
		socket, err := listen(address)
		if err != nil {
			t.Fatal(err)
		}
		if err := await(time.Now(), "", Of(t), address); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("%s, open: %v", network, err)
		}
		time.AfterFunc(10*time.Millisecond, func() { socket.Close() })
		if err := Await(address); err != nil {
			t.Errorf("%s, closed later: %v", network, err)
		}
	}
}

// TestBlocksHaveOneOwner: what another process has claimed isn't claimed again.
func TestBlocksHaveOneOwner(t *testing.T) {
	owned.Lock()
	defer owned.Unlock()
	seen := map[int]bool{}
	for range 5 {
		if err := claim(); err != nil {
			t.Fatal(err)
		}
		if seen[owned.next] {
			t.Errorf("the block of port %d has two owners", owned.next)
		}
		seen[owned.next] = true
	}
}

// TestAddressIsFreeWhileProgramsStart: a child process has a copy of each of our sockets until it executes its program.
func TestAddressIsFreeWhileProgramsStart(t *testing.T) {
	t.Setenv("GORACE", "atexit_sleep_ms=0") // with the race detector, each program would sleep for a second
	var starts sync.WaitGroup
	var started atomic.Int32
	t.Cleanup(starts.Wait)
	for range 4 {
		starts.Go(func() {
			for t.Context().Err() == nil {
				if err := exec.Command(os.Args[0], "-test.list=^$").Run(); err != nil {
					t.Error(err)
					return
				}
				started.Add(1)
			}
		})
	}
	for started.Load() < 100 && !t.Failed() {
		address := Of(t)
		for _, use := range []string{"first", "second"} {
			l, err := net.Listen("tcp", address)
			if err != nil {
				t.Fatalf("%s use: %v", use, err)
			}
			if err := errors.Join(l.Close(), Await(address)); err != nil {
				t.Fatal(err)
			}
		}
		if owned.next == owned.end {
			owned.next -= blockSize - 1 // use the block again, because other tests need blocks too
		}
	}
}
