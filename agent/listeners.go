package agent

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"

	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// listen opens the listeners. It comes before the login, so that an agent with a port in use never registers.
func (a *Agent) listen(_, _ context.Context) (err error) {
	c := &a.config
	a.waitsFor("waiting for the control plane at " + fmt.Sprint(c.Login.Addresses))
	if c.HTTP != "" {
		if a.http, err = obs.Serve(c.HTTP, a.deps.Registry, a.ready, nil); err != nil {
			return err
		}
	}
	if c.Health != "" {
		if a.health, err = obs.ServeHealth(c.Health, a.ready); err != nil {
			return err
		}
	}
	if c.Metrics != "" {
		if a.metrics, err = obs.ServeMetrics(c.Metrics, a.deps.Registry); err != nil {
			return err
		}
	}
	certificate, err := c.certificate(a.log)
	if err != nil {
		return err
	}
	if a.kafka, err = wire.Listen(c.Kafka, certificate); err != nil {
		return fmt.Errorf("listen for Kafka clients on %s: %w (choose another address with --kafka)", c.Kafka, err)
	}
	gossip := agentgroup.Default()
	gossip.Bind = c.Gossip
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

// KafkaAddress is the address that the agent gives to Kafka clients.
func (a *Agent) KafkaAddress() string {
	if a.config.Advertise != "" {
		return a.config.Advertise
	}
	address, ok := a.kafka.Addr().(*net.TCPAddr)
	if !ok || !address.IP.IsUnspecified() {
		return a.kafka.Addr().String()
	}
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	return net.JoinHostPort(host, strconv.Itoa(address.Port))
}

func (a *Agent) httpAddress() string {
	if a.http == nil {
		return ""
	}
	return a.http.Addr()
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
