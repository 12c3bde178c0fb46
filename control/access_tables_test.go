package control

import (
	"slices"
	"strconv"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func putTableGrant(name, topic string, prefix bool, until int64) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{
		Name: name, Group: "prod", Share: "orders", Access: controlpb.AccessTable, Topic: topic, Prefix: prefix, Until: until,
	}}}
}

func putTableRole(role string) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{
		Name: "orders", Bucket: "s3://orders", Roles: []*controlpb.ShareRole{{Group: "prod", Role: controlpb.AccessTable, RoleArn: role}},
	}}}
}

func tableInvitationOf(secret, group, share string, a *controlpb.CloudAccount) *controlpb.InvitationsCommand {
	c := invitationOf(secret, group, share, a)
	g := c.GetInvite().GetRequest().GetGrant()
	g.Name, g.Access = group+"-table-"+share, controlpb.AccessTable
	return c
}

func TestI6ATableGrantGivesAgentsNothing(t *testing.T) {
	w := newInviting(t)
	agent := Session{Agent: "a", Binding: "prod", Group: "prod", Roles: []string{controlpb.RoleFetch}}
	w.change("", putTableGrant("all", "", false, 0))
	w.change("", putTableRole("arn:aws:iam::111111111111:role/table"))
	for _, kind := range []access.CallKind{access.CallCommit, access.CallPlan, access.CallWatch, access.CallListOffsets, access.CallTopics, access.CallCreateTopic, access.CallJobs, access.CallBucketToken} {
		for _, role := range []string{controlpb.RoleFetch, controlpb.AccessTable} {
			if w.s.Allow(agent.Caller(), access.Call{Kind: kind, Share: "orders", Topic: "paid", Role: role}).Allowed {
				t.Errorf("call %d for %s is allowed", kind, role)
			}
		}
	}
	if shares := w.s.SharesOf(agent); len(shares) != 1 || shares[0].GetName() != "payroll" || w.s.MayReport("prod", "orders") {
		t.Errorf("the agent learns of %v, or may report on the share", shares)
	}
	w.grant("prod", "orders")
	if shares := w.s.SharesOf(agent); len(shares) != 2 || len(shares[0].GetRoles()) > 0 {
		t.Errorf("the agent learns of the table role: %v", shares)
	}
	if w.s.TableGrant("prod", "payroll", "paid", w.now) != nil {
		t.Error("a grant to fetch opens tables")
	}
}

func TestTheLongestTableGrantCounts(t *testing.T) {
	w := newInviting(t)
	w.change("", putTableGrant("a", "web-a", false, w.now+1000))
	w.change("", putTableGrant("b", "web-", true, w.now+2000))
	member := access.Rights{Member: []string{"prod"}}
	for topic, want := range map[string]string{"web-a": "b", "web-b": "b", "web": ""} {
		if g := w.s.TableGrant("prod", "orders", topic, w.now); g.GetName() != want || w.s.SeesTable(member, "orders", topic) != (want != "") {
			t.Errorf("%s: %v", topic, g)
		}
	}
	if g := w.s.TableGrant("prod", "orders", "web-a", w.now+2000); g != nil {
		t.Errorf("at its end: %v", g)
	}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeRole{RevokeRole: &controlpb.RevokeRole{Group: "prod", Role: controlpb.AccessTable}}})
	if g := w.s.TableGrant("prod", "orders", "web-a", w.now); g != nil || sizeOf(inside(w.s, "config.grants")) != 1 {
		t.Errorf("after a revoke: %v, and %d grants", g, sizeOf(inside(w.s, "config.grants")))
	}
}

func TestARoleThatNoWorkerCanCloseIsNamed(t *testing.T) {
	w := newInviting(t)
	w.change("", putTableRole("table@acme.iam.gserviceaccount.com"))
	w.change("", putTableGrant("all", "", false, 0))
	if got := w.s.TableRoleWarnings(); len(got) > 0 || len(w.s.SharesWithTableRoles()) > 0 {
		t.Errorf("with a grant: %q", got)
	}
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "all"}})
	if got := w.s.TableRoleWarnings(); len(got) != 1 {
		t.Errorf("without a grant: %q", got)
	}
}

func TestAccessToTablesWaitsForTheUpgrade(t *testing.T) {
	w := newInviting(t)
	w.s.rules = 8
	for _, c := range []*controlpb.WallChange{putTableGrant("all", "", false, 0), putTableRole("")} {
		w.change("is neither", c)
	}
	w.do("upgrade them first", tableInvitationOf("a", "lake", "orders", awsAccount(3)))
}

func TestI6AnInvitationToTablesBindsNoAgents(t *testing.T) {
	w := newInviting(t)
	w.do("", tableInvitationOf("a", "lake", "orders", awsAccount(3)))
	w.do("nobody has joined", tableInvitationOf("b", "lake", "payroll", awsAccount(3)))
	w.do("is not of that account", acceptanceOf("a", awsUser(4, "thief")))
	w.do("", acceptanceOf("a", awsUser(3, "first")))
	if agents, members := bindingsOf(w.s, "lake"); agents > 0 || members != 1 || slices.Contains(w.s.EmptyGroups(), "lake") {
		t.Errorf("the group has %d bindings of agents and %d of members, and these lack agents: %v", agents, members, w.s.EmptyGroups())
	}
	if facts, _ := w.s.BucketRoleFacts("orders", "lake", controlpb.AccessTable); len(facts.GetGrants()) != 1 || facts.GetAccount().GetId() != awsAccount(3).GetId() || len(facts.GetAgents()) > 0 {
		t.Errorf("the role would be made from %v", facts)
	}

	// Once the group has accepted another share, the owner of the first one brings nobody into it.
	w.do("", invitationOf("agents", "lake", "orders", awsAccount(3)))
	w.do("", tableInvitationOf("b", "lake", "payroll", awsAccount(3)))
	w.do("adds nobody", acceptanceOf("b", awsUser(3, "second")))
	w.do("", acceptanceOf("b", awsUser(3, "first")))
	w.do("deleted or replaced", acceptanceOf("a", awsUser(3, "second")))
	w.do("ask for a new invitation", acceptanceOf("agents", awsUser(3, "second")))
}

// TestI6OneIdentityOfGoogleReadsTables: the role at the bucket trusts it.
func TestI6OneIdentityOfGoogleReadsTables(t *testing.T) {
	w := newInviting(t)
	account := func(name string) *controlpb.Match {
		return &controlpb.Match{Method: access.MethodGoogle, Subject: name + "@acme-lab.iam.gserviceaccount.com", UniqueId: strconv.Itoa(len(name))}
	}
	w.do("", tableInvitationOf("a", "lake", "orders", &controlpb.CloudAccount{Cloud: access.CloudGoogle, Id: "acme-lab"}))
	w.do("is for the service account isthmus-agent-lake@", acceptanceOf("a", account("intern")))
	w.do("", acceptanceOf("a", account("isthmus-agent-lake")))
	w.do("has another identity", acceptanceOf("a", account("intern")))
	if facts, _ := w.s.BucketRoleFacts("orders", "lake", controlpb.AccessTable); len(facts.GetAgents()) != 1 {
		t.Errorf("the role would trust %v", facts.GetAgents())
	}
}
