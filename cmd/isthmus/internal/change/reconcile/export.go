package reconcile

import (
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// LeaveOutDerived removes from an export what apply derives, so that the file fits a cluster with another bucket.
func (x *Cluster) LeaveOutDerived(f *clusterfile.File) {
	var home client.Share
	shares.InDefaultBucket(&home, x.Shares)
	usual := clusterfile.ShareOf(home, clusterfile.Listing{})
	for i := range f.Shares {
		s := &f.Shares[i]
		s.Roles = those(s.Roles, func(r clusterfile.Role) bool { return !x.isDerived(&role{Role: r, share: s.Name}) })
		if s.Bucket == home.Bucket {
			s.LeaveOutStorage(usual)
		}
	}
	for i, g := range f.Grants { // in an empty cluster, nothing else shows that the bucket is used with roles
		in := g.Share
		if in == controlpb.AllShares {
			in = topic.DefaultShare
		}
		r, named := x.objects[roleID(in, g.Group, grants.Jobs)].(*role)
		f.Grants[i].BucketRole = g.Access == grants.Jobs && named && x.isDerived(r)
	}
	f.Shares = those(f.Shares, func(s clusterfile.Share) bool {
		return s.Name != topic.DefaultShare || len(s.Roles) > 0 || s.Listing != clusterfile.Listing{}
	})
	f.LeaveOutDefaults()
}

// isDerived reports whether a role is as commands make it for a grant, or have closed it since.
func (x *Cluster) isDerived(r *role) bool {
	if x.granted == nil {
		x.granted = map[id]bool{}
		for _, g := range slices.Concat(x.Grants, x.Offers) {
			x.granted[roleID(g.Share, g.Group, g.Access)] = true
		}
		for _, c := range x.ClosedRoles { // its grants have gone, and an empty cluster would name a role that doesn't exist
			x.granted[roleID(c.Share, c.Group, c.Role)] = true
		}
	}
	usual := cloudsetup.BucketRoleName(client.BucketRoleFacts{Cluster: x.Status.Cluster, Share: client.Share{Name: r.share}, Group: r.Group, Access: r.Role.Role})
	return x.granted[r.id()] && cloudsetup.RoleName(r.ARN) == usual && r.ExternalID == x.Status.Cluster+"/"+r.Group
}
