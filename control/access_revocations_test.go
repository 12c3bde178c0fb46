package control

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

const prodRole = "arn:aws:iam::111111111111:role/prod"

func (w *inviting) nameRole(arn string) {
	w.t.Helper()
	share := &controlpb.Share{Name: "payroll", Bucket: "s3://payroll", Roles: []*controlpb.ShareRole{{Group: "prod", Role: controlpb.RoleFetch, RoleArn: arn}}}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: share}})
}

func closing(arn string) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_CloseRole{CloseRole: &controlpb.ClosedRole{Share: "payroll", Group: "prod", Role: controlpb.RoleFetch, RoleArn: arn}}}
}

func (w *inviting) revoke(group string) {
	w.t.Helper()
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: group}})
}

// revocations lists what a person sees: for each revocation the group and how many grants and bindings it has, and then the closed roles.
func (w *inviting) revocations(r access.Rights) (text string) {
	seen := w.s.AccessConfigFor(r, func(int) {})
	for _, x := range seen.GetRevocations() {
		text += fmt.Sprintf("%s %d %d;", x.GetGroup(), len(x.GetGrants()), len(x.GetBindings()))
	}
	for _, c := range seen.GetClosedRoles() {
		text += " closed " + c.GetGroup()
	}
	return text
}

func TestARevocationIsKeptForThoseWhoMaySeeIt(t *testing.T) {
	w, admin := newInviting(t), access.Rights{Admin: true}
	w.bind("", &controlpb.Binding{Name: "pat", Member: []string{"prod"}, Match: awsUser(2, "pat")})
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "prod"}}})
	w.nameRole(prodRole)
	w.revoke("prod")
	w.change("", closing(prodRole))
	for want, r := range map[string]access.Rights{
		"prod 1 2; closed prod": admin, "prod 0 0; closed prod": {Own: []string{"payroll"}}, "": {Own: []string{"orders"}, Member: []string{"lab"}},
	} {
		if got := w.revocations(r); got != want {
			t.Errorf("%+v sees %q, want %q", r, got, want)
		}
	}
	if w.s.CheckOwner([]string{"orders"}, closing(prodRole)) == "" || w.s.CheckOwner([]string{"payroll"}, closing(prodRole)) != "" {
		t.Error("only the owner of its share may say that a role is closed")
	}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: "payroll"}})
	if got := w.revocations(admin); got != "prod 0 2;" {
		t.Errorf("an undo would open a later share with the same name: %q", got)
	}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: "prod"}})
	if got := w.revocations(admin); got != "" {
		t.Errorf("a later group would inherit %q", got)
	}
}

func TestAClosedRoleIsOneThatItsShareNames(t *testing.T) {
	w := newInviting(t)
	open := func() int {
		return len(w.s.Reviews(&access.Viewer{Rights: access.Rights{Admin: true}}, &controlpb.ReviewsRequest{Share: "payroll"}, func(int) {}).GetReviews()[0].GetOpenRoles())
	}
	w.change("doesn't name that role", closing(prodRole))
	w.nameRole(prodRole)
	if open() != 1 {
		t.Error("the review lacks an open role")
	}
	if w.change("", closing(prodRole)); open() != 0 {
		t.Error("the review lists a closed role")
	}
	if w.nameRole(prodRole + "2"); open() != 1 || w.revocations(access.Rights{Admin: true}) != "" {
		t.Error("another role counts as closed")
	}
	if w.nameRole(prodRole); open() != 1 {
		t.Error("the role may have been opened while no share named it")
	}
	w.change("", closing(prodRole))
	proof := &controlpb.Proof{Group: "prod", Share: "payroll", Role: controlpb.RoleFetch, Ok: true}
	if w.apply("", sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Proof{Proof: proof}})); open() != 1 {
		t.Error("a role that has passed its check counts as closed")
	}
}

func TestResumingWaitsForNodesOf06(t *testing.T) {
	w := newInviting(t)
	resume := &controlpb.WallChange{Change: &controlpb.WallChange_ResumeGroup{ResumeGroup: "prod"}}
	if err := w.s.CheckChange(resume); err != nil {
		t.Errorf("with all nodes upgraded: %v", err)
	}
	w.s.rules = controlpb.OldestRules
	if w.s.CheckChange(resume) == nil {
		t.Error("the change may enter a log that a node of 0.6 reads")
	}
}

