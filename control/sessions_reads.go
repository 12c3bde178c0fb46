package control

import (
	"iter"
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
)

// Session describes an agent's lease.
type Session struct {
	ID      uint64
	Agent   string
	Group   string
	Roles   []string
	Zone    string
	Kafka   string
	Gossip  string
	Peer    string
	Version string
	Level   uint32 // the feature level that the agent announced; see FeatureLevel
	NodeID  int32
	Started int64 // state time
	// Identity is who the agent logged in as, and Binding is the rule that let it in. Both are empty if the cluster has no bindings.
	Identity string
	Binding  string
	Ended    bool
}

// Caller returns the session's agent as a caller for access control. The caller never has Admin, which only a token can grant.
func (x *Session) Caller() access.Caller {
	return access.Caller{
		Session: x.ID, Agent: x.Agent, Identity: x.Identity, Binding: x.Binding, Group: x.Group, Roles: x.Roles, Open: x.Binding == "",
	}
}

func (st *sessionTable) export(x *session) Session {
	return Session{
		ID: x.id, Agent: x.agent, Group: st.names.ByID[x.group], Roles: x.roles, Zone: x.zone, Kafka: x.kafka,
		Gossip: x.gossip, Peer: x.peer, Version: x.version, Level: x.level, NodeID: x.node, Started: x.started, Ended: x.ended,
		Identity: x.identity, Binding: x.binding,
	}
}

// Session finds a session that is active, or that has ended but still stores the answers to its commits.
func (s *State) Session(id uint64) (Session, bool) {
	x, ok := s.sessions.byID.Get(id)
	if !ok {
		return Session{}, false
	}
	return s.sessions.export(x), true
}

// EachSession calls f for every session, oldest first, until f returns false. It includes ended sessions that the state still keeps.
func (s *State) EachSession(f func(Session) bool) {
	s.sessions.byID.Scan(func(_ uint64, x *session) bool { return f(s.sessions.export(x)) })
}

// ActiveSessions yields the sessions that have not ended, oldest first.
func (s *State) ActiveSessions() iter.Seq[Session] {
	return func(yield func(Session) bool) {
		for id := range base.Each(&s.sessions.active, 0) {
			if x, ok := s.sessions.byID.Get(id); ok && !x.ended && !yield(s.sessions.export(x)) {
				return
			}
		}
	}
}

// MaxSeeds is the maximum number of gossip addresses in an answer. An agent needs only one address that works.
const MaxSeeds = 32

// Seeds returns gossip addresses of a group's active agents, latest login first.
func (s *State) Seeds(group string) []string {
	var seeds []string
	nameID, ok := s.names.IDs[group]
	if !ok {
		return nil
	}
	for _, id := range slices.Backward(s.sessions.seeds[nameID][max(0, len(s.sessions.seeds[nameID])-MaxSeeds):]) {
		x, _ := s.sessions.byID.Get(id)
		seeds = append(seeds, x.gossip)
	}
	return seeds
}

// rolesOfGroups returns the roles of each group's agents, as far as their sessions are remembered.
func (s *State) rolesOfGroups() map[string][]string {
	roles := map[string][]string{}
	for _, x := range base.Each(&s.sessions.byID, 0) {
		group := s.names.ByID[x.group]
		roles[group] = base.Sorted(append(roles[group], x.roles...))
	}
	return roles
}
