package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// sessionTable holds the sessions of agents and their node ids.
type sessionTable struct {
	byID     cow.Map[uint64, *session]
	next     uint64
	first    uint64                // the session ids from this one up to the field next were issued by this cluster; 0: not chosen yet
	nodes    cow.Map[string, node] // the node id of each agent, keyed by group and agent name
	nextNode int32

	// These fields count and index the sessions that have not ended. They are derived, and their lists have the oldest session first.
	live      int
	active    cow.Map[uint64, struct{}]
	byBinding map[string][]uint64
	seeds     map[uint16][]uint64 // the sessions that have a gossip address, by group

	// The fields below refer to parts of State: its numbered names of groups and shares, the groups' budgets, and the timers.
	names    *base.Names
	budgets  *budgets
	schedule cow.Sorted[base.Timer]
}

func newSessionTable(names *base.Names, budgets *budgets, schedule cow.Sorted[base.Timer]) sessionTable {
	return sessionTable{
		next: 1, nextNode: 1, byBinding: map[string][]uint64{}, seeds: map[uint16][]uint64{},
		names: names, budgets: budgets, schedule: schedule,
	}
}

// addActive indexes a session that has not ended. Its id must be higher than the ids of all indexed sessions.
func (st *sessionTable) addActive(x *session) {
	st.live++
	st.active.Set(x.id, struct{}{})
	st.byBinding[x.binding] = append(st.byBinding[x.binding], x.id)
	if x.gossip != "" {
		st.seeds[x.group] = append(st.seeds[x.group], x.id)
	}
}

func (st *sessionTable) removeActive(x *session) {
	st.live--
	st.active.Delete(x.id)
	base.RemoveID(st.byBinding, x.binding, x.id)
	base.RemoveID(st.seeds, x.group, x.id)
}

// session is an agent's lease. After it ends, the state keeps it for a while, so that repeated commits still get their stored answers.
// Session ids only rise, so the state can tell that a forgotten session once existed.
type session struct {
	gen     uint64
	id      uint64
	agent   string
	group   uint16 // the id of the group's name in State.names
	roles   []string
	zone    string
	kafka   string
	gossip  string
	peer    string
	version string
	// identity is who the agent logged in as, and binding is the rule that let it in. Both are empty if the cluster has no bindings.
	identity string
	binding  string
	node     int32
	started  int64
	level    uint32 // the feature level that the agent announced
	ended    bool
	endedAt  int64
	commits  []shareCommits // the last committed sequence and the stored answers, for each share
}

// maxRoles is the maximum number of roles in a login.
const maxRoles = 8

func validLogin(c *controlpb.LoginCommand) bool {
	q := c.GetRequest()
	if len(c.GetIdentity()) > base.MaxIdentity || q.GetAgent() == "" || len(q.GetAgent()) > base.MaxAgent || !base.ValidName(q.GetGroup()) ||
		len(q.GetZone()) > base.MaxZone || len(q.GetVersion()) > base.MaxAddress || len(q.GetRoles()) > maxRoles {
		return false
	}
	for _, role := range q.GetRoles() {
		if len(role) > base.MaxAgent {
			return false
		}
	}
	for _, address := range []string{q.GetKafkaAddress(), q.GetGossipAddress(), q.GetPeerAddress()} {
		if len(address) > base.MaxAddress {
			return false
		}
	}
	return true
}

