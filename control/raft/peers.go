package raft

import (
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Peer is a control node and the address at which the others reach it.
type Peer struct{ ID, Address string }

// String returns the peer as ParsePeers reads it.
func (p Peer) String() string { return p.ID + "=" + p.Address }

// ParsePeers reads entries such as 1=10.0.0.1:7400. It reports all errors at once.
func ParsePeers(entries []string) ([]Peer, error) {
	var faults []error
	peers := make([]Peer, 0, len(entries))
	ids, addresses := map[string]bool{}, map[string]bool{}
	for _, e := range entries {
		id, address, _ := strings.Cut(e, "=")
		p := Peer{strings.TrimSpace(id), units.TidyAddress(address)}
		host, port, err := units.SplitAddress(p.Address)
		switch {
		case !quorum.ValidNode(p.ID) || err != nil || host == "" || port == "" || port == "0":
			faults = append(faults, fmt.Errorf("peer %q: write ID=HOST:PORT, for instance 2=10.0.0.2:7400", e))
		case ids[p.ID]:
			faults = append(faults, fmt.Errorf("peer %q: two nodes have the id %s", e, p.ID))
		case addresses[p.Address]:
			faults = append(faults, fmt.Errorf("peer %q: two nodes have the address %s", e, p.Address))
		}
		ids[p.ID], addresses[p.Address] = true, true
		peers = append(peers, p)
	}
	return peers, errors.Join(faults...)
}

// checkPeers checks that the node itself is among its peers.
func checkPeers(entries []string, node string) error {
	peers, err := ParsePeers(entries)
	if err == nil && len(peers) > 0 && find(peers, node) == nil {
		err = fmt.Errorf("peers %s: node %s is not among them; each node gets the same list, with its own entry", strings.Join(entries, ","), node)
	}
	return err
}

func find(peers []Peer, id string) *Peer {
	for i := range peers {
		if peers[i].ID == id {
			return &peers[i]
		}
	}
	return nil
}

// checkFounders refuses numbers of nodes that make a cluster no safer than it would be with one node fewer.
func checkFounders(n int) error {
	if n > 5 || (n%2 == 0 && n > 0) {
		return fmt.Errorf("%d nodes: a new cluster has 1, 3 or 5 (with 3, one may fail; with 4, still only one)", n)
	}
	return nil
}
