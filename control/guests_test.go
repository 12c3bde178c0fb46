package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// guestOf is the invitation of a guest by the owner of a share.
func guestOf(secret, group, share string) *controlpb.InvitationsCommand {
	c := invitationOf(secret, group, share, awsAccount(1))
	c.GetInvite().Own, c.GetInvite().Request.Guest = []string{share}, &controlpb.InvitedGuest{Address: group + ".example:9093", Account: awsAccount(1)}
	return c
}

// with returns an invitation after a change of its request.
func with(c *controlpb.InvitationsCommand, change func(*controlpb.InviteAccountRequest)) *controlpb.InvitationsCommand {
	change(c.GetInvite().GetRequest())
	return c
}

func byAdmin(c *controlpb.InvitationsCommand) *controlpb.InvitationsCommand {
	c.Admin, c.GetInvite().Own = true, nil
	return c
}

// newHosting returns a cluster in which acme is a guest of the share orders.
func newHosting(t *testing.T) *inviting {
	w := newInviting(t)
	w.do("", guestOf("first", "acme", "orders"))
	return w
}

// as makes a change as the owner of some shares.
func (w *inviting) as(own []string, refusal string, c *controlpb.WallChange) {
	w.t.Helper()
	w.apply(refusal, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, Own: own}}})
}

// setUser gives a user a password. Without own, an admin does so.
func (w *inviting) setUser(own []string, refusal string, c *controlpb.UserChange) {
	w.t.Helper()
	c.Set = []*controlpb.ScramCredential{{Mechanism: int32(scram.SHA512), Iterations: scram.MinIterations, Salt: []byte("salt")}}
	change := &controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: c}}
	w.apply(refusal, &controlpb.Command{Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: change, Own: own}}})
}

func newUserOf(name string, groups ...string) *controlpb.UserChange {
	return &controlpb.UserChange{Name: name, Create: true, Groups: groups}
}

var ownsOrders, ownsPayroll, ownsBoth = []string{"orders"}, []string{"payroll"}, []string{"orders", "payroll"}

func TestAGuestHasAgentsAndQuotasButNoLine(t *testing.T) {
	w := newHosting(t)
	w.s = restored(t, snapshotOf(t, w.s), testLimits())
	w.allows("acme", "acme-agents[fetch] acme-fetch-orders")
	b, _ := w.s.Binding("acme-agents")
	if q := w.s.Quota("acme"); q.GetBytesOut() != 10<<20 || q.GetConnections() != 100 || !strings.HasSuffix(b.GetMatch().GetArn(), "111111111111:role/isthmus-agent-acme") {
		t.Errorf("quota %v, binding %v", q, b)
	}
	if w.s.GroupAccounts()["acme"] != nil || w.s.IsUnasked("acme", "orders") || w.s.Invitation("acme-fetch-orders", false).GetGuest() != "acme.example:9093" {
		t.Errorf("the guest is %v", w.s.Invitation("acme-fetch-orders", false))
	}
	w.do("expired", acceptanceOf("first", awsUser(1, "eve")))
	w.do("no account can join", byAdmin(invitationOf("line", "acme", "orders", awsAccount(1))))
	w.do("belongs to no account", &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Change{Change: &controlpb.InvitationsChange{
		Change: &controlpb.InvitationsChange_PutAccount{PutAccount: &controlpb.GroupAccount{Group: "acme", Account: awsAccount(1)}},
	}}})
	w.do("", removalOf("acme-fetch-orders"))
	if w.allows("acme", "acme-agents[fetch] acme-fetch-orders"); w.s.Guest("acme") == nil {
		t.Error("the mark has gone with the invitation")
	}
	if w.remove("acme"); w.s.Guest("acme") != nil {
		t.Error("the mark has outlasted its group")
	}
}

func TestInvitationsOfGuestsThatAreRefused(t *testing.T) {
	w := newHosting(t)
	w.do("only a new group", byAdmin(guestOf("a", "prod", "payroll")))
	for refusal, change := range map[string]func(*controlpb.InviteAccountRequest){
		"only read":       func(r *controlpb.InviteAccountRequest) { r.Grant.Access = controlpb.RoleProduce },
		"not HOST:PORT":   func(r *controlpb.InviteAccountRequest) { r.Guest.Address = "a\nb=c:1" },
		"not a pattern":   func(r *controlpb.InviteAccountRequest) { r.Guest.Agents = awsUser(1, "*") },
		"who runs":        func(r *controlpb.InviteAccountRequest) { r.Account = nil },
		"binding with ad": func(r *controlpb.InviteAccountRequest) { r.Guest.IdPrefixes = []string{"p"} },
		"own for share":   func(r *controlpb.InviteAccountRequest) { r.Grant.Share = "payroll" },
	} {
		w.do(refusal, with(guestOf("a", "lab", "orders"), change))
	}
	w.do("another identity", with(guestOf("a", "acme", "orders"), func(r *controlpb.InviteAccountRequest) { r.Account = awsAccount(7) }))
	w.do("another identity", with(guestOf("a", "acme", "orders"), func(r *controlpb.InviteAccountRequest) { r.Guest.Agents = awsUser(1, "eve") }))
	w.s.rules = 16
	w.do("upgrade", guestOf("a", "lab", "orders"))
	if w.allows("lab", ""); len(w.s.DescribeAccessConfig().GetGuests()) != 1 {
		t.Errorf("the guests are %v", w.s.DescribeAccessConfig().GetGuests())
	}
}

