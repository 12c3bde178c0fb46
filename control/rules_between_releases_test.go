package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// These tests cover checks of the rules that no released log reaches.

func TestSnapshotsKeepTheirVersionUntilRevocationsAreStored(t *testing.T) {
	for rules, want := range map[uint32]uint64{base.AccessFileRules: 17, base.RevocationRules - 1: 17, base.RevocationRules: 18} {
		s := NewState(testLimits())
		s.raiseRules(rules)
		sn := s.Snapshot()
		if got := sn.version(); got != want {
			t.Errorf("rules %d have snapshots of version %d, want %d", rules, got, want)
		}
		sn.Release()
	}
}

func TestUnderEarlierRulesAnUndoRestoresRevokedRolesToo(t *testing.T) {
	w := newInviting(t)
	w.s.rules = base.RevocationRules - 1
	w.issue(terraformsFile("bi"))
	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RevokeRole{RevokeRole: &controlpb.RevokeRole{Group: "bi", Role: controlpb.RoleProduce}}})
	w.revoke("bi")
	undo := restorationOfGroup("bi", "")
	undo.GetRestoreGroup().KeepRoles = true
	w.change("", undo)
	w.allows("bi", "bi-agents[fetch produce] read write")
}

func TestAnUpgradeTakesAGroupWithItsOwnSegmentsOutOfThePoolOfDeletions(t *testing.T) {
	w := newInviting(t)
	w.s.rules = base.DeletionQueueRules - 1
	w.do("", invitationOf("line", "lab", "orders", awsAccount(3)))
	w.do("", acceptanceOf("line", awsUser(3, "ann")))
	w.change("", inOneof(&controlpb.WallChange{}, &controlpb.AgentGroup{Name: "lab", Budgets: &controlpb.Budgets{Segments: new(int64(70))}}))
	before := w.s.poolFor("lab", garbageBudget)
	w.s.raiseRules(base.DeletionQueueRules)
	if after := w.s.poolFor("lab", garbageBudget); before != "orders" || after != "" {
		t.Errorf("the group's pool is %q before the upgrade, and %q after it", before, after)
	}
}
