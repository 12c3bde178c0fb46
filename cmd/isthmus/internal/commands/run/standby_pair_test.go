package run

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestPairingLeavesTheRolesOfSuspendedGroupsAlone(t *testing.T) {
	roles := []client.ShareRole{{Group: "acme", ARN: "arn:a"}, {Group: "lab", ARN: "arn:b"}, {Group: "own"}}
	w := client.AccessConfig{Shares: []client.Share{{Roles: roles}, {Roles: roles}}, Suspension: &controlpb.Suspension{Groups: []string{"acme"}}}
	if got := fmt.Sprint(groupsWithRoles(w)); got != "[lab] [acme]" {
		t.Error(got)
	}
}
