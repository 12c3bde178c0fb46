package access

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func userCommand(u *controlpb.UserChange) *controlpb.UsersCommand {
	return &controlpb.UsersCommand{Change: &controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: u}}, By: "me"}
}

func testCredential(mechanism int32) *controlpb.ScramCredential {
	return &controlpb.ScramCredential{Mechanism: mechanism, Iterations: 4096, Salt: []byte("salt"), Ciphertext: []byte("keys")}
}

func TestUsersOfOneGroupLeaveRoomForOthers(t *testing.T) {
	s := newTestState()
	create := func(group string, n int, byAgent bool) base.Status {
		u := &controlpb.UserChange{Name: fmt.Sprint("u", n), Group: group, ByAgent: byAgent, Create: !byAgent, Set: []*controlpb.ScramCredential{testCredential(1)}}
		return s.ChangeUsers(userCommand(u))
	}
	for n := range maxUsers / 2 {
		group := fmt.Sprint("g", n/maxGroupUsers)
		if n == maxGroupUsers {
			if r := create("g0", n, true); !strings.Contains(r.Reason, `group "g0" has 10000 users`) {
				t.Fatalf("beyond the group's limit: %+v", r)
			}
		}
		if r := create(group, n, true); r.Code != 0 {
			t.Fatalf("user %d: %s", n, r.Reason)
		}
	}
	if r := create("other", 0, true); !strings.Contains(r.Reason, "only an operator can add one") {
		t.Fatalf("an agent beyond half of the cluster's limit: %+v", r)
	}
	if r := create("other", 0, false); r.Code != 0 {
		t.Fatalf("an operator: %s", r.Reason)
	}
}

func TestANewPasswordEndsTheOldOneForBothMechanisms(t *testing.T) {
	for rules, want := range map[uint32]string{9: "[1] [1 2] [1 2] [1 2] [1 2] [1 2]", 10: "[1] [1 2] [2] [1 2] [1] [1 2]"} {
		s := newTestState()
		*s.rulesInEffect = rules
		var got []string
		for _, mechanism := range []int32{1, 2, 2, 1, 1, 2} {
			u := &controlpb.UserChange{Name: "alice", Group: "prod", ByAgent: true, Set: []*controlpb.ScramCredential{testCredential(mechanism)}}
			if r := s.ChangeUsers(userCommand(u)); r.Code != 0 {
				t.Fatal(r.Reason)
			}
			var has []int32
			for _, x := range s.UserIn("prod", "alice").GetCredentials() {
				has = append(has, x.GetMechanism())
			}
			got = append(got, fmt.Sprint(has))
		}
		if got := strings.Join(got, " "); got != want {
			t.Errorf("with rules %d, the user has the mechanisms %s, want %s", rules, got, want)
		}
	}
}
