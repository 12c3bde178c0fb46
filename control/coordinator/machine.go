package coordinator

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Machine contains the groups of a control plane leader. It is not safe for concurrent
// use.
type Machine struct {
	cfg    Config
	groups map[string]*group
	parked map[RequestID]*member
	stores map[uint64]*group
	token  uint64
	owners map[string]*owner
	bytes  int // memory of all members, their metadata and pending ids
	timers timerQueue
	out    Output

	// Groups of the consumer protocol. No name is in groups too.
	consumers      map[string]*consumerGroup
	consumerStores map[uint64]consumerStore
	unsaved        []*consumerGroup
}

// New returns a machine without groups.
func New(cfg Config) *Machine {
	return &Machine{
		cfg:    cfg,
		groups: map[string]*group{},
		parked: map[RequestID]*member{},
		stores: map[uint64]*group{},
		owners: map[string]*owner{},

		consumers:      map[string]*consumerGroup{},
		consumerStores: map[uint64]consumerStore{},
	}
}

// Take returns the output since the last Take.
func (m *Machine) Take() Output {
	m.saveAll()
	out := m.out
	m.out = Output{}
	return out
}

// Next returns when Tick may have something to do.
func (m *Machine) Next() (at int64, ok bool) { return m.timers.next() }

// generationsToSkip returns how many generations to skip after an election. A leader uses
// a new generation before it is stored with its assignment. If the next leader used the
// same number for other members, a delayed SyncGroup could assign partitions to members
// that do not exist. So every leader uses its own range of a thousand numbers. Ranges
// repeat after 64 elections, when no such request is left.
func generationsToSkip(term uint64, generation int32) int32 {
	if generation > 1<<30 {
		return 0 // too few numbers are left; this takes tens of thousands of elections
	}
	return 1000 * (1 + int32(term%64))
}

// Restore adds a stored classic group: stable with its members, or empty. All members get new
// session timers. term is this leader's.
func (m *Machine) Restore(now int64, term uint64, stored *controlpb.SyncGroupCommand) {
	g := newGroup(stored.GetGroup(), m, m.ownerOf(stored.GetAgentGroup()))
	g.agentGroup = stored.GetAgentGroup()
	g.generation, g.skip = stored.GetGeneration(), generationsToSkip(term, stored.GetGeneration())
	g.protocolType = stored.GetProtocolType()
	g.idleSince = now
	for _, s := range stored.GetMembers() {
		mem := &member{
			id: s.GetId(), instance: s.GetInstanceId(),
			clientID: s.GetClientId(), clientHost: s.GetClientHost(),
			sessionMs: s.GetSessionTimeoutMs(), rebalanceMs: s.GetRebalanceTimeoutMs(),
			assignment: s.GetAssignment(), knowsID: true,
		}
		protocols := make([]Protocol, len(s.GetProtocols()))
		for i, p := range s.GetProtocols() {
			protocols[i] = Protocol{Name: p.GetName(), Metadata: p.GetMetadata()}
		}
		g.setProtocols(mem, protocols)
		g.add(mem)
		m.resetSession(now, mem)
	}
	if len(g.members) > 0 {
		g.state, g.protocol = Stable, stored.GetProtocol()
		if g.byID[stored.GetLeader()] != nil {
			g.leader = stored.GetLeader()
		}
	}
	m.addGroup(g)
}

// Forget drops a parked request whose caller has disconnected. If the member's client
// cannot know its id, the member is removed; otherwise it must join again in time.
func (m *Machine) Forget(now int64, request RequestID) {
	mem := m.parked[request]
	if mem == nil {
		return
	}
	delete(m.parked, request)
	switch request {
	case mem.join:
		mem.join = 0
		mem.session.group.setJoining(mem, false)
	case mem.sync:
		mem.sync, mem.syncing = 0, false
	case mem.replacing:
		mem.replacing, mem.replaced = 0, nil
	}
	if mem.isNew && !mem.knowsID && mem.instance == "" {
		m.removeAndRebalance(now, mem)
		return
	}
	m.resetSession(now, mem)
}

// Tick handles all timers that have fired.
func (m *Machine) Tick(now int64) {
	for t := m.timers.due(now); t != nil; t = m.timers.due(now) {
		switch t.kind {
		case timerSession:
			m.sessionExpired(now, t.member)
		case timerPending:
			m.expirePending(now, t.group, t.id)
		case timerJoin:
			m.joinTimeout(now, t.group)
		case timerSync:
			m.syncTimeout(now, t.group)
		case timerConsumer:
			t.consumer.group.remove(now, t.consumer)
		}
	}
}

