package freeport

import (
	"net"
	"testing"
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
