package access

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A grant for all shares allows nothing itself. The state copies it into each share, so that everything else sees ordinary grants.

// copySeparator joins the name of an original and a share to the name of a copy. No other name has it.
const copySeparator = "@"

func isForAllShares(g *controlpb.Grant) bool { return g.GetShare() == controlpb.AllShares }

// originalOf returns the name of the grant that a grant is a copy of, or "".
func originalOf(name string) string {
	if original, _, isCopy := strings.Cut(name, copySeparator); isCopy {
		return original
	}
	return ""
}

func copyInto(share string, original *controlpb.Grant) *controlpb.Grant {
	g := normalGrant(original)
	g.Name, g.Share, g.CopyOf = original.GetName()+copySeparator+share, share, original.GetName()
	return g
}

// copiesOf returns the stored copies of a grant.
func (ac *accessConfig) copiesOf(name string) (copies []*grant) {
	for _, g := range base.Each(&ac.grants, name+copySeparator) {
		if g.pb.GetCopyOf() != name {
			break
		}
		copies = append(copies, g)
	}
	return copies
}

// checkForAllShares checks what is special about a grant for all shares.
func (s *Reader) checkForAllShares(in *controlpb.Grant, guest bool) base.Status {
	switch {
	case !isForAllShares(in):
	case in.GetTopic() != "":
		return base.Refuse(kafka.InvalidRequest, "grant %q: a grant for all shares is for all their topics: leave the topic out, or name a share", in.GetName())
	case guest:
		return base.Refuse(kafka.PolicyViolation, "group %q is a guest, and can't have a grant for all shares", in.GetGroup())
	}
	return base.Status{}
}

// copiesFor returns the copies that a grant has once it is put. A copy that somebody has deleted stays away, and one that a review has
// shortened or ended isn't extended.
func (s *Reader) copiesFor(in *controlpb.Grant) (copies []*controlpb.Grant) {
	if !isForAllShares(in) {
		return nil
	}
	have, known := s.config.grants.Get(in.GetName())
	isNew := !known || !sameUse(have.pb, in)
	for _, share := range s.config.shares.Keys() {
		g := copyInto(share, in)
		stored, exists := s.config.grants.Get(g.GetName())
		switch {
		case exists && !isNew:
			if endOf(stored.pb) < min(endOf(have.pb), endOf(in)) {
				g.Until = stored.pb.GetUntil()
			}
		case s.hasOtherGrantFor(g):
			continue
		case !isNew && !s.hasOtherGrantFor(copyInto(share, have.pb)):
			continue
		}
		copies = append(copies, g)
	}
	return copies
}

// hasOtherGrantFor reports whether a group has all that a copy would give it, by a grant that is no copy.
func (s *Reader) hasOtherGrantFor(g *controlpb.Grant) bool {
	for other := range s.grantsUsedBy(g.GetGroup(), g.GetAccess(), g.GetShare(), "") {
		lasts := other.lives(s.clock.Now()) && endOf(other.pb) >= endOf(g)
		isOther := other.pb.GetCopyOf() == "" && other.name() != g.GetCopyOf() && !other.unasked
		if lasts && isOther && isWithin(g, other.pb) && other.pb.GetConsumerGroup() == g.GetConsumerGroup() {
			return true
		}
	}
	return false
}

// setCopies makes the copies of a grant those given.
func (s *State) setCopies(name string, copies []*controlpb.Grant) {
	kept := map[string]bool{}
	for _, g := range copies {
		kept[g.GetName()] = true
		if have, known := s.config.grants.Get(g.GetName()); !known || !proto.Equal(have.pb, g) {
			s.storeOne(g, false)
		}
	}
	for _, g := range s.config.copiesOf(name) {
		if !kept[g.name()] {
			s.dropGrant(g)
		}
	}
}

// copiesInNew returns the copies that a new share gets. It also gets those of expired grants, so that a renewal reaches it.
func (s *Reader) copiesInNew(share string) (copies []*controlpb.Grant) {
	for _, g := range base.Each(&s.config.index.forAllShares, "") {
		copies = append(copies, copyInto(share, g.pb))
	}
	return copies
}

// fillShare gives a new share its copies, with the approval of their originals.
func (s *State) fillShare(share string) {
	for _, g := range s.copiesInNew(share) {
		s.storeOne(g, false)
		record, _ := s.sharing.records.Get(g.GetCopyOf())
		s.noteApproval(g.GetName(), record.GetApprovedBy(), record.GetOrigin(), record.GetContact())
	}
}

// emptyShare removes the copies of a share that is removed.
func (s *State) emptyShare(share string) {
	for _, name := range s.config.index.forAllShares.Keys() {
		if g, ok := s.config.grants.Get(name + copySeparator + share); ok {
			s.dropGrant(g)
		}
	}
}
