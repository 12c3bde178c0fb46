package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// ownersChange is a change by the owner of the share orders.
func ownersChange(c *controlpb.WallChange, member ...string) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, Identity: "owner", Own: []string{"orders"}, Member: member}}}
}

func putOf(g *controlpb.Grant) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}}
}

func grantToWrite(prefix string, create bool) *controlpb.Grant {
	return &controlpb.Grant{Name: "w", Group: "prod", Share: "orders", Access: controlpb.RoleProduce, Topic: prefix, Prefix: prefix != "", Create: create}
}

func sharingCommand(c *controlpb.ChangeSharingRequest) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: &controlpb.SharingCommand{Change: c, Identity: "ann"}}}
}

func acceptOf(g *controlpb.Grant) *controlpb.Command {
	return sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Accept{Accept: g}})
}

// offer puts an owner's grant, and checks whether the answer says that it waits.
func (w *inviting) offer(waits bool, g *controlpb.Grant, member ...string) {
	w.t.Helper()
	c := ownersChange(putOf(g), member...)
	c.Time = w.now
	if r := w.s.Apply(c); r.Code != 0 || (r.Reason != "") != waits {
		w.t.Fatalf("%v: code %d, %q; should it wait: %t", g, r.Code, r.Reason, waits)
	}
}

// writes checks which of the topics a, ab and b the group prod may write in the share orders, and with + create.
func (w *inviting) writes(want string) {
	w.t.Helper()
	var got []string
	for _, name := range []string{"a", "ab", "b"} {
		creates := func(g *controlpb.Grant) bool {
			covers := g.GetTopic() == name || ((g.GetPrefix() || g.GetTopic() == "") && strings.HasPrefix(name, g.GetTopic()))
			return g.GetGroup() == "prod" && g.GetShare() == "orders" && g.GetCreate() && covers && (g.GetUntil() == 0 || w.now < g.GetUntil())
		}
		switch {
		case w.s.access.ProduceUntil("prod", "orders", name) <= w.now:
		case slices.ContainsFunc(w.s.DescribeAccessConfig().GetGrants(), creates):
			got = append(got, name+"+")
		default:
			got = append(got, name)
		}
	}
	if fmt.Sprint(got) != want {
		w.t.Fatalf("prod writes %v, want %s", got, want)
	}
	compareStates(w.t, want, w.s, restored(w.t, snapshotOf(w.t, w.s), testLimits()))
}

func TestI6AnOwnersGrantToWriteWaits(t *testing.T) {
	w := newInviting(t)
	w.offer(true, grantToWrite("a", false))
	w.writes("[]")
	w.apply("has changed", acceptOf(grantToWrite("ab", false)))
	w.apply("", acceptOf(grantToWrite("a", false)))
	w.writes("[a ab]")

	w.offer(true, grantToWrite("", true)) // what is wider waits, and the rest goes on
	w.writes("[a ab]")
	w.offer(true, grantToWrite("ab", true)) // what is taken away is gone at once
	w.writes("[ab]")
	w.apply("", acceptOf(grantToWrite("ab", true)))
	w.writes("[ab+]")
	w.offer(false, grantToWrite("ab", false))
	w.writes("[ab]")
	w.offer(true, grantToWrite("b", false))
	w.writes("[]")

	w.apply("", ownersChange(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "w"}}))
	w.apply("there is no grant", acceptOf(grantToWrite("b", false)))
	w.offer(false, grantToWrite("b", true), "prod") // a member needn't wait for itself
	w.writes("[b+]")

	ending := grantToWrite("b", true)
	ending.Until = w.now + 1
	w.offer(false, ending)
	w.now++
	w.offer(true, grantToWrite("b", true)) // the consent has ended with the grant
	w.writes("[]")

	w.offer(true, grantToWrite("", true))
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "prod"}})
	w.apply("there is no grant", acceptOf(grantToWrite("", true)))
}

func TestOlderRulesHaveNoOffers(t *testing.T) {
	w := newInviting(t)
	w.s.rules = 9
	w.offer(false, grantToWrite("", false))
	if d := w.s.AllowSharing(&access.Viewer{Rights: access.Rights{Admin: true}}, acceptOf(grantToWrite("", false)).GetSharing().GetChange()); d.Allowed {
		t.Error("an acceptance may enter a log that older nodes read")
	}
	if member := w.s.MemberFor(access.Rights{Own: []string{"orders"}, Member: []string{"prod"}}); member != nil {
		t.Errorf("a command that older nodes read has the members %v", member)
	}
}

