package coordinator

import (
	"maps"
	"slices"
)

// Description describes a group.
type Description struct {
	Group        string
	State        State
	ProtocolType string
	Protocol     string // empty unless the group is stable
	Generation   int32
	Members      []MemberDescription
}

// MemberDescription describes a member. Metadata is for the group's protocol, and set only
// while the group is stable. Assignment is the last one that the member got: during a
// rebalance, monitors still see who has which partitions.
type MemberDescription struct {
	ID, Instance         string
	ClientID, ClientHost string
	Metadata, Assignment []byte
}

// Describe describes a group. It returns false for an unknown one.
func (m *Machine) Describe(name string) (Description, bool) {
	g := m.groups[name]
	if g == nil {
		return Description{Group: name, State: Dead}, false
	}
	d := Description{Group: name, State: g.state, ProtocolType: g.protocolType, Generation: g.generation}
	if g.state == Stable {
		d.Protocol = g.protocol
	}
	for _, mem := range g.members {
		md := MemberDescription{ID: mem.id, Instance: mem.instance, ClientID: mem.clientID, ClientHost: mem.clientHost, Assignment: mem.assignment}
		if g.state == Stable {
			md.Metadata = mem.metadata(g.protocol)
		}
		d.Members = append(d.Members, md)
	}
	return d, true
}

// Groups lists all groups by name.
func (m *Machine) Groups() []Description {
	out := make([]Description, 0, len(m.groups))
	for _, name := range slices.Sorted(maps.Keys(m.groups)) {
		g := m.groups[name]
		out = append(out, Description{Group: name, State: g.state, ProtocolType: g.protocolType, Generation: g.generation})
	}
	return out
}

// Idle lists the groups that have been empty since the given time and have no pending
// ids. The caller can drop those that are no longer in the state.
func (m *Machine) Idle(since int64) []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(m.groups)) {
		g := m.groups[name]
		if g.state == Empty && len(g.pending) == 0 && g.idleSince <= since {
			out = append(out, name)
		}
	}
	return out
}

// Sizes returns the numbers of groups, members and parked requests, for metrics.
func (m *Machine) Sizes() (groups, members, parked int) {
	for _, g := range m.groups {
		members += len(g.members)
	}
	return len(m.groups), members, len(m.parked)
}