// login opens a session. An agent has at most one active session, so a login ends the previous session. The agent may need this, because
// the answer to its previous login may have been lost. Ending the old session is safe (I11): it keeps the stored answers to its commits,
// and accepts no more commits.
func (s *State) login(c *controlpb.LoginCommand, r *Result) {
	q := c.GetRequest()
	if !validLogin(c) {
		r.Code = kafka.InvalidRequest
		return
	}
	if why := s.checkLogin(c); why.Code != 0 {
		r.setStatus(why)
		return
	}
	key := nodeKey(q.GetGroup(), q.GetAgent())
	n, known := s.sessions.nodes.Get(key)
	group, room := s.names.Intern(q.GetGroup(), s.limits.MaxNames)
	if !room {
		r.setStatus(s.names.TooMany(s.limits.MaxNames))
		return
	}
	if n.session == 0 && s.sessions.live >= s.limits.MaxSessions {
		r.setStatus(base.OverLimit(kafka.ThrottlingQuotaExceeded, limittext.Agents, s.limits.MaxSessions, "%d agents are logged in", s.sessions.live))
		return
	}
	if n.session == 0 && !s.hasRoom(q.GetGroup(), agentsBudget, 1) {
		r.setStatus(s.overBudget(kafka.ThrottlingQuotaExceeded, q.GetGroup(), agentsBudget))
		return
	}
	former, restarted := "", false
	if !known {
		former, restarted = s.sessions.formerNode(q, s.rules)
	}
	if !known && !restarted && !s.roomForNode(q.GetGroup()) {
		r.setStatus(base.OverLimit(kafka.ThrottlingQuotaExceeded, limittext.Agents, s.limits.MaxNodes, "%d agents have a node id", s.sessions.nodes.Len()))
		return
	}
	if n.session != 0 {
		s.endSession(n.session)
		n, _ = s.sessions.nodes.Get(key)
	}
	switch {
	case known:
		s.schedule.Delete(n.timer(key, s.limits.NodesKept))
	case restarted:
		n, _ = s.sessions.nodes.Get(former)
		s.schedule.Delete(n.timer(former, s.limits.NodesKept))
		s.sessions.deleteNode(former)
	default:
		n.id = s.sessions.nextNode
		s.sessions.nextNode++
	}
	x := s.sessions.openSession(c, group, n.id, s.clock.StateTime, s.gen)
	s.sessions.setNode(key, node{id: n.id, session: x.id})
	s.access.SetFirstKey(q.GetGroup(), c.GetGossipKey())
	s.access.NoteLogin(q.GetGroup(), x.level)
	r.Login = s.loginResponse(x)
	s.access.Record(&controlpb.AuditEvent{
		Kind: access.AuditLogin, Identity: x.identity, Binding: x.binding, Group: q.GetGroup(), Agent: x.agent,
		Detail: fmt.Sprintf("session %d with roles %v", x.id, x.roles),
	})
}

// checkLogin checks a login against the agent's binding or, while there are no bindings, against its group.
func (s *State) checkLogin(c *controlpb.LoginCommand) base.Status {
	q := c.GetRequest()
	who := access.Caller{
		Agent: q.GetAgent(), Identity: c.GetIdentity(), Binding: c.GetBinding(), Group: q.GetGroup(), Roles: q.GetRoles(), Open: c.GetBinding() == "",
	}
	if d := s.Allow(who, access.Call{Kind: access.CallLogin}); !d.Allowed {
		return base.Status{Code: d.Code, Reason: d.Reason}
	}
	if q.GetFeatureLevel() < s.versions.level && reads(q.GetRoles()) {
		return base.Refuse(kafka.UnsupportedVersion, "this version of isthmus can't read all records of the cluster (feature level %d, but %d is required): start a newer version", q.GetFeatureLevel(), s.versions.level)
	}
	if q.GetFeatureLevel() < pairLevel && s.Pair() != nil {
		return base.Refuse(kafka.UnsupportedVersion, "this version of isthmus can't follow the cluster to its standby: start version 0.7 or later")
	}
	if why := s.access.CheckEnforces(q); why.Code != 0 {
		return why
	}
	b, ok := s.Binding(c.GetBinding())
	if !ok {
		return base.Status{}
	}
	most, others := s.MaxAgents(b), int64(len(s.sessions.byBinding[c.GetBinding()]))
	if n, _ := s.sessions.nodes.Get(nodeKey(q.GetGroup(), q.GetAgent())); n.session != 0 {
		if x, _ := s.sessions.byID.Get(n.session); x.binding == c.GetBinding() {
			others-- // this login will end the agent's previous session, so that session doesn't count
		}
	}
	if most == 0 || others < most {
		return base.Status{}
	}
	advice := ""
	if b.GetMaxAgents() == 0 {
		advice = fmt.Sprintf(" (that is the default: raise it with isthmus binding alter %s --max-agents)", c.GetBinding())
	}
	return base.Refuse(kafka.PolicyViolation, "binding %q lets %d agents in, and that many are logged in%s", c.GetBinding(), most, advice)
}

func (st *sessionTable) openSession(c *controlpb.LoginCommand, group uint16, nodeID int32, stateTime int64, gen uint64) *session {
	q := c.GetRequest()
	x := &session{
		gen: gen, id: st.next, agent: q.GetAgent(), group: group, roles: slices.Clone(q.GetRoles()),
		zone: q.GetZone(), kafka: q.GetKafkaAddress(), gossip: q.GetGossipAddress(), peer: q.GetPeerAddress(),
		version: q.GetVersion(), level: q.GetFeatureLevel(), node: nodeID, started: stateTime,
		identity: c.GetIdentity(), binding: c.GetBinding(),
	}
	st.next++
	st.budgets.usageOf(group).add(agentsBudget, 1)
	st.addActive(x)
	st.byID.Set(x.id, x)
	return x
}

