package client

import (
	"context"
	"slices"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/grpc/connectivity"
)

// An address in Config.Addrs may be a load balancer, and the only way to the control plane, as through PrivateLink. A balancer chooses a
// node for each connection, and a relay would add a hop to every call. So a client whose connection doesn't end at the leader opens new
// ones, and keeps the first that does.

// redials is how many new connections one search opens. They are opened at the same time, because a balancer passes some on to a dead
// node. Four reach every node of a rolling update if the balancer takes them in turn.
const redials = 4

// newRedialBudget limits how often searches open new connections. While nobody leads, each waiting call starts searches, and their
// handshakes would slow down the node that is about to lead.
func newRedialBudget() *rate.Limiter { return rate.NewLimiter(rate.Every(searchMoment), redials) }

// mayBeBalancer reports whether new connections to the current node could reach a leader that the client can't reach otherwise.
func (ns *nodes) mayBeBalancer(n node) bool {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	switch {
	case n.learned || ns.closed || ns.all[ns.current].conn != n.conn:
		return false
	case n.conn.GetState() == connectivity.TransientFailure: // gRPC opens new connections by itself
		return false
	case len(ns.named) < 2: // more handshakes would only slow down a node that is too busy to finish the first
		return n.conn.GetState() == connectivity.Ready
	case slices.Contains(ns.named, n.addr): // a node's own address
		return false
	}
	return slices.ContainsFunc(ns.named, func(address string) bool {
		return !slices.ContainsFunc(ns.all, func(known node) bool { return known.addr == address && known.conn.GetState() == connectivity.Ready })
	})
}

// redial opens new connections to the address of a node that doesn't lead, and reports whether one has replaced the node's. It waits only a
// moment. Connections from far away take longer, and may still replace it afterwards.
func (c *Client) redial(old node) bool {
	if !c.nodes.redialBudget.Allow() {
		return false
	}
	replaced := make(chan bool, redials)
	for range redials {
		go func() { replaced <- c.redialOnce(old) }()
	}
	enough := time.After(searchMoment)
	for range redials {
		select {
		case yes := <-replaced:
			if yes {
				return true
			}
		case <-enough:
			return false
		}
	}
	return false
}

func (c *Client) redialOnce(old node) bool {
	ctx, cancel := context.WithTimeout(context.Background(), c.config.ConnectTimeout)
	defer cancel()
	n, err := c.openNode(old.addr, old.host, false)
	if err == nil {
		var leads bool
		if leads, _, err = c.ask(ctx, n, c.config.ConnectTimeout); leads && c.nodes.replace(old, n) {
			return true
		}
		_ = n.conn.Close() // no call is in progress on it
	}
	if err != nil {
		c.log.Debug("a new connection has not reached the leader", "address", old.addr, "error", err)
	}
	return false
}

// followLogin moves an operator's calls to the leader, at which it has just logged in over another connection. Followers answer some
// questions too, but don't know what agents report.
func (c *Client) followLogin(ctx context.Context) {
	for range redials {
		n := c.nodes.get()
		if !c.nodes.mayBeBalancer(n) || c.leads(ctx, n) || ctx.Err() != nil {
			return
		}
		c.findLeader(ctx, n)
	}
}

// replace puts a new connection in the place of an old one, unless another has taken it.
func (ns *nodes) replace(old, n node) bool {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	at := slices.IndexFunc(ns.all, func(known node) bool { return known.conn == old.conn })
	if at < 0 || ns.closed {
		return false
	}
	ns.all[at] = n
	ns.closeLater(old.conn)
	return true
}
