package why

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
)

func TestARevokedRoleIsRestoredAndAnotherRepaired(t *testing.T) {
	for reason, want := range map[string]string{"AccessDenied with an explicit deny": "--group lab --role fetch --restore", "AccessDenied": "share role orders"} {
		agent := overview.Agent{Group: "lab", Roles: []string{"fetch"}, Faults: []overview.Fault{{Share: "orders", Role: "fetch", Reason: reason}}}
		in := inquiry{Cluster: Cluster{Report: &overview.Report{Agents: []overview.Agent{agent}}}, Question: Question{Group: "lab", Access: "fetch"}, share: "orders"}
		if c := in.bucket(); c.Result != No || !strings.Contains(c.Command, want) {
			t.Errorf("%s: %+v", reason, c)
		}
	}
}
