package access

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A share's owner can't affect a group that has not agreed, except that the group's clients may read more. A group agrees to a grant when
// it requests the grant, joins by an invitation, or accepts the grant.
//
// Until then, an owner's grant to write is an offer. Offers are stored apart from the grants, so no access check finds them. An owner's
// grant to read works at once, but is unasked: it causes no warnings for the group, and blocks no other change.

// offer is a grant that waits for its group to accept it. If the group has agreed to a part of it, that part is stored as a grant with the
// same name. Offers are immutable.
type offer struct {
	pb *controlpb.Grant
	id uint64 // the id that the grant gets when the group accepts the offer
	by string
}

func needsAcceptance(g *controlpb.Grant) bool {
	return g.GetAccess() == controlpb.RoleProduce || g.GetAccess() == controlpb.RoleJobs
}

// sameUse reports whether two grants give the same group the same access in the same share.
func sameUse(a, b *controlpb.Grant) bool {
	return a.GetGroup() == b.GetGroup() && a.GetShare() == b.GetShare() && a.GetAccess() == b.GetAccess()
}

// coversTopics reports whether the grant wide covers all topics that the grant g covers.
func coversTopics(wide, g *controlpb.Grant) bool {
	pattern, open := (&grant{pb: wide}).topicPattern()
	other, otherOpen := (&grant{pb: g}).topicPattern()
	if open {
		return strings.HasPrefix(other, pattern)
	}
	return !otherOpen && pattern == other
}

// isWithin reports whether the grant wide allows everything that the grant g allows. It ignores their end times.
func isWithin(g, wide *controlpb.Grant) bool {
	addsCreate := g.GetCreate() && !wide.GetCreate()
	return sameUse(g, wide) && coversTopics(wide, g) && !addsCreate
}

// commonPart returns a grant for the access that both grants allow, with the end time of next. It returns nil if they don't overlap.
func commonPart(have, next *controlpb.Grant) *controlpb.Grant {
	part := proto.CloneOf(next)
	part.Create = have.GetCreate() && next.GetCreate()
	switch {
	case !sameUse(have, next):
		return nil
	case coversTopics(have, next):
	case coversTopics(next, have):
		part.Topic, part.Prefix = have.GetTopic(), have.GetPrefix()
	default:
		return nil
	}
	return part
}

// MemberFor returns the groups that a person acts for, to be logged with the person's change of the access config. It returns nil for
// admins, and under older log rules, because a control node may not know the command's field Member yet.
func (s *Reader) MemberFor(r Rights) []string {
	if r.Admin || s.rules() < base.ConsentRules {
		return nil
	}
	return r.Member
}

// putOwnersGrant stores a grant from a share's owner who is no member of the grant's group. New access to write becomes an offer. Access
// that the change takes away ends at once.
func (s *State) putOwnersGrant(in *controlpb.Grant, by string) base.Status {
	if why := s.checkRoomForGrant(in); why.Code != 0 {
		return why
	}
	have, known := s.config.grants.Get(in.GetName())
	agreed := known && !have.unasked && sameUse(have.pb, in)
	withinAgreed := agreed && have.lives(s.clock.Now()) && isWithin(in, have.pb)
	if !needsAcceptance(in) || withinAgreed {
		s.storeGrant(in, !agreed)
		s.noteApprovalOf(have, in, by)
		return base.Status{}
	}
	s.removeReplaced(in)
	o := &offer{pb: normalGrant(in), id: s.idOfGrant(in), by: by}
	if i, invited := s.invitations.byName.Get(in.GetName()); invited && !known && commonPart(i.pb.GetGrant(), in) == nil {
		s.expireInvitation(in.GetName())
	}
	if known {
		if part := commonPart(have.pb, in); part != nil && have.lives(s.clock.Now()) {
			s.storeOne(normalGrant(part), false)
		} else {
			s.expireInvitation(in.GetName())
			s.dropGrant(have)
		}
	}
	s.config.setOffer(o)
	return base.Status{}
}

func (ac *accessConfig) setOffer(o *offer) {
	ac.dropOffer(o.pb.GetName())
	ac.offers.Set(o.pb.GetName(), o)
	ac.index.offersIn.Add(o.pb.GetShare(), 1)
}

func (ac *accessConfig) dropOffer(name string) bool {
	o, ok := ac.offers.Delete(name)
	if ok {
		ac.index.offersIn.Add(o.pb.GetShare(), -1)
	}
	return ok
}

// offersTo returns the offers to a group, sorted by name.
func (ac *accessConfig) offersTo(group string) (to []*offer) {
	for _, o := range base.Each(&ac.offers, "") {
		if o.pb.GetGroup() == group {
			to = append(to, o)
		}
	}
	return to
}

// dropOffersTo removes a group's offers with the given access, or all its offers if access is empty. It returns how many it has removed.
func (ac *accessConfig) dropOffersTo(group, access string) (n int) {
	for _, o := range ac.offersTo(group) {
		if access == "" || o.pb.GetAccess() == access {
			ac.dropOffer(o.pb.GetName())
			n++
		}
	}
	return n
}

