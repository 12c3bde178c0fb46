package control

import (
	"slices"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// accessIndex finds bindings, join tokens and sessions without a scan of all, so changes stay fast in large
// clusters. It is derived from the state and not in snapshots.
type accessIndex struct {
	admins        int                         // bindings with admin
	joined        map[string]string           // bindings made for join tokens, by the URI that they match
	sessions      map[string][]uint64         // active sessions, oldest first, by binding
	seeds         map[uint16][]uint64         // active sessions with an address for gossip, oldest first, by group
	active        btree.Map[uint64, struct{}] // all active sessions
	idPrefixes    prefixIndex                 // of bindings and join tokens
	topicPrefixes prefixIndex                 // of groups, by topic.Unified
	groups        counts                      // grants and bindings, by group
	writers       counts                      // grants to produce that have not expired, by group
	writersOf     map[string]counts           // the same by share
}

func newAccessIndex() accessIndex {
	return accessIndex{
		joined: map[string]string{}, sessions: map[string][]uint64{}, seeds: map[uint16][]uint64{},
		groups: counts{}, writers: counts{}, writersOf: map[string]counts{},
	}
}

func (x *accessIndex) addBinding(b *binding) {
	if b.joined {
		x.joined[b.pb.GetMatch().GetUri()] = b.pb.GetName()
	}
	x.countBinding(b, 1)
}

func (x *accessIndex) removeBinding(b *binding) {
	if uri := b.pb.GetMatch().GetUri(); b.joined && x.joined[uri] == b.pb.GetName() {
		delete(x.joined, uri)
	}
	x.countBinding(b, -1)
}

func (x *accessIndex) countBinding(b *binding, sign int) {
	if b.pb.GetAdmin() {
		x.admins += sign
	}
	if group := b.pb.GetGroup(); group != "" {
		x.groups.add(group, sign)
	}
	x.idPrefixes.add(b.pb.GetGroup(), b.pb.GetIdPrefixes(), sign)
}

// countGrant adds (sign 1) or subtracts (sign -1) a grant.
func (x *accessIndex) countGrant(g *grant, sign int) {
	group, share := g.pb.GetGroup(), g.pb.GetShare()
	x.groups.add(group, sign)
	if g.expired || g.pb.GetAccess() != RoleProduce {
		return
	}
	x.writers.add(group, sign)
	if x.writersOf[share] == nil {
		x.writersOf[share] = counts{}
	}
	if x.writersOf[share].add(group, sign); len(x.writersOf[share]) == 0 {
		delete(x.writersOf, share)
	}
}

func (x *accessIndex) addSession(s *session) { // ids ascend
	x.sessions[s.binding] = append(x.sessions[s.binding], s.id)
	if s.gossip != "" {
		x.seeds[s.group] = append(x.seeds[s.group], s.id)
	}
	x.active.Set(s.id, struct{}{})
}

func (x *accessIndex) removeSession(s *session) {
	x.active.Delete(s.id)
	removeID(x.sessions, s.binding, s.id)
	removeID(x.seeds, s.group, s.id)
}

// removeID removes a session from one of some sorted lists.
func removeID[K comparable](lists map[K][]uint64, key K, id uint64) {
	ids := lists[key]
	if i, ok := slices.BinarySearch(ids, id); ok && i == 0 {
		ids = ids[1:] // when all sessions of a list end, they do so in this order
	} else if ok {
		ids = slices.Delete(ids, i, i+1)
	}
	if lists[key] = ids; len(ids) == 0 {
		delete(lists, key)
	}
}

// setToken and deleteToken maintain the index of the join tokens.
func (s *State) setToken(t *controlpb.JoinToken) {
	s.deleteToken(string(t.GetHash()))
	s.joinTokens.Set(string(t.GetHash()), t)
	s.index.idPrefixes.add(t.GetGroup(), t.GetIdPrefixes(), 1)
}

func (s *State) deleteToken(hash string) {
	if t, ok := s.joinTokens.Delete(hash); ok {
		s.index.idPrefixes.add(t.GetGroup(), t.GetIdPrefixes(), -1)
	}
}

// endSessionsBy ends the active sessions of a binding for which end returns true, oldest first.
func (s *State) endSessionsBy(binding string, end func(*session) bool) {
	for _, id := range slices.Clone(s.index.sessions[binding]) {
		if x, ok := s.sessions.Get(id); ok && end(x) {
			s.endSession(id)
		}
	}
}

func always(*session) bool { return true }
