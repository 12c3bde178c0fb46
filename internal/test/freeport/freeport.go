// Package freeport finds loopback addresses for the programs that tests and benchmarks start.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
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
		port := owned.next
		owned.next++
		if err := probe(port); !errors.Is(err, syscall.EADDRINUSE) {
			return fmt.Sprintf("127.0.0.1:%d", port), err
		}
	}
}

// probe binds a port and releases it. No child process may start meanwhile, because its copy of the socket would keep the port
// for a moment. net.Listen can't be used here: on macOS it takes the same lock.
func probe(port int) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return fmt.Errorf("open a socket: %w", err)
	}
	return errors.Join(
		syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1), // as net.Listen does
		syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port}),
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