// grantNamed returns the offer with the given name, or else the grant with that name, or nil.
func (ac *accessConfig) grantNamed(name string) *controlpb.Grant {
	if o, ok := ac.offers.Get(name); ok {
		return o.pb
	}
	if g, ok := ac.grants.Get(name); ok {
		return g.pb
	}
	return nil
}

// waitsFor returns a sentence that says which group has yet to accept the named grant. It returns "" if the grant is no offer.
func (ac *accessConfig) waitsFor(name string) string {
	o, ok := ac.offers.Get(name)
	if !ok {
		return ""
	}
	return fmt.Sprintf("it waits until group %s accepts it", o.pb.GetGroup())
}

// IsUnasked reports whether a group uses a share only by grants that it has not agreed to.
func (s *Reader) IsUnasked(group, share string) bool {
	of := s.config.grantsOf[group]
	return s.config.hasGrantIn(group, share) && of.shares[share].n == of.shares[share].unasked
}

// UnaskedShares returns the names of those shares that a group uses only by unasked grants.
func (s *Reader) UnaskedShares(group string, shares []*controlpb.Share) (names []string) {
	for _, sh := range shares {
		if s.IsUnasked(group, sh.GetName()) {
			names = append(names, sh.GetName())
		}
	}
	return names
}

func noGrantToAccept(name string) base.Status {
	return base.Refuse(kafka.ResourceNotFound, "there is no grant %.80q that you may see: isthmus grant list shows them", name)
}

// allowAcceptance decides whether a person may accept a grant. Admins and the members of the grant's group may.
func (s *Reader) allowAcceptance(v *Viewer, read *controlpb.Grant) Decision {
	g := s.config.grantNamed(read.GetName())
	switch {
	case s.rules() < base.ConsentRules:
		return denyWith(sharingNeedsUpgrade())
	case g == nil || !v.SeesUse(g.GetGroup(), g.GetShare()):
		return denyWith(noGrantToAccept(read.GetName()))
	case g.GetGroup() != read.GetGroup(): // the grant's name may be reused before the acceptance is applied
		return denyWith(changedSinceRead(g))
	}
	return needsMember(v, g.GetGroup())
}

func changedSinceRead(g *controlpb.Grant) base.Status {
	return base.Refuse(kafka.PolicyViolation, "grant %q has changed, or is wider than what you accept: read it with isthmus grant describe", g.GetName())
}

// acceptGrant puts an offer into effect, or makes an unasked grant an ordinary grant. read is the grant as the person has seen it.
func (s *State) acceptGrant(read *controlpb.Grant, by string) base.Status {
	g := s.config.grantNamed(read.GetName())
	switch {
	case g == nil:
		return noGrantToAccept(read.GetName())
	case !isWithin(g, read):
		return changedSinceRead(g)
	case !s.awaitsConsent(g.GetName()):
		return base.Status{}
	case endOf(g) <= s.clock.Now():
		return base.Refuse(kafka.PolicyViolation, "grant %q ended at %s: ask for a new one", g.GetName(), base.FormatTime(g.GetUntil()))
	}
	s.agreeTo(g.GetName())
	s.giveAskedRole(&controlpb.Ask{Group: g.GetGroup(), Access: g.GetAccess()}, by)
	s.recordChange(by, g.GetGroup(), g.GetShare(), "accept grant %s", DescribeGrant(g))
	return base.Status{}
}

// awaitsConsent reports whether the named grant is an offer or is unasked.
func (s *Reader) awaitsConsent(name string) bool {
	if _, offered := s.config.offers.Get(name); offered {
		return true
	}
	g, granted := s.config.grants.Get(name)
	return granted && g.unasked
}

// agreeTo records that a group agrees to the named offer or grant. That offer or grant must not have ended.
func (s *State) agreeTo(name string) {
	o, offered := s.config.offers.Get(name)
	if s.storeGrant(s.config.grantNamed(name), false); offered {
		s.noteApproval(name, o.by, "", "")
	}
}

// agreeToPart records that a group agrees to a part of an offer. The rest of the offer still waits for acceptance.
func (s *State) agreeToPart(part *controlpb.Grant) {
	o, offered := s.config.offers.Get(part.GetName())
	if !offered || isWithin(o.pb, part) {
		s.agreeTo(part.GetName())
		return
	}
	s.storeGrant(part, false)
	s.config.setOffer(o)
}

func (sn *ConfigSnapshot) writeOffers(e *base.Encoder) {
	e.Uint(uint64(sn.offers.Len()))
	for _, o := range base.Each(sn.offers, "") {
		writeGrant(e, o.pb)
		e.Uint(o.id)
		e.String(o.by)
	}
}

func (ac *accessConfig) readOffers(d *base.Decoder) {
	for range d.Count("offers") {
		o := &offer{pb: readGrant(d), id: d.Uint(), by: d.String("author of an offer")}
		if d.Err != nil {
			return
		}
		ac.setOffer(o)
	}
}
