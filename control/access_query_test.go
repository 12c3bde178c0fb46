package control

import (
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestI6AccessAgreesWithSessions checks after random commands that Access names every agent that Allow lets use a topic, with the grant.
func TestI6AccessAgreesWithSessions(t *testing.T) {
	said, lacks := map[bool]int{}, map[string]int{}
	for seed := range uint64(40) {
		s, c := NewState(testLimits()), newGenerator(seed+300)
		for step := range 500 {
			if s.Apply(c.command(s)); step%10 != 0 {
				continue
			}
			for tp := range s.Topics() {
				answer := s.Access(&controlpb.AccessRequest{Topic: tp.Name}, func(int) {})
				checkLacks(t, answer, lacks)
				for x := range s.ActiveSessions() {
					for _, call := range []struct {
						role string
						kind access.CallKind
					}{{controlpb.RoleProduce, access.CallCommit}, {controlpb.RoleFetch, access.CallPlan}, {controlpb.RoleJobs, access.CallJobs}} {
						if !slices.Contains(x.Roles, call.role) {
							continue
						}
						who := x.Caller()
						who.Roles = []string{call.role}
						d := s.Allow(who, access.Call{Kind: call.kind, Share: tp.Share, Topic: tp.Name})
						if call.kind == access.CallJobs {
							d = s.Allow(who, access.Call{Kind: call.kind, Share: tp.Share})
						}
						if named := accessNames(answer, &x, call.role, d.Grant); named != d.Allowed {
							t.Fatalf("seed %d step %d: %s of %q by %+v: Allow says %+v, Access %v", seed, step, call.role, tp.Name, x, d, answer)
						}
						said[d.Allowed]++
					}
				}
			}
		}
	}
	if said[true] < 100 || said[false] < 100 || lacks[controlpb.LacksRole] == 0 {
		t.Errorf("too little was asked: %v, %v", said, lacks)
	}
}

// TestAccessSaysThatAGroupLacksABinding covers the code that random commands don't reach.
func TestAccessSaysThatAGroupLacksABinding(t *testing.T) {
	for seed := range uint64(40) {
		s, c := NewState(testLimits()), newGenerator(seed+300)
		for range 500 {
			s.Apply(c.command(s))
		}
		lacks := map[string]int{}
		for tp := range s.Topics() {
			checkLacks(t, s.Access(&controlpb.AccessRequest{Topic: tp.Name, Group: "stranger"}, func(int) {}), lacks)
		}
		if lacks[controlpb.LacksBinding] > 0 {
			return
		}
	}
	t.Error("no answer says that the group lacks a binding")
}

// checkLacks compares the code of each reason with its sentence, and counts the codes.
func checkLacks(t *testing.T, answer *controlpb.AccessResponse, count map[string]int) {
	t.Helper()
	for _, a := range answer.GetAccess() {
		for _, id := range a.GetIdentities() {
			binding, role := strings.HasPrefix(id.GetReason(), "no binding"), strings.Contains(id.GetReason(), "does not have the role")
			if binding != (id.GetLacks() == controlpb.LacksBinding) || role != (id.GetLacks() == controlpb.LacksRole) {
				t.Fatalf("the code doesn't fit the reason: %v", id)
			}
			count[id.GetLacks()]++
		}
	}
}

// accessNames reports whether an answer allows the identity of a session a role, and has a valid grant of that name if there is one.
func accessNames(answer *controlpb.AccessResponse, x *Session, role, grant string) bool {
	return slices.ContainsFunc(answer.GetAccess(), func(a *controlpb.GroupAccess) bool {
		allowed := slices.ContainsFunc(a.GetIdentities(), func(id *controlpb.AccessIdentity) bool { return id.GetBinding() == x.Binding && id.GetAllowed() })
		granted := slices.ContainsFunc(a.GetGrants(), func(g *controlpb.CoveringGrant) bool { return g.GetName() == grant && !g.GetEnded() })
		return a.GetGroup() == x.Group && a.GetRole() == role && allowed && (granted || grant == "")
	})
}
