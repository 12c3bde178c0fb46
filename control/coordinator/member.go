package coordinator

import "github.com/isthmusdata/isthmus/internal/kafka"

// Heartbeat renews a member's session and reports whether the member must join again.
func (m *Machine) Heartbeat(now int64, h Identity) int16 {
	if h.Group == "" {
		return kafka.InvalidGroupID
	}
	if g := m.consumers[h.Group]; g != nil {
		return g.classicHeartbeat(now, h)
	}
	g := m.groups[h.Group]
	if g == nil {
		return kafka.UnknownMemberID
	}
	mem, code := g.check(h.Member, h.Instance)
	switch {
	case code != kafka.None:
		return code
	case h.Generation != g.generation:
		return kafka.IllegalGeneration
	case g.state == Empty:
		return kafka.UnknownMemberID
	}
	m.resetSessionUnlessNew(now, mem)
	mem.unproven = max(mem.unproven, 1) - 1
	if g.state == PreparingRebalance {
		return kafka.RebalanceInProgress
	}
	return kafka.None
}

// resetSessionUnlessNew renews a session. A new member has no session before its first
// completed rebalance, only a limited time to join.
func (m *Machine) resetSessionUnlessNew(now int64, mem *member) {
	if !mem.isNew {
		m.resetSession(now, mem)
	}
}

// Leaver identifies a member that leaves: by member id or, from an operator's tool, only
// by instance id.
type Leaver struct {
	Member, Instance string
}

// Leave removes members and returns a code for each. The first result is the code of the
// whole request.
func (m *Machine) Leave(now int64, name string, leavers []Leaver) (int16, []int16) {
	if name == "" {
		return kafka.InvalidGroupID, nil
	}
	codes := make([]int16, len(leavers))
	if g := m.consumers[name]; g != nil {
		for i, l := range leavers {
			codes[i] = g.removeLeaver(now, l)
		}
		return kafka.None, codes
	}
	g := m.groups[name]
	left := false
	for i, l := range leavers {
		if g == nil {
			codes[i] = kafka.UnknownMemberID
			continue
		}
		codes[i] = m.leave(now, g, l)
		left = left || codes[i] == kafka.None
	}
	// One rebalance for all members that left.
	if left && g.state != Empty {
		m.rebalance(now, g)
	}
	return kafka.None, codes
}

func (m *Machine) leave(now int64, g *group, l Leaver) int16 {
	if l.Member == "" {
		mem := g.static[l.Instance]
		if l.Instance == "" || mem == nil {
			return kafka.UnknownMemberID
		}
		m.remove(g, mem)
		return kafka.None
	}
	if g.pending[l.Member] != nil && l.Instance == "" {
		m.expirePending(now, g, l.Member)
		return kafka.None
	}
	mem, code := g.check(l.Member, l.Instance)
	if code != kafka.None {
		return code
	}
	m.remove(g, mem)
	return kafka.None
}

// CheckCommit checks whether the sender may commit offsets for a classic group: members of the current
// generation may, and clients without a generation while the group is empty. A commit
// also renews the member's session. notFound is the code for an unknown group, which
// depends on the request's version.
func (m *Machine) CheckCommit(now int64, c Identity, notFound int16) int16 {
	g := m.groups[c.Group]
	simple := c.Generation < 0
	switch {
	case g == nil && simple, g != nil && g.state == Empty && simple:
		return kafka.None
	case g == nil:
		return notFound
	case simple && c.Member == "" && c.Instance == "":
		return kafka.UnknownMemberID
	}
	mem, code := g.check(c.Member, c.Instance)
	switch {
	case code != kafka.None:
		return code
	case c.Generation != g.generation:
		return kafka.IllegalGeneration
	case g.state == CompletingRebalance:
		return kafka.RebalanceInProgress
	}
	m.resetSessionUnlessNew(now, mem)
	return kafka.None
}
