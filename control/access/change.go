package access

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// ChangeAccess executes one change of shares, groups, grants, bindings or keys. On success the access version rises, so streams repeat
// their access check. If the change makes an offer, the Reason of the successful status says that the group must accept it.
func (s *State) ChangeAccess(c *controlpb.ChangeWallsCommand) base.Status {
	group, share := s.file.restoredBy(c.GetChange())
	group = cmp.Or(group, s.config.groupOf(c.GetChange(), s.rules()))
	share = cmp.Or(share, s.config.shareOf(c.GetChange(), s.rules()), s.Guest(c.GetChange().GetPutGroup().GetName()).GetShare())
	before, _ := s.config.groups.Get(group)
	why := s.applyAccessChange(c)
	if why.Code != 0 {
		return why
	}
	s.endWait(c)
	s.accessChanged()
	waits := s.config.waitsFor(c.GetChange().GetPutGrant().GetName())
	detail := withReason(describeChange(c.GetChange()), waits)
	if c.GetChange().GetPutGroup() != nil && s.rules() >= base.OffsetAuditRules {
		after, _ := s.config.groups.Get(group)
		detail += describeGroupChange(before, after)
	}
	s.Record(&controlpb.AuditEvent{Kind: AuditChange, Identity: c.GetIdentity(), Group: group, Share: share, Detail: detail})
	return base.Status{Reason: waits}
}

func (s *State) applyAccessChange(c *controlpb.ChangeWallsCommand) base.Status {
	if own := c.GetOwn(); len(own) > 0 { // check an owner's change again: the state may have changed since the server checked it
		if reason := s.CheckOwner(own, c.GetChange()); reason != "" {
			return base.Refuse(kafka.ClusterAuthorizationFailed, "%s", reason)
		}
	}
	if why := s.checkSeen(c.GetWas(), c.GetOwn()); why.Code != 0 {
		return why
	}
	key := c.GetGossipKey()
	switch ch := c.GetChange().GetChange().(type) {
	case *controlpb.WallChange_PutShare:
		return s.putShare(ch.PutShare)
	case *controlpb.WallChange_PutGroup:
		return s.putAgentGroup(ch.PutGroup)
	case *controlpb.WallChange_PutGrant:
		return s.putGrantBy(c, ch.PutGrant)
	case *controlpb.WallChange_PutBinding:
		return s.putBinding(ch.PutBinding, key)
	case *controlpb.WallChange_PutJoinToken:
		if why := cmp.Or(s.checkNotRevoked(ch.PutJoinToken.GetGroup()), s.checkServersIDs(ch.PutJoinToken)); why.Code != 0 {
			return why
		}
		return s.config.putJoinToken(ch.PutJoinToken, s.clock.Now(), s.limits, s.rules())
	case *controlpb.WallChange_RemoveShare:
		return s.removeShare(ch.RemoveShare)
	case *controlpb.WallChange_RemoveGroup:
		return s.deleteAgentGroup(ch.RemoveGroup, key)
	case *controlpb.WallChange_RemoveGrant:
		return s.removeGrant(ch.RemoveGrant)
	case *controlpb.WallChange_RemoveBinding:
		return s.removeBinding(ch.RemoveBinding, key)
	case *controlpb.WallChange_RevokeGroup:
		return s.revokeGroup(ch.RevokeGroup, key)
	case *controlpb.WallChange_RevokeRole:
		return s.revokeRole(ch.RevokeRole.GetGroup(), ch.RevokeRole.GetRole(), key)
	case *controlpb.WallChange_RotateGroup:
		return s.config.rotateGroup(ch.RotateGroup, key)
	case *controlpb.WallChange_RestoreGrant:
		return s.restoreGrant(ch.RestoreGrant)
	case *controlpb.WallChange_RestoreBinding:
		return s.restoreBinding(ch.RestoreBinding, key)
	case *controlpb.WallChange_RestoreGroup:
		return s.restoreGroup(ch.RestoreGroup, key)
	case *controlpb.WallChange_CloseRole, *controlpb.WallChange_OpenRole:
		if s.rules() >= base.RevocationRules {
			return s.markRole(markedRole(c.GetChange()), c.GetChange().GetCloseRole() != nil)
		}
	case *controlpb.WallChange_ForgetRevocation:
		if s.rules() >= base.RevocationRules {
			return s.forgetRevocation(ch.ForgetRevocation)
		}
	case *controlpb.WallChange_ResumeGroup:
		if s.rules() >= base.SuspensionRules {
			s.suspension.resumeGroup(ch.ResumeGroup)
			return base.Status{}
		}
	case *controlpb.WallChange_ResumePeople:
		if s.rules() >= base.SuspensionRules && ch.ResumePeople {
			s.suspension.resumePeople()
			return base.Status{}
		}
	case *controlpb.WallChange_EncryptShare:
		if s.rules() >= base.EncryptionRules {
			return s.encryptNow(ch.EncryptShare)
		}
	case *controlpb.WallChange_EnforceGrants:
		if ch.EnforceGrants {
			s.config.enforcement = enforced
			return base.Status{}
		}
	}
	return base.Refuse(kafka.InvalidRequest, "this control plane does not know this kind of change")
}