func (s *State) loginResponse(x *session) *controlpb.LoginResponse {
	group := s.names.ByID[x.group]
	keys, _ := s.GossipKeys(group)
	out := s.sessions.export(x)
	res := &controlpb.LoginResponse{
		Session:     x.id,
		Incarnation: s.limits.Meta.Incarnation,
		Cluster:     s.limits.Meta.Cluster,
		ClusterId:   s.limits.Meta.ClusterID,
		NodeId:      x.node,
		LeaseMs:     s.limits.Lease.Milliseconds(),
		HeartbeatMs: s.limits.Heartbeat.Milliseconds(),
		GossipKey:   keys.GetKeys()[0],
		Seeds:       s.Seeds(group),
		Shares:      s.SharesOf(out),
		Keys:        keys,
		Quota:       s.Quota(group),
		Agents:      s.Agents(group),
	}
	res.UnaskedShares, res.EncryptedShares = s.UnaskedShares(group, res.GetShares()), s.EncryptedAmong(res.GetShares())
	return res
}

// endSession ends an active session. No later commit of the session is accepted.
func (s *State) endSession(id uint64) { s.endSessionAs(id, false) }

// endSessionAs is endSession that says whether the agent's heartbeats have stopped.
func (s *State) endSessionAs(id uint64, expired bool) {
	x, ok := s.sessions.byID.Get(id)
	if !ok || x.ended {
		return
	}
	x = s.sessions.mut(x, s.gen)
	x.ended, x.endedAt = true, s.clock.StateTime
	s.budgets.usageOf(x.group).add(agentsBudget, -1)
	s.sessions.removeActive(x)
	s.noteDeparture(x, expired)
	s.access.NoteAgent(s.names.ByID[x.group], x.level)
	s.endLeases(func(l *lease) bool { return l.session == id })
	s.schedule.Set(x.timer(s.limits.AnswersKept))
	key := nodeKey(s.names.ByID[x.group], x.agent)
	if n, ok := s.sessions.nodes.Get(key); ok && n.session == id {
		n = node{id: n.id, endedAt: s.clock.StateTime}
		if s.rules >= base.RestartedAgentRules {
			n.kafka = x.kafka
		}
		s.sessions.nodes.Set(key, n)
		s.schedule.Set(n.timer(key, s.limits.NodesKept))
	}
}

func (x *session) timer(kept time.Duration) base.Timer {
	return base.Timer{At: x.endedAt + kept.Milliseconds(), Kind: base.TimerSession, Number: x.id}
}

func (s *State) forgetSession(d base.Timer) int {
	s.schedule.Delete(d)
	if x, had := s.sessions.byID.Delete(d.Number); had {
		s.budgets.usageOf(x.group).answers -= x.storedRows()
	}
	s.meter.forgetReported(d.Number)
	return 1
}

// mut returns a session that may be modified. If a snapshot may still use the given session, mut replaces it with a copy.
func (st *sessionTable) mut(x *session, gen uint64) *session {
	if x.gen == gen {
		return x
	}
	c := *x
	c.gen = gen
	c.commits = slices.Clone(x.commits)
	for i := range c.commits {
		c.commits[i].answers = slices.Clone(c.commits[i].answers)
	}
	st.byID.Set(c.id, &c)
	return &c
}

// storedRows returns the number of rows in all answers that the session has stored for repeated commits.
func (x *session) storedRows() (n int64) {
	for i := range x.commits {
		n += int64(x.commits[i].rows)
	}
	return n
}

// endSessions ends the active sessions for which end returns true, oldest first.
func (s *State) endSessions(end func(*session) bool) {
	var ids []uint64
	s.sessions.active.Scan(func(id uint64, _ struct{}) bool {
		if x, _ := s.sessions.byID.Get(id); end(x) {
			ids = append(ids, id)
		}
		return true
	})
	for _, id := range ids {
		s.endSession(id)
	}
}

// endSessionsBy ends the active sessions of a binding for which end returns true, oldest first.
func (s *State) endSessionsBy(binding string, end func(*session) bool) {
	for _, id := range slices.Clone(s.sessions.byBinding[binding]) {
		if x, ok := s.sessions.byID.Get(id); ok && end(x) {
			s.endSession(id)
		}
	}
}
