package access

import (
	"math"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// invitationsSnapshot is the part of a snapshot with invitations, the accounts of groups and the issuers of agents.
type invitationsSnapshot struct {
	byName  *cow.Map[string, *invitation]
	groups  *cow.Map[string, groupAccount]
	issuers *cow.Map[string, *controlpb.AgentIssuer]
	named   *cow.Map[string, int]
}

// Since, Snapshot and Read implement base.Part, by which this data is written to snapshots and read from them.
func (*invitationTable) Since() uint64 { return 11 }

func (t *invitationTable) Snapshot() func(*base.Encoder) {
	sn := invitationsSnapshot{byName: t.byName.Copy(), groups: t.groups.Copy(), issuers: t.issuers.Copy(), named: t.named.Copy()}
	return sn.write
}

func (sn *invitationsSnapshot) write(e *base.Encoder) {
	e.Uint(uint64(sn.byName.Len()))
	sn.byName.Scan(func(_ string, i *invitation) bool {
		g := i.pb.GetGrant()
		e.Strings([]string{g.GetName(), g.GetGroup(), g.GetShare(), g.GetAccess(), g.GetTopic(), i.pb.GetInvitedBy(), i.pb.GetJoinedBy()})
		for _, flag := range []bool{g.GetPrefix(), g.GetCreate(), i.pb.GetByAdmin(), i.pb.GetBinds()} {
			e.Bool(flag)
		}
		for _, at := range []int64{g.GetUntil(), i.pb.GetCreated(), i.pb.GetExpires(), i.pb.GetJoined()} {
			e.Int(at)
		}
		writeAccount(e, i.pb.GetAccount())
		e.Bytes(i.pb.GetHash())
		e.Strings(i.bound)
		if e.Version >= 13 {
			e.Uint(i.grantID)
		}
		if e.Version >= 20 {
			e.Strings(i.pb.GetShares())
		}
		return e.Err == nil
	})
	e.Uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(group string, owner groupAccount) bool {
		e.Strings([]string{group, owner.founder, owner.agents})
		writeAccount(e, owner.account)
		return e.Err == nil
	})
	e.Uint(uint64(sn.issuers.Len()))
	sn.issuers.Scan(func(_ string, i *controlpb.AgentIssuer) bool {
		e.String(i.GetUrl())
		e.String(i.GetJwks())
		e.Strings(i.GetAudiences())
		e.Bool(i.GetInvited())
		return e.Err == nil
	})
	e.Uint(uint64(sn.named.Len()))
	sn.named.Scan(func(share string, n int) bool {
		e.String(share)
		e.Uint(uint64(n))
		return e.Err == nil
	})
}

func writeAccount(e *base.Encoder, a *controlpb.CloudAccount) {
	e.Strings([]string{a.GetCloud(), a.GetId(), a.GetName(), a.GetPartition()})
}

func readAccount(d *base.Decoder) *controlpb.CloudAccount {
	a := &controlpb.CloudAccount{}
	d.Texts("account", &a.Cloud, &a.Id, &a.Name, &a.Partition)
	return a
}

func readInvitation(d *base.Decoder) *invitation {
	g := &controlpb.Grant{}
	pb := &controlpb.Invitation{Grant: g}
	d.Texts("invitation", &g.Name, &g.Group, &g.Share, &g.Access, &g.Topic, &pb.InvitedBy, &pb.JoinedBy)
	g.Prefix, g.Create, pb.ByAdmin, pb.Binds = d.Bool(), d.Bool(), d.Bool(), d.Bool()
	g.Until, pb.Created, pb.Expires, pb.Joined = d.Int(), d.Int(), d.Int(), d.Int()
	pb.Account, pb.Hash = readAccount(d), d.Bytes("hash")
	i := &invitation{pb: pb, bound: d.Strings("bindings of an invitation")}
	if d.Version >= 13 {
		i.grantID = d.Uint()
	}
	if d.Version >= 20 {
		pb.Shares = d.Strings("shares of an invitation")
	}
	return i
}

func (t *invitationTable) Read(d *base.Decoder) {
	for range d.Count("invitations") {
		i := readInvitation(d)
		if d.Err != nil {
			return
		}
		t.set(i)
	}
	for range d.Count("accounts of groups") {
		var group string
		var owner groupAccount
		d.Texts("group of an account", &group, &owner.founder, &owner.agents)
		if owner.account = readAccount(d); d.Err != nil {
			return
		}
		t.groups.Set(group, owner)
	}
	for range d.Count("issuers") {
		i := &controlpb.AgentIssuer{Url: d.String("issuer"), Jwks: d.String("keys of an issuer"), Audiences: d.Strings("audiences"), Invited: d.Bool()}
		if d.Err != nil {
			return
		}
		t.issuers.Set(i.GetUrl(), i)
	}
	for range d.Count("shares that have named groups") {
		share, n := d.String("share"), int(d.UpTo(math.MaxUint16, "names of groups"))
		if d.Err != nil {
			return
		}
		t.named.Set(share, n)
	}
}
