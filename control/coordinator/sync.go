package coordinator

import (
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Sync handles a SyncGroup request. It parks the request until the leader's assignment is
// stored. The assignment is in the leader's own request.
func (m *Machine) Sync(now int64, s Sync) {
	if g := m.consumers[s.Group]; g != nil {
		g.sync(now, s)
		return
	}
	g := m.groups[s.Group]
	mem, code := checkSync(g, s)
	if code != kafka.None {
		m.out.Replies = append(m.out.Replies, Reply{Request: s.Request, Sync: &SyncReply{Code: code}})
		return
	}
	switch g.state {
	case CompletingRebalance:
		m.parkSync(mem, s)
		m.synced(g, mem)
		if g.leader == mem.id {
			m.assign(now, g, s)
		}
	case Stable:
		m.parkSync(mem, s)
		m.synced(g, mem)
		m.answerSync(mem, g.assignmentOf(mem, refusal{}))
		m.resetSession(now, mem)
	}
}

// checkSync checks whether the member may sync in the group's current state.
func checkSync(g *group, s Sync) (*member, int16) {
	switch {
	case s.Group == "":
		return nil, kafka.InvalidGroupID
	case g == nil:
		return nil, kafka.UnknownMemberID
	}
	mem, code := g.check(s.Member, s.Instance)
	switch {
	case code != kafka.None:
		return nil, code
	case s.Generation != g.generation:
		return nil, kafka.IllegalGeneration
	case s.ProtocolType != "" && s.ProtocolType != g.protocolType,
		s.Protocol != "" && g.protocol != "" && s.Protocol != g.protocol:
		return nil, kafka.InconsistentGroupProtocol
	case g.state == PreparingRebalance:
		return nil, kafka.RebalanceInProgress
	case g.state == Empty:
		return nil, kafka.UnknownMemberID
	}
	return mem, kafka.None
}

func (m *Machine) parkSync(mem *member, s Sync) {
	m.answerSync(mem, &SyncReply{Code: kafka.RebalanceInProgress})
	mem.syncing, mem.sync = true, s.Request
	m.parked[s.Request] = mem
}

// synced records that a member has requested its assignment.
func (m *Machine) synced(g *group, mem *member) {
	if g.setPendingSync(mem, false); g.notSynced == 0 {
		g.syncTimer.disarm()
	}
}

// assign stores the leader's assignment. Members that it leaves out get nothing.
func (m *Machine) assign(now int64, g *group, s Sync) {
	if g.storing != 0 {
		return // the leader repeats its request; the first assignment is being stored
	}
	size := 0
	assignments := make(map[string][]byte, len(g.members))
	for _, a := range s.Assignments {
		if g.byID[a.Member] == nil {
			continue
		}
		assignments[a.Member] = a.Data
		size += len(a.Data)
	}
	if m.bytes+size > m.cfg.MaxTotalBytes {
		refused := overLimit(kafka.UnknownServerError, limittext.GroupMemory, m.cfg.MaxTotalBytes, "the members of all consumer groups take %d bytes, and their leader assigns %d more", m.bytes, size)
		m.assigned(now, g, refused)
		return
	}
	if refused := m.roomForBytes(g.owner, g.budgeted, size, kafka.UnknownServerError); refused.code != kafka.None {
		m.assigned(now, g, refused)
		return
	}
	g.assigning = assignments
	g.storing = m.store(g, assignments)
}

// assigned makes the group stable when the assignment is stored. If storing fails, all
// members get an error and join again.
func (m *Machine) assigned(now int64, g *group, refused refusal) {
	assigning := g.assigning
	g.storing, g.assigning = 0, nil
	if g.state != CompletingRebalance {
		return
	}
	if refused.code != kafka.None {
		g.assign(nil)
		m.propagate(now, g, refused)
		m.prepareRebalance(now, g)
		return
	}
	g.assign(assigning)
	g.state = Stable
	m.propagate(now, g, refusal{})
}

// propagate answers all members that wait for their assignment. It restarts their
// sessions, which could not expire while they waited.
func (m *Machine) propagate(now int64, g *group, refused refusal) {
	for _, mem := range g.members {
		if !mem.syncing {
			continue
		}
		m.answerSync(mem, g.assignmentOf(mem, refused))
		m.resetSession(now, mem)
	}
}

func (g *group) assignmentOf(mem *member, refused refusal) *SyncReply {
	if refused.code != kafka.None {
		return &SyncReply{Code: refused.code, Reason: refused.reason}
	}
	return &SyncReply{ProtocolType: g.protocolType, Protocol: g.protocol, Assignment: mem.assignment}
}

// answerSync answers the member's parked SyncGroup request, if any.
func (m *Machine) answerSync(mem *member, r *SyncReply) {
	mem.syncing = false
	if mem.sync == 0 {
		return
	}
	delete(m.parked, mem.sync)
	m.out.Replies = append(m.out.Replies, Reply{Request: mem.sync, Sync: r})
	mem.sync = 0
}
