package why

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestARevokedRoleIsRestoredAndAnotherRepaired(t *testing.T) {
	for reason, want := range map[string]string{"AccessDenied with an explicit deny": "isthmus share role --group lab", "AccessDenied": "share role orders"} {
		agent := overview.Agent{Group: "lab", Roles: []string{"fetch"}, Faults: []overview.Fault{{Share: "orders", Role: "fetch", Reason: reason}}}
		in := inquiry{Cluster: Cluster{Report: &overview.Report{Agents: []overview.Agent{agent}}}, Question: Question{Group: "lab", Access: "fetch"}, share: "orders", known: &reach.Map{}}
		if c := in.bucket(); c.Result != No || !strings.Contains(c.Command, want) {
			t.Errorf("%s: %+v", reason, c)
		}
	}
}

func TestAFailedCheckOfAnInvitationIsNamedWithItsRepair(t *testing.T) {
	refused := client.Invitation{
		Stage: client.StageRefused, Detail: "refused with an explicit deny", Grant: client.AccessGrant{Group: "lab", Share: "orders", Access: "fetch"},
	}
	in := inquiry{
		Cluster:  Cluster{Report: &overview.Report{Invitations: []client.Invitation{refused}}},
		Question: Question{Group: "lab", Access: "fetch"}, share: "orders", access: client.GroupAccess{Allowed: true}, known: &reach.Map{},
	}
	if c := in.bucket(); c.Result != Warning || !strings.Contains(c.Command, "isthmus share role --group lab") || !strings.Contains(c.advice, "doctor --report with the group's --role-arn") {
		t.Errorf("without agents: %+v", c)
	}
	in.access.Agents = 1
	if c := in.bucket(); c.Result != Warning || !strings.Contains(c.Command, "isthmus share role --group lab") {
		t.Errorf("with an agent: %+v", c)
	}
	for name, change := range map[string]func(*inquiry){
		"another group":  func(in *inquiry) { in.Group = "ads" },
		"another share":  func(in *inquiry) { in.share = "clicks" },
		"another access": func(in *inquiry) { in.Access = "produce" },
		"a check that passed": func(in *inquiry) {
			in.Report = &overview.Report{Invitations: []client.Invitation{{Stage: client.StageReady, Grant: refused.Grant}}}
		},
	} {
		other := in
		change(&other)
		if c := other.bucket(); c.Result != Yes {
			t.Errorf("%s: %+v", name, c)
		}
	}
}
