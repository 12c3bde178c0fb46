package mirror

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestOnlyADenialOfTheCopyingAgentsFails(t *testing.T) {
	const arn, denied = "arn:aws:iam::222222222222:role/out", "put: access denied: credentials of arn:aws:iam::999999999999:role/other: not allowed to assume the role"
	all := []mirrortext.Mirror{{Topic: "copy", Share: "out", SourceShare: "shop", Group: "shop"}}
	shares := []client.Share{{Name: "out", Roles: []client.ShareRole{{Group: "shop", Role: "produce", ARN: arn}}}}
	for _, c := range []struct{ group, agentRole, share, role, reason, want string }{
		{"shop", "mirror", "out", "produce", denied, "isthmus iam source-policy --assume-role " + arn + "\n"},
		{"shop", "mirror", "shop", "fetch", "get: access denied", "the bucket of shop refuses the agents of group shop: get: access denied"},
		{"shop", "mirror", "out", "produce", "put: slow down", "<nil>"},
		{"shop", "mirror", "out", "jobs", denied, "<nil>"},
		{"shop", "mirror", "other", "produce", denied, "<nil>"},
		{"shop", "produce", "out", "produce", denied, "<nil>"},
		{"acme", "mirror", "out", "produce", denied, "<nil>"},
	} {
		agent := client.Agent{Group: c.group, Roles: []string{c.agentRole}, Faults: []client.ShareFault{{Share: c.share, Role: c.role, Reason: c.reason}}}
		if got := fmt.Sprint(refusedRole(all, []client.Agent{agent}, shares)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
