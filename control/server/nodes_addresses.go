package server

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
)

// Agents that know one control node learn from it where the others are, so that they find the next leader. Each node sends the others its
// own addresses for agents about once a second.

// maxAgentAddresses is how many addresses for agents a node may have.
const maxAgentAddresses = 8

func checkAgentAddresses(addresses []string) error {
	if len(addresses) > maxAgentAddresses {
		return fmt.Errorf("%d addresses for agents: at most %d are allowed", len(addresses), maxAgentAddresses)
	}
	for _, a := range addresses {
		if host, port, err := net.SplitHostPort(a); err != nil || host == "" || port == "" || port == "0" || len(a) > 300 {
			return fmt.Errorf("address for agents %.310q: write HOST:PORT, for instance control-2.example:7400", a)
		}
	}
	return nil
}

// agentAddresses returns where agents reach this node. By default, that is where it listens. If it listens on all addresses, it is known
// to agents by the same name as to the other nodes. Diskless nodes share their names, so each is known by an address of its machine.
func agentAddresses(c Config, agents net.Listener) []string {
	if len(c.AgentAddresses) > 0 {
		return c.AgentAddresses
	}
	t, ok := agents.Addr().(*net.TCPAddr)
	if !ok {
		return nil // inside this process
	}
	host := t.IP.String()
	if named, _, err := net.SplitHostPort(c.Listen); err == nil && named != "" && net.ParseIP(named) == nil {
		host = named
	} else if t.IP.IsUnspecified() && c.Raft.Diskless {
		host = cmp.Or(machine.Address(), "localhost")
	} else if t.IP.IsUnspecified() {
		if host, _, err = net.SplitHostPort(betweenAddress(c, agents)); err != nil {
			return nil
		}
	}
	return []string{net.JoinHostPort(host, fmt.Sprint(t.Port))}
}

// hostsOf returns the hosts of addresses.
func hostsOf(addresses []string) (all []string) {
	for _, a := range addresses {
		if host, _, err := net.SplitHostPort(a); err == nil {
			all = append(all, host)
		}
	}
	return all
}

// collectNodes records where agents reach the control nodes. Agents of a cluster of one need no list.
func (s *service) collectNodes() {
	all := &controlpb.ControlNodes{}
	others, complete := s.node.Reports()
	if len(others) > 0 || !complete {
		all.Addresses = slices.Clone(s.agentsAt)
	}
	all.Partial = !complete
	for _, o := range others {
		all.Partial = all.Partial || len(o.Agents) == 0 // an older version
		all.Addresses = append(all.Addresses, o.Agents[:min(len(o.Agents), maxAgentAddresses)]...)
	}
	s.controlNodes.Store(all)
}

// nameNodes adds the addresses of the control nodes to a refusal, for callers that look for the leader.
func (s *service) nameNodes(ctx context.Context) {
	trailer := metadata.Pairs(controlpb.ClusterTrailer, s.node.Identity().ClusterID)
	trailer.Append(controlpb.NodesTrailer, s.controlNodes.Load().GetAddresses()...)
	if _, offers := s.relaysTo(); offers {
		trailer.Set(controlpb.RelayTrailer, "1")
	}
	if err := grpc.SetTrailer(ctx, trailer); err != nil {
		s.log.Debug("cannot send trailer", "method", "Begin", "error", err)
	}
}
