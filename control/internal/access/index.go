package control

import "slices"

// accessIndex finds bindings, join tokens and grants without a full scan, so changes stay fast in large
// clusters. It is derived from the state and not in snapshots.
type accessIndex struct {
	admins        int               // bindings with admin
	joined        map[string]string // bindings made for join tokens, by the URI that they match
	idPrefixes    prefixIndex       // of bindings and join tokens
	topicPrefixes prefixIndex       // of groups, by topic.Unified
	groups        counts            // bindings, and grants that are not unasked, by group
	members       counts            // bindings of people, by group
	offersIn      counts            // by share
	writers       counts            // grants to produce that have not expired, by group
	writersOf     map[string]counts // the same by share
}

func newAccessIndex() accessIndex {
	return accessIndex{
		joined: map[string]string{},
		groups: counts{}, members: counts{}, offersIn: counts{}, writers: counts{}, writersOf: map[string]counts{},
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
	for _, group := range b.pb.GetMember() {
		x.members.add(group, sign)
	}
	x.idPrefixes.add(b.pb.GetGroup(), b.pb.GetIdPrefixes(), sign)
}

// countGrant adds (sign 1) or subtracts (sign -1) a grant.
func (x *accessIndex) countGrant(g *grant, sign int) {
	group, share := g.pb.GetGroup(), g.pb.GetShare()
	if !g.unasked {
		x.groups.add(group, sign)
	}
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

// removeID removes a number from the sorted list under key.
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
