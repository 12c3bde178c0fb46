package watch

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/cost"
)

func TestAGroupThatReadsMuchMoreThanItDeliversIsNamed(t *testing.T) {
	agents := []client.Agent{{Group: "lake", Roles: []string{"fetch"}}, {Group: "all", Roles: []string{"fetch", "jobs"}}, {Group: "copy", Roles: []string{"mirror"}}}
	for about, c := range map[string]struct {
		spent cost.Spent
		want  string
	}{
		"a small topic":           {cost.Spent{Group: "lake", Read: 20, Out: 1}, "group lake read 20 GiB of share orders to deliver 1.0 GiB."},
		"three zones far away":    {cost.Spent{Group: "lake", Read: 3, Out: 1, Moved: 3}, "group lake read 3.0 GiB"},
		"three zones nearby":      {spent: cost.Spent{Group: "lake", Read: 3, Out: 1}},
		"one zone far away":       {spent: cost.Spent{Group: "lake", Read: 1.2, Out: 1, Moved: 1.2}},
		"a short look":            {spent: cost.Spent{Group: "lake", Read: 0.05, Out: 0.001}},
		"no consumers":            {spent: cost.Spent{Group: "lake", Read: 20}},
		"jobs":                    {spent: cost.Spent{Group: "all", Read: 20, Out: 1}},
		"jobs that have stopped":  {spent: cost.Spent{Group: "lake", Read: 20, Out: 1, Deletes: 1}},
		"mirrors":                 {spent: cost.Spent{Group: "copy", Read: 20, Out: 1}},
		"the sum of other groups": {spent: cost.Spent{Read: 20, Out: 1}},
	} {
		c.spent.Share = "orders"
		got := strings.Join(wasteNotes([]cost.Spent{c.spent}, agents), "\n")
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q", about, got)
		}
	}
}
