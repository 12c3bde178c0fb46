package access

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// What an owner does changes nothing for a group that has not agreed, except that its clients may read more. A group agrees when it asks,
// joins or accepts.
//
// So an owner's grant to write is an offer until then. Offers are kept apart from the grants, where no access check can find them. An
// owner's grant to read works at once, but is unasked: it causes no warnings for the group, and stands in the way of nothing.

// offer is a grant that waits for its group. A grant with the same name has the part that the group has agreed to. Offers are immutable.
type offer struct {
	pb *controlpb.Grant
	id uint64 // that its grant will have
	by string
}

func needsAcceptance(g *controlpb.Grant) bool {
	return g.GetAccess() == RoleProduce || g.GetAccess() == RoleJobs
}

// sameUse reports whether two grants give the same group the same access in the same share.
func sameUse(a, b *controlpb.Grant) bool {
	return a.GetGroup() == b.GetGroup() && a.GetShare() == b.GetShare() && a.GetAccess() == b.GetAccess()
}

// coversTopics reports whether a grant is for all topics of another one.
func coversTopics(wide, g *controlpb.Grant) bool {
	pattern, open := (&grant{pb: wide}).topicPattern()
	other, otherOpen := (&grant{pb: g}).topicPattern()
	if open {
		return strings.HasPrefix(other, pattern)
	}
	return !otherOpen && pattern == other
}

// isWithin reports whether a grant allows nothing that another one doesn't. Their ends may differ.
func isWithin(g, wide *controlpb.Grant) bool {
	addsCreate := g.GetCreate() && !wide.GetCreate()
	return sameUse(g, wide) && coversTopics(wide, g) && !addsCreate
}

// commonPart returns what both grants allow, with the end of next, or nil.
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

// MemberFor returns the field member of a person's ChangeWallsCommand. Nodes with older rules don't know that field.
func (s *Reader) MemberFor(r Rights) []string {
	if r.Admin || s.rules() < base.ConsentRules {
		return nil
	}
	return r.Member
}

// putOwnersGrant puts the grant of an owner who doesn't act for its group. Whatever it takes away is gone at once.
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
	o := &offer{pb: normalGrant(in), id: s.idOfGrant(in), by: by}
	if i, invited := s.invitations.byName.Get(in.GetName()); invited && !known && commonPart(i.pb.GetGrant(), in) == nil {
		s.expireInvitation(in.GetName())
	}
	if known {
		if part := commonPart(have.pb, in); part != nil && have.lives(s.clock.Now()) {
			s.storeGrant(part, false)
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

// offersTo returns the offers to a group, by name.
func (ac *accessConfig) offersTo(group string) (to []*offer) {
	for _, o := range base.Each(&ac.offers, "") {
		if o.pb.GetGroup() == group {
			to = append(to, o)
		}
	}
	return to
}

// dropOffersTo removes the offers to a group for an access or, if that is empty, for any. It returns their number.
func (ac *accessConfig) dropOffersTo(group, access string) (n int) {
	for _, o := range ac.offersTo(group) {
		if access == "" || o.pb.GetAccess() == access {
			ac.dropOffer(o.pb.GetName())
			n++
		}
	}
	return n
}

// grantNamed returns the offer with a name, or else the grant, or nil.
func (ac *accessConfig) grantNamed(name string) *controlpb.Grant {
	if o, ok := ac.offers.Get(name); ok {
		return o.pb
	}
	if g, ok := ac.grants.Get(name); ok {
		return g.pb
	}
	return nil
}

// waitsFor says that a grant is only an offer, or returns "".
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

// allowAcceptance lets the members of a group accept its grants.
func (s *Reader) allowAcceptance(v *Viewer, read *controlpb.Grant) Decision {
	g := s.config.grantNamed(read.GetName())
	switch {
	case s.rules() < base.ConsentRules:
		return denyWith(sharingNeedsUpgrade())
	case g == nil || !v.SeesUse(g.GetGroup(), g.GetShare()):
		return denyWith(noGrantToAccept(read.GetName()))
	case g.GetGroup() != read.GetGroup(): // the name may mean another grant by the time the change is applied
		return denyWith(changedSinceRead(g))
	}
	return needsMember(v, g.GetGroup())
}

func changedSinceRead(g *controlpb.Grant) base.Status {
	return base.Refuse(kafka.PolicyViolation, "grant %q has changed, or is wider than what you accept: read it with isthmus grant describe", g.GetName())
}

// acceptGrant puts an offer into effect, or makes an unasked grant an ordinary one. read is what the person has seen.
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

// awaitsConsent reports whether a name is that of an offer or of an unasked grant.
func (s *State) awaitsConsent(name string) bool {
	if _, offered := s.config.offers.Get(name); offered {
		return true
	}
	g, granted := s.config.grants.Get(name)
	return granted && g.unasked
}

// agreeTo notes that a group agrees to the offer or grant with a name. It must not have ended.
func (s *State) agreeTo(name string) {
	o, offered := s.config.offers.Get(name)
	if s.storeGrant(s.config.grantNamed(name), false); offered {
		s.noteApproval(name, o.by, "", "")
	}
}

// agreeToPart is agreeTo for a part of an offer. The rest goes on waiting.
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
