package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestI6NoCheckedChangeFollowsARefusedOne(t *testing.T) {
	w := newSecured(t)
	grantsOfAnalytics := func() []client.AccessGrant {
		config, err := w.op.AccessConfig(t.Context())
		must(t, err)
		return slices.DeleteFunc(config.Grants, func(g client.AccessGrant) bool { return g.Group != "analytics" })
	}
	// give plans a grant for a new topic in each of some shares.
	give := func(name string, shares ...string) (all []client.CheckedChange) {
		seen := grantsOfAnalytics()
		for i, share := range shares {
			g := client.AccessGrant{Name: fmt.Sprint(name, i), Group: "analytics", Share: share, Access: "fetch", Topic: fmt.Sprint(name, i)}
			all = append(all, client.CheckedChange{What: g.Name, Change: g.Put(), Was: &client.GrantsSeen{Group: g.Group, Grants: slices.Clone(seen)}})
			seen = append(seen, g)
		}
		return all
	}
	expect := func(changes []client.CheckedChange, want int, fault string) {
		t.Helper()
		before := len(grantsOfAnalytics())
		made, err := w.op.ChangeIfUnchanged(t.Context(), changes...)
		if got := len(grantsOfAnalytics()) - before; made != want || got != want || (err == nil) != (fault == "") || !strings.Contains(fmt.Sprint(err), fault) {
			t.Errorf("%d changes are reported and %d made, with %v; want %d and %q", made, got, err, want, fault)
		}
	}
	most := slices.Repeat([]string{"default"}, controlpb.MaxCheckedChanges)
	stale := give("stale", "default", "default")
	expect(give("many", most...), len(most), "")
	expect(stale, 0, "in the meantime")
	expect(give("half", "default", "missing", "default"), 1, "half1")
	expect(give("more", append(most, "default")...), 0, "there may be 64")
}
