package raft

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// headStart is how long a node waits for an answer from one address of a member before it also tries the next one.
const headStart = 150 * time.Millisecond

// DialMember connects to an address. It fails if a different member answers there.
type DialMember func(ctx context.Context, member, address string) (net.Conn, error)

// memberLayer is a StreamLayer that verifies which member answers.
type memberLayer interface {
	DialMember(ctx context.Context, member, address string) (net.Conn, error)
}

// seekingLayer connects to members wherever they are. transport names them by their ids and addresses in the log.
type seekingLayer struct {
	hraft.StreamLayer
	node *Node
}

// Dial implements hraft.StreamLayer.
func (l seekingLayer) Dial(peer hraft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	member, stored, _ := strings.Cut(string(peer), idEnd)
	ctx, cancel := context.WithTimeout(l.node.ctx, timeout)
	defer cancel()
	return l.node.reach(ctx, member, stored, l.node.dialMember)
}

// dialMember connects for raft's messages.
func (n *Node) dialMember(ctx context.Context, member, address string) (net.Conn, error) {
	if l, ok := n.deps.Layer.(memberLayer); ok {
		return l.DialMember(ctx, member, address)
	}
	timeout := transportTimeout
	if end, ok := ctx.Deadline(); ok {
		timeout = time.Until(end)
	}
	return n.deps.Layer.Dial(hraft.ServerAddress(address), timeout)
}

// Reach connects to another node of the cluster, at one of its possible addresses.
func (n *Node) Reach(ctx context.Context, node string, dial DialMember) (net.Conn, error) {
	servers, err := n.servers()
	if err != nil {
		return nil, err
	}
	for _, s := range servers {
		if nodeOf(s.ID) == node {
			return n.reach(ctx, string(s.ID), string(s.Address), dial)
		}
	}
	return nil, fmt.Errorf("the cluster has no node %s", node)
}

// reach tries the addresses of a member, the most likely one first, and returns the first connection. stored is the address in the log.
func (n *Node) reach(ctx context.Context, member, stored string, dial DialMember) (net.Conn, error) {
	n.placesMu.Lock()
	addresses := n.places.Of(member, stored)
	n.placesMu.Unlock()
	if len(addresses) == 0 {
		return nil, n.unreached(member, errors.New("no address of it is known; name it with --peers"))
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // the other attempts
	type attempt struct {
		address string
		conn    net.Conn
		err     error
	}
	attempts := make(chan attempt, len(addresses))
	begun, answered := 0, 0
	next := func() {
		address := addresses[begun]
		begun++
		go func() {
			c, err := dial(ctx, member, address)
			attempts <- attempt{address, c, err}
		}()
	}
	next()
	var faults []string
	for answered < len(addresses) {
		var impatient <-chan time.Time
		if begun < len(addresses) {
			impatient = time.After(headStart)
		}
		select {
		case <-impatient:
			next()
		case a := <-attempts:
			answered++
			if a.err == nil {
				go func() { // others may have connected meanwhile
					for range begun - answered {
						if late := <-attempts; late.err == nil {
							_ = late.conn.Close() // nothing was sent
						}
					}
				}()
				n.reached(member, a.address)
				return a.conn, nil
			}
			faults = append(faults, "at "+a.address+": "+reason(a.err))
			if begun < len(addresses) {
				next()
			}
		}
	}
	return nil, n.unreached(member, errors.New(strings.Join(faults, "; ")))
}

// reason returns why a connection failed, without the address.
func reason(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return err.Error()
}

func (n *Node) reached(member, address string) {
	n.placesMu.Lock()
	defer n.placesMu.Unlock()
	n.places.Prove(member, address)
	delete(n.unreachable, quorum.NodeID(member))
}

// unreached records why this node can't connect to a member, for Ready and the log.
func (n *Node) unreached(member string, err error) error {
	node := quorum.NodeID(member)
	n.placesMu.Lock()
	defer n.placesMu.Unlock()
	n.unreachable[node] = err.Error()
	return fmt.Errorf("reach control node %s: %w", node, err)
}

// provedAt returns where a member last proved its identity, or "".
func (n *Node) provedAt(member hraft.ServerID) string {
	n.placesMu.Lock()
	defer n.placesMu.Unlock()
	return n.places.Proved()[string(member)]
}

const (
	// correctInterval is how often the leader compares the addresses in the log with the members' actual addresses.
	correctInterval = 200 * time.Millisecond
	// seekTimeout limits an attempt to find out where a member is.
	seekTimeout = time.Second
)

// correctAddresses keeps the addresses of the members in the log up to date while this node leads. Nodes whose --peers are out of date
// find the others there.
func (n *Node) correctAddresses(ctx context.Context) {
	for ; ctx.Err() == nil; n.pause(ctx, correctInterval) {
		servers, err := n.servers()
		if err != nil || len(servers) == 1 {
			continue
		}
		for _, s := range servers {
			n.placesMu.Lock()
			doubtful := n.places.Doubtful(string(s.ID))
			n.placesMu.Unlock()
			if _, alive := n.lastHeard(s.ID); alive && doubtful {
				n.seek(ctx, s)
			}
		}
		if err := n.correctAddress(); err != nil && ctx.Err() == nil && !errors.Is(err, ErrNotLeader) {
			n.log.Warn("cannot update the address of a control node, trying again", "error", err)
			n.pause(ctx, time.Second)
		}
	}
}

// seek connects to a member to confirm its address.
func (n *Node) seek(ctx context.Context, s hraft.Server) {
	ctx, cancel := context.WithTimeout(ctx, seekTimeout)
	defer cancel()
	if c, err := n.reach(ctx, string(s.ID), string(s.Address), n.dialMember); err == nil {
		_ = c.Close() // nothing was sent
	}
}

// correctAddress changes one address, if one is out of date.
func (n *Node) correctAddress() error {
	n.changing.Lock()
	defer n.changing.Unlock()
	servers, err := n.servers()
	if err != nil {
		return err
	}
	n.placesMu.Lock()
	id, address := n.places.Correct(n.seen(servers), string(n.identity.raftID()))
	n.placesMu.Unlock()
	return n.setAddress(servers, id, address)
}

// setAddress changes the address of a member in the log, if it differs. The caller holds changing.
func (n *Node) setAddress(servers []hraft.Server, id, address string) error {
	for _, s := range servers {
		if string(s.ID) != id || string(s.Address) == address {
			continue
		}
		set := n.raft.AddNonvoter
		if s.Suffrage == hraft.Voter {
			set = n.raft.AddVoter
		}
		if err := n.change(set(s.ID, hraft.ServerAddress(address), 0, changeTimeout)); err != nil {
			return err
		}
		n.log.Info("the address of a control node changed", "node", nodeOf(s.ID), "from", s.Address, "to", address)
	}
	return nil
}
