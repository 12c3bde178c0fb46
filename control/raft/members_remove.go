package raft

import (
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Remove removes a node from the cluster. A leader that removes itself hands over first.
func (n *Node) Remove(ctx context.Context, node string) error {
	if n.ledTerm.Load() == 0 {
		return n.notLeading()
	}
	servers, err := n.servers()
	if err != nil {
		return ErrNotLeader
	}
	if node == n.identity.Node {
		if len(servers) == 1 {
			return fmt.Errorf("%w: node %s is the only one", ErrRefused, node)
		}
		if err := n.Transfer(ctx, ""); err != nil {
			return err
		}
		return ErrNotLeader // the next leader removes this node
	}
	n.changing.Lock()
	defer n.changing.Unlock()
	found := n.knows(node) // the last leader may have handed over between the two steps
	for _, s := range servers {
		if nodeOf(s.ID) == node {
			found = true
			if err := n.change(n.raft.RemoveServer(s.ID, 0, changeTimeout)); err != nil {
				return fmt.Errorf("remove node %s: %w", node, err)
			}
		}
	}
	if !found {
		return fmt.Errorf("%w: the cluster has no node %s", ErrRefused, node)
	}
	// The node may have been the last with older rules. Forgetting it raises none, so the leader announces its own again.
	gone := announcement(&controlpb.AnnounceNodeCommand{Node: node, Gone: true})
	own := announcement(&controlpb.AnnounceNodeCommand{Node: n.identity.Node, Rules: control.Rules})
	// If the term ends while the entry waits for the journal, it is committed and applied all the same.
	if _, err := n.Propose(ctx, gone, own); err != nil && n.knows(node) {
		return fmt.Errorf("forget node %s: %w", node, err)
	}
	n.log.Info("a node was removed", "node", node)
	return nil
}

// knows reports whether the state has the rules of a node.
func (n *Node) knows(node string) (known bool) {
	n.machine.read(func(s *control.State) { _, known = s.NodeRules(node) })
	return known
}
