package agent

import (
	"context"
	"crypto/tls"
	"hash/crc32"
	"net"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/relay"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// acceptRelays stores the batches that other agents of the zone relay to this one. They connect to the gossip port, which the group's
// firewall lets through already.
func (a *Agent) acceptRelays() {
	if !a.config.has("produce") || !a.config.Produce.Relay {
		return
	}
	a.relays = relay.NewServer(a.certificate.RelayTLS(), a.produceHandler.AcceptRelayed)
	log := wire.NewRateLog(a.log, time.Minute)
	a.group.HandleTLS(func(conn net.Conn) {
		if err := a.relays.Serve(conn); err != nil {
			log.Warn("relay", "closed the connection of an agent that relays batches", "remote", conn.RemoteAddr().String(), "error", err)
		}
	})
}

// relaySet is a hash of the agent's binding and protocol, because only agents with the same ones accept each other's batches. It is 0
// if the agent doesn't relay.
func (a *Agent) relaySet() uint32 {
	certificate := a.certificate.Current()
	if !a.config.has("produce") || !a.config.Produce.Relay || certificate == nil {
		return 0
	}
	return crc32.ChecksumIEEE([]byte(relay.Protocol+" "+strings.Join(certificate.Leaf.Subject.OrganizationalUnit, ","))) | 1
}

// relayPeers implements produce.Peers.
type relayPeers struct{ agent *Agent }

func (p relayPeers) Target() string { return p.agent.group.RelayTarget() }

func (p relayPeers) Healthy() bool {
	return p.agent.membership.Reachable() == nil && !p.agent.group.Self().Cut
}

func (p relayPeers) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func (p relayPeers) TLS() *tls.Config { return p.agent.certificate.RelayTLS() }
