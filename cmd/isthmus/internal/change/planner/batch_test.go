package planner

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// crowd has partners that each read prices, and a mirror of orders in a share of their own.
func crowd(n int) reach.Facts {
	f := reach.Facts{}.WithShares(client.Share{Name: "shop"}).WithGrants(client.AccessGrant{Name: "own", Group: "shop", Share: "shop", Access: "jobs"})
	for i := range n {
		group := fmt.Sprint("p", i)
		share := mirrortext.ShareFor(group)
		f = f.WithShares(client.Share{Name: share}).WithRole("shop", client.ShareRole{Group: group, Role: "fetch", ARN: "arn:" + group}).
			WithMirror(mirrortext.Mirror{Topic: "orders-" + share, Share: share, Source: "orders", SourceShare: "shop", Group: "shop"}).
			WithGrants(
				client.AccessGrant{Name: group + "-copy", Group: group, Share: share, Access: "fetch", Topic: "orders-" + share},
				client.AccessGrant{Name: group + "-prices", Group: group, Share: "shop", Access: "fetch", Topic: "prices"},
				client.AccessGrant{Name: group + "-fill", Group: "shop", Share: share, Access: "produce"})
	}
	return f
}

func batchOf(f reach.Facts) *Batch {
	return NewBatch(new(mirrors.Cluster).With(f), []Wish{{Group: "p7"}})
}

func TestAPartnersViewDoesNotGrowWithTheOthers(t *testing.T) {
	b := batchOf(crowd(50))
	v := b.View("p7")
	if len(v.Grants) != 4 || len(v.Shares) != 2 || len(v.Reach.Mirrors) != 1 || len(v.Shares[0].Roles) != 2 {
		t.Errorf("it has the grants %v, the shares %v and the mirrors %v", v.Grants, v.Shares, v.Reach.Mirrors)
	}
	b.Keep(&Plan{wish: Wish{Group: "p7"}, next: v.With(v.Reach.WithoutGrant("p7-prices"))})
	all := b.Reach()
	if role, _ := all.Role("p49", "shop", "fetch"); len(all.Grants) != 150 || len(all.Mirrors) != 50 || len(all.Shares) != 51 || role != "arn:p49" {
		t.Errorf("afterwards there are %d grants, %d mirrors, %d shares and the role %q", len(all.Grants), len(all.Mirrors), len(all.Shares), role)
	}
}

func TestAPartnersViewHasTheOtherReadersOfItsMirror(t *testing.T) {
	f := crowd(10).WithGrants(client.AccessGrant{Name: "too", Group: "p2", Share: "for-p7", Access: "fetch"})
	f.Encrypts = true
	if readers := batchOf(f).View("p7").Reach.Readers("for-p7", "orders-for-p7"); len(readers) != 2 {
		t.Errorf("the readers are %q", readers)
	}
}
