package coordinator

import (
	"cmp"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Join handles a JoinGroup request. It parks the request until the group is ready.
func (m *Machine) Join(now int64, j Join) {
	refused := m.checkForm(j)
	if consumers := m.consumers[j.Group]; refused.code == kafka.None && consumers != nil {
		if len(consumers.members) > 0 {
			m.joinConsumers(now, consumers, j)
			return
		}
		if j.Member == "" { // an empty group takes the protocol of its next member
			m.addGroup(consumers.classicSuccessor(now))
			m.deleteConsumerGroup(consumers)
		}
	}
	var g *group
	if refused.code == kafka.None {
		g, refused = m.checkJoin(now, j)
	}
	if refused.code != kafka.None {
		m.refuseJoin(j, refused)
		return
	}
	if j.Member == "" {
		m.joinNew(now, g, j)
		return
	}
	m.joinAgain(now, g, j)
}

func (m *Machine) joinConsumers(now int64, g *consumerGroup, j Join) {
	switch query, refused := g.join(now, j); {
	case query != nil:
		m.send(Reply{Request: j.Request, Query: query})
	case refused.code != kafka.None:
		m.refuseJoin(j, refused)
	}
}

func (m *Machine) refuseJoin(j Join, refused refusal) {
	reply := joinError(j.Member, refused.code)
	if refused.code == kafka.GroupMaxSizeReached {
		reply.Member = ""
	}
	reply.Reason = refused.reason
	m.reply(j.Request, reply)
}

// refusal is an error code with a reason for operators, if the code does not explain
// enough.
type refusal struct {
	code   int16
	reason string
}

func refusef(code int16, format string, args ...any) refusal {
	return refusal{code, fmt.Sprintf(format, args...)}
}

// overLimit refuses a request that exceeds a limit.
func overLimit(code int16, o limittext.Option, most int, format string, args ...any) refusal {
	return refusal{code, limittext.Over(o, int64(most), format, args...)}
}

// checkForm checks everything that does not depend on any group.
func (m *Machine) checkForm(j Join) refusal {
	if j.Group == "" || len(j.Group) > MaxGroupName {
		return refusal{code: kafka.InvalidGroupID}
	}
	session := int64(j.SessionTimeoutMs)
	if least, most := m.cfg.MinSessionTimeout.Milliseconds(), m.cfg.MaxSessionTimeout.Milliseconds(); session < least || session > most {
		return refusal{kafka.InvalidSessionTimeout, fmt.Sprintf("session timeout %d ms is outside %d to %d ms: change session.timeout.ms of the client", session, least, most)}
	}
	if len(j.Protocols) > maxProtocols {
		return refusal{kafka.InvalidRequest, limittext.Fixed(maxProtocols, "shorten partition.assignment.strategy of the client", "the member knows %d protocols", len(j.Protocols))}
	}
	return refusal{}
}

// checkJoin returns the group of a request, and creates it for a member without an id. It
// checks everything that does not depend on the group's state.
func (m *Machine) checkJoin(now int64, j Join) (*group, refusal) {
	g, o := m.groups[j.Group], m.ownerOf(j.AgentGroup)
	if g != nil {
		o = g.owner
	}
	size := o.joinBytes(j)
	switch {
	case g == nil && j.Member != "":
		return nil, refusal{code: kafka.UnknownMemberID}
	case g == nil && (j.ProtocolType == "" || len(j.Protocols) == 0):
		return nil, refusal{code: kafka.InconsistentGroupProtocol}
	case g == nil && m.size() >= m.cfg.MaxGroups: // retriable, because groups and members come and go
		return nil, overLimit(kafka.CoordinatorNotAvailable, limittext.Groups, m.cfg.MaxGroups, "there are %d consumer groups", m.size())
	case m.bytes+size > m.cfg.MaxTotalBytes:
		return nil, overLimit(kafka.CoordinatorNotAvailable, limittext.GroupMemory, m.cfg.MaxTotalBytes, "the members of all consumer groups take %d bytes, and this member needs %d more", m.bytes, size)
	}
	if refused := m.roomForBytes(o, j.MaxGroups > 0, size, kafka.CoordinatorNotAvailable); refused.code != kafka.None {
		return nil, refused
	}
	if g == nil {
		if refused := roomForGroup(o, j.MaxGroups); refused.code != kafka.None {
			return nil, refused
		}
		g = newGroup(j.Group, m, o)
		g.idleSince = now
		m.addGroup(g)
	}
	g.agentGroup, g.budgeted = j.AgentGroup, j.MaxGroups > 0
	if refused := m.hasRoom(g, j); refused.code != kafka.None {
		m.removeRejected(now, g, j.Member)
		return nil, refused
	}
	if !g.supports(j.ProtocolType, j.Protocols) {
		return nil, refusal{code: kafka.InconsistentGroupProtocol}
	}
	return g, refusal{}
}

// MaxGroupName is the maximum length of a group's name, in bytes.
const MaxGroupName = 1024

// maxProtocols is the maximum number of protocols of a member.
const maxProtocols = 64

// joinBytes returns the maximum memory of a member that joins.
func (o *owner) joinBytes(j Join) int {
	n := memberBytes(&member{id: j.Member + j.Random, instance: j.Instance, clientID: j.ClientID, clientHost: j.ClientHost})
	for _, p := range j.Protocols {
		n += protocolBytes(p.Name)
		if !o.metadata.has(p.Metadata) {
			n += metadataBytes(p.Metadata)
		}
	}
	return n
}

// hasRoom applies group.max.size like Kafka. While members join, it counts only those
// that have joined, so the last ones are refused. Otherwise it counts all. Static members
// always count, because they stay even if they do not join. Pending ids always count too:
// otherwise a client that never uses its ids could fill the memory.
func (m *Machine) hasRoom(g *group, j Join) refusal {
	mem := g.byID[j.Member]
	size := subscriptionBytes(len(j.Member)+len(j.Random), len(j.Instance), longest(j.Protocols))
	if mem != nil {
		size -= mem.leaderBytes
	}
	if g.leaderBytes+size > m.cfg.MaxGroupBytes {
		return overLimit(kafka.GroupMaxSizeReached, limittext.GroupBytes, m.cfg.MaxGroupBytes, "with this member, the leader of the group would receive %d bytes of subscriptions", g.leaderBytes+size)
	}
	_, pending := g.pending[j.Member]
	count := len(g.members) + len(g.pending)
	switch {
	case pending, mem != nil && (mem.joining || mem.instance != "" || g.state != PreparingRebalance):
		return refusal{}
	case mem == nil && j.Instance != "" && g.static[j.Instance] != nil && j.Member == "":
		return refusal{} // replaces the member before its restart
	case g.state == PreparingRebalance:
		count = g.staying() + len(g.pending)
	}
	if count >= m.cfg.MaxMembers {
		return overLimit(kafka.GroupMaxSizeReached, limittext.GroupMembers, m.cfg.MaxMembers, "the group has %d members", count)
	}
	return refusal{}
}

func longest(protocols []Protocol) (bytes int) {
	for _, p := range protocols {
		bytes = max(bytes, len(p.Metadata))
	}
	return bytes
}

// removeRejected removes a member that was refused when it joined again.
func (m *Machine) removeRejected(now int64, g *group, id string) {
	if mem := g.byID[id]; mem != nil {
		m.removeAndRebalance(now, mem)
	}
}

func newMemberID(j Join) string {
	// The id must fit in a string of Kafka's protocol, or the group's leader could get no answer. A character has up to 4 bytes.
	return fmt.Sprintf("%.8000s-%s", cmp.Or(j.Instance, j.ClientID), j.Random)
}

// joinNew handles a member without an id.
func (m *Machine) joinNew(now int64, g *group, j Join) {
	id := newMemberID(j)
	switch {
	case j.Instance != "" && g.static[j.Instance] != nil:
		m.replace(now, g, g.static[j.Instance], id, j)
	case j.Instance == "" && j.RequireMember:
		t := &timer{kind: timerPending, group: g, id: id}
		g.pending[id] = t
		g.charge(pendingBytes(id))
		m.timers.arm(t, now+int64(j.SessionTimeoutMs))
		m.refuse(j, id, kafka.MemberIDRequired)
	default:
		m.addMember(now, g, id, j)
	}
}

// joinAgain handles a member that knows its id.
func (m *Machine) joinAgain(now int64, g *group, j Join) {
	if g.pending[j.Member] != nil && j.Instance == "" {
		m.removePending(g, j.Member)
		m.addMember(now, g, j.Member, j)
		return
	}
	mem, code := g.check(j.Member, j.Instance)
	if code != kafka.None {
		m.refuse(j, j.Member, code)
		return
	}
	mem.knowsID, mem.unproven = true, 0
	same := mem.matches(j.Protocols)
	leads := g.leader == mem.id
	switch {
	case g.state == PreparingRebalance:
		m.update(g, mem, j)
		m.resetSessionAfterJoin(now, mem)
		m.maybeCompleteJoin(now, g)
	case g.state == CompletingRebalance && same:
		// Its answer was lost; repeat it.
		m.resetSession(now, mem)
		m.reply(j.Request, m.currentGeneration(g, mem))
	case g.state == Stable && same && !leads:
		m.resetSession(now, mem)
		m.reply(j.Request, m.currentGeneration(g, mem))
	case g.state == Empty:
		m.refuse(j, j.Member, kafka.UnknownMemberID)
	default:
		// Its protocols have changed, or it leads and wants to assign again.
		m.update(g, mem, j)
		m.resetSessionAfterJoin(now, mem)
		m.prepareRebalance(now, g)
	}
}

// resetSessionAfterJoin restarts the timer of a member that has joined again. A parked
// request keeps the member in the group, unless it is new.
func (m *Machine) resetSessionAfterJoin(now int64, mem *member) {
	if mem.isNew {
		m.timers.arm(&mem.session, now+m.cfg.NewMemberJoinTimeout.Milliseconds())
		return
	}
	m.resetSession(now, mem)
}

// addMember adds a new member and starts a rebalance.
func (m *Machine) addMember(now int64, g *group, id string, j Join) {
	mem := &member{
		id: id, instance: j.Instance, clientID: j.ClientID, clientHost: j.ClientHost,
		isNew: true, knowsID: j.Member != "",
	}
	mem.session.kind = timerSession
	g.setProtocols(mem, j.Protocols)
	mem.setTimeouts(j)
	if len(g.members) == 0 {
		g.protocolType = j.ProtocolType
	}
	g.add(mem)
	if g.state == PreparingRebalance && g.fromEmpty {
		g.newMemberAdded = true
	}
	m.park(mem, j)
	m.timers.arm(&mem.session, now+m.cfg.NewMemberJoinTimeout.Milliseconds())
	m.shortenFormerSessions(now, g, mem)
	m.rebalance(now, g)
}

// update updates a member from its request and parks the request.
func (m *Machine) update(g *group, mem *member, j Join) {
	g.setProtocols(mem, j.Protocols)
	mem.setTimeouts(j)
	g.updateSize(mem)
	m.park(mem, j)
}

// setTimeouts updates the timeouts of a member.
func (mem *member) setTimeouts(j Join) {
	mem.sessionMs = j.SessionTimeoutMs
	mem.rebalanceMs = max(j.RebalanceTimeoutMs, 0)
}

// park keeps a JoinGroup request until the group is ready. It answers an earlier one of
// the same member, which the client has given up.
func (m *Machine) park(mem *member, j Join) {
	m.answerJoin(mem, joinError(mem.id, kafka.RebalanceInProgress))
	m.answerReplaced(mem, joinError(mem.id, kafka.RebalanceInProgress))
	mem.session.group.setJoining(mem, true)
	mem.join = j.Request
	m.parked[j.Request] = mem
}

// replace continues a static member after its restart. It starts no rebalance if nothing
// changes for the others.
func (m *Machine) replace(now int64, g *group, mem *member, id string, j Join) {
	formerLeader := g.leader
	m.answerJoin(mem, joinError(mem.id, kafka.FencedInstanceID))
	m.answerReplaced(mem, joinError(mem.id, kafka.FencedInstanceID))
	m.answerSync(mem, &SyncReply{Code: kafka.FencedInstanceID})
	g.rename(mem, id)
	mem.clientID, mem.clientHost, mem.knowsID = j.ClientID, j.ClientHost, false
	g.setProtocols(mem, j.Protocols)
	mem.setTimeouts(j)
	g.updateSize(mem)
	m.resetSession(now, mem)
	if g.state == Stable && g.vote() == g.protocol {
		m.replaceWithoutRebalance(g, mem, formerLeader, j)
		return
	}
	m.park(mem, j)
	m.rebalance(now, g)
}

// replaceWithoutRebalance answers when the new id is stored. If a client cannot skip the
// assignment, its answer names its old id as the leader. Otherwise it would assign, and
// nobody would fetch the result.
func (m *Machine) replaceWithoutRebalance(g *group, mem *member, formerLeader string, j Join) {
	reply := m.currentGeneration(g, mem)
	if !j.SkipAssignment {
		reply.Leader, reply.Members = formerLeader, nil
	} else if g.leader == mem.id {
		reply.SkipAssignment = true
	}
	assignments := make(map[string][]byte, len(g.members))
	for _, o := range g.members {
		assignments[o.id] = o.assignment
	}
	mem.replacing, mem.replaced = j.Request, reply
	m.parked[j.Request] = mem
	mem.replaceTok = m.store(g, assignments)
}

// replacedStored answers a restarted member when its new id is stored.
func (m *Machine) replacedStored(mem *member, code int16) {
	mem.replaceTok = 0
	reply := mem.replaced
	if code != kafka.None {
		reply = joinError("", code)
	}
	m.answerReplaced(mem, reply)
}

// currentGeneration returns a member's JoinGroup answer for the current generation.
func (m *Machine) currentGeneration(g *group, mem *member) *JoinReply {
	reply := &JoinReply{
		Generation: g.generation, ProtocolType: g.protocolType, Protocol: g.protocol,
		Leader: g.leader, Member: mem.id,
	}
	if g.leader != mem.id {
		return reply
	}
	reply.Members = make([]JoinMember, 0, len(g.members))
	for _, o := range g.members {
		reply.Members = append(reply.Members, JoinMember{ID: o.id, Instance: o.instance, Metadata: o.metadata(g.protocol)})
	}
	return reply
}

func (m *Machine) refuse(j Join, member string, code int16) {
	m.reply(j.Request, joinError(member, code))
}

func (m *Machine) reply(request RequestID, r *JoinReply) {
	m.out.Replies = append(m.out.Replies, Reply{Request: request, Join: r})
}

// answerJoin answers the member's parked JoinGroup request, if any.
func (m *Machine) answerJoin(mem *member, r *JoinReply) {
	mem.session.group.setJoining(mem, false)
	if mem.join == 0 {
		return
	}
	delete(m.parked, mem.join)
	m.reply(mem.join, r)
	mem.join = 0
}

// answerReplaced answers the JoinGroup request that waits for a new id to be stored, if
// any.
func (m *Machine) answerReplaced(mem *member, r *JoinReply) {
	if mem.replacing == 0 {
		return
	}
	delete(m.parked, mem.replacing)
	m.reply(mem.replacing, r)
	mem.replacing, mem.replaced = 0, nil
}
