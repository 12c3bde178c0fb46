package control

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/limit"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// session is an agent's lease. After it ends, the state keeps it for a while because of its stored answers.
// Numbers only rise, so the state can tell that a forgotten session once existed.
type session struct {
	gen     uint64
	id      uint64
	agent   string
	group   uint16 // name id
	roles   []string
	zone    string
	kafka   string
	gossip  string
	peer    string
	version string
	// identity and binding authenticated the login. Both are empty if the cluster is open.
	identity string
	binding  string
	node     int32
	started  int64
	level    uint32 // the feature level that the agent announced
	ended    bool
	endedAt  int64
	commits  []shareCommits // by share
}

// shareCommits is the commit sequence of one session in one share.
type shareCommits struct {
	share   uint16 // name id
	last    uint64 // the last sequence committed or abandoned
	acked   uint64 // answers up to this sequence are dropped
	rows    int    // in all stored answers
	answers []storedAnswer
}

// storedAnswer is the answer to one sequence. It is kept until the agent acknowledges it, and never
// changes.
type storedAnswer struct {
	sequence uint64
	answers  []segment.Answer
}

// node is what the state remembers of an agent: its node id does not change while the state knows the
// agent. An agent has another name after a restart. Then it takes over the node id that was at its address.
type node struct {
	id      int32
	session uint64 // the active session; 0: none
	endedAt int64  // when the last session ended, if none is active
	kafka   string // the address for clients in that session; empty: not known
}

// Limits of the fields of a login, in bytes.
const (
	maxAgent   = 128
	maxZone    = 128
	maxAddress = 512
	maxRoles   = 8
)

func validName(name string) bool { return segment.CheckName("", name) == nil }

func validLogin(c *controlpb.LoginCommand) bool {
	q := c.GetRequest()
	if len(c.GetIdentity()) > maxIdentity || q.GetAgent() == "" || len(q.GetAgent()) > maxAgent || !validName(q.GetGroup()) ||
		len(q.GetZone()) > maxZone || len(q.GetVersion()) > maxAddress || len(q.GetRoles()) > maxRoles {
		return false
	}
	for _, role := range q.GetRoles() {
		if len(role) > maxAgent {
			return false
		}
	}
	for _, address := range []string{q.GetKafkaAddress(), q.GetGossipAddress(), q.GetPeerAddress()} {
		if len(address) > maxAddress {
			return false
		}
	}
	return true
}

// nodeKey identifies an agent. It contains the group, so no group can affect another's agents by using
// their names.
func nodeKey(group, agent string) string { return group + "/" + agent } // a group name has no /

// login opens a session. An agent has at most one active session, so a login ends the previous one. The
// agent may need this, because the answer that told it of that session may have been lost. It is safe
// (I11): the old session keeps its stored answers, and nothing more is committed in it.
func (s *State) login(c *controlpb.LoginCommand, r *Result) {
	q := c.GetRequest()
	if !validLogin(c) {
		r.Code = kafka.InvalidRequest
		return
	}
	if why := s.checkLogin(c); why.code != 0 {
		r.setStatus(why)
		return
	}
	key := nodeKey(q.GetGroup(), q.GetAgent())
	n, known := s.nodes.Get(key)
	group, room := s.nameID(q.GetGroup())
	if !room {
		r.setStatus(s.tooManyNames())
		return
	}
	if n.session == 0 && s.live >= s.limits.MaxSessions {
		r.setStatus(overLimit(kafka.ThrottlingQuotaExceeded, limit.Agents, s.limits.MaxSessions, "%d agents are logged in", s.live))
		return
	}
	if n.session == 0 && !s.hasRoom(q.GetGroup(), agentsBudget, 1) {
		r.setStatus(s.overBudget(kafka.ThrottlingQuotaExceeded, q.GetGroup(), agentsBudget))
		return
	}
	former, restarted := "", false
	if !known {
		former, restarted = s.formerNode(q)
	}
	if !known && !restarted && !s.roomForNode(q.GetGroup()) {
		r.setStatus(overLimit(kafka.ThrottlingQuotaExceeded, limit.Agents, s.limits.MaxNodes, "%d agents have a node id", s.nodes.Len()))
		return
	}
	if n.session != 0 {
		s.endSession(n.session)
		n, _ = s.nodes.Get(key)
	}
	switch {
	case known:
		s.schedule.Delete(s.nodeTimer(key, n))
	case restarted:
		n, _ = s.nodes.Get(former)
		s.schedule.Delete(s.nodeTimer(former, n))
		s.deleteNode(former)
	default:
		n.id = s.nextNode
		s.nextNode++
	}
	x := s.openSession(c, group, n.id)
	s.setNode(key, node{id: n.id, session: x.id})
	s.firstKey(q.GetGroup(), c.GetGossipKey())
	r.Login = s.loginResponse(x)
	s.record(&controlpb.AuditEvent{
		Kind: AuditLogin, Identity: x.identity, Binding: x.binding, Group: q.GetGroup(), Agent: x.agent,
		Detail: fmt.Sprintf("session %d with roles %v", x.id, x.roles),
	})
}

