package control

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// inviting is a cluster with an admin, the shares orders and payroll, and the group prod of account 2.
type inviting struct {
	t   *testing.T
	s   *State
	now int64
}

func awsAccount(n int) *controlpb.CloudAccount {
	return &controlpb.CloudAccount{Cloud: access.CloudAWS, Id: strings.Repeat(fmt.Sprint(n), 12)}
}

func awsUser(account int, name string) *controlpb.Match {
	return &controlpb.Match{Method: access.MethodSigV4, Arn: "arn:aws:iam::" + awsAccount(account).GetId() + ":user/" + name}
}

func hashOfSecret(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

func newInviting(t *testing.T) *inviting {
	w := &inviting{t: t, s: NewState(testLimits()), now: 1_000_000}
	w.apply("", &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	w.bind("", &controlpb.Binding{Name: "admin", Admin: true, Match: awsUser(1, "ada")})
	for _, share := range []string{"orders", "payroll"} {
		w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "s3://" + share}}})
	}
	w.bind("", &controlpb.Binding{Name: "prod", Group: "prod", Roles: []string{controlpb.RoleFetch}, IdPrefixes: []string{"prod-"}, Match: awsUser(2, "agent")})
	w.grant("prod", "payroll")
	return w
}

// apply expects a refusal with a text, or none if that is empty.
func (w *inviting) apply(refusal string, c *controlpb.Command) {
	w.t.Helper()
	c.Time = w.now
	if r := w.s.Apply(c); (r.Code == 0) != (refusal == "") || !strings.Contains(r.Reason, refusal) {
		w.t.Fatalf("code %d, %q; want the refusal %q", r.Code, r.Reason, refusal)
	}
}

func (w *inviting) change(refusal string, c *controlpb.WallChange) {
	w.t.Helper()
	w.apply(refusal, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, GossipKey: []byte("key")}}})
}

func (w *inviting) bind(refusal string, b *controlpb.Binding) {
	w.t.Helper()
	w.change(refusal, &controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}})
}

func (w *inviting) grant(group, share string) {
	w.t.Helper()
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{Name: group + "-" + share, Group: group, Share: share, Access: controlpb.RoleFetch}}})
}

func (w *inviting) do(refusal string, c *controlpb.InvitationsCommand) {
	w.t.Helper()
	w.apply(refusal, &controlpb.Command{Op: &controlpb.Command_Invitations{Invitations: c}})
}

func invitationOf(secret, group, share string, a *controlpb.CloudAccount) *controlpb.InvitationsCommand {
	return &controlpb.InvitationsCommand{Identity: "owner", Op: &controlpb.InvitationsCommand_Invite{Invite: &controlpb.InviteCommand{
		AzureAudience: "api://ours", Request: &controlpb.InviteAccountRequest{
			Grant: &controlpb.Grant{Name: group + "-fetch-" + share, Group: group, Share: share, Access: controlpb.RoleFetch}, Account: a, Hash: hashOfSecret(secret),
		},
	}}}
}

func acceptanceOf(secret string, who *controlpb.Match) *controlpb.InvitationsCommand {
	return &controlpb.InvitationsCommand{Identity: "joiner", Op: &controlpb.InvitationsCommand_Accept{Accept: &controlpb.AcceptCommand{Hash: hashOfSecret(secret), Proven: who}}}
}

func removalOf(name string) *controlpb.InvitationsCommand {
	return &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Change{Change: &controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_Remove{Remove: name}}}}
}

