package agentgroup

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// NoListener is a name that no listener can have. Agents of every version hide a member that has no other from clients.
const NoListener = "(none)"

// Address is where Kafka clients reach one listener of a member.
type Address struct {
	Listener string
	Host     string
	Port     int32
}

// At returns the member with the Host and Port of one of its listeners. It returns false if the member has no listener
// of that name.
func (m Member) At(listener string) (Member, bool) {
	for _, a := range m.Addresses {
		if a.Listener == listener {
			m.Host, m.Port = a.Host, a.Port
			return m, true
		}
	}
	return m, len(m.Addresses) == 0 && listener == wire.DefaultListener
}

// listens reports whether the member has the listener. Every member has the listener "".
func (m *Member) listens(listener string) bool {
	_, ok := m.At(listener)
	return ok || listener == ""
}

// View is the group as the clients of one listener see it: only the members that have a listener of that name, each
// with its address there. So a listener can be added to one agent after the other.
type View struct {
	group    *Group
	listener string
}

// At returns the view of a listener that this agent has.
func (g *Group) At(listener string) View { return View{g, listener} }

// Self is this agent's own entry.
func (v View) Self() Member { return v.show(v.group.Self()) }

// Members returns the live members, sorted by node id.
func (v View) Members() []Member {
	var members []Member
	for _, m := range v.group.Members() {
		if m, ok := m.At(v.listener); ok {
			members = append(members, m)
		}
	}
	return members
}

// Leader is the member with the role that clients in the zone should use for a partition, see Ring.
func (v View) Leader(p topic.Partition, zone, role string) (Member, bool) {
	m, ok := v.group.ring.Load().leader(time.Since(v.group.start), p, selection{zone: zone, role: role, listener: v.listener})
	return v.show(m), ok
}

// CoordinatorOf is like Leader, for a partition that stands for a consumer group or a transactional id. It doesn't wait for members to
// settle. Those of a new group settle one by one, and each would take coordinators from the others. Clients ask for a coordinator
// only every few minutes, so a member that comes and goes hardly gets any.
func (v View) CoordinatorOf(p topic.Partition, zone, role string) (Member, bool) {
	m, ok := v.group.ring.Load().leader(time.Since(v.group.start), p, selection{zone: zone, role: role, listener: v.listener, anyAge: true})
	return v.show(m), ok
}

func (v View) show(m Member) Member {
	m, _ = m.At(v.listener) // the callers have chosen a member with the listener
	return m
}