// formerNode finds an agent of the same group and with the same address for clients that has ended. Clients would take the same agent
// with another node id for a new broker. While a session at the address is active, another agent may run there, so this one gets a node
// id of its own: machines may be copies of each other, and containers may have the same address.
func (s *State) formerNode(q *controlpb.LoginRequest) (key string, found bool) {
	if s.rules < 6 || q.GetKafkaAddress() == "" {
		return "", false
	}
	prefix := nodeKey(q.GetGroup(), "")
	var last node
	s.nodes.Ascend(prefix, func(k string, n node) bool {
		if !strings.HasPrefix(k, prefix) {
			return false
		}
		if n.session == 0 && n.kafka == q.GetKafkaAddress() && (!found || n.endedAt > last.endedAt || n.endedAt == last.endedAt && n.id < last.id) {
			key, last, found = k, n, true
		}
		return true
	})
	return key, found
}

// checkLogin checks a login against the agent's binding or, while there are no bindings, against its group.
func (s *State) checkLogin(c *controlpb.LoginCommand) status {
	q := c.GetRequest()
	who := Caller{
		Agent: q.GetAgent(), Identity: c.GetIdentity(), Binding: c.GetBinding(), Group: q.GetGroup(), Roles: q.GetRoles(), Open: c.GetBinding() == "",
	}
	if d := s.Allow(who, Call{Kind: CallLogin}); !d.Allowed {
		return status{d.Code, d.Reason}
	}
	if q.GetFeatureLevel() < s.level && reads(q.GetRoles()) {
		return refuse(kafka.UnsupportedVersion, "this version of isthmus can't read all records of the cluster (feature level %d, needed is %d): start a newer version", q.GetFeatureLevel(), s.level)
	}
	b, ok := s.bindings.Get(c.GetBinding())
	if !ok {
		return status{}
	}
	most, others := s.MaxAgents(b.pb), int64(len(s.index.sessions[c.GetBinding()]))
	if n, _ := s.nodes.Get(nodeKey(q.GetGroup(), q.GetAgent())); n.session != 0 {
		if x, _ := s.sessions.Get(n.session); x.binding == c.GetBinding() {
			others-- // the login ends that session
		}
	}
	if most == 0 || others < most {
		return status{}
	}
	advice := ""
	if b.pb.GetMaxAgents() == 0 {
		advice = fmt.Sprintf(" (that is the default: raise it with isthmus binding alter %s --max-agents)", c.GetBinding())
	}
	return refuse(kafka.PolicyViolation, "binding %q lets %d agents in, and they are there%s", c.GetBinding(), most, advice)
}

func (s *State) openSession(c *controlpb.LoginCommand, group uint16, nodeID int32) *session {
	q := c.GetRequest()
	x := &session{
		gen: s.gen, id: s.nextSession, agent: q.GetAgent(), group: group, roles: slices.Clone(q.GetRoles()),
		zone: q.GetZone(), kafka: q.GetKafkaAddress(), gossip: q.GetGossipAddress(), peer: q.GetPeerAddress(),
		version: q.GetVersion(), level: q.GetFeatureLevel(), node: nodeID, started: s.time,
		identity: c.GetIdentity(), binding: c.GetBinding(),
	}
	s.nextSession++
	s.live++
	s.usageOf(group).of[agentsBudget]++
	s.index.addSession(x)
	s.sessions.Set(x.id, x)
	return x
}

func (s *State) loginResponse(x *session) *controlpb.LoginResponse {
	group := s.names[x.group]
	keys, _ := s.gossip.Get(group)
	out := s.exportSession(x)
	res := &controlpb.LoginResponse{
		Session:     x.id,
		Incarnation: s.limits.Meta.Incarnation,
		Cluster:     s.limits.Meta.Cluster,
		ClusterId:   s.limits.Meta.ClusterID,
		NodeId:      x.node,
		LeaseMs:     s.limits.Lease.Milliseconds(),
		HeartbeatMs: s.limits.Heartbeat.Milliseconds(),
		GossipKey:   keys.keys[0],
		Seeds:       s.Seeds(group),
		Shares:      s.SharesOf(out),
		Keys:        keys.proto(),
		Quota:       s.Quota(group),
		Agents:      s.Agents(group),
	}
	return res
}

