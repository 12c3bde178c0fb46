package invite

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestNobodyWaitsForAGroupThatHasTheAccess(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*client.AccessConfig)
		ready  bool
	}{
		"joined":        {func(*client.AccessConfig) {}, true},
		"not joined":    {func(c *client.AccessConfig) { c.Bindings = nil }, false},
		"another role":  {func(c *client.AccessConfig) { c.Bindings[0].Roles = []string{"produce"} }, false},
		"another share": {func(c *client.AccessConfig) { c.Bindings[0].Shares = []string{"other"} }, false},
		"an offer":      {func(c *client.AccessConfig) { c.Offers = []client.AccessGrant{{Name: "i"}} }, false},
		"a closed role": {func(c *client.AccessConfig) {
			c.ClosedRoles = []client.ClosedRole{{Share: "s", Group: "acme", Role: "fetch", ARN: "arn:a"}}
		}, false},
	} {
		for _, stage := range []client.Stage{client.StageInvited, client.StageExpired} {
			config := client.AccessConfig{
				Shares:   []client.Share{{Name: "s", Roles: []client.ShareRole{{Group: "acme", Role: "fetch", ARN: "arn:a"}}}},
				Bindings: []client.Binding{{Group: "acme", Roles: []string{"fetch"}}},
			}
			c.change(&config)
			i := client.Invitation{Name: "i", Stage: stage, Grant: client.AccessGrant{Group: "acme", Share: "s", Access: "fetch"}}
			if got := Settled([]client.Invitation{i}, reach.From(config, nil, time.Time{}).Map())[0].Stage; (got == client.StageReady) != c.ready {
				t.Errorf("%s: %s has become %s", name, stage, got)
			}
		}
	}
}
