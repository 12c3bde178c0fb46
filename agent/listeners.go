package agent

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// listen opens the listeners. It comes before the login, so that an agent with a port in use never registers.
func (a *Agent) listen(ctx, life context.Context) (err error) {
	c := &a.config
	a.waitsFor("waiting for the control plane at " + fmt.Sprint(c.Login.Addresses))
	routes := obs.Routes{HTTP: c.HTTP, Health: c.Health, Metrics: c.Metrics, Gatherer: a.deps.Registry, Ready: a.ready, Started: a.started}
	if err := a.routes.Start(routes); err != nil {
		return err
	}
	if err := a.listenForClients(life); err != nil {
		return err
	}
	gossip := agentgroup.Default()
	gossip.Bind, gossip.Fallback = c.Gossip, machine.Address()
	if gossip.Advertise, err = c.gossipIP(ctx); err != nil {
		return err
	}
	if a.gossip, err = agentgroup.Listen(gossip, a.log); err != nil {
		return err
	}
	if c.has("fetch") {
		if a.peers, err = net.Listen("tcp", c.peerAddress()); err != nil {
			return fmt.Errorf("listen for agents of the group on %s: %w (choose another address with --peer)", c.peerAddress(), err)
		}
	}
	return nil
}

func (a *Agent) httpAddress() string {
	if a.routes.HTTP == nil {
		return ""
	}
	return a.routes.HTTP.Addr()
}

// reachable returns the address of a listener as other agents of the group reach it. A listener on all addresses of the machine is
// reached where its gossip is.
func reachable(listener net.Addr, gossip string) string {
	t, ok := listener.(*net.TCPAddr)
	host, _, err := net.SplitHostPort(gossip)
	if !ok || !t.IP.IsUnspecified() || err != nil {
		return listener.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(t.Port))
}
