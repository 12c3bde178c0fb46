package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/agent/internal/logins"
	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// kafkaListener is an open listener for Kafka clients.
type kafkaListener struct {
	net.Listener
	settings   *wire.Listener
	advertised agentgroup.Address
	started    func() // see refuseWhileStarting; nil: clients wait for the start
}

func (l kafkaListener) address() string {
	return net.JoinHostPort(l.advertised.Host, strconv.Itoa(int(l.advertised.Port)))
}

// guardHTTP decides what the listener's HTTP clients may send. Their passwords are as readable as those of PLAIN, so its rule applies.
func (l kafkaListener) guardHTTP(plaintextSecrets bool) {
	loopback := func(address string) bool {
		is, err := units.Loopback(address)
		return err == nil && is
	}
	s, local := l.settings, loopback(l.Addr().String())
	passwords := slices.ContainsFunc(s.Mechanisms, func(m string) bool { return m != logins.Bearer })
	s.Basic = passwords && (s.TLS != nil || local || plaintextSecrets)
	// A container listens on all of its addresses, and advertises localhost.
	if s.TLS == nil && len(s.Ways()) == 0 && (local || loopback(l.address())) {
		s.LocalName = l.advertised.Host
	}
}

// listenForClients opens the listeners for Kafka clients.
func (a *Agent) listenForClients(life context.Context) (err error) {
	if a.config.onlyMirrors() {
		return nil
	}
	for _, l := range a.config.listeners() {
		open := kafkaListener{settings: &wire.Listener{Name: l.Name}, advertised: agentgroup.Address{Listener: l.Name}}
		if open.settings.Mechanisms, open.settings.Certificates, err = l.ways(); err != nil {
			return err
		}
		if l.TLSCert != "" {
			certificate, err := wire.LoadCertificate(l.TLSCert, l.TLSKey, a.log)
			if err != nil {
				return err
			}
			open.settings.TLS = certificate.Config()
			a.loaded.AddChain(l.option("tls-cert"), certificate.Current)
		} else if a.config.certified(l) {
			open.settings.TLS = a.hostTLS()
		}
		if open.Listener, err = net.Listen("tcp", l.Address); err != nil {
			return fmt.Errorf("listen for Kafka clients on %s: %w (choose another address with %s)", l.Address, err, l.option("address"))
		}
		if l.Advertise != "" || a.config.Advertise != "" {
			open.started = refuseWhileStarting(life, open.Listener.(*net.TCPListener))
		}
		open.advertised.Host, open.advertised.Port, err = splitAdvertised(a.advertise(l, open.Addr()))
		if a.kafka = append(a.kafka, open); err != nil {
			return fmt.Errorf("%s: %w", l.option("advertise"), err)
		}
		open.guardHTTP(a.config.PlaintextSecrets)
	}
	return nil
}

// advertise returns the address that the clients of a listener get.
func (a *Agent) advertise(l Listener, bound net.Addr) string {
	if l.Advertise != "" {
		return l.Advertise
	}
	address, ok := bound.(*net.TCPAddr)
	if !ok || (!address.IP.IsUnspecified() && !a.config.certified(l)) {
		return bound.String()
	}
	host, _, err := net.SplitHostPort(a.config.Advertise)
	if err != nil { // there is none
		host = cmp.Or(a.config.Host, ownHost(l.TLSCert != ""))
	}
	return net.JoinHostPort(host, strconv.Itoa(address.Port))
}

// ownHost returns the machine's host name. That of an ECS task is not always in DNS, so clients get the task's IP address instead,
// unless a certificate needs a name.
func ownHost(tls bool) string {
	if machine.OnECS() && !tls {
		if ip := machine.Address(); ip != "" {
			return ip
		}
	}
	host, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	return host
}

// KafkaAddress is the address that the agent gives to the Kafka clients of its first listener. It is empty if the agent has only
// the role mirror.
func (a *Agent) KafkaAddress() string {
	if len(a.kafka) == 0 {
		return ""
	}
	return a.kafka[0].address()
}

// ListenerAddress is the address that the agent gives to the clients of a listener. It is empty if there is none of that name.
func (a *Agent) ListenerAddress(name string) string {
	for _, l := range a.kafka {
		if l.settings.Name == name {
			return l.address()
		}
	}
	return ""
}

// gossipedAddresses returns the addresses of the listeners, or none if the agent has only the default one.
func (a *Agent) gossipedAddresses() (all []agentgroup.Address) {
	if len(a.kafka) == 0 {
		return []agentgroup.Address{{Listener: agentgroup.NoListener}}
	}
	if len(a.config.Listeners) == 0 {
		return nil
	}
	for _, l := range a.kafka {
		all = append(all, l.advertised)
	}
	return all
}

// prepareLogins connects the listeners with the control plane. Heartbeats use the result, so it comes before them.
func (a *Agent) prepareLogins() (err error) {
	a.logins, err = logins.New(logins.Deps{Control: a.client, Reachable: a.membership.Reachable, Log: a.log, Registerer: a.deps.Registry})
	for _, l := range a.kafka {
		if l.settings.Logins = a.logins; l.settings.Certificates {
			a.logins.AskForCertificates(l.settings.TLS, len(l.settings.Mechanisms) > 0)
			a.membership.BeatNow() // its answer names the authorities
		}
	}
	return err
}

// serveClients serves all listeners until life ends.
func (a *Agent) serveClients(life context.Context) {
	a.run(life, "renew the tickets of clients", func(ctx context.Context) error {
		a.logins.Run(ctx, a.server.LoggedIn)
		return nil
	})
	for _, l := range a.kafka {
		if ways := l.settings.Ways(); len(ways) > 0 || len(a.config.Listeners) > 0 {
			a.log.Info("listening for Kafka clients", "listener", l.settings.Name, "address", l.address(), "tls", l.settings.TLS != nil, "logins", strings.Join(ways, ","))
		}
		if l.started != nil {
			l.started()
		}
		a.run(life, "serve Kafka clients", func(context.Context) error {
			if err := a.server.Serve(l.settings.On(l.Listener)); !errors.Is(err, wire.ErrStopped) {
				return err
			}
			return nil
		})
	}
}

// listenerUse counts the connections of each listener, for the control plane.
func (a *Agent) listenerUse() []client.ListenerUse {
	all, counts := a.describeListeners(), a.server.Connections()
	for i, use := range all {
		if len(use.Mechanisms) > 0 {
			all[i].LoggedIn = int64(counts[use.Name])
		} else {
			all[i].Anonymous = int64(counts[use.Name])
		}
	}
	return all
}

// describeListeners is listenerUse without counts, which works before the agent serves.
func (a *Agent) describeListeners() (all []client.ListenerUse) {
	isLoopback := func(address string) bool {
		loopback, err := units.Loopback(address)
		return err == nil && loopback
	}
	for _, l := range a.kafka {
		all = append(all, client.ListenerUse{
			Name: l.settings.Name, Mechanisms: l.settings.Ways(), Addresses: []string{l.address()}, TLS: l.settings.TLS != nil,
			Loopback: isLoopback(l.Addr().String()) && isLoopback(l.address()),
		})
	}
	return all
}

func (a *Agent) loginVersion(version uint64) { a.logins.Heartbeat(version) }

// authoritiesHook returns what receives the names of the group's authorities, or nil if no listener asks for certificates.
func (a *Agent) authoritiesHook() func(names [][]byte) {
	for _, l := range a.kafka {
		if l.settings.Certificates {
			return func(names [][]byte) { a.logins.SetAuthorities(names) }
		}
	}
	return nil
}