func TestEarlierRulesKeepNoRevocations(t *testing.T) {
	w := newInviting(t)
	w.s.rules = 12
	w.nameRole(prodRole)
	w.revoke("prod")
	if w.revocations(access.Rights{Admin: true}) != "" {
		t.Error("a node of an earlier version would differ")
	}
}

func TestAnExpiredGrantIsReportedUntilSomebodyActs(t *testing.T) {
	const day = 24 * 60 * 60 * 1000
	review := func(w *inviting) {
		w.apply("", sharingCommand(&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Decide{Decide: &controlpb.Decide{Share: "orders", Finish: true}}}))
	}
	for name, act := range map[string]func(*inviting){
		"a new grant": func(w *inviting) { w.grant("prod", "orders") },
		"a renewal": func(w *inviting) {
			w.putGrant("", &controlpb.Grant{Name: "trial", Group: "prod", Share: "orders", Access: controlpb.RoleFetch})
		},
		"its deletion": func(w *inviting) {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "trial"}})
		},
		"a review": review,
		"15 days":  func(w *inviting) { w.now += 15 * day },
	} {
		w := newInviting(t)
		ended := func(r access.Rights) int {
			return len(w.s.Reminders(&access.Viewer{Rights: r, Now: w.now}, func(int) {}).GetEnded())
		}
		w.putGrant("", &controlpb.Grant{Name: "trial", Group: "prod", Share: "orders", Access: controlpb.RoleFetch, Until: w.now + 1000})
		w.now += 2000
		w.apply("", &controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
		if ended(access.Rights{Member: []string{"prod"}}) != 1 || ended(access.Rights{Own: []string{"orders"}}) != 1 || ended(access.Rights{Own: []string{"payroll"}}) != 0 {
			t.Fatal("the group and the share's owner must learn of the end, and nobody else")
		}
		if act(w); ended(access.Rights{Admin: true}) != 0 {
			t.Errorf("the end is still reported after %s", name)
		}
	}
}

func TestARoleOpensInAllItsShares(t *testing.T) {
	w := newInviting(t)
	w.nameRole(prodRole)
	other := &controlpb.Share{Name: "orders", Bucket: "s3://orders", Roles: w.share("payroll").GetRoles()}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: other}})
	inOrders, first := closing(prodRole), w.now
	inOrders.GetCloseRole().Share = "orders"
	w.change("", inOrders)
	w.change("", closing(prodRole))
	w.now += 1000
	if w.change("", inOrders); w.s.DescribeAccessConfig().GetClosedRoles()[0].GetAt() != first {
		t.Error("an undo would open a role that was closed before the revocation")
	}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_OpenRole{OpenRole: inOrders.GetCloseRole()}})
	if got := w.revocations(access.Rights{Admin: true}); got != "" {
		t.Errorf("an open role is listed: %q", got)
	}
}

func TestAnOwnersGrantChangesNoRevocation(t *testing.T) {
	w := newInviting(t)
	w.offer(false, &controlpb.Grant{Name: "gift", Group: "prod", Share: "orders", Access: controlpb.RoleFetch})
	w.revoke("prod")
	w.apply("was revoked", ownersChange(putOf(&controlpb.Grant{Name: "gift", Group: "prod", Share: "orders", Access: controlpb.RoleFetch})))
	if w.revocations(access.Rights{Admin: true}) != "prod 1 1;" {
		t.Errorf("an undo would give back %q", w.revocations(access.Rights{Admin: true}))
	}
}

func TestAnotherAccountInheritsNoRevocation(t *testing.T) {
	for account, want := range map[int]string{2: "prod 1 1;", 3: ""} {
		w := newInviting(t)
		w.nameRole(prodRole) // or the invitation would create the group anew
		w.revoke("prod")
		invitation := invitationOf("a", "prod", "orders", awsAccount(account))
		invitation.Admin = true
		if w.do("", invitation); w.revocations(access.Rights{Admin: true}) != want {
			t.Errorf("account %d would get %q", account, w.revocations(access.Rights{Admin: true}))
		}
	}
}

func TestAnUndoGivesOnlyWhatTerraformStillGives(t *testing.T) {
	w := newInviting(t)
	w.issue(terraformsFile("bi"))
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeRole{RevokeRole: &controlpb.RevokeRole{Group: "bi", Role: controlpb.RoleProduce}}})
	if w.revoke("bi"); w.revocations(access.Rights{Admin: true}) != "bi 0 0;" {
		t.Errorf("an undo would create objects that a later file has dropped: %q", w.revocations(access.Rights{Admin: true}))
	}
	undo := restorationOfGroup("bi", "")
	undo.GetRestoreGroup().KeepRoles = true
	w.change("", undo)
	w.allows("bi", "bi-agents[fetch] read", "--access produce")
}