func TestTwoGuestsHaveDifferentIDPrefixes(t *testing.T) {
	w := newHosting(t)
	prefixed := func(group, prefix string) *controlpb.InvitationsCommand {
		return byAdmin(with(guestOf(group+prefix, group, "orders"), func(r *controlpb.InviteAccountRequest) { r.Guest.IdPrefixes = []string{prefix} }))
	}
	w.do("", prefixed("acme", "hosted-"))
	w.do("overlaps", prefixed("lab", "hosted-"))
	w.do("overlaps", prefixed("lab", "pro"))
	w.do("everybody's", prefixed("lab", access.AnyID))
	w.do("", guestOf("again", "acme", "orders"))
	if b, _ := w.s.Binding("acme-agents"); !slices.Equal(b.GetIdPrefixes(), []string{"acme-", "hosted-"}) {
		t.Errorf("the binding is %v", b)
	}
}

func TestI6AGuestOnlyReads(t *testing.T) {
	w := newHosting(t)
	for _, access := range []string{controlpb.RoleProduce, controlpb.RoleJobs, controlpb.AccessTable} {
		w.putGrant("only read", &controlpb.Grant{Name: "more", Group: "acme", Share: "orders", Access: access})
	}
	w.bind("only read", &controlpb.Binding{Name: "b", Group: "acme", Roles: []string{controlpb.RoleFetch}, Admin: true, Match: awsUser(1, "b")})
	w.bind("may only have the roles fetch", &controlpb.Binding{Name: "b", Group: "acme", Roles: []string{controlpb.RoleProduce}, Match: awsUser(1, "b")})
	w.change("only read", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "acme"}}})
}

func TestI6NoOwnerReadsAnothersShareThroughAGuest(t *testing.T) {
	w := newHosting(t)
	salaries := &controlpb.Grant{Name: "salaries", Group: "acme", Share: "payroll", Access: controlpb.RoleFetch, Until: 9_000_000}
	w.as(ownsPayroll, "another owner's guest", putOf(salaries))
	w.do("no guest of a share that you own", guestOf("a", "acme", "payroll"))
	w.setUser(ownsPayroll, "no guest of a share that you own", newUserOf("acme", "acme"))
	w.setUser(ownsOrders, "", newUserOf("acme", "acme"))

	w.as(ownsBoth, "", putOf(salaries))
	password := &controlpb.UserChange{Name: "acme", Group: "acme"}
	w.setUser(ownsOrders, "a share that you don't own", password)
	w.setUser(ownsBoth, "", password)
	salaries.Until++
	w.as(ownsPayroll, "another owner's guest", putOf(salaries))
	salaries.Until -= 2
	w.as(ownsPayroll, "", putOf(salaries))

	w.revoke("acme") // an undo would bring the grant back
	w.setUser(ownsOrders, "a share that you don't own", password)
	w.do("a share that you don't own", guestOf("b", "acme", "orders"))
}

func TestI6AGuestsUsersCountNowhereElse(t *testing.T) {
	w := newHosting(t)
	w.setUser(nil, "", newUserOf("alice", "prod"))
	w.setUser(ownsOrders, "", newUserOf("acme", "acme"))
	for _, c := range []*controlpb.UserChange{
		newUserOf("eve", "prod"), newUserOf("eve", "acme", "prod"), {Name: "eve", Create: true, Group: "acme", Groups: []string{"prod"}},
		{Name: "alice"}, {Name: "alice", Groups: []string{"acme"}}, {Name: "alice", Group: "prod", Groups: []string{"acme"}},
		{Name: "acme", Group: "acme", Groups: []string{"prod"}},
	} {
		w.setUser(ownsOrders, "binding with admin", c)
	}
	w.setUser(nil, "count in no other group", &controlpb.UserChange{Name: "alice", Groups: []string{"acme", "prod"}})
	w.setUser(nil, "count in no other group", &controlpb.UserChange{Name: "acme", Groups: []string{"prod"}})
	w.setUser(nil, "count in no other group", &controlpb.UserChange{Name: "alice", Groups: []string{"acme"}})
	if w.s.CheckOwnersUsers(ownsOrders, &controlpb.UsersChange{Change: &controlpb.UsersChange_PutIssuer{PutIssuer: &controlpb.TokenIssuer{Groups: []string{"acme"}}}}) == "" {
		t.Error("an owner may add an issuer")
	}
	for n := range 19 {
		w.setUser(ownsOrders, "", newUserOf(fmt.Sprint("user", n), "acme"))
	}
	w.setUser(ownsOrders, "its limit", newUserOf("more", "acme"))
	w.setUser(ownsOrders, "", &controlpb.UserChange{Name: "acme", Group: "acme"})
}