func TestJoiningAcceptsNoMoreThanTheInvitation(t *testing.T) {
	for _, widened := range []bool{false, true} {
		w := newInviting(t)
		w.bind("", &controlpb.Binding{Name: "prod", Group: "prod", Roles: []string{controlpb.RoleProduce}, IdPrefixes: []string{"prod-"}, Match: awsUser(2, "agent")})
		c := invitationOf("line", "prod", "orders", awsAccount(2))
		c.GetInvite().Request.Grant = grantToWrite("a", false)
		w.do("", c)
		w.writes("[]")
		if widened {
			w.offer(true, grantToWrite("", true))
		}
		if read, _ := w.s.ReadInvitation(hashOfSecret("line")); read.GetInvitation().GetGrant().GetTopic() != "a" || read.GetInvitation().GetGrant().GetCreate() {
			t.Errorf("join shows %v", read.GetInvitation().GetGrant())
		}
		w.do("", acceptanceOf("line", awsUser(2, "agent")))
		if w.writes("[a ab]"); awaitsConsent(w.s, "w") != widened {
			t.Errorf("widened: %t, and the offers are %v", widened, namesIn(w.s, "config.offers"))
		}

		c = invitationOf("wider", "prod", "orders", awsAccount(2))
		c.GetInvite().Request.Grant, c.GetInvite().Request.BucketRole = grantToWrite("", false), &controlpb.ShareRole{Group: "prod", Role: controlpb.RoleProduce}
		if w.do("", c); w.s.Invitation("w", false).GetStage() != "invited" {
			t.Errorf("a wider invitation is %v", w.s.Invitation("w", false))
		}
		w.do("", acceptanceOf("wider", awsUser(2, "agent")))
		w.writes("[a ab b]")
	}
}

func TestI6AnOfferRevivesNoRevokedLine(t *testing.T) {
	w := newInviting(t)
	c, g := invitationOf("line", "lab", "orders", awsAccount(3)), grantToWrite("a", false)
	g.Group, c.GetInvite().Request.Grant = "lab", g
	w.do("", c)
	w.do("", acceptanceOf("line", awsUser(3, "first")))
	for _, change := range []*controlpb.WallChange{
		{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "lab"}}, {Change: &controlpb.WallChange_ForgetRevocation{ForgetRevocation: "lab"}},
	} {
		w.apply("", &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: change}}})
	}
	w.offer(true, g)
	w.do("ask for a new one", acceptanceOf("line", awsUser(3, "second")))
}

func TestAnUnaskedGrantWarnsOnlyItsOwner(t *testing.T) {
	w := newInviting(t)
	g := &controlpb.Grant{Name: "r", Group: "idle", Share: "orders", Access: controlpb.RoleFetch, Until: w.now + oneDay}
	names := len(w.s.names.ByID)
	w.offer(false, g)
	ends := func(r access.Rights) int32 {
		return w.s.Reminders(&access.Viewer{Rights: r, Now: w.now}, func(int) {}).GetTotalEnds()
	}
	member, owner := access.Rights{Member: []string{"idle"}}, access.Rights{Own: []string{"orders"}}
	if ends(member) != 0 || ends(owner) != 1 || slices.Contains(w.s.EmptyGroups(), "idle") || len(w.s.names.ByID) != names {
		t.Errorf("%d and %d ends, empty groups %v, names %v", ends(member), ends(owner), w.s.EmptyGroups(), w.s.names.ByID)
	}
	w.apply("", acceptOf(g))
	if ends(member) != 1 || !slices.Contains(w.s.EmptyGroups(), "idle") {
		t.Errorf("after the acceptance: %d ends, empty groups %v", ends(member), w.s.EmptyGroups())
	}
}

// TestI4SnapshotHoldsOffersAndIDs mixes the commands of an owner with all others.
func TestI4SnapshotHoldsOffersAndIDs(t *testing.T) {
	offers := 0
	for seed := range uint64(6) {
		w, c := newInviting(t), newGenerator(seed+70)
		for _, share := range []string{"default", "other"} {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "mem://"}}})
		}
		for step := range 400 {
			cmd := c.command(w.s)
			g := grantToWrite(c.one("", "a", "ab"), c.n(2) == 0)
			g.Name, g.Group = c.one("v", "w"), c.one("prod", "lab", "analytics")
			switch c.n(8) {
			case 0:
				cmd.Op = ownersChange(putOf(g)).GetOp()
			case 1:
				cmd.Op = acceptOf(proto.CloneOf(grantNamed(w.s, g.GetName()))).GetOp()
			case 2, 3:
				cmd.Op = &controlpb.Command_Invitations{Invitations: c.invitations()}
			case 4:
				c.sharing(w.s, cmd)
			}
			w.s.Apply(cmd)
			offers += sizeOf(inside(w.s, "config.offers"))
			if fault := sharingFault(w.s); fault != "" {
				t.Fatalf("seed %d, step %d: %s after %v", seed, step, fault, cmd)
			}
			if step%20 == 0 {
				compareStates(t, fmt.Sprint("seed ", seed, ", step ", step), w.s, restored(t, snapshotOf(t, w.s), testLimits()))
			}
		}
	}
	if offers == 0 {
		t.Error("the generator made no offer")
	}
}