// roomForNode reports whether the state can remember another agent. If necessary it forgets the agent that
// has been gone for longest, which only loses its node id. A group with twice as many as its budget of agents forgets one of its own.
func (s *State) roomForNode(group string) bool {
	prefix := ""
	switch {
	case s.budgets.of(group).nodes/2 >= s.budgetOf(group, agentsBudget):
		prefix = nodeKey(group, "")
	case s.nodes.Len() < s.limits.MaxNodes:
		return true
	}
	oldest, found := "", false
	var since node
	s.nodes.Ascend(prefix, func(key string, n node) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		if n.session == 0 && (!found || n.endedAt < since.endedAt) {
			oldest, since, found = key, n, true
		}
		return true
	})
	if found {
		s.schedule.Delete(s.nodeTimer(oldest, since))
		s.deleteNode(oldest)
	}
	return found
}

// setNode and deleteNode count the nodes of each group.
func (s *State) setNode(key string, n node) {
	if _, replaced := s.nodes.Set(key, n); !replaced {
		group, _, _ := strings.Cut(key, "/")
		s.budgets.of(group).nodes++
	}
}

func (s *State) deleteNode(key string) {
	if _, had := s.nodes.Delete(key); had {
		group, _, _ := strings.Cut(key, "/")
		s.budgets.of(group).nodes--
	}
}

// endSession ends an active session. No later commit of the session is accepted.
func (s *State) endSession(id uint64) {
	x, ok := s.sessions.Get(id)
	if !ok || x.ended {
		return
	}
	x = s.mutSession(x)
	x.ended, x.endedAt = true, s.time
	s.live--
	s.usageOf(x.group).of[agentsBudget]--
	s.index.removeSession(x)
	s.endLeases(func(l *lease) bool { return l.session == id })
	s.schedule.Set(s.sessionTimer(x))
	key := nodeKey(s.names[x.group], x.agent)
	if n, ok := s.nodes.Get(key); ok && n.session == id {
		n = node{id: n.id, endedAt: s.time}
		if s.rules >= 6 {
			n.kafka = x.kafka
		}
		s.nodes.Set(key, n)
		s.schedule.Set(s.nodeTimer(key, n))
	}
}

func (s *State) sessionTimer(x *session) timer {
	return timer{at: x.endedAt + s.limits.AnswersKept.Milliseconds(), kind: timerSession, number: x.id}
}

func (s *State) nodeTimer(key string, n node) timer {
	return timer{at: n.endedAt + s.limits.NodesKept.Milliseconds(), kind: timerNode, name: key}
}

func (s *State) forgetSession(d timer) int {
	s.schedule.Delete(d)
	if x, had := s.sessions.Delete(d.number); had {
		s.usageOf(x.group).answers -= x.storedRows()
	}
	s.forgetReported(d.number)
	return 1
}

func (s *State) forgetNode(d timer) int {
	s.schedule.Delete(d)
	s.deleteNode(d.name)
	return 1
}

// mutSession returns x for writing. If a snapshot may use x, it replaces x by a copy.
func (s *State) mutSession(x *session) *session {
	if x.gen == s.gen {
		return x
	}
	c := *x
	c.gen = s.gen
	c.commits = slices.Clone(x.commits)
	for i := range c.commits {
		c.commits[i].answers = slices.Clone(c.commits[i].answers)
	}
	s.sessions.Set(c.id, &c)
	return &c
}

// find returns the index of a share's commits, or the index at which to insert it.
func (x *session) find(share uint16) (int, bool) {
	return slices.BinarySearchFunc(x.commits, share, func(l shareCommits, w uint16) int { return cmp.Compare(l.share, w) })
}

// storedRows returns the number of rows in all stored answers.
func (x *session) storedRows() (n int64) {
	for i := range x.commits {
		n += int64(x.commits[i].rows)
	}
	return n
}

// trim drops the answers up to acked.
func (l *shareCommits) trim(acked uint64) {
	l.acked = max(l.acked, min(acked, l.last))
	for len(l.answers) > 0 && l.answers[0].sequence <= l.acked {
		l.rows -= len(l.answers[0].answers)
		l.answers[0] = storedAnswer{}
		l.answers = l.answers[1:]
	}
}

// store keeps the answer to a sequence.
func (l *shareCommits) store(sequence uint64, answers []segment.Answer) {
	l.last = sequence
	l.rows += len(answers)
	l.answers = append(l.answers, storedAnswer{sequence: sequence, answers: answers})
}

func (l *shareCommits) answer(sequence uint64) ([]segment.Answer, bool) {
	i, ok := slices.BinarySearchFunc(l.answers, sequence, func(k storedAnswer, q uint64) int { return cmp.Compare(k.sequence, q) })
	if !ok {
		return nil, false
	}
	return l.answers[i].answers, true
}
