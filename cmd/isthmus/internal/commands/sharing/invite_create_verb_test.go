package sharing

import (
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestAPartnerWithOnlyATableIsNotSaidToRead(t *testing.T) {
	for want, accesses := range map[string][]string{"query the table of": {"table"}, "read": {"table", "fetch"}} {
		var p planner.Plan
		p.After.Topics = []partners.Topic{{Grant: client.AccessGrant{Topic: "other", Access: "fetch"}}}
		for _, access := range accesses {
			p.After.Topics = append(p.After.Topics, partners.Topic{Grant: client.AccessGrant{Topic: "copy", Access: access}})
		}
		if got := verbFor(&p, []string{"copy"}); got != want {
			t.Errorf("%q: got %q, want %q", accesses, got, want)
		}
	}
}