// Resign answers all parked requests with COORDINATOR_NOT_AVAILABLE and removes all
// groups, because another leader has them now.
func (m *Machine) Resign() {
	for _, id := range slices.Sorted(maps.Keys(m.parked)) {
		mem := m.parked[id]
		if id == mem.sync {
			m.out.Replies = append(m.out.Replies, Reply{Request: id, Sync: &SyncReply{Code: kafka.CoordinatorNotAvailable}})
			continue
		}
		m.out.Replies = append(m.out.Replies, Reply{Request: id, Join: joinError(mem.id, kafka.CoordinatorNotAvailable)})
	}
	m.resignConsumers()
	clear(m.parked)
	clear(m.groups)
	clear(m.stores)
	m.timers.entries = nil
	clear(m.owners)
	m.bytes = 0
	m.out.Stores = nil
}

// Drop removes an empty group and its pending ids.
func (m *Machine) Drop(name string) int16 {
	switch g, consumers := m.groups[name], m.consumers[name]; {
	case g != nil && g.state == Empty:
		m.drop(g)
	case consumers != nil && len(consumers.members) == 0:
		m.deleteConsumerGroup(consumers)
	case g == nil && consumers == nil:
		return kafka.GroupIDNotFound
	default:
		return kafka.NonEmptyGroup
	}
	return kafka.None
}

func (m *Machine) drop(g *group) {
	for id, t := range g.pending {
		t.disarm()
		g.charge(-pendingBytes(id))
	}
	m.deleteGroup(g)
}

// size returns the number of groups.
func (m *Machine) size() int { return len(m.groups) + len(m.consumers) }

// resetSession restarts a member's session timer.
func (m *Machine) resetSession(now int64, mem *member) {
	mem.session.kind = timerSession
	m.timers.arm(&mem.session, now+int64(mem.sessionMs))
}

// store requests storing the group with these assignments.
func (m *Machine) store(g *group, assignments map[string][]byte) uint64 {
	m.token++
	cmd := &controlpb.SyncGroupCommand{
		Group: g.name, ProtocolType: g.protocolType, Protocol: g.protocol,
		Generation: g.generation, Leader: g.leader, Subscription: g.subscription(), AgentGroup: g.agentGroup,
	}
	for _, mem := range g.members {
		s := &controlpb.GroupMember{
			Id: mem.id, InstanceId: mem.instance, ClientId: mem.clientID, ClientHost: mem.clientHost,
			SessionTimeoutMs: mem.sessionMs, RebalanceTimeoutMs: mem.rebalanceMs, Assignment: assignments[mem.id],
		}
		for _, p := range mem.protocols {
			s.Protocols = append(s.Protocols, &controlpb.GroupProtocol{Name: p.name, Metadata: p.metadata.data})
		}
		cmd.Members = append(cmd.Members, s)
	}
	m.stores[m.token] = g
	m.out.Stores = append(m.out.Stores, Store{Token: m.token, Command: cmd})
	return m.token
}

// Persisted reports the result of a Store; code 0 means that it is applied.
func (m *Machine) Persisted(now int64, token uint64, code int16) {
	if s, ok := m.consumerStores[token]; ok {
		delete(m.consumerStores, token)
		m.saved(now, s, code)
		return
	}
	g := m.stores[token]
	delete(m.stores, token)
	if g == nil || m.groups[g.name] != g {
		return
	}
	if g.storing == token {
		m.assigned(now, g, refusal{code: code})
	}
	for _, mem := range g.members {
		if mem.replaceTok == token {
			m.replacedStored(mem, code)
		}
	}
}

// memberBytes returns the memory of a member, without its metadata.
func memberBytes(m *member) int {
	n := 512 + len(m.id) + len(m.instance) + len(m.clientID) + len(m.clientHost) + len(m.assignment)
	for _, p := range m.protocols {
		n += protocolBytes(p.name)
	}
	return n
}

func protocolBytes(name string) int { return 32 + len(name) }

// subscriptionBytes returns the size of a member in the leader's JoinGroup answer, for
// the largest metadata.
func subscriptionBytes(id, instance, longest int) int { return 16 + id + instance + longest }

// pendingBytes returns the memory of a pending id.
func pendingBytes(id string) int { return 192 + len(id) }

func joinError(member string, code int16) *JoinReply {
	return &JoinReply{Code: code, Generation: -1, Member: member}
}
