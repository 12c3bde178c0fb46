package access

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// The guard functions refuse changes to objects that Terraform owns, except changes that take access away. The functions that put and
// remove objects call the guards, so the guards check every command, file, request and invitation.

// CheckAgainstAccessFile returns why a change would be refused because Terraform owns its object, or "".
func (s *Reader) CheckAgainstAccessFile(c *controlpb.WallChange) (reason string) {
	return cmp.Or(
		s.guardShare(c.GetPutShare()), s.guardGroup(c.GetPutGroup()), s.guardGrant(c.GetPutGrant()), s.guardBinding(c.GetPutBinding()),
		s.guardShareRemoval(c.GetRemoveShare()), s.guardGroupRemoval(c.GetRemoveGroup()),
	).Reason
}

// belongsToTerraform refuses a change of an object that Terraform owns. It names the input to change in the Terraform module "bucket".
func belongsToTerraform(what, name, input string) base.Status {
	return base.Refuse(kafka.PolicyViolation, "Terraform owns %s %q: change the input %s of the module bucket, and run terraform apply", what, name, input)
}

// inputFor returns the input of the Terraform module that defines the grants and bucket roles for a kind of access.
func inputFor(access string) string {
	if access == controlpb.AccessTable {
		return "table_readers"
	}
	return "groups"
}

// guardShare refuses changes to Terraform's settings and bucket roles of a share. Commands may add and remove other bucket roles.
func (s *Reader) guardShare(in *controlpb.Share) base.Status {
	entry, owned := s.file.shares.Get(in.GetName())
	switch {
	case !owned:
		return base.Status{}
	case in.GetKmsKey() != entry.GetKmsKey():
		return belongsToTerraform("the key of share", in.GetName(), "kms or share_kms")
	case in.GetRegion() != entry.GetRegion() || in.GetAccount() != entry.GetAccount():
		return belongsToTerraform("the region and account of share", in.GetName(), "region or the provider")
	}
	roles := rolesByUse(in)
	for _, r := range entry.GetRoles() {
		if !proto.Equal(r, roles[useOfRole(r)]) {
			return belongsToTerraform("the bucket role "+useOfRole(r)+" of share", in.GetName(), inputFor(r.GetRole()))
		}
	}
	return base.Status{}
}

func useOfRole(r *controlpb.ShareRole) string { return r.GetGroup() + "/" + r.GetRole() }

func rolesByUse(sh *controlpb.Share) map[string]*controlpb.ShareRole {
	roles := map[string]*controlpb.ShareRole{}
	for _, r := range sh.GetRoles() {
		roles[useOfRole(r)] = r
	}
	return roles
}

func (s *Reader) guardShareRemoval(name string) base.Status {
	if _, owned := s.file.shares.Get(name); owned {
		return belongsToTerraform("share", name, "groups")
	}
	return base.Status{}
}

// guardGroup refuses a change to the roles of a group that Terraform owns. Commands may change the group's other fields.
func (s *Reader) guardGroup(in *controlpb.AgentGroup) base.Status {
	if entry, owned := s.file.groups.Get(in.GetName()); owned && !slices.Equal(base.Sorted(in.GetRoles()), entry.GetRoles()) {
		return belongsToTerraform("the roles of group", in.GetName(), "groups")
	}
	return base.Status{}
}

func (s *Reader) guardGroupRemoval(name string) base.Status {
	if s.file.names(name) {
		return belongsToTerraform("group", name, "groups")
	}
	return base.Status{}
}

// guardGrant refuses changes to a grant that Terraform owns, except an earlier end.
func (s *Reader) guardGrant(in *controlpb.Grant) base.Status {
	entry, owned := s.file.grants.Get(in.GetName())
	switch left := s.file.limitGrant(entry); {
	case !owned:
	case grantKey(in) != grantKey(entry) || in.GetCreate() != entry.GetCreate() || endOf(in) > endOf(entry):
		return belongsToTerraform("grant", in.GetName(), inputFor(entry.GetAccess()))
	case left == nil || endOf(in) > endOf(left):
		return base.Refuse(kafka.PolicyViolation, "%s", s.file.grantDifference(entry))
	}
	return base.Status{}
}

// guardInvitation keeps an invitation from taking over a grant that Terraform owns. The invitation could then shorten or delete the grant.
func (s *Reader) guardInvitation(in *controlpb.Grant) base.Status {
	if _, owned := s.file.grants.Get(in.GetName()); owned {
		return base.Refuse(kafka.PolicyViolation, "Terraform owns grant %q: give the invitation another name with --name", in.GetName())
	}
	return base.Status{}
}

// guardBinding refuses changes to a binding that Terraform owns, except the removal of roles.
func (s *Reader) guardBinding(in *controlpb.Binding) base.Status {
	entry, owned := s.file.bindings.Get(in.GetName())
	switch {
	case !owned || hasOnlyFewerRoles(in, s.file.limitBinding(entry)):
		return base.Status{}
	case hasOnlyFewerRoles(in, entry):
		return base.Refuse(kafka.PolicyViolation, "%s", s.file.bindingDifference(entry))
	case entry.GetAdmin():
		return belongsToTerraform("binding", in.GetName(), "admin_role_arns")
	case entry.GetCatalog():
		return belongsToTerraform("binding", in.GetName(), "catalog_role_arns")
	}
	return belongsToTerraform("binding", in.GetName(), "groups")
}

// hasOnlyFewerRoles reports whether a binding equals another, except that it may lack roles.
func hasOnlyFewerRoles(in, other *controlpb.Binding) bool {
	b := normalBinding(in)
	b.Roles = base.Sorted(append(b.Roles, other.GetRoles()...))
	return proto.Equal(b, other)
}
