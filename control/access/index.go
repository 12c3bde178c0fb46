package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// accessIndex finds bindings, join tokens and grants without a full scan, so changes stay fast in large clusters. It is derived from the
// state, and snapshots don't store it.
type accessIndex struct {
	admins        int                    // the number of bindings with admin
	joined        map[string]string      // bindings made for join tokens, by the URI that they match
	idPrefixes    prefixIndex            // the id prefixes of bindings and join tokens
	topicPrefixes prefixIndex            // the topic prefixes that groups have reserved, normalized by topic.Unified
	groups        base.Counts            // for each group, the number of its bindings and grants, without unasked grants
	members       base.Counts            // for each group, the number of bindings that make people its members
	offersIn      base.Counts            // for each share, the number of its offers
	writers       base.Counts            // for each group, the number of its grants to produce that have not expired
	writersOf     map[string]base.Counts // by share and then by group, the number of grants to produce that have not expired
	usersOf       map[string]base.Counts // by share and then by group, the number of grants

	forAllShares cow.Map[string, *grant] // by name. The counts above have only their copies
}

func newAccessIndex() accessIndex {
	return accessIndex{
		joined: map[string]string{},
		groups: base.Counts{}, members: base.Counts{}, offersIn: base.Counts{}, writers: base.Counts{}, writersOf: map[string]base.Counts{},
		usersOf: map[string]base.Counts{},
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

// countGrant adds a grant to the counts (sign 1), or subtracts it (sign -1).
func (x *accessIndex) countGrant(g *grant, sign int) {
	group, share := g.pb.GetGroup(), g.pb.GetShare()
	if isForAllShares(g.pb) {
		x.groups.Add(group, sign)
		if x.forAllShares.Delete(g.name()); sign > 0 {
			x.forAllShares.Set(g.name(), g)
		}
		return
	}
	countIn(x.usersOf, share, group, sign)
	if !g.unasked {
		x.groups.Add(group, sign)
	}
	if g.expired || g.pb.GetAccess() != controlpb.RoleProduce {
		return
	}
	x.writers.Add(group, sign)
	countIn(x.writersOf, share, group, sign)
}

func countIn(byShare map[string]base.Counts, share, group string, sign int) {
	if byShare[share] == nil {
		byShare[share] = base.Counts{}
	}
	if byShare[share].Add(group, sign); len(byShare[share]) == 0 {
		delete(byShare, share)
	}
}