func TestI6AnOwnerHandsOutOnlyTheShare(t *testing.T) {
	w := newInviting(t)
	foreign := invitationOf("a", "prod", "orders", awsAccount(3))
	w.do("belongs to another account", foreign)
	foreign.Admin = true
	w.do("belongs to another account", foreign)
	w.do("others use such names", invitationOf("a", "prod-x", "orders", awsAccount(3)))
	w.grant("planned", "payroll")
	w.do("nothing shows that it belongs", invitationOf("a", "planned", "orders", awsAccount(3)))

	w.do("", invitationOf("own account", "prod", "orders", awsAccount(2)))
	w.do("adds nobody", acceptanceOf("own account", awsUser(2, "intern")))

	shared := invitationOf("b", "lab", "orders", awsAccount(3))
	shared.GetInvite().Request.BucketRole = &controlpb.ShareRole{Group: "lab", Role: controlpb.RoleFetch, RoleArn: "arn:aws:iam::111111111111:role/r"}
	w.do("", shared)
	shared = invitationOf("c", "other", "orders", awsAccount(4))
	shared.GetInvite().Request.BucketRole = &controlpb.ShareRole{Group: "other", Role: controlpb.RoleFetch, RoleArn: "arn:aws:iam::111111111111:role/r"}
	shared.Admin = true
	w.do("another group uses the role", shared)
	w.do("has no agents yet", invitationOf("d", "lab", "payroll", awsAccount(3)))
	w.do("not a pattern", acceptanceOf("b", awsUser(3, "*")))
	w.do("", acceptanceOf("b", awsUser(3, "first")))
	w.grant("lab", "payroll")
	w.do("adds nobody", acceptanceOf("b", awsUser(3, "second")))
	w.do("", acceptanceOf("b", awsUser(3, "first")))
	w.bind("belongs to aws account 333333333333", &controlpb.Binding{Name: "more", Group: "lab", Roles: []string{controlpb.RoleFetch}, Match: awsUser(4, "agent")})

	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "prod", TopicPrefixes: []string{"game-eu-"}}}})
	creates := invitationOf("e", "game", "orders", awsAccount(5))
	g := creates.GetInvite().GetRequest().GetGrant()
	g.Access, g.Create = controlpb.RoleProduce, true
	w.do("the topics of group", creates)
}

// TestI6ANameInheritsNothing: a new account sees nothing of a former group with its name, nor the former one anything of it.
func TestI6ANameInheritsNothing(t *testing.T) {
	w := newInviting(t)
	for i, group := range []string{"revoked", "deleted"} {
		w.do("", invitationOf(group, group, "orders", awsAccount(3+i)))
		w.do("", acceptanceOf(group, awsUser(3+i, "first")))
	}
	w.apply("", &controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Request: &controlpb.LoginRequest{Agent: "a", Group: "revoked", Roles: []string{controlpb.RoleFetch}}, GossipKey: []byte("key"), Identity: "agent", Binding: "revoked-agents",
	}}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "revoked"}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: "revoked"}})
	w.s.budgets.of("revoked").add(entriesBudget, 1) // its records have not been compacted yet
	w.do("has been used before", invitationOf("again", "revoked", "payroll", awsAccount(5)))
	w.s.budgets.of("revoked").add(entriesBudget, -1)
	w.do("", invitationOf("again", "revoked", "payroll", awsAccount(5)))

	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "deleted-fetch-orders"}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: "deleted-agents"}})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: "deleted"}})
	if _, members := bindingsOf(w.s, "deleted"); members > 0 {
		t.Errorf("a deleted group has %d members", members)
	}
}

func TestAnInvitationWorksForOneAccountUntilItEnds(t *testing.T) {
	w := newInviting(t)
	w.do("", invitationOf("typo", "lab", "orders", awsAccount(4)))
	w.do("", removalOf("lab-fetch-orders"))
	w.do("", invitationOf("old", "lab", "orders", awsAccount(3)))
	w.do("", invitationOf("new", "lab", "orders", awsAccount(3)))
	w.do("deleted or replaced", acceptanceOf("old", awsUser(3, "admin")))
	w.do("is not of that account", acceptanceOf("new", awsUser(4, "admin")))
	w.do("", acceptanceOf("new", awsUser(3, "admin")))
	if _, changes := w.s.CheckAcceptance(acceptanceOf("new", awsUser(3, "admin")).GetAccept()); changes {
		t.Error("accepting again would change something")
	}
	for n := range maxInvitedPeople - 1 {
		w.do("", acceptanceOf("new", awsUser(3, fmt.Sprint("colleague", n))))
	}
	w.do("too many identities", acceptanceOf("new", awsUser(3, "last")))
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: "lab-agents"}})
	w.do("was deleted", acceptanceOf("new", awsUser(3, "admin")))
	for range 7*24*60 + 1 { // state time doesn't follow a jump of the clock
		w.now += 60_000
		w.apply("", &controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	}
	w.do("expired", acceptanceOf("new", awsUser(3, "admin")))
}