func TestJoiningAgreesToAWiderGrantToRead(t *testing.T) {
	w := newInviting(t)
	c := invitationOf("line", "lab", "orders", awsAccount(3))
	c.GetInvite().Request.Grant.Topic = "a"
	w.do("", c)
	w.offer(false, &controlpb.Grant{Name: "lab-fetch-orders", Group: "lab", Share: "orders", Access: controlpb.RoleFetch})
	w.do("", acceptanceOf("line", awsUser(3, "ann")))
	if roles, _ := w.s.AgentSettings("lab"); len(roles) != 1 {
		t.Errorf("join would start the agents with %v", roles)
	}
}

func TestTheAuditNamesGrantsThatGoWithTheirGroup(t *testing.T) {
	w := newInviting(t)
	w.do("", invitationOf("line", "lab", "payroll", awsAccount(3)))
	w.offer(false, &controlpb.Grant{Name: "r", Group: "lab", Share: "orders", Access: controlpb.RoleFetch})
	w.offer(true, &controlpb.Grant{Name: "w", Group: "lab", Share: "orders", Access: controlpb.RoleProduce})
	w.do("", removalOf("lab-fetch-payroll"))
	events, _ := w.s.Audit(&controlpb.AuditRequest{Contains: "its group is gone"})
	if sees := w.s.AuditSight(access.Rights{Own: []string{"orders"}}); len(events) != 2 || !sees(events[0]) || !sees(events[1]) {
		t.Errorf("the other owner finds %v", events)
	}
}

func TestJoiningAcceptsTheTermsThatWereShown(t *testing.T) {
	w := newInviting(t)
	w.bind("", &controlpb.Binding{Name: "prod", Group: "prod", Roles: []string{controlpb.RoleProduce}, IdPrefixes: []string{"prod-"}, Match: awsUser(2, "agent")})
	c := invitationOf("line", "prod", "orders", awsAccount(2))
	c.GetInvite().Request.Grant = grantToWrite("a", false)
	w.do("", c)
	w.offer(true, grantToWrite("b", false))
	foreign := ownersChange(putOf(&controlpb.Grant{Name: "other", Group: "prod", Share: "payroll", Access: controlpb.RoleProduce}))
	foreign.GetChangeWalls().Own = []string{"payroll"}
	w.s.Apply(foreign)
	shown := func() *controlpb.InvitationsCommand {
		read, _ := w.s.ReadInvitation(hashOfSecret("line"))
		if len(read.GetTerms()) != 1 {
			t.Fatalf("join shows %v", read.GetTerms())
		}
		accept := acceptanceOf("line", awsUser(2, "agent"))
		accept.GetAccept().Terms = controlpb.DigestOfGrants(read.GetTerms())
		return accept
	}
	stale := shown()
	w.offer(true, grantToWrite("", false))
	w.do("have just changed", stale)
	w.do("", shown())
	if w.writes("[a ab b]"); !awaitsConsent(w.s, "other") {
		t.Error("an owner's invitation has accepted another owner's offer")
	}
}

func TestJoiningWidensAGrantAsFarAsTheInvitation(t *testing.T) {
	w := newInviting(t)
	w.bind("", &controlpb.Binding{Name: "prod", Group: "prod", Roles: []string{controlpb.RoleProduce}, IdPrefixes: []string{"prod-"}, Match: awsUser(2, "agent")})
	for _, prefix := range []string{"ab", "a"} {
		c := invitationOf(prefix, "prod", "orders", awsAccount(2))
		c.GetInvite().Request.Grant = grantToWrite(prefix, false)
		w.do("", c)
		w.offer(true, grantToWrite("", false))
		w.do("", acceptanceOf(prefix, awsUser(2, "agent")))
	}
	w.writes("[a ab]")
}

// awaitsConsent reports whether a name is that of an offer or of an unasked grant.
func awaitsConsent(s *State, name string) bool {
	all := s.DescribeAccessConfig()
	return firstNamed(all.GetOffers(), name) != nil || slices.Contains(all.GetUnasked(), name)
}
