package access

import (
	"bytes"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// checkSeen refuses a change whose author has planned with other grants than a group has now. own is empty for an admin. Grants in other
// shares, and their revocation, don't count, or an owner could test guesses about them.
func (s *Reader) checkSeen(was *controlpb.GrantsSeen, own []string) base.Status {
	if was == nil || s.rules() < base.PartnerRules {
		return base.Status{}
	}
	group, byName := was.GetGroup(), map[string]*controlpb.Grant{}
	if of := s.config.grantsOf[group]; of != nil {
		of.all.Scan(func(name string, g *grant) bool {
			byName[name] = g.pb
			return true
		})
	}
	sees := func(g *controlpb.Grant) bool { return len(own) == 0 || hasName(own, g.GetShare()) }
	r, revoked := s.revocations.byGroup.Get(group)
	revoked = revoked && (len(own) == 0 || slices.ContainsFunc(r.GetGrants(), sees)) && len(byName) == 0 && r.GetAt() != was.GetRevoked()
	for _, o := range s.config.offersTo(group) {
		byName[o.pb.GetName()] = o.pb
	}
	seen := base.Those(slices.Collect(maps.Values(byName)), sees)
	if revoked || !bytes.Equal(controlpb.DigestOfGrants(seen), was.GetDigest()) {
		return base.Refuse(kafka.PolicyViolation, "somebody has changed or revoked the access of group %.80q in the meantime", group)
	}
	return base.Status{}
}
