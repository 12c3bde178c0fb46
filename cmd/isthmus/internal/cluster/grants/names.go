package grants

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Named gives a grant a name that is free among all grants and offers, or that an earlier run has given it.
func Named(g client.AccessGrant, all []client.AccessGrant) client.AccessGrant {
	base := g.Group + "-" + g.Access + "-" + cmp.Or(g.Topic, g.Share)
	base = base[:min(len(base), segment.MaxName-len("-1000"))]
	taken := func(x client.AccessGrant) bool {
		x.Waits, x.Unasked = false, false
		return x.Name == g.Name && x != g
	}
	g.Name = base
	for n := 2; slices.ContainsFunc(all, taken); n++ {
		g.Name = fmt.Sprintf("%s-%d", base, n)
	}
	return g
}
