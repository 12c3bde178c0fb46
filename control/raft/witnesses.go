package raft

import (
	"errors"
	"fmt"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// Remembers records another node's answer to a report: the greatest length that this directory has ever reported to that node. With
// Deps.Lengths, a node that has restarted holds elections only with nodes that have answered. A proven older copy stops, because a node
// can join again only while it starts.
func (n *Node) Remembers(node string, l quorum.Length) {
	n.heardMu.Lock()
	defer n.heardMu.Unlock()
	if n.witnesses == nil || n.store == nil {
		return
	}
	was := n.witnesses.Behind()
	switch d := n.witnesses.Answer(node, l); {
	case d.Proved():
		n.Fail(errors.Join(n.markOlderCopy(), fmt.Errorf(
			"data directory %s is an older copy, because node %s remembers a longer log: start this node again, and it gets the log from the others", n.dir.path, node)))
	case d.Older() && !was:
		n.log.Warn(olderCopy, "dir", n.dir.path, "reported", l.Last, "to", node)
	}
}

func (n *Node) markOlderCopy() error { return raiseNumber(n.store, markedKey, 1) }

// noteLength returns the length to report, and tells the witnesses. It must come before another node hears that length. applied is beyond
// the log's end after a snapshot from the leader.
func (n *Node) noteLength(last, applied uint64) quorum.Length {
	n.heardMu.Lock()
	defer n.heardMu.Unlock()
	if n.store != nil {
		stored, removed := n.store.Extent()
		n.written = quorum.LengthOf(max(stored, applied), removed).Written
	}
	l := quorum.Length{Last: last, Written: n.written}
	if n.witnesses != nil {
		n.witnesses.Reach(l)
	}
	return l
}

// checkElector returns an error if this node must neither give a member its vote, nor ask for that member's.
func (n *Node) checkElector(member hraft.ServerID) error {
	n.heardMu.Lock()
	defer n.heardMu.Unlock()
	if n.witnesses != nil && !n.witnesses.MayElectWith(string(member)) {
		return fmt.Errorf("node %s can't yet rule out that its data directory is an older copy", n.config.NodeID)
	}
	return nil
}
