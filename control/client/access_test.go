package client

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestWhatAnIdentityLacksIsKnownFromOlderVersionsToo(t *testing.T) {
	for _, c := range []struct{ code, reason, want string }{
		{controlpb.LacksRole, "no binding, in other words", controlpb.LacksRole},
		{"", `no binding lets agents of group "ads" log in`, controlpb.LacksBinding},
		{"", `group "ads" does not have the role fetch`, controlpb.LacksRole},
		{"", `group "ads" has no grant`, ""},
	} {
		if got := lackOf(&controlpb.AccessIdentity{Lacks: c.code, Reason: c.reason}); got != c.want {
			t.Errorf("%q with the code %q: lacks %q, want %q", c.reason, c.code, got, c.want)
		}
	}
}