// markedRole returns the bucket role that a change closes or opens, or nil.
func markedRole(c *controlpb.WallChange) *controlpb.ClosedRole {
	return cmp.Or(c.GetCloseRole(), c.GetOpenRole())
}

// rotateGroup starts a rotation of a group's gossip keys and certificates.
func (ac *accessConfig) rotateGroup(name string, key []byte) base.Status {
	if _, ok := ac.gossip.Get(name); !ok {
		return base.Refuse(kafka.ResourceNotFound, "group %.80q has no keys: no agent of it has ever logged in", name)
	}
	if why := ac.checkNewKey(name, key); why.Code != 0 {
		return why
	}
	ac.beginRotation(name, key)
	return base.Status{}
}

// checkNewKey refuses a change that requires a key rotation but carries no valid new key.
func (ac *accessConfig) checkNewKey(group string, key []byte) base.Status {
	if _, keyed := ac.gossip.Get(group); keyed && !validKey(key) {
		return base.Refuse(kafka.InvalidRequest, "group %q: a new gossip key has %d bytes, it may have 1 to %d", group, len(key), maxKey)
	}
	return base.Status{}
}

// groupOf returns the agent group that a change is about, or an empty string. Call it before the change.
func (ac *accessConfig) groupOf(c *controlpb.WallChange, rules uint32) string {
	switch ch := c.GetChange().(type) {
	case *controlpb.WallChange_RemoveGrant:
		if rules >= base.GroupAuditRules {
			return ac.grantNamed(ch.RemoveGrant).GetGroup()
		}
	case *controlpb.WallChange_RemoveBinding:
		if b, ok := ac.bindings.Get(ch.RemoveBinding); ok && rules >= base.GroupAuditRules {
			return b.pb.GetGroup()
		}
	case *controlpb.WallChange_PutGroup:
		return ch.PutGroup.GetName()
	case *controlpb.WallChange_PutGrant:
		return ch.PutGrant.GetGroup()
	case *controlpb.WallChange_PutBinding:
		return ch.PutBinding.GetGroup()
	case *controlpb.WallChange_PutJoinToken:
		return ch.PutJoinToken.GetGroup()
	case *controlpb.WallChange_RemoveGroup:
		return ch.RemoveGroup
	case *controlpb.WallChange_RevokeGroup:
		return ch.RevokeGroup
	case *controlpb.WallChange_RevokeRole:
		return ch.RevokeRole.GetGroup()
	case *controlpb.WallChange_RotateGroup:
		return ch.RotateGroup
	}
	return cmp.Or(markedRole(c).GetGroup(), c.GetForgetRevocation(), c.GetResumeGroup())
}

// shareOf returns the share that a change is about, or "". The share's owners see the change in the audit. Call shareOf before the change.
func (ac *accessConfig) shareOf(c *controlpb.WallChange, rules uint32) string {
	if rules < base.PeopleRules {
		return ""
	}
	return cmp.Or(ac.grantNamed(c.GetRemoveGrant()).GetShare(), c.GetPutGrant().GetShare(), c.GetPutShare().GetName(), c.GetRemoveShare(),
		c.GetEncryptShare(), markedRole(c).GetShare())
}

