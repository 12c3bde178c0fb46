package client

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A client that reaches other nodes but not the leader asks one of them for a relay: that node passes the bytes of a connection on to
// the leader. The client verifies the leader and logs in as on any other connection. It leaves the relay when it reaches a leader without.

// directInterval is how often a client that uses a relay looks for a direct way.
const directInterval = 10 * time.Second

// offer records that a node has offered a relay since the last attempt.
func (ns *nodes) offer(n node) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if n.through == "" && !slices.ContainsFunc(ns.offers, func(o node) bool { return o.addr == n.addr }) {
		ns.offers = append(ns.offers, n)
	}
}

// afterSearch starts an attempt with a relay if searches keep failing. The caller holds mu.
func (c *Client) afterSearch(found bool) {
	ns := &c.nodes
	if found {
		ns.searches.Found()
		ns.offers = nil
		return
	}
	if due := ns.searches.Failed(time.Since(ns.began)); due && len(ns.offers) > 0 && !ns.triesRelay {
		go c.tryRelay(ns.offers[rand.IntN(len(ns.offers))])
		ns.offers, ns.triesRelay = nil, true
	}
}

// tryRelay makes the relay of a node the current node, if the leader answers there.
func (c *Client) tryRelay(through node) {
	ctx, cancel := context.WithTimeout(context.Background(), c.config.ConnectTimeout)
	defer cancel()
	n := node{
		addr: "the leader through " + through.addr, through: through.addr, host: through.host, proxy: through.proxy,
		tlsFailure: &tlsFailure{}, learned: true,
	}
	leads := false
	var err error
	if n.conn, err = c.dial(n, nil); err == nil {
		leads, _, err = c.ask(ctx, n, c.config.ConnectTimeout)
	}
	if c.nodes.useRelay(n, leads) {
		c.log.Warn("cannot connect to the control plane's leader, so another control node passes the calls on", "through", through.addr)
		time.AfterFunc(directInterval, func() { c.leaveRelay(n) })
		return
	}
	c.log.Debug("a relay to the leader is not used", "through", through.addr, "error", err)
	if n.conn != nil {
		_ = n.conn.Close() // no call is in progress on it
	}
}

// useRelay ends an attempt, and reports whether the relay has become the current node. A search may have found the leader meanwhile.
func (ns *nodes) useRelay(n node, leads bool) bool {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	ns.triesRelay = false
	if !leads || ns.closed || !ns.missing {
		return false
	}
	if at := slices.IndexFunc(ns.all, func(old node) bool { return old.through != "" }); at >= 0 {
		ns.closeLater(ns.all[at].conn)
		ns.all[at], ns.current = n, at
	} else {
		ns.all, ns.current = append(ns.all, n), len(ns.all)
	}
	ns.missing, ns.trouble = false, nil
	ns.searches.Found()
	return true
}

// leaveRelay gives a relay up if there is a direct way to the leader, or if the relay no longer ends there. Otherwise it looks again later.
func (c *Client) leaveRelay(relay node) {
	ns := &c.nodes
	isRelay := func(n node) bool { return n.conn == relay.conn }
	ns.mu.Lock()
	used := !ns.closed && slices.ContainsFunc(ns.all, isRelay)
	ns.mu.Unlock()
	if !used {
		return
	}
	direct := c.directLeader(relay)
	if direct == nil && c.leads(context.Background(), relay) {
		time.AfterFunc(directInterval, func() { c.leaveRelay(relay) })
		return
	}
	ns.mu.Lock()
	defer ns.mu.Unlock()
	at := slices.IndexFunc(ns.all, isRelay)
	if at < 0 || ns.closed {
		return
	}
	current := ns.all[ns.current]
	ns.all = slices.Delete(slices.Clone(ns.all), at, at+1)
	ns.closeLater(relay.conn)
	ns.current = max(slices.IndexFunc(ns.all, func(n node) bool { return n.conn == current.conn }), 0)
	if direct != nil {
		ns.choose(direct)
		c.log.Info("connected to the leader of the control plane again", "address", direct.addr)
	}
}

// directLeader returns the leader, if the client reaches it without the relay.
func (c *Client) directLeader(relay node) *node {
	others := c.notAsked(map[string]bool{relay.addr: true})
	if found, _ := c.askAll(others, false); found != nil {
		return found
	}
	c.nodes.mu.Lock()
	balancers := slices.DeleteFunc(others, func(n node) bool { return n.learned || slices.Contains(c.nodes.named, n.addr) })
	c.nodes.mu.Unlock()
	for _, n := range balancers {
		if c.redialOnce(n) {
			return &n
		}
	}
	return nil
}

// relayTransport asks for a relay before it begins a connection.
type relayTransport struct {
	credentials.TransportCredentials
}

// ClientHandshake implements credentials.TransportCredentials.
func (t relayTransport) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if _, err := io.WriteString(conn, controlpb.RelayRequest); err != nil {
		return nil, nil, err
	}
	return t.TransportCredentials.ClientHandshake(ctx, authority, conn)
}

// Clone implements credentials.TransportCredentials.
func (t relayTransport) Clone() credentials.TransportCredentials {
	return relayTransport{t.TransportCredentials.Clone()}
}
