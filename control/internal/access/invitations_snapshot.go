package control

import (
	"math"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// invitationsSnapshot is the part of a snapshot with invitations, the accounts of groups and the issuers of agents.
type invitationsSnapshot struct {
	byName  *btree.Map[string, *invitation]
	groups  *btree.Map[string, groupAccount]
	issuers *btree.Map[string, *controlpb.AgentIssuer]
	named   *btree.Map[string, int]
}

func (t *invitationTable) snapshot() invitationsSnapshot {
	return invitationsSnapshot{byName: t.byName.Copy(), groups: t.groups.Copy(), issuers: t.issuers.Copy(), named: t.named.Copy()}
}

func (sn *invitationsSnapshot) write(e *encoder) {
	e.uint(uint64(sn.byName.Len()))
	sn.byName.Scan(func(_ string, i *invitation) bool {
		g := i.pb.GetGrant()
		e.strings([]string{g.GetName(), g.GetGroup(), g.GetShare(), g.GetAccess(), g.GetTopic(), i.pb.GetInvitedBy(), i.pb.GetJoinedBy()})
		for _, flag := range []bool{g.GetPrefix(), g.GetCreate(), i.pb.GetByAdmin(), i.pb.GetBinds()} {
			e.bool(flag)
		}
		for _, at := range []int64{g.GetUntil(), i.pb.GetCreated(), i.pb.GetExpires(), i.pb.GetJoined()} {
			e.int(at)
		}
		writeAccount(e, i.pb.GetAccount())
		e.bytes(i.pb.GetHash())
		e.strings(i.bound)
		if e.version >= 13 {
			e.uint(i.grantID)
		}
		return e.err == nil
	})
	e.uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(group string, owner groupAccount) bool {
		e.strings([]string{group, owner.founder, owner.agents})
		writeAccount(e, owner.account)
		return e.err == nil
	})
	e.uint(uint64(sn.issuers.Len()))
	sn.issuers.Scan(func(_ string, i *controlpb.AgentIssuer) bool {
		e.string(i.GetUrl())
		e.string(i.GetJwks())
		e.strings(i.GetAudiences())
		e.bool(i.GetInvited())
		return e.err == nil
	})
	e.uint(uint64(sn.named.Len()))
	sn.named.Scan(func(share string, n int) bool {
		e.string(share)
		e.uint(uint64(n))
		return e.err == nil
	})
}

func writeAccount(e *encoder, a *controlpb.CloudAccount) {
	e.strings([]string{a.GetCloud(), a.GetId(), a.GetName(), a.GetPartition()})
}

func readAccount(d *decoder) *controlpb.CloudAccount {
	a := &controlpb.CloudAccount{}
	d.texts("account", &a.Cloud, &a.Id, &a.Name, &a.Partition)
	return a
}

func readInvitation(d *decoder) *invitation {
	g := &controlpb.Grant{}
	pb := &controlpb.Invitation{Grant: g}
	d.texts("invitation", &g.Name, &g.Group, &g.Share, &g.Access, &g.Topic, &pb.InvitedBy, &pb.JoinedBy)
	g.Prefix, g.Create, pb.ByAdmin, pb.Binds = d.bool(), d.bool(), d.bool(), d.bool()
	g.Until, pb.Created, pb.Expires, pb.Joined = d.int(), d.int(), d.int(), d.int()
	pb.Account, pb.Hash = readAccount(d), d.bytes("hash")
	i := &invitation{pb: pb, bound: d.strings("bindings of an invitation")}
	if d.version >= 13 {
		i.grantID = d.uint()
	}
	return i
}

func (s *State) readInvitations(d *decoder) {
	t := &s.invitations
	for range d.count("invitations") {
		i := readInvitation(d)
		if d.err != nil {
			return
		}
		t.set(i)
	}
	for range d.count("accounts of groups") {
		var group string
		var owner groupAccount
		d.texts("group of an account", &group, &owner.founder, &owner.agents)
		if owner.account = readAccount(d); d.err != nil {
			return
		}
		t.groups.Set(group, owner)
	}
	for range d.count("issuers") {
		i := &controlpb.AgentIssuer{Url: d.string("issuer"), Jwks: d.string("keys of an issuer"), Audiences: d.strings("audiences"), Invited: d.bool()}
		if d.err != nil {
			return
		}
		t.issuers.Set(i.GetUrl(), i)
	}
	for range d.count("shares that have named groups") {
		share, n := d.string("share"), int(d.upTo(math.MaxUint16, "names of groups"))
		if d.err != nil {
			return
		}
		t.named.Set(share, n)
	}
}
