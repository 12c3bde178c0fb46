package console

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
)

func TestTheMapNamesAnIdleSourceOfMirrors(t *testing.T) {
	c := &cluster{Report: &overview.Report{}, shares: map[string]*share{"orders": {Share: overview.Share{Name: "orders"}, Topics: 1}}}
	for i := range 2 * mesh.MaxRows {
		name := fmt.Sprint("for-", i) // sorts before the source
		c.shares[name] = &share{Share: overview.Share{Name: name}, Topics: 1}
		c.Mirrors = append(c.Mirrors, mirrortext.Mirror{Topic: name, Share: name, SourceShare: "orders"})
	}
	d := (&visit{cluster: c}).draw(nil, c.shareNames())
	if got := d.List[0].Share.Name; got != "orders" || len(d.Edges) == 0 {
		t.Errorf("the first share is %s, and %d edges begin at the source", got, len(d.Edges))
	}
}
