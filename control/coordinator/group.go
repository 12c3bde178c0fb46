package coordinator

import (
	"bytes"
	"slices"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// State is the state of a group, with Kafka's names.
type State string

const (
	Empty               State = "Empty"
	PreparingRebalance  State = "PreparingRebalance"
	CompletingRebalance State = "CompletingRebalance"
	Stable              State = "Stable"
	// Dead is reported for unknown groups.
	Dead State = "Dead"
)

// group is a consumer group. Its members are in the order in which they joined.
type group struct {
	name         string
	state        State
	fromEmpty    bool // PreparingRebalance was entered from Empty: the initial delay runs
	generation   int32
	skip         int32 // how many generations the next one skips; the old leader may have used them
	protocolType string
	protocol     string // empty outside of a generation with members
	leader       string // a member's id; empty when there are no members

	members     []*member
	byID        map[string]*member
	static      map[string]*member // by instance id
	pending     map[string]*timer  // ids that were issued and not used yet
	leaderBytes int                // maximum size of the subscriptions in the leader's JoinGroup answer
	m           *Machine
	owner       *owner
	agentGroup  string // of the last member that joined. It becomes the owner of a stored group that has none
	budgeted    bool   // that agent group had a budget

	// Numbers of members, so that requests need no scan.
	joined        int            // have joined and wait for the others
	joinedDynamic int            // of these, the dynamic ones
	notSynced     int            // have not requested their assignment in this generation
	supportedBy   map[string]int // by protocol

	newMemberAdded bool  // extend the initial delay
	delayMs        int64 // length of the current part of the initial delay
	remainingMs    int64 // by which the initial delay may still be extended

	joinTimer timer
	syncTimer timer
	storing   uint64            // token of the assignment that is being stored; 0: none
	assigning map[string][]byte // by member id, while the assignment is being stored
	idleSince int64             // since when it has been empty
}

// member is a member of a group. At most one of its join and sync requests is parked.
type member struct {
	id, instance         string
	clientID, clientHost string
	sessionMs            int32
	rebalanceMs          int32
	protocols            []memberProtocol
	assignment           []byte
	bytes                int // memory of its own, without shared metadata
	leaderBytes          int // maximum size of its subscription in the leader's answer
	gone                 bool

	isNew       bool // has not completed a rebalance yet
	knowsID     bool // its client knew its id before it joined
	joining     bool // waits for a JoinGroup answer, or its caller has disconnected
	join        RequestID
	syncing     bool
	sync        RequestID
	pendingSync bool // has not requested its assignment in this generation
	replacing   RequestID
	replaceTok  uint64 // the store that must be applied before replacing is answered
	replaced    *JoinReply
	session     timer
	unproven    uint8 // heartbeats that are missing to show that its client has kept its id through an outage
}

// memberProtocol is a protocol that a member supports, with its metadata.
type memberProtocol struct {
	name     string
	metadata *sharedMetadata
}

func newGroup(name string, m *Machine, o *owner) *group {
	g := &group{
		name:        name,
		m:           m,
		owner:       o,
		state:       Empty,
		supportedBy: map[string]int{},
		byID:        map[string]*member{},
		static:      map[string]*member{},
		pending:     map[string]*timer{},
	}
	g.joinTimer = timer{kind: timerJoin, group: g}
	g.syncTimer = timer{kind: timerSync, group: g}
	return g
}

// add adds a member. The first one becomes the leader.
func (g *group) add(m *member) {
	if len(g.members) == 0 {
		g.leader = m.id
	}
	m.session.group, m.session.member = g, m
	g.members = append(g.members, m)
	g.byID[m.id] = m
	if m.instance != "" {
		g.static[m.instance] = m
	}
	g.updateSize(m)
}

// setProtocols replaces the protocols of a member. If a name occurs twice, the first one
// counts.
func (g *group) setProtocols(m *member, protocols []Protocol) {
	former := m.protocols
	m.protocols = make([]memberProtocol, 0, len(protocols))
	for _, p := range protocols {
		if m.supports(p.Name) {
			continue
		}
		x, added := g.owner.metadata.acquire(p.Metadata)
		g.charge(added)
		g.supportedBy[p.Name]++
		m.protocols = append(m.protocols, memberProtocol{p.Name, x})
	}
	g.releaseProtocols(former)
}

func (g *group) releaseProtocols(protocols []memberProtocol) {
	for _, p := range protocols {
		g.charge(-g.owner.metadata.release(p.metadata))
		if g.supportedBy[p.name]--; g.supportedBy[p.name] == 0 {
			delete(g.supportedBy, p.name)
		}
	}
}

// updateSize updates the sizes of a member after a change.
func (g *group) updateSize(m *member) {
	longest := 0
	for _, p := range m.protocols {
		longest = max(longest, len(p.metadata.data))
	}
	bytes, size := memberBytes(m), subscriptionBytes(len(m.id), len(m.instance), longest)
	g.charge(bytes - m.bytes)
	g.leaderBytes += size - m.leaderBytes
	m.bytes, m.leaderBytes = bytes, size
}

// assign replaces the assignments of all members with data, by member id.
func (g *group) assign(data map[string][]byte) {
	for _, m := range g.members {
		if given := data[m.id]; given != nil || m.assignment != nil {
			m.assignment = given
			g.updateSize(m)
		}
	}
}

// detach removes a member from everything except g.members. compact removes it there.
func (g *group) detach(m *member) {
	m.session.disarm()
	g.setJoining(m, false)
	g.setPendingSync(m, false)
	delete(g.byID, m.id)
	if m.instance != "" && g.static[m.instance] == m {
		delete(g.static, m.instance)
	}
	g.releaseProtocols(m.protocols)
	g.charge(-m.bytes)
	g.leaderBytes -= m.leaderBytes
	m.protocols, m.bytes, m.leaderBytes, m.gone = nil, 0, 0, true
}

// compact removes detached members. If the leader is gone, the oldest member becomes the
// leader.
func (g *group) compact() {
	g.members = slices.DeleteFunc(g.members, func(o *member) bool { return o.gone })
	if g.byID[g.leader] == nil {
		g.leader = ""
		if len(g.members) > 0 {
			g.leader = g.members[0].id
		}
	}
}

// setJoining records whether a member has joined and waits for the others.
func (g *group) setJoining(m *member, joining bool) {
	if m.joining == joining {
		return
	}
	m.joining = joining
	n := 1
	if !joining {
		n = -1
	}
	g.joined += n
	if m.instance == "" {
		g.joinedDynamic += n
	}
}

// setPendingSync records whether a member still has to request its assignment.
func (g *group) setPendingSync(m *member, pending bool) {
	if m.pendingSync == pending {
		return
	}
	m.pendingSync = pending
	if pending {
		g.notSynced++
	} else {
		g.notSynced--
	}
}

// rename gives a static member its new id after a restart.
func (g *group) rename(m *member, id string) {
	delete(g.byID, m.id)
	if g.leader == m.id {
		g.leader = id
	}
	m.id = id
	g.byID[id] = m
	g.updateSize(m)
}

// fenced reports whether another member has taken over the instance id.
func (g *group) fenced(id, instance string) bool {
	m := g.static[instance]
	return instance != "" && m != nil && m.id != id
}

// check returns the member of a request, or an error code.
func (g *group) check(id, instance string) (*member, int16) {
	if g.fenced(id, instance) {
		return nil, kafka.FencedInstanceID
	}
	m := g.byID[id]
	if m == nil || (instance != "" && g.static[instance] == nil) {
		return nil, kafka.UnknownMemberID
	}
	return m, kafka.None
}

// supports reports whether a member with these protocols could join.
func (g *group) supports(protocolType string, protocols []Protocol) bool {
	if g.state == Empty {
		return protocolType != "" && len(protocols) > 0
	}
	if protocolType != g.protocolType {
		return false
	}
	return slices.ContainsFunc(protocols, func(p Protocol) bool { return g.allSupport(p.Name) })
}

// allSupport reports whether all members support the protocol.
func (g *group) allSupport(name string) bool { return g.supportedBy[name] == len(g.members) }

// vote returns the protocol that most members prefer, of those that all support. If two
// have the same number of votes, the one that was voted for first wins.
func (g *group) vote() string {
	votes := map[string]int{}
	best := ""
	var order []string
	for _, m := range g.members {
		for _, p := range m.protocols {
			if !g.allSupport(p.name) {
				continue
			}
			if votes[p.name] == 0 {
				order = append(order, p.name)
			}
			votes[p.name]++
			break
		}
	}
	for _, name := range order {
		if votes[name] > votes[best] {
			best = name
		}
	}
	return best
}

// rebalanceMs returns how long members may take to join: the longest timeout of all
// members.
func (g *group) rebalanceMs() int64 {
	longest := int32(0)
	for _, m := range g.members {
		longest = max(longest, m.rebalanceMs)
	}
	return int64(longest)
}

// allJoined reports whether the group waits for no member.
func (g *group) allJoined() bool { return len(g.pending) == 0 && g.joined == len(g.members) }

// staying returns how many members will remain after the rebalance.
func (g *group) staying() int { return g.joinedDynamic + len(g.static) }

func (m *member) supports(protocol string) bool {
	return slices.ContainsFunc(m.protocols, func(p memberProtocol) bool { return p.name == protocol })
}

// metadata returns the member's metadata for a protocol, or nil if it does not support
// the protocol.
func (m *member) metadata(protocol string) []byte {
	for _, p := range m.protocols {
		if p.name == protocol {
			return p.metadata.data
		}
	}
	return nil
}

// matches reports whether a member's protocols are unchanged.
func (m *member) matches(protocols []Protocol) bool {
	return slices.EqualFunc(m.protocols, protocols, func(a memberProtocol, b Protocol) bool {
		return a.name == b.Name && bytes.Equal(a.metadata.data, b.Metadata)
	})
}
