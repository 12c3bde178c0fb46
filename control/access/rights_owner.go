package access

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// OwnersPart limits owners: an owner can fill one share up to 1/OwnersPart of the cluster's limits of grants, topics and partitions.
const OwnersPart = 10

// CheckOwner returns why a person who owns the given shares may not make a change, or "". The reason reveals nothing hidden from them.
func (s *Reader) CheckOwner(own []string, c *controlpb.WallChange) (reason string) {
	r := Rights{Own: own}
	switch ch := c.GetChange().(type) {
	case *controlpb.WallChange_PutGrant:
		return s.checkOwnersGrant(r, ch.PutGrant)
	case *controlpb.WallChange_RemoveGrant:
		if g := s.config.grantNamed(ch.RemoveGrant); g == nil || !r.Decides(g.GetShare()) {
			return fmt.Sprintf("there is no grant %.80q in a share that you own", ch.RemoveGrant)
		}
		return ""
	case *controlpb.WallChange_PutShare:
		return s.config.checkOwnersShare(r, ch.PutShare)
	case *controlpb.WallChange_PutGroup:
		if g := s.Guest(ch.PutGroup.GetName()); g != nil && r.Decides(g.GetShare()) {
			return s.checkGuestsQuotas(r, ch.PutGroup)
		}
	case *controlpb.WallChange_CloseRole, *controlpb.WallChange_OpenRole:
		if share := markedRole(c).GetShare(); !r.Decides(share) {
			return notOwned(share)
		}
		return ""
	}
	return "it needs a binding with admin: an owner changes only the grants, topics and bucket roles of a share"
}

func notOwned(share string) string {
	return fmt.Sprintf("it needs a binding with admin, or own for share %.80q", share)
}

func (s *Reader) checkOwnersGrant(r Rights, in *controlpb.Grant) string {
	for _, name := range s.replacedBy(in) {
		if reason := s.CheckOwner(r.Own, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}}); reason != "" {
			return reason
		}
	}
	have := s.config.grantNamed(in.GetName())
	known := have != nil
	onlyEndChanges := known && sameButEnd(have, in)
	_, named := s.names.IDs[in.GetGroup()]
	switch {
	case !r.Decides(in.GetShare()):
		return notOwned(in.GetShare())
	case known && !r.Decides(have.GetShare()):
		return fmt.Sprintf("the name %q is taken: give the grant another one", in.GetName())
	// An owner may not use up the cluster's limited number of group and share names, because a used name is never freed.
	case s.rules() < base.ConsentRules && !named && len(s.names.ByID) >= s.limits.MaxNames/2:
		return "the cluster has used half of its names for groups: it needs a binding with admin to name a new one"
	case s.config.createsElsewhere(r, in, s.clock.Now()):
		return drawsTopics(in)
	case in.GetAccess() == controlpb.AccessOffsets && !onlyEndChanges: // a consumer group belongs to no share, so only admins grant its offsets
		return "it needs a binding with admin to grant the offsets of a consumer group"
	}
	if reason := s.checkGuestsGrant(r, in, have); reason != "" || (known && have.GetShare() == in.GetShare()) {
		return reason
	}
	n := s.config.index.offersIn[in.GetShare()]
	for _, of := range s.config.grantsOf {
		if in := of.shares[in.GetShare()]; in != nil {
			n += in.n
		}
	}
	if most := max(s.limits.MaxGrants/OwnersPart, 1); n >= most {
		return fmt.Sprintf("share %q has %d grants, and an owner can add them up to %d: delete some, or ask an operator", in.GetShare(), n, most)
	}
	return ""
}

func drawsTopics(g *controlpb.Grant) string {
	return fmt.Sprintf("group %q may create topics with such names in another share, and this grant could draw them here: leave out create, or ask an operator", g.GetGroup())
}

// CheckReach returns why a new grant or bucket role in a person's share would affect a share that the person doesn't own, or "". Unlike
// CheckOwner, it checks no limits, because changes such as invitations have their own. The grant and the role may be nil.
func (s *Reader) CheckReach(r Rights, share string, g *controlpb.Grant, role *controlpb.ShareRole) (reason string) {
	if r.Admin {
		return ""
	}
	if s.config.createsElsewhere(r, g, s.clock.Now()) {
		return drawsTopics(g)
	}
	sh, _ := s.config.shares.Get(share)
	return s.config.checkOwnersRoles(r, sh.PB, []*controlpb.ShareRole{role})
}

