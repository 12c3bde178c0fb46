package cli

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestAnOlderControlPlaneGivesNothingBesideAFilter(t *testing.T) {
	t.Parallel()
	have := client.AccessGrant{Name: "g", Group: "acme", Share: "out", Access: "fetch", Topic: "copy", Until: time.UnixMilli(2000)}
	older := reach.Facts{}.WithGrants(have)
	filtered := older.WithMirror(mirrortext.Mirror{Topic: "copy", Filter: &mirrortext.Filter{}})
	newer := filtered
	newer.Encrypts = true
	shorter, longer, source, writing := have, have, have, have
	shorter.Until, longer.Until, source.Topic, writing.Access = time.UnixMilli(1000), time.Time{}, "orders", "produce"
	for change, refused := range map[*controlpb.WallChange]bool{
		shorter.Put(): false, writing.Put(): false, longer.Put(): true, source.Put(): true,
		{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "acme"}}: false,
	} {
		r := &controlpb.ChangeRequest{Change: change}
		if err := checkFiltersAreGuarded(&filtered, r); (err != nil) != refused {
			t.Errorf("%v: %v", change, err)
		}
		if checkFiltersAreGuarded(&older, r) != nil || checkFiltersAreGuarded(&newer, r) != nil {
			t.Errorf("%v is refused without a filter, or although the control plane checks it", change)
		}
	}
}
