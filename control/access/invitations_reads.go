package access

import (
	"iter"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Stages of an invitation; see client.Stage.
const (
	stageInvited   = "invited"
	stageExpired   = "expired"
	stageNeedsRole = "needs-role"
	stageUnchecked = "unchecked"
	stageRefused   = "refused"
	stageReady     = "ready"
	stageEnded     = "ended"
)

// PreviewInvitation describes what an invitation would create, or why it would be refused. The argument issues is true if the control plane
// issues tokens for buckets.
func (s *Reader) PreviewInvitation(c *controlpb.InvitationsCommand, issues bool) *controlpb.InviteAccountResponse {
	p, why := s.planInvitation(c, c.GetInvite().GetRequest())
	if why.Code != 0 {
		return &controlpb.InviteAccountResponse{Refused: &controlpb.ChangeResponse{Error: int32(why.Code), Reason: why.Reason}}
	}
	i := p.invitation
	answer := &controlpb.InviteAccountResponse{
		Status: s.statusOf(i, issues), Bucket: s.bucketRoleFacts(i.share(), i.group(), i.pb.GetGrant().GetAccess(), p.owner), Replaces: p.replaces,
	}
	answer.Status.Stage, answer.Status.Invitation.Grant = stageInvited, i.pb.GetGrant()
	answer.Status.BucketRole = s.bucketRoleOf(i.share(), i.group(), i.pb.GetGrant().GetAccess())
	if answer.Status.Guest = p.guest.mark.GetAddress(); len(answer.GetBucket().GetAgents()) == 0 && len(p.guest.bindings) > 0 {
		answer.Bucket.Agents = []*controlpb.Match{p.guest.bindings[0].GetMatch()}
	}
	if g := i.pb.GetGrant(); g.GetAccess() == controlpb.AccessTable {
		answer.Bucket.Grants = withGrant(answer.GetBucket().GetGrants(), g)
	}
	for t := range s.rest.Topics() {
		if t.Share == i.share() {
			answer.Topics++
		}
	}
	return answer
}

// Invitation returns the status of the named invitation, without the hash of its secret. It returns nil if there is no such invitation.
func (s *Reader) Invitation(name string, issues bool) *controlpb.InvitationStatus {
	i, ok := s.invitations.byName.Get(name)
	if !ok {
		return nil
	}
	return s.statusOf(i, issues)
}

// Invitations yields the grant of each invitation as it was offered, sorted by name and starting at from. The grants are immutable.
func (s *Reader) Invitations(from string) iter.Seq[*controlpb.Grant] {
	return func(yield func(*controlpb.Grant) bool) {
		for _, i := range base.Each(&s.invitations.byName, from) {
			if !yield(i.pb.GetGrant()) {
				return
			}
		}
	}
}

func (s *Reader) statusOf(i *invitation, issues bool) *controlpb.InvitationStatus {
	st := &controlpb.InvitationStatus{Invitation: proto.CloneOf(i.pb), Agents: s.rest.CountAgents(i.group())}
	st.Invitation.Hash, st.Invitation.Shares, st.Guest = nil, nil, s.Guest(i.group()).GetAddress()
	g, offered := s.leadingGrant(i) // with an offer, the account must accept again
	own := s.grantOf(i)
	if g != nil {
		st.Invitation.Grant = g
	} else if own != nil {
		st.Invitation.Grant = own.pb
	}
	share, access := st.GetInvitation().GetGrant().GetShare(), st.GetInvitation().GetGrant().GetAccess()
	st.BucketRole = s.bucketRoleOf(share, i.group(), access)
	sh, _ := s.config.shares.Get(share)
	stored, _ := s.config.grants.Get(i.name())
	kind, joined := BucketKind(sh.PB.GetBucket()), i.pb.GetJoined() != 0 && !offered
	usesRoles := kind == "s3"
	if kind == "gs" || kind == "azblob" {
		usesRoles = !issues || access == controlpb.AccessTable
	}
	needsRole := st.BucketRole == nil && usesRoles
	proof := s.proofOf(i.group(), share, access)
	used := func(x *controlpb.Grant) bool { return s.lastUse(x.GetName()) != 0 }
	switch {
	case g == nil && own == nil && stored != nil && stored.lives(s.clock.Now()) && sameUse(stored.pb, i.pb.GetGrant()):
		st.Stage, st.Detail = stageEnded, "the group has a newer grant with its name"
	case g == nil:
		st.Stage = stageEnded
	case !joined && i.pb.GetExpires() <= s.clock.Now():
		st.Stage = stageExpired
	case needsRole && (joined || i.pb.GetAccount().GetCloud() == CloudAWS): // only at AWS is the agents' identity known in advance
		st.Stage = stageNeedsRole
	case !joined:
		st.Stage = stageInvited
	case proof != nil && !proof.GetOk():
		st.Stage, st.Detail = stageRefused, proof.GetDetail()
	case proof != nil || slices.ContainsFunc(s.termsOf(i), used) || st.BucketRole.GetRoleArn() == "":
		st.Stage = stageReady
	default:
		st.Stage = stageUnchecked
	}
	return st
}

// BucketKind returns the scheme of a bucket's URL.
func BucketKind(url string) string {
	scheme, _, _ := strings.Cut(url, "://")
	return strings.ToLower(scheme)
}

// ReadInvitation returns what the holder of an invitation's secret may learn before proving an identity, or why the secret doesn't work.
// The answer doesn't name the bucket.
func (s *Reader) ReadInvitation(hash []byte) (_ *controlpb.ReadInvitationResponse, refusal string) {
	i, why := s.usableInvitation(hash)
	if why.Code != 0 {
		return nil, why.Reason
	}
	st := s.statusOf(i, false)
	st.Invitation.JoinedBy = ""
	share := st.GetInvitation().GetGrant().GetShare()
	sh, _ := s.config.shares.Get(share)
	answer := &controlpb.ReadInvitationResponse{
		Invitation: st.GetInvitation(), Contact: s.listingOfShare(share).GetContact(), BucketKind: BucketKind(sh.PB.GetBucket()),
		BucketRole: st.GetBucketRole().GetRoleArn(), Agents: s.agentIdentities(i.group(), groupAccount{}),
	}
	if i.isForGroup() {
		answer.Terms = s.termsOf(i)
	}
	if planned := plannedAgents(i.pb.GetAccount(), i.group()); len(answer.Agents) == 0 && planned != nil {
		answer.Agents = []*controlpb.Match{planned}
	}
	return answer, ""
}

// AgentSettings returns the roles for which a group has a valid grant and a binding, and the prefixes of its ids.
func (s *Reader) AgentSettings(group string) (roles, idPrefixes []string) {
	for _, b := range s.useOf(group).agents {
		idPrefixes = append(idPrefixes, b.pb.GetIdPrefixes()...)
		if of := s.config.grantsOf[group]; of != nil {
			of.all.Scan(func(_ string, g *grant) bool {
				if g.lives(s.clock.Now()) && !g.unasked && hasName(b.pb.GetRoles(), g.pb.GetAccess()) {
					roles = append(roles, g.pb.GetAccess())
				}
				return true
			})
		}
	}
	return base.Sorted(roles), base.Sorted(idPrefixes)
}

// InvitationWith returns the name of the invitation whose secret has the given hash, or "".
func (s *Reader) InvitationWith(hash []byte) string { return s.invitations.byHash[string(hash)] }
