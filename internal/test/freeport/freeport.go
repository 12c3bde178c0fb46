// Package freeport finds loopback addresses for the programs that tests and benchmarks start.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"
)

// Ports come in blocks. A process owns a block while it listens on the block's first port, so two test processes never
// get the same port. All lie below the range that systems assign to outgoing connections.
const firstPort, blocks, blockSize = 20_000, 100, 100

var owned struct {
	sync.Mutex
	next, end int            // unused ports of the current block
	locks     []net.Listener // on the first port of each block
}

// Address returns an address on which nothing listens, and a different one each time. Only the caller uses its port while
// this process runs, so a program may listen there later, and again after it ended.
func Address() (string, error) {
	owned.Lock()
	defer owned.Unlock()
	for {
		if owned.next == owned.end {
			if err := claim(); err != nil {
				return "", err
			}
		}
		address := fmt.Sprintf("127.0.0.1:%d", owned.next)
		owned.next++
		if err := probe(address); !errors.Is(err, syscall.EADDRINUSE) {
			return address, err
		}
	}
}

// Await waits until addresses that this process has closed are free again. Closing isn't enough: a child process that another test
// starts has a copy of each of our sockets until it executes its program. Await skips empty addresses.
func Await(addresses ...string) error {
	return await(time.Now().Add(30*time.Second), addresses...)
}

func await(deadline time.Time, addresses ...string) error {
	for _, address := range addresses {
		if address == "" {
			continue
		}
		err := probe(address)
		for errors.Is(err, syscall.EADDRINUSE) && time.Now().Before(deadline) {
			time.Sleep(time.Millisecond)
			err = probe(address)
		}
		if err != nil {
			return fmt.Errorf("wait until %s is free: %w", address, err)
		}
	}
	return nil
}

// probe tries an IPv4 address with TCP and UDP, because gossip needs both.
func probe(address string) error {
	parsed, err := netip.ParseAddrPort(address)
	if err != nil || !parsed.Addr().Is4() {
		return fmt.Errorf("%q is not an IPv4 address with a port", address)
	}
	return errors.Join(bind(syscall.SOCK_STREAM, parsed), bind(syscall.SOCK_DGRAM, parsed))
}

// bind binds a port and releases it. No child process may start meanwhile, because its copy of the socket would keep the port
// for a moment. net.Listen can't be used here: on macOS it takes the same lock.
func bind(kind int, address netip.AddrPort) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	socket, err := syscall.Socket(syscall.AF_INET, kind, 0)
	if err != nil {
		return fmt.Errorf("open a socket: %w", err)
	}
	return errors.Join(
		syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1), // as net.Listen does
		syscall.Bind(socket, &syscall.SockaddrInet4{Addr: address.Addr().As4(), Port: int(address.Port())}),
		syscall.Close(socket),
	)
}

// Addresses returns n different addresses.
func Addresses(n int) ([]string, error) {
	all := make([]string, n)
	for i := range all {
		var err error
		if all[i], err = Address(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// claim takes another block.
func claim() error {
	for _, b := range rand.Perm(blocks) {
		first := firstPort + b*blockSize
		if l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", first)); err == nil {
			owned.locks = append(owned.locks, l)
			owned.next, owned.end = first+1, first+blockSize
			return nil
		}
	}
	return errors.New("all ports from 20000 to 29999 are in use on loopback")
}

// tester is what Of needs of a testing.TB.
type tester interface {
	Helper()
	Fatal(args ...any)
}

// Of returns an Address for a test.
func Of(t tester) string {
	t.Helper()
	address, err := Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
