package raft

import (
	"time"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// Current reports whether this node has heard from a leader within the last seconds, and has applied nearly all that it knows to be
// committed. Unlike Following, it stays true during an election.
func (n *Node) Current() bool {
	const behind = 1024 // entries
	return n.Err() == nil && quorum.Informed(time.Since(n.raft.LastContact())) && n.raft.CommitIndex() <= n.Applied()+behind
}
