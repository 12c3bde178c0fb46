package bucketroles

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestAnOlderControlPlaneGivesNoAccess(t *testing.T) {
	t.Parallel()
	have := client.AccessGrant{Name: "g", Group: "acme", Share: "out", Access: "fetch", Topic: "copy", Until: time.UnixMilli(2000)}
	older := reach.Facts{}.WithGrants(have)
	newer := older
	newer.Encrypts = true
	shorter, longer, source, writing := have, have, have, have
	shorter.Until, longer.Until, source.Topic, writing.Access = time.UnixMilli(1000), time.Time{}, "orders", "produce"
	for change, refused := range map[*controlpb.WallChange]bool{
		shorter.Put(): false, writing.Put(): false, longer.Put(): true, source.Put(): true,
		{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "acme"}}: false,
	} {
		r := &controlpb.ChangeRequest{Change: change}
		if err := (&watch{before: older.Map()}).checkGuarded(r); (err != nil) != refused {
			t.Errorf("%v: %v", change, err)
		}
		if err := (&watch{before: newer.Map()}).checkGuarded(r); err != nil {
			t.Errorf("%v is refused although the control plane checks it: %v", change, err)
		}
	}
}