func TestNoNarrowerOrUnaskedGrantHidesAnEnd(t *testing.T) {
	w := newInviting(t)
	w.offer(false, &controlpb.Grant{Name: "gift", Group: "prod", Share: "orders", Access: controlpb.RoleFetch, Until: w.now + 500})
	w.putGrant("", &controlpb.Grant{Name: "all", Group: "prod", Share: "orders", Access: controlpb.RoleFetch, Until: w.now + 1000})
	w.putGrant("", &controlpb.Grant{Name: "one", Group: "prod", Share: "orders", Access: controlpb.RoleFetch, Topic: "a"})
	w.now += 2000
	w.apply("", &controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	for _, s := range []*State{w.s, restored(t, snapshotOf(t, w.s), testLimits())} {
		if got := s.EndedGrantsOf("prod", w.now, 1); len(got) != 1 || got[0].GetName() != "all" {
			t.Errorf("ended: %v", got)
		}
	}
}

func TestARevokedGroupGetsNothingUntilAnUndoOrAnInvitation(t *testing.T) {
	const refusal = "was revoked"
	grant := &controlpb.Grant{Name: "again", Group: "prod", Share: "orders", Access: controlpb.RoleFetch}
	refusesAll := func(w *inviting) {
		t.Helper()
		w.change(refusal, putOf(grant))
		w.apply(refusal, ownersChange(putOf(grantToWrite("x", false))))
		w.bind(refusal, &controlpb.Binding{Name: "agents", Group: "prod", Roles: []string{controlpb.RoleFetch}, Match: awsUser(2, "agents")})
		w.bind(refusal, &controlpb.Binding{Name: "pat", Member: []string{"prod"}, Match: awsUser(2, "pat")})
		token := &controlpb.JoinToken{Hash: hashOfSecret("token"), Until: w.now + 1000, Group: "prod", Roles: []string{controlpb.RoleFetch}}
		w.change(refusal, &controlpb.WallChange{Change: &controlpb.WallChange_PutJoinToken{PutJoinToken: token}})
	}
	for name, lift := range map[string]func(*inviting){
		"undo": func(w *inviting) {
			w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RestoreGroup{RestoreGroup: &controlpb.RevokeRole{Group: "prod", KeepRoles: true}}})
		},
		"invitation": func(w *inviting) { w.do("", invitationOf("new", "prod", "orders", awsAccount(2))) },
	} {
		t.Log(name)
		w := newInviting(t)
		w.revoke("prod")
		refusesAll(w)
		expired := invitationOf("old", "prod", "orders", awsAccount(2))
		expired.GetInvite().GetRequest().GetGrant().Until = 1
		w.do("expire", expired)
		refusesAll(w)
		w.do("has been used before", invitationOf("other", "prod", "orders", awsAccount(3)))
		lift(w)
		w.change("", putOf(grant))
		w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: grant.GetName()}})
		w.change("", putOf(grant)) // losing its last grant doesn't revoke it again
		w.revoke("prod")
		refusesAll(w)
	}
}

func TestAgentsKeepTheirOtherRolesWhenOneIsRevoked(t *testing.T) {
	for rules, want := range map[uint32][]string{17: {toRead}, Rules: {toRead, controlpb.RoleProduce}} {
		w := newInviting(t)
		w.s.rules = rules
		w.bind("", &controlpb.Binding{Name: "both", Group: "lab", Roles: []string{toRead, controlpb.RoleProduce}, Match: awsUser(3, "both")})
		w.bind("", &controlpb.Binding{Name: "writers", Group: "lab", Roles: []string{controlpb.RoleProduce}, Match: awsUser(3, "writers")})
		w.putGrant("", &controlpb.Grant{Name: "lab-in", Group: "lab", Share: "orders", Access: controlpb.RoleProduce})
		w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeRole{RevokeRole: &controlpb.RevokeRole{Group: "lab", Role: controlpb.RoleProduce}}})
		both, _ := w.s.Binding("both")
		_, writers := w.s.Binding("writers")
		granted := slices.ContainsFunc(w.s.DescribeAccessConfig().GetGrants(), func(g *controlpb.Grant) bool { return g.GetGroup() == "lab" })
		if !slices.Equal(both.GetRoles(), want) || writers != (rules == Rules) || granted {
			t.Errorf("rules %d: left are %v", rules, w.s.DescribeAccessConfig())
		}
	}
}