func TestAnInvitedTenantBringsItsIssuer(t *testing.T) {
	const tenant = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	w := newInviting(t)
	w.do("write the 12 digits", invitationOf("a", "lab", "orders", &controlpb.CloudAccount{Cloud: access.CloudAzure, Id: "../other"}))
	w.do("", invitationOf("a", "lab", "orders", &controlpb.CloudAccount{Cloud: access.CloudAzure, Id: tenant}))
	if got := w.s.AgentIssuer("https://sts.windows.net/" + tenant + "/").GetAudiences(); len(got) != 1 || got[0] != "api://ours" {
		t.Errorf("audiences %q", got)
	}
	w.do("", removalOf("lab-fetch-orders"))
	if got := w.s.AgentIssuers(); len(got) > 0 {
		t.Errorf("left behind: %v", got)
	}
}

// invitations returns a random command about invitations.
func (c *generator) invitations() *controlpb.InvitationsCommand {
	secret, group, share, account := c.one("a", "b", "c"), c.one("lab", "lab", "analytics"), c.one("default", "other"), 2+c.n(2)
	change := &controlpb.InvitationsChange{}
	switch c.n(10) {
	case 9:
		return guestOf(secret, c.one(group, "acme"), share)
	case 0, 1, 2:
		cmd := invitationOf(secret, group, share, awsAccount(account))
		if cmd.Admin = c.n(2) == 0; c.n(4) == 0 {
			cmd.GetInvite().Request.Account = &controlpb.CloudAccount{Cloud: access.CloudGoogle, Id: "acme-lab", Name: "Lab"}
		}
		return cmd
	case 3, 4, 5:
		return acceptanceOf(secret, awsUser(account, c.one("x", "y")))
	case 6:
		return removalOf(group + "-fetch-" + share)
	case 7:
		change.Change = &controlpb.InvitationsChange_PutAccount{PutAccount: &controlpb.GroupAccount{Group: group, Account: awsAccount(account)}}
	default:
		change.Change = &controlpb.InvitationsChange_PutIssuer{PutIssuer: &controlpb.AgentIssuer{Url: "https://" + secret, Jwks: "https://keys", Audiences: []string{"api://a"}}}
	}
	return &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Change{Change: change}}
}

// TestI4SnapshotHoldsInvitations applies random commands to a state, and to one that is read from its snapshot before each.
func TestI4SnapshotHoldsInvitations(t *testing.T) {
	for seed := range uint64(8) {
		w, c := newInviting(t), newGenerator(seed)
		for _, share := range []string{"default", "other"} {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "mem://"}}})
		}
		for step := range 60 {
			copied := restored(t, snapshotOf(t, w.s), testLimits())
			cmd := &controlpb.Command{Time: w.now, Op: &controlpb.Command_Invitations{Invitations: c.invitations()}}
			if a, b := w.s.Apply(cmd), copied.Apply(cmd); a.Reason != b.Reason || dump(inside(w.s, "invitations")) != dump(inside(copied, "invitations")) ||
				dump(inside(w.s, "guests")) != dump(inside(copied, "guests")) {
				t.Fatalf("seed %d, step %d: %v gives %q, but after a snapshot %q", seed, step, cmd, a.Reason, b.Reason)
			}
		}
	}
}

// TestInvitationsIgnorePathsAsLoginsDo: STS proves no path, so whoever logs in by a binding with one is known to the group already.
func TestInvitationsIgnorePathsAsLoginsDo(t *testing.T) {
	for _, rules := range []uint32{9, Rules} {
		w := newInviting(t)
		w.bind("", &controlpb.Binding{Name: "pods", Group: "prod", Roles: []string{controlpb.RoleFetch}, IdPrefixes: []string{"prod-"}, Match: awsUser(2, "team/a/pod")})
		w.bind("", &controlpb.Binding{Name: "kim", Member: []string{"prod"}, Match: awsUser(2, "team/kim")})
		w.bind("", &controlpb.Binding{Name: "void", Member: []string{"prod"}, Match: awsUser(2, "team/*")})
		w.do("", invitationOf("a", "prod", "orders", awsAccount(2)))
		w.s.rules = rules
		for name, known := range map[string]bool{"pod": true, "kim": true, "team": false, "intern": false} {
			refusal, _ := w.s.CheckAcceptance(acceptanceOf("a", awsUser(2, name)).GetAccept())
			if (refusal == "") != (known && rules >= 10) {
				t.Errorf("rules %d, %s: the refusal is %q", rules, name, refusal)
			}
		}
	}
}
