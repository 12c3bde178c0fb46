package access

import "github.com/isthmusdata/isthmus/control/internal/base"

// accessIndex finds bindings, join tokens and grants without a full scan, so changes stay fast in large
// clusters. It is derived from the state and not in snapshots.
type accessIndex struct {
	admins        int                    // bindings with admin
	joined        map[string]string      // bindings made for join tokens, by the URI that they match
	idPrefixes    prefixIndex            // of bindings and join tokens
	topicPrefixes prefixIndex            // of groups, by topic.Unified
	groups        base.Counts            // bindings, and grants that are not unasked, by group
	members       base.Counts            // bindings of people, by group
	offersIn      base.Counts            // by share
	writers       base.Counts            // grants to produce that have not expired, by group
	writersOf     map[string]base.Counts // the same by share
}

func newAccessIndex() accessIndex {
	return accessIndex{
		joined: map[string]string{},
		groups: base.Counts{}, members: base.Counts{}, offersIn: base.Counts{}, writers: base.Counts{}, writersOf: map[string]base.Counts{},
	}
}

func (x *accessIndex) addBinding(b *Binding) {
	if b.joined {
		x.joined[b.pb.GetMatch().GetUri()] = b.pb.GetName()
	}
	x.countBinding(b, 1)
}

func (x *accessIndex) removeBinding(b *Binding) {
	if uri := b.pb.GetMatch().GetUri(); b.joined && x.joined[uri] == b.pb.GetName() {
		delete(x.joined, uri)
	}
	x.countBinding(b, -1)
}

func (x *accessIndex) countBinding(b *Binding, sign int) {
	if b.pb.GetAdmin() {
		x.admins += sign
	}
	if group := b.pb.GetGroup(); group != "" {
		x.groups.Add(group, sign)
	}
	for _, group := range b.pb.GetMember() {
		x.members.Add(group, sign)
	}
	x.idPrefixes.add(b.pb.GetGroup(), b.pb.GetIdPrefixes(), sign)
}

// countGrant adds (sign 1) or subtracts (sign -1) a grant.
func (x *accessIndex) countGrant(g *grant, sign int) {
	group, share := g.pb.GetGroup(), g.pb.GetShare()
	if !g.unasked {
		x.groups.Add(group, sign)
	}
	if g.expired || g.pb.GetAccess() != RoleProduce {
		return
	}
	x.writers.Add(group, sign)
	if x.writersOf[share] == nil {
		x.writersOf[share] = base.Counts{}
	}
	if x.writersOf[share].Add(group, sign); len(x.writersOf[share]) == 0 {
		delete(x.writersOf, share)
	}
}
