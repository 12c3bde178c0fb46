package control

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestACrowdedShareSumsTheUsageOfInvitedGroups(t *testing.T) {
	w := newInviting(t)
	w.s.limits.MaxMeterRows = 40
	w.do("", invitationOf("line", "lab", "orders", awsAccount(3)))
	w.do("", acceptanceOf("line", awsUser(3, "ann")))
	for i := range 10 {
		w.s.meter.setRow(meterKey('d', 0, fmt.Sprint("other-", i), "orders"), []int64{0})
	}
	w.s.addMetered(&session{id: 1, group: w.s.names.IDs["lab"]}, &controlpb.ShareMeter{Share: "orders", Totals: []int64{7}})
	if rows := w.s.Meter(w.now, base.Minute).GetRows(); len(rows) != 1 || rows[0].GetGroup() != "" || !slices.Equal(rows[0].GetCounts(), []int64{7}) {
		t.Errorf("the meter has %v", rows)
	}
}

func TestAnUpgradeLeavesInvitedGroupsRoom(t *testing.T) {
	w := newInviting(t)
	w.s.rules, w.s.limits.MaxTopics = 9, 40
	w.do("", invitationOf("line", "lab", "orders", awsAccount(3)))
	w.do("", acceptanceOf("line", awsUser(3, "ann")))
	for i := range 8 {
		w.mustCreateTopic(fmt.Sprint("t", i), "orders", "lab", 1)
	}
	if w.s.raiseRules(Rules); w.s.poolFor("lab", topicsBudget) != "orders" || w.s.budgetOf("lab", topicsBudget) != 16 {
		t.Errorf("after the upgrade, the group has %v", w.s.GroupBudgets("lab"))
	}
	w.remove("lab")
	w.do("", invitationOf("again", "lab", "orders", awsAccount(4)))
	if most := w.s.budgetOf("lab", topicsBudget); most != 5 {
		t.Errorf("a later group with its name may have %d topics", most)
	}
}

func TestOneInvitationForgetsFewOthers(t *testing.T) {
	w := newInviting(t)
	for _, group := range []string{"a", "b", "c", "d", "e"} {
		w.do("", invitationOf(group, group, "orders", awsAccount(3)))
		w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: group + "-fetch-orders"}})
	}
	w.now += access.InvitationLife.Milliseconds()
	if w.do("", invitationOf("f", "f", "orders", awsAccount(3))); sizeOf(inside(w.s, "invitations.byName")) != 4 {
		t.Errorf("these are left: %v", namesIn(w.s, "invitations.byName"))
	}
}

func TestAnUnaskedGrantGivesAgentsNoRole(t *testing.T) {
	w := newInviting(t)
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "prod-payroll"}})
	w.offer(false, &controlpb.Grant{Name: "r", Group: "prod", Share: "orders", Access: controlpb.RoleFetch})
	if roles, _ := w.s.AgentSettings("prod"); len(roles) > 0 {
		t.Errorf("join would start the agents with %v", roles)
	}
}

func TestAfterAnUpgradeOnlyJoinedInvitationsReserveNames(t *testing.T) {
	for _, joined := range []bool{false, true} {
		w := newInviting(t)
		w.s.rules = 9
		invitation := invitationOf("line", "lab", "orders", awsAccount(3))
		g := invitation.GetInvite().GetRequest().GetGrant()
		g.Access, g.Create = controlpb.RoleProduce, true
		if w.do("", invitation); joined {
			w.do("", acceptanceOf("line", awsUser(3, "ann")))
		}
		if w.s.raiseRules(Rules); w.s.access.AllowName("prod", "lab-x").Allowed == joined {
			t.Errorf("joined: %t, and the name is reserved: %t", joined, !joined)
		}
	}
}
