package quorum

import (
	"maps"
	"slices"
	"strings"
)

// Places tracks the possible addresses of a cluster's members. Machines move, so each source may be out of date. A node tries all
// addresses of a member, and uses one only if the member authenticates there. Nodes share the addresses that they have verified,
// so one node with the right
// --peers is enough.
type Places struct {
	named  map[string]string            // by node: --peers
	said   map[string][]string          // by member: the addresses that it advertises
	proved map[string]string            // by member: where it last authenticated
	doubts map[string]bool              // by member: it has advertised other addresses since
	told   map[string]map[string]string // by member: the addresses that it has verified
}

// NewPlaces returns what a node knows when it starts: the addresses of --peers, by node.
func NewPlaces(named map[string]string) *Places {
	return &Places{named: named, said: map[string][]string{}, proved: map[string]string{}, doubts: map[string]bool{}, told: map[string]map[string]string{}}
}

// Say records the addresses that a member advertises. If they are new, Doubtful is true until the member authenticates
// again: the last proof may be for an address that it is about to leave.
func (p *Places) Say(member string, addresses ...string) {
	if !slices.Equal(p.said[member], addresses) {
		p.said[member], p.doubts[member] = addresses, !slices.Contains(addresses, p.proved[member])
	}
}

// Doubtful reports whether a member should have its address verified now.
func (p *Places) Doubtful(member string) bool { return p.doubts[member] || p.proved[member] == "" }

// Tell records the addresses at which a member has verified others.
func (p *Places) Tell(member string, proved map[string]string) { p.told[member] = proved }

// Prove records that a member authenticated at an address. So no other member is there.
func (p *Places) Prove(member, address string) {
	maps.DeleteFunc(p.proved, func(_, at string) bool { return at == address })
	p.proved[member] = address
	delete(p.doubts, member)
}

// Proves reports whether the process at an address is the member that another one looks for there. If any control node would do, two
// members could be one process, and entries on a majority would be on too few disks.
func Proves(member, there string) bool { return member == there }

// Proved returns where each member last authenticated.
func (p *Places) Proved() map[string]string { return maps.Clone(p.proved) }

// Of returns the addresses at which a member may be, the most likely one first. stored is the one in the log.
func (p *Places) Of(member, stored string) (addresses []string) {
	all := slices.Concat(p.said[member], []string{p.proved[member], p.named[NodeID(member)], stored}, p.toldOf(member))
	if !p.doubts[member] {
		all = append([]string{p.proved[member]}, all...)
	}
	for _, a := range all {
		if a != "" && !strings.HasSuffix(a, nowhere) && !slices.Contains(addresses, a) {
			addresses = append(addresses, a)
		}
	}
	return addresses
}

func (p *Places) toldOf(member string) (addresses []string) {
	for _, by := range slices.Sorted(maps.Keys(p.told)) {
		if a := p.told[by][member]; a != "" {
			addresses = append(addresses, a)
		}
	}
	return addresses
}

// own returns the address at which the others reach this node, preferably the one in --peers. It is empty if they have not reported any.
func (p *Places) own(self string) string {
	told := p.toldOf(self)
	for _, a := range p.said[self] {
		if slices.Contains(told, a) {
			return a
		}
	}
	return strings.Join(told[:min(len(told), 1)], "")
}

// nowhere is the suffix of a member's address in the log while only its old address is known, which another member now uses. Raft allows no
// address twice. No name ends with .invalid (RFC 2606).
const nowhere = ".moved.invalid:1"

// Correct returns the next change of an address in the log, so that the log matches where the members are. The id is empty if there is
// none. Two members may have swapped their addresses: then the first one leaves its address before the other gets it. Only the others
// know for sure where the leader itself, self, is. So its address must be free.
func (p *Places) Correct(members []Member, self string) (id, address string) {
	for _, m := range members {
		at := p.proved[m.ID]
		if m.ID == self {
			at = p.own(self)
		}
		if at == "" || at == m.Address {
			continue
		}
		switch other := Occupant(members, m.ID, at); {
		case other == "":
			return m.ID, at
		case m.ID != self:
			return other, Nowhere(other)
		}
	}
	return "", ""
}

// Occupant returns which member other than id has an address in the log, or "".
func Occupant(members []Member, id, address string) string {
	for _, m := range members {
		if m.ID != id && m.Address == address {
			return m.ID
		}
	}
	return ""
}

// Nowhere is the address in the log of a member whose old address belongs to another one.
func Nowhere(member string) string { return NodeID(member) + nowhere }