func TestAnOwnerChangesTwoQuotasOfAGuest(t *testing.T) {
	w := newHosting(t)
	seen := w.s.AccessConfigFor(access.Rights{Own: ownsOrders}, func(int) {}).GetGroups()[0]
	put := func(own []string, refusal string, change func(*controlpb.AgentGroup)) {
		t.Helper()
		g := proto.CloneOf(seen)
		change(g)
		w.as(own, refusal, &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: g}})
	}
	put(ownsOrders, "only the quotas", func(g *controlpb.AgentGroup) { g.Budgets = &controlpb.Budgets{Offsets: new(int64(0))} })
	put(ownsOrders, "only the quotas", func(g *controlpb.AgentGroup) { g.TopicPrefixes = []string{"p"} })
	put(ownsPayroll, "binding with admin", func(g *controlpb.AgentGroup) { g.Quota.BytesOut = 1 })
	put(ownsOrders, "", func(g *controlpb.AgentGroup) {
		g.Quota.BytesOut, g.Quota.Connections, g.Budgets = 7, 8, &controlpb.Budgets{}
	})
	w.do("", guestOf("again", "acme", "orders"))
	if q := w.s.Quota("acme"); q.GetBytesOut() != 7 || q.GetConnections() != 8 {
		t.Errorf("the quota is %v", q)
	}
	if other := w.s.AccessConfigFor(access.Rights{Own: ownsPayroll}, func(int) {}); len(other.GetGuests())+len(other.GetGroups()) > 0 {
		t.Errorf("another owner sees %v", other)
	}
}

func TestANewInvitationEndsTheUndoOfARevocation(t *testing.T) {
	w := newHosting(t)
	w.grant("acme", "payroll")
	w.revoke("acme")
	w.do("", byAdmin(guestOf("back", "acme", "orders")))
	if w.allows("acme", "acme-agents[fetch] acme-fetch-orders"); w.revocations(access.Rights{Admin: true}) != "" {
		t.Errorf("the cluster keeps %s", w.revocations(access.Rights{Admin: true}))
	}
	w.setUser(ownsOrders, "", newUserOf("acme", "acme"))
}

func TestI6AGrantToAGuestReachesNoOtherOwner(t *testing.T) {
	w := newHosting(t)
	salaries := putOf(&controlpb.Grant{Name: "salaries", Group: "acme", Share: "payroll", Access: controlpb.RoleFetch})
	w.bind("", &controlpb.Binding{Name: "both", Own: ownsBoth, Match: awsUser(1, "bo")})
	w.bind("", &controlpb.Binding{Name: "orders", Own: ownsOrders, Match: awsUser(1, "oz")})
	w.as(ownsBoth, "not all owners of share orders", salaries)
	w.bind("", &controlpb.Binding{Name: "payroll", Own: ownsPayroll, Match: awsUser(1, "oz")})
	w.as(ownsBoth, "", salaries)
}

func TestI6TerraformAdoptsNoGuest(t *testing.T) {
	w := newHosting(t)
	file := terraformsFile("acme")
	file.Groups[0].Roles, file.Bindings[0].Roles, file.Grants = []string{controlpb.RoleFetch}, []string{controlpb.RoleFetch}, file.GetGrants()[:1]
	if faults := w.issue(file); !strings.Contains(faults, "an invitation has made the group acme") {
		t.Errorf("the faults are %q", faults)
	}
	file = terraformsFile("bi")
	file.Bindings[0].Name = "acme-agents"
	if faults := w.issue(file); !strings.Contains(faults, "an invitation has made the binding acme-agents") {
		t.Errorf("the faults are %q", faults)
	}
	w.allows("acme", "acme-agents[fetch] acme-fetch-orders")
}

func TestALaterShareInheritsNoGuest(t *testing.T) {
	w := newHosting(t)
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-fetch-orders"}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: "orders"}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: "orders", Bucket: "s3://orders"}}})
	w.setUser(ownsOrders, "no guest of a share that you own", newUserOf("acme", "acme"))
	if w.s.Guest("acme") == nil {
		t.Error("the group is no guest any more")
	}
}

func TestAGuestReadsNothingAtTheBucket(t *testing.T) {
	w := newInviting(t)
	w.do("", with(guestOf("first", "acme", "orders"), func(r *controlpb.InviteAccountRequest) { r.Grant.Topic = "its" }))
	for name, want := range map[string]bool{"its": true, "other": false} {
		x := &mirrorpb.Status{Share: "orders", Topic: name}
		if w.s.access.Readers(10, unpaced)(x); slices.Contains(x.GetReaders(), "acme") != want {
			t.Errorf("topic %s has the readers %v", name, x.GetReaders())
		}
	}
}
