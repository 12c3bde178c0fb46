package agent

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/preflight"
)

func TestWhichSharesAStartNeeds(t *testing.T) {
	roles := []client.ShareRole{{Group: "prod", Role: "produce", ARN: "writer"}, {Group: "prod", Role: "fetch", ARN: "reader"}}
	good := client.Share{Name: "good", Bucket: "file://" + t.TempDir(), Roles: roles}
	half := client.Share{Name: "half", Bucket: "file://" + t.TempDir(), Roles: roles}
	broken := client.Share{Name: "broken", Bucket: "nowhere://"}
	unasked := good
	unasked.Unasked = true
	for name, c := range map[string]struct {
		shares []client.Share
		says   string
	}{
		"no share":                         {},
		"one of three works":               {shares: []client.Share{broken, half, good}},
		"the only one is broken":           {[]client.Share{broken}, "fetch on share broken"},
		"one of two roles is refused":      {[]client.Share{half}, "produce on share half"},
		"the good one is not yet accepted": {[]client.Share{broken, unasked}, "fetch on share broken"},
	} {
		a := agentWith(t, c.shares...)
		a.stores.refuse(&roleCheck{share: half, role: roles[0], checks: []preflight.Check{{Name: "list", Result: preflight.Excess}}})
		err := a.stores.reachAny(t.Context(), []string{"produce", "fetch"})
		if (err == nil) != (c.says == "") || (err != nil && !strings.Contains(err.Error(), c.says)) {
			t.Errorf("%s: %v, want %q", name, err, c.says)
		}
	}
}
