package control

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// putBucketRole names the role of a share for a group that has a grant there.
func (s *State) putBucketRole(by *controlpb.InvitationsCommand, c *controlpb.ShareRoleChange) status {
	share, role := c.GetShare(), c.GetRole()
	if why := cmp.Or(s.checkGranted(share, role.GetGroup(), role.GetRole()), s.checkBucketRole(share, role, by.GetAdmin())); why.code != 0 {
		return why
	}
	if why := s.setShareRole(share, role); why.code != 0 {
		return why
	}
	s.recordChange(by.GetIdentity(), role.GetGroup(), share, "put the role of share %s for group %s to %s: %s", share, role.GetGroup(), role.GetRole(), cmp.Or(role.GetRoleArn(), "none"))
	return status{}
}

func (s *State) checkGranted(share, group, access string) status {
	if !s.HasShare(share) {
		return refuse(kafka.ResourceNotFound, "there is no share %.80q", share)
	}
	granted := slices.ContainsFunc(s.access.offersTo(group), func(o *offer) bool { return o.pb.GetShare() == share && o.pb.GetAccess() == access })
	if of := s.access.grantsOf[group]; of != nil && !granted {
		of.all.Scan(func(_ string, g *grant) bool {
			granted = g.pb.GetShare() == share && g.pb.GetAccess() == access
			return !granted
		})
	}
	if !granted {
		return refuse(kafka.ResourceNotFound, "group %.80q has no grant to %.32s in share %s (isthmus grant list shows those that exist)", group, access, share)
	}
	return status{}
}

// checkBucketRole refuses a role that another group uses. Neither of them could be shut out of the bucket alone.
func (s *State) checkBucketRole(name string, role *controlpb.ShareRole, admin bool) status {
	next, why := s.withShareRole(name, role)
	if why.code == 0 {
		why = s.checkAsOwner(admin, name, &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: next}})
	}
	if why.code != 0 {
		return why
	}
	s.access.shares.Scan(func(_ string, other share) bool {
		if slices.ContainsFunc(other.pb.GetRoles(), func(r *controlpb.ShareRole) bool {
			return r.GetRoleArn() != "" && strings.EqualFold(r.GetRoleArn(), role.GetRoleArn()) && r.GetGroup() != role.GetGroup()
		}) {
			why = refuse(kafka.PolicyViolation, "another group uses the role %s: create one for group %q alone, and name it with --bucket-role", role.GetRoleArn(), role.GetGroup())
		}
		return why.code == 0
	})
	return why
}

func (s *State) dropBucketRoles(name, group string) {
	ofGroup := func(r *controlpb.ShareRole) bool { return r.GetGroup() == group }
	if sh, _ := s.access.shares.Get(name); slices.ContainsFunc(sh.pb.GetRoles(), ofGroup) {
		sh.pb = proto.CloneOf(sh.pb)
		sh.pb.Roles = slices.DeleteFunc(sh.pb.Roles, ofGroup)
		s.access.shares.Set(name, sh)
	}
}

func (s *State) bucketRoleOf(name, group, access string) *controlpb.ShareRole {
	sh, _ := s.access.shares.Get(name)
	for _, r := range sh.pb.GetRoles() {
		if r.GetGroup() == group && r.GetRole() == access {
			return r
		}
	}
	return nil
}

// BucketRoleFacts returns where a share is stored and who the agents of a group are, or why the group has no business there. The caller adds
// what the state doesn't know.
func (s *State) BucketRoleFacts(share, group, access string) (_ *controlpb.BucketRoleFacts, refusal string) {
	if why := s.checkGranted(share, group, access); why.code != 0 {
		return nil, why.reason
	}
	owner, _ := s.invitations.groups.Get(group)
	return s.bucketRoleFacts(share, group, access, owner), ""
}

func (s *State) bucketRoleFacts(name, group, access string, owner groupAccount) *controlpb.BucketRoleFacts {
	sh, _ := s.access.shares.Get(name)
	f := &controlpb.BucketRoleFacts{
		Share: &controlpb.Share{Name: name, Bucket: sh.pb.GetBucket(), Region: sh.pb.GetRegion(), KmsKey: sh.pb.GetKmsKey(), Account: sh.pb.GetAccount()},
		Group: group, Access: access, Agents: s.agentIdentities(group, owner), BucketAccount: sh.pb.GetAccount(), HasRoles: len(sh.pb.GetRoles()) > 0,
	}
	if role := s.bucketRoleOf(name, group, access); role != nil {
		f.Share.Roles = []*controlpb.ShareRole{role}
	}
	for _, r := range sh.pb.GetRoles() {
		f.BucketAccount = cmp.Or(f.GetBucketAccount(), accountOfMatch(&controlpb.Match{Method: MethodSigV4, Arn: r.GetRoleArn()}).GetId())
	}
	if access == AccessTable {
		s.addTableFacts(f, owner)
	}
	return f
}

// agentIdentities returns the identities of a group's agents. Those of an invited AWS account are known before it joins.
func (s *State) agentIdentities(group string, owner groupAccount) (all []*controlpb.Match) {
	s.access.bindings.Scan(func(_ string, b *binding) bool {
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

// HasInvitedAgents reports whether the agents of a group have come, or can only come, by an invitation.
func (s *State) HasInvitedAgents(group string) bool {
	owner, _ := s.invitations.groups.Get(group)
	return owner.agents != "" || len(s.useOf(group).agents) == 0
}
