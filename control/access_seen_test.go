package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestAChangeThatWasPlannedForOtherGrantsFails(t *testing.T) {
	const conflict = "in the meantime"
	w := newInviting(t)
	grant := func(share string) *controlpb.Grant {
		return &controlpb.Grant{Name: "prod-" + share, Group: "prod", Share: share, Access: controlpb.RoleFetch}
	}
	seen := func(revoked int64, all ...*controlpb.Grant) *controlpb.GrantsSeen {
		return &controlpb.GrantsSeen{Group: "prod", Digest: controlpb.DigestOfGrants(all), Revoked: revoked}
	}
	put := func(refusal string, was *controlpb.GrantsSeen, own ...string) {
		t.Helper()
		change := &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: grant("orders")}}
		w.apply(refusal, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: change, Was: was, Own: own}}})
	}
	shorter := grant("payroll")
	shorter.Until = 5_000_000
	put(conflict, seen(0))
	put(conflict, seen(0, shorter))
	put(conflict, seen(0, grant("payroll")), "orders") // or an owner could test guesses about other shares
	put("", seen(0), "orders")
	put(conflict, seen(0, grant("payroll")))
	put("", seen(0, grant("payroll"), grant("orders")))

	w.revoke("prod")
	put(conflict, seen(0)) // a plan that had removed the last grant itself
	put(conflict, seen(0), "orders")
	invitation := invitationOf("secret", "prod", "orders", &controlpb.CloudAccount{Cloud: access.CloudAWS, Id: "222222222222"})
	invitation.Admin, invitation.GetInvite().Request.Was = true, seen(0)
	w.do(conflict, invitation)
	revoked := w.s.DescribeAccessConfig().GetRevocations()[0].GetAt()
	put("was revoked", seen(revoked))
	invitation.GetInvite().Request.Was = seen(revoked)
	w.do("", invitation)

	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: invitation.GetInvite().GetRequest().GetGrant().GetName()}})
	w.grant("prod", "payroll")
	w.revoke("prod")
	put("was revoked", seen(0), "orders") // no conflict, because this owner could not have seen that revocation
}