// createsElsewhere reports whether a grant lets its group create a topic that the group may also create in a share that the person doesn't
// own.
func (ac *accessConfig) createsElsewhere(r Rights, in *controlpb.Grant, now int64) (found bool) {
	of := ac.grantsOf[in.GetGroup()]
	if of == nil || !in.GetCreate() {
		return false
	}
	mine, open := (&grant{pb: in}).topicPattern()
	of.all.Scan(func(_ string, g *grant) bool {
		theirs, prefix := g.topicPattern()
		overlap := topicPatternMatches(theirs, prefix, mine) || topicPatternMatches(mine, open, theirs)
		found = overlap && g.pb.GetCreate() && g.lives(now) && !r.Decides(g.pb.GetShare())
		return !found
	})
	return found
}

func (ac *accessConfig) checkOwnersShare(r Rights, in *controlpb.Share) string {
	have, ok := ac.shares.Get(in.GetName())
	if !ok || !r.Decides(in.GetName()) {
		return notOwned(in.GetName())
	}
	was := have.PB
	if in.GetBucket() != was.GetBucket() || in.GetRegion() != was.GetRegion() || in.GetKmsKey() != was.GetKmsKey() || in.GetAccount() != was.GetAccount() {
		return "it needs a binding with admin to change the bucket, region, key or account of a share"
	}
	return ac.checkOwnersRoles(r, was, in.GetRoles())
}

// checkOwnersRoles refuses a new bucket role if a share that the person doesn't own uses the same role. IAM policies are generated from the
// roles of all shares, so the role's new group would get access to that other share too.
func (ac *accessConfig) checkOwnersRoles(r Rights, was *controlpb.Share, roles []*controlpb.ShareRole) (reason string) {
	if len(roles) > maxShareRoles {
		return "" // too many roles: putShare refuses the share later
	}
	added := map[string]bool{}
	for _, role := range roles {
		if role.GetRoleArn() != "" && !slices.ContainsFunc(was.GetRoles(), func(x *controlpb.ShareRole) bool { return x.GetGroup() == role.GetGroup() && proto.Equal(x, role) }) {
			added[roleKey(role.GetRoleArn())] = true
		}
	}
	if len(added) == 0 {
		return ""
	}
	ac.shares.Scan(func(name string, other Share) bool {
		for _, role := range other.PB.GetRoles() {
			if added[roleKey(role.GetRoleArn())] && !r.Decides(name) {
				reason = "another share uses one of these bucket roles: create a role for this share, or ask an operator"
			}
		}
		return reason == ""
	})
	return reason
}

// roleKey maps all spellings of a bucket role to one key. IAM identifies a role by its account and name, and ignores case and path.
func roleKey(role string) string {
	if account, name, ok := strings.Cut(role, ":role/"); ok {
		role = account + "/" + name[strings.LastIndexByte(name, '/')+1:]
	}
	return strings.ToLower(role)
}

// OwnerBudget counts the topics and partitions that one request of an owner adds. The zero value is ready to use.
type OwnerBudget struct {
	shares map[string]*shareSize
}

type shareSize struct{ topics, partitions int }

// Take counts new topics and partitions of a share, or returns why an owner may not add them. Admins and agents have other limits.
func (b *OwnerBudget) Take(s *Reader, who Caller, share string, topics, partitions int) (code int16, reason string) {
	if r := s.Rights(who); r.Admin || !r.Any() {
		return 0, ""
	}
	size := b.shares[share]
	if size == nil {
		size = &shareSize{}
		for t := range s.rest.Topics() {
			if t.Share == share {
				size.topics, size.partitions = size.topics+1, size.partitions+int(t.Partitions)
			}
		}
		if b.shares == nil {
			b.shares = map[string]*shareSize{}
		}
		b.shares[share] = size
	}
	maxTopics, maxPartitions := max(s.limits.MaxTopics/OwnersPart, 1), max(s.limits.MaxPartitions/OwnersPart, 1)
	tooManyTopics := topics > 0 && size.topics+topics > maxTopics
	if tooManyTopics || size.partitions+partitions > maxPartitions {
		return kafka.PolicyViolation, fmt.Sprintf("share %q has %d topics with %d partitions, and an owner can add them up to %d and %d: delete some, or ask an operator",
			share, size.topics, size.partitions, maxTopics, maxPartitions)
	}
	size.topics, size.partitions = size.topics+topics, size.partitions+partitions
	return 0, ""
}

// dropMembers removes a group from the memberships of all people's bindings. It deletes a binding that has no rights left.
func (s *State) dropMembers(group string) {
	for _, b := range s.config.membersOf(group) {
		next := normalBinding(b.pb)
		if next.Member = slices.DeleteFunc(next.Member, func(name string) bool { return name == group }); ForPeople(next) || next.GetAdmin() {
			s.config.setBinding(&Binding{pb: next})
		} else {
			s.dropBinding(b)
		}
	}
}

func (ac *accessConfig) membersOf(group string) (of []*Binding) {
	ac.bindings.Scan(func(_ string, b *Binding) bool {
		if hasName(b.pb.GetMember(), group) {
			of = append(of, b)
		}
		return true
	})
	return of
}
