package reconcile

import (
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// ownedBy returns the objects of a cluster's access file, which may be nil. Terraform owns them, so no other file adopts or prunes them.
func ownedBy(f *controlpb.AccessFile) map[id]bool {
	owned := map[id]bool{}
	for _, s := range f.GetShares() {
		owned[id{shareKind, s.GetName()}] = true
		for _, r := range s.GetRoles() {
			owned[roleID(s.GetName(), r.GetGroup(), r.GetRole())] = true
		}
	}
	for _, g := range f.GetGroups() {
		owned[id{groupKind, g.GetName()}] = true
	}
	for _, g := range f.GetGrants() {
		owned[id{grantKind, g.GetName()}] = true
	}
	for _, b := range f.GetBindings() {
		owned[id{bindingKind, b.GetName()}] = true
	}
	return owned
}

// TakeTerraforms moves what Terraform owns from an export to a file of its own. Otherwise each change by Terraform would outdate the
// export, and applying the export would bring back what Terraform has removed.
func (x *Cluster) TakeTerraforms(f *clusterfile.File) *clusterfile.File {
	theirs := &clusterfile.File{}
	for i, s := range f.Shares {
		if x.terraforms[id{shareKind, s.Name}] {
			f.Shares[i] = clusterfile.Share{Name: s.Name, Listing: s.Listing}
			f.Shares[i].Roles, s.Roles = apart(s.Roles, func(r clusterfile.Role) bool { return x.terraforms[roleID(s.Name, r.Group, r.Role)] })
			s.Listing = clusterfile.Listing{}
			theirs.Shares = append(theirs.Shares, s)
		}
	}
	f.Groups = slices.Clone(f.Groups)
	for i, g := range f.Groups {
		if x.terraforms[id{groupKind, g.Name}] {
			theirs.Groups, f.Groups[i].Roles = append(theirs.Groups, clusterfile.Group{Name: g.Name, Roles: g.Roles}), nil
		}
	}
	f.Grants, theirs.Grants = apart(f.Grants, func(g clusterfile.Grant) bool { return x.terraforms[id{grantKind, g.Name}] })
	f.Bindings, theirs.Bindings = apart(f.Bindings, func(b clusterfile.Binding) bool { return x.terraforms[id{bindingKind, b.Name}] })
	return theirs
}

func apart[T any](all []T, is func(T) bool) (others, chosen []T) {
	return slices.DeleteFunc(slices.Clone(all), is), those(all, is)
}
