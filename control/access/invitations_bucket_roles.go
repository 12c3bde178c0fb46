package access

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// putBucketRole sets the cloud role with which a group uses the bucket of a share. The group must have a grant or an offer in the share.
func (s *State) putBucketRole(by *controlpb.InvitationsCommand, c *controlpb.ShareRoleChange) base.Status {
	share, role := c.GetShare(), c.GetRole()
	if why := cmp.Or(s.checkGranted(share, role.GetGroup(), role.GetRole()), s.checkBucketRole(share, role, by.GetAdmin())); why.Code != 0 {
		return why
	}
	if why := s.setShareRole(share, role); why.Code != 0 {
		return why
	}
	s.recordChange(by.GetIdentity(), role.GetGroup(), share, "put the role of share %s for group %s to %s: %s", share, role.GetGroup(), role.GetRole(), cmp.Or(role.GetRoleArn(), "none"))
	return base.Status{}
}

func (s *Reader) checkGranted(share, group, access string) base.Status {
	if !s.HasShare(share) {
		return base.Refuse(kafka.ResourceNotFound, "there is no share %.80q", share)
	}
	granted := slices.ContainsFunc(s.config.offersTo(group), func(o *offer) bool { return o.pb.GetShare() == share && o.pb.GetAccess() == access })
	if of := s.config.grantsOf[group]; of != nil && !granted {
		of.all.Scan(func(_ string, g *grant) bool {
			granted = g.pb.GetShare() == share && g.pb.GetAccess() == access
			return !granted
		})
	}
	readsKeys := s.rules() >= base.DeleteRules && access == controlpb.RoleFetch && s.filtersIn(group, share)
	if !granted && !readsKeys {
		return base.Refuse(kafka.ResourceNotFound, "group %.80q has no grant to %.32s in share %s (isthmus grant list shows those that exist)", group, access, share)
	}
	return base.Status{}
}

// checkBucketRole refuses a bucket role that another group uses. Otherwise nobody could shut only one of the two groups out of the bucket.
func (s *Reader) checkBucketRole(name string, role *controlpb.ShareRole, admin bool) base.Status {
	next, why := s.withShareRole(name, role)
	if why.Code == 0 {
		why = cmp.Or(s.checkAsOwner(admin, name, &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: next}}), s.guardShare(next))
	}
	if why.Code != 0 {
		return why
	}
	s.config.shares.Scan(func(_ string, other Share) bool {
		if slices.ContainsFunc(other.PB.GetRoles(), func(r *controlpb.ShareRole) bool {
			return r.GetRoleArn() != "" && strings.EqualFold(r.GetRoleArn(), role.GetRoleArn()) && r.GetGroup() != role.GetGroup()
		}) {
			why = base.Refuse(kafka.PolicyViolation, "another group uses the role %s: create one for group %q alone, and name it with --bucket-role", role.GetRoleArn(), role.GetGroup())
		}
		return why.Code == 0
	})
	return why
}

func (s *State) dropBucketRoles(name, group string) {
	ofGroup := func(r *controlpb.ShareRole) bool { return r.GetGroup() == group }
	if sh, _ := s.config.shares.Get(name); slices.ContainsFunc(sh.PB.GetRoles(), ofGroup) {
		sh.PB = proto.CloneOf(sh.PB)
		sh.PB.Roles = slices.DeleteFunc(sh.PB.Roles, ofGroup)
		s.config.shares.Set(name, sh)
	}
}

func (s *Reader) bucketRoleOf(name, group, access string) *controlpb.ShareRole {
	sh, _ := s.config.shares.Get(name)
	for _, r := range sh.PB.GetRoles() {
		if r.GetGroup() == group && r.GetRole() == access {
			return r
		}
	}
	return nil
}

// BucketRoleFacts returns where a share is stored and which identities a group's agents have. It refuses if the group has no grant or offer
// for that access in the share. The caller fills in the fields Cluster, Issued and AzureAudience.
func (s *Reader) BucketRoleFacts(share, group, access string) (_ *controlpb.BucketRoleFacts, refusal string) {
	if why := s.checkGranted(share, group, access); why.Code != 0 {
		return nil, why.Reason
	}
	owner, _ := s.invitations.groups.Get(group)
	return s.bucketRoleFacts(share, group, access, owner), ""
}

func (s *Reader) bucketRoleFacts(name, group, access string, owner groupAccount) *controlpb.BucketRoleFacts {
	sh, _ := s.config.shares.Get(name)
	f := &controlpb.BucketRoleFacts{
		Share: s.withRoles(sh.PB, nil),
		Group: group, Access: access, Agents: s.agentIdentities(group, owner), BucketAccount: sh.PB.GetAccount(), HasRoles: len(sh.PB.GetRoles()) > 0,
	}
	if role := s.bucketRoleOf(name, group, access); role != nil {
		f.Share.Roles = []*controlpb.ShareRole{role}
	}
	for _, r := range sh.PB.GetRoles() {
		f.BucketAccount = cmp.Or(f.GetBucketAccount(), accountOfMatch(&controlpb.Match{Method: MethodSigV4, Arn: r.GetRoleArn()}).GetId())
	}
	if access == controlpb.AccessTable {
		s.addTableFacts(f, owner)
	}
	return f
}

// agentIdentities returns the identities of a group's agents. For an invited AWS account that hasn't joined, it returns the IAM role that
// the account is expected to create for them.
func (s *Reader) agentIdentities(group string, owner groupAccount) (all []*controlpb.Match) {
	s.config.bindings.Scan(func(_ string, b *Binding) bool {
		if b.pb.GetGroup() == group {
			all = append(all, b.pb.GetMatch())
		}
		return true
	})
	if len(all) == 0 && owner.account.GetCloud() == CloudAWS {
		all = append(all, plannedAgents(owner.account, group))
	}
	return all
}

// HasInvitedAgents reports whether an invitation has made the binding for a group's agents, or the group has no such binding yet.
func (s *Reader) HasInvitedAgents(group string) bool {
	return s.IsInvited(group) || len(s.useOf(group).agents) == 0
}

// IsInvited reports whether an invitation has made the binding for a group's agents. That outlasts the invitation.
func (s *Reader) IsInvited(group string) bool {
	owner, _ := s.invitations.groups.Get(group)
	return owner.agents != ""
}