// describeChange describes a change for the audit. Its text is part of the replicated state and must not
// change.
func describeChange(c *controlpb.WallChange) string {
	switch ch := c.GetChange().(type) {
	case *controlpb.WallChange_PutShare:
		return fmt.Sprintf("put share %s in %s", ch.PutShare.GetName(), ch.PutShare.GetBucket())
	case *controlpb.WallChange_PutGroup:
		return "put group " + ch.PutGroup.GetName()
	case *controlpb.WallChange_PutGrant:
		return "put grant " + DescribeGrant(ch.PutGrant)
	case *controlpb.WallChange_PutBinding:
		return "put binding " + DescribeBinding(ch.PutBinding)
	case *controlpb.WallChange_PutJoinToken:
		t := ch.PutJoinToken
		text := fmt.Sprintf("put a join token of group %s with roles %v until %s", t.GetGroup(), t.GetRoles(), base.FormatTime(t.GetUntil()))
		if t.GetHost() != "" {
			text += " for the server " + t.GetHost()
		}
		return text
	case *controlpb.WallChange_RemoveShare:
		return "remove share " + ch.RemoveShare
	case *controlpb.WallChange_EncryptShare:
		return "encrypt share " + ch.EncryptShare
	case *controlpb.WallChange_RemoveGroup:
		return "remove group " + ch.RemoveGroup
	case *controlpb.WallChange_RemoveGrant:
		return "remove grant " + ch.RemoveGrant
	case *controlpb.WallChange_RemoveBinding:
		return "remove binding " + ch.RemoveBinding
	case *controlpb.WallChange_RevokeGroup:
		return "revoke group " + ch.RevokeGroup
	case *controlpb.WallChange_RevokeRole:
		return fmt.Sprintf("revoke role %s of group %s", ch.RevokeRole.GetRole(), ch.RevokeRole.GetGroup())
	case *controlpb.WallChange_RotateGroup:
		return "rotate the keys of group " + ch.RotateGroup
	case *controlpb.WallChange_RestoreGrant:
		return "restore grant " + ch.RestoreGrant
	case *controlpb.WallChange_RestoreBinding:
		return "restore binding " + ch.RestoreBinding
	case *controlpb.WallChange_RestoreGroup:
		if role := ch.RestoreGroup.GetRole(); role != "" {
			return fmt.Sprintf("restore role %s of group %s", role, ch.RestoreGroup.GetGroup())
		}
		return "restore group " + ch.RestoreGroup.GetGroup()
	case *controlpb.WallChange_EnforceGrants:
		return "enforce grants"
	case *controlpb.WallChange_ForgetRevocation:
		return "undo the revocation of group " + ch.ForgetRevocation
	case *controlpb.WallChange_ResumeGroup:
		return "resume group " + ch.ResumeGroup
	case *controlpb.WallChange_ResumePeople:
		return "resume people"
	case *controlpb.WallChange_CloseRole:
		return fmt.Sprintf("close the role of share %s for group %s to %s", ch.CloseRole.GetShare(), ch.CloseRole.GetGroup(), ch.CloseRole.GetRole())
	case *controlpb.WallChange_OpenRole:
		return fmt.Sprintf("open the role of share %s for group %s to %s", ch.OpenRole.GetShare(), ch.OpenRole.GetGroup(), ch.OpenRole.GetRole())
	}
	return ""
}

// DescribeGrant describes a grant for the audit.
func DescribeGrant(g *controlpb.Grant) string {
	what := "all of share " + g.GetShare()
	switch {
	case g.GetPrefix():
		what = fmt.Sprintf("topics %s* of share %s", g.GetTopic(), g.GetShare())
	case g.GetTopic() != "":
		what = fmt.Sprintf("topic %s of share %s", g.GetTopic(), g.GetShare())
	}
	verb := g.GetAccess()
	if verb == controlpb.AccessTable {
		verb = "read the tables of"
	}
	text := fmt.Sprintf("%s: group %s may %s %s", g.GetName(), g.GetGroup(), verb, what)
	if g.GetCreate() {
		text += ", and create topics"
	}
	if g.GetUntil() != 0 {
		text += " until " + base.FormatTime(g.GetUntil())
	}
	return text
}

// DescribeBinding describes a binding for the audit.
func DescribeBinding(b *controlpb.Binding) string {
	m := b.GetMatch()
	text := fmt.Sprintf("%s: %s %s%s%s", b.GetName(), m.GetMethod(), m.GetArn(), m.GetSubject(), m.GetUri())
	if m.GetClaim() != "" {
		text += fmt.Sprintf(" in claim %s of %s", m.GetClaim(), m.GetIssuer())
	}
	if b.GetGroup() != "" {
		text += fmt.Sprintf(" is of group %s with roles %v", b.GetGroup(), b.GetRoles())
	}
	if b.GetAdmin() {
		text += ", with admin"
	}
	return text + describeRights(b)
}

// CheckChange returns an error for a change that a control node with version 0.6 would not understand. Such a change
// must not enter the log, because that node would stop there.
func (s *Reader) CheckChange(c *controlpb.WallChange) error {
	switch c.GetChange().(type) {
	case *controlpb.WallChange_PutShare:
		if c.GetPutShare().GetStandby() != nil && s.rules() < base.PairRules {
			return errors.New("a second bucket " + base.NeedsUpgrade)
		}
	case *controlpb.WallChange_PutGrant:
		if g := c.GetPutGrant(); s.rules() < base.GuardRules && (isForAllShares(g) || len(g.GetReplaces()) > 0) {
			return errors.New("a grant for all shares, or one that replaces others, " + base.NeedsUpgrade)
		}
	case *controlpb.WallChange_PutJoinToken:
		if c.GetPutJoinToken().GetHost() != "" && s.rules() < base.GuardRules {
			return errors.New("a code for a server " + base.NeedsUpgrade)
		}
	case *controlpb.WallChange_EncryptShare:
		if s.rules() < base.EncryptionRules {
			return errors.New("encryption " + base.NeedsUpgrade)
		}
	case *controlpb.WallChange_ResumeGroup, *controlpb.WallChange_ResumePeople:
		if s.rules() < base.SuspensionRules {
			return errors.New("resuming " + base.NeedsUpgrade)
		}
	}
	return nil
}
