package access

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// grant allows a group to produce to or fetch from a share, or topics in it. Grants are immutable; a change
// replaces the grant.
type grant struct {
	pb *controlpb.Grant
	// expired is true once the end time has passed and watches have been notified. Expired grants stay visible until an operator removes them.
	expired bool
	unasked bool // an owner has given the grant, and its group has not agreed
	id      uint64
}

// lives reports whether the grant is valid at the time now.
func (g *grant) lives(now int64) bool {
	return !g.expired && (g.pb.GetUntil() == 0 || now < g.pb.GetUntil())
}

// with returns a copy of the grant that has the given terms, and keeps its id and whether it is unasked.
func (g *grant) with(pb *controlpb.Grant) *grant { return &grant{pb: pb, unasked: g.unasked, id: g.id} }

func (s *State) putGrant(in *controlpb.Grant) base.Status {
	if why := s.roomForGrant(in); why.Code != 0 {
		return why
	}
	s.storeGrant(in, false)
	return base.Status{}
}

func normalGrant(in *controlpb.Grant) *controlpb.Grant {
	return &controlpb.Grant{
		Name: in.GetName(), Group: in.GetGroup(), Share: in.GetShare(), Access: in.GetAccess(), Topic: in.GetTopic(),
		Prefix: in.GetPrefix(), Create: in.GetCreate(), Until: in.GetUntil(), ConsumerGroup: in.GetConsumerGroup(),
	}
}

// storeGrant stores a grant that has been checked, with its copies. It removes the grants that it replaces.
func (s *State) storeGrant(in *controlpb.Grant, unasked bool) {
	s.removeReplaced(in)
	copies := s.copiesFor(in)
	s.storeOne(normalGrant(in), unasked)
	s.setCopies(in.GetName(), copies)
}

// replacedBy returns the names of the grants that go when one is put. A node of version 0.6 would ignore them.
func (s *Reader) replacedBy(in *controlpb.Grant) []string {
	if s.rules() < base.GuardRules {
		return nil
	}
	return in.GetReplaces()
}

// checkReplaced refuses to replace another group's grant. One that is gone already is no fault, so a change can be repeated.
func (s *Reader) checkReplaced(in *controlpb.Grant) base.Status {
	for _, name := range s.replacedBy(in) {
		if g := s.config.grantNamed(name); g != nil && g.GetGroup() != in.GetGroup() {
			return base.Refuse(kafka.InvalidRequest, "grant %q can't replace %.80q, which is not a grant of group %q", in.GetName(), name, in.GetGroup())
		}
	}
	return base.Status{}
}

func (s *State) removeReplaced(in *controlpb.Grant) {
	for _, name := range s.replacedBy(in) {
		if g := s.config.grantNamed(name); g != nil && name != in.GetName() && s.removeGrant(name).Code == 0 {
			s.recordChange("", g.GetGroup(), g.GetShare(), "remove grant %s, which another one replaces", name)
		}
	}
}

// storeOne stores a grant as it is. It removes any offer with the same name.
func (s *State) storeOne(in *controlpb.Grant, unasked bool) {
	have, known := s.config.grants.Get(in.GetName())
	if known {
		s.schedule.Delete(grantTimer(have))
	}
	if known && s.rules() >= base.ConsentRules && !have.lives(s.clock.Now()) {
		s.expireInvitation(in.GetName()) // the invitation ended with its grant, and must not work again when the grant is renewed
	}
	g := &grant{pb: in, unasked: unasked, id: s.idOfGrant(in)}
	s.beforeGrant(in)
	s.config.dropOffer(g.name())
	s.config.setGrant(g)
	s.grantPut(have, g)
	if s.config.enforcement == withFirstGrant {
		s.config.enforcement = enforced
	}
	s.encryptIfEmpty(in.GetShare())
}

// roomForGrant checks a grant and the cluster's limits, and adds the group's name to base.Names, the limited table that numbers names. If
// it succeeds, putGrant will succeed too.
func (s *State) roomForGrant(in *controlpb.Grant) base.Status {
	if why := s.checkRoomForGrant(in); why.Code != 0 {
		return why
	}
	if _, room := s.names.Intern(in.GetGroup(), s.limits.MaxNames); !room {
		return s.names.TooMany(s.limits.MaxNames)
	}
	return base.Status{}
}

// checkRoomForGrant checks a grant and the limit on the number of grants, and changes nothing. Unlike roomForGrant, it doesn't add the
// group's name to base.Names, a limited table that never frees a name.
func (s *State) checkRoomForGrant(in *controlpb.Grant) base.Status {
	if why := s.config.checkGrant(in, s.clock.Now(), s.rules()); why.Code != 0 {
		return why
	}
	if why := cmp.Or(s.guardGrant(in), s.checkNotRevoked(in.GetGroup()), s.onlyReads(in.GetGroup(), in.GetAccess() == controlpb.RoleFetch)); why.Code != 0 {
		return why
	}
	copies := s.copiesFor(in)
	if why := cmp.Or(s.checkEncrypted(in), s.checkForAllShares(in, s.Guest(in.GetGroup()) != nil), s.checkReplaced(in)); why.Code != 0 {
		return why
	}
	return cmp.Or(s.checkFilters(in, copies), s.roomForGrants(append(copies, in)))
}

// roomForGrants checks the limit on the number of grants.
func (s *Reader) roomForGrants(all []*controlpb.Grant) base.Status {
	added := base.Those(all, func(g *controlpb.Grant) bool { return s.config.grantNamed(g.GetName()) == nil })
	if n := s.config.grants.Len() + s.config.offers.Len(); len(added) > 0 && n+len(added) > s.limits.MaxGrants {
		return base.OverLimit(kafka.PolicyViolation, limittext.Grants, s.limits.MaxGrants, "there are %d grants, expired ones included", n)
	}
	return base.Status{}
}

// setGrant stores a grant, indexes it and schedules its end.
func (ac *accessConfig) setGrant(g *grant) {
	if have, ok := ac.grants.Get(g.pb.GetName()); ok {
		ac.unindexGrant(have)
	}
	ac.grants.Set(g.pb.GetName(), g)
	ac.indexGrant(g)
	if g.pb.GetUntil() != 0 && !g.expired {
		ac.schedule.Set(grantTimer(g))
	}
}

func (ac *accessConfig) indexGrant(g *grant) {
	of := ac.grantsOf[g.pb.GetGroup()]
	if of == nil {
		of = &grantIndex{shares: map[string]*shareGrants{}}
		ac.grantsOf[g.pb.GetGroup()] = of
	}
	of.add(g)
	ac.index.countGrant(g, 1)
}

func (ac *accessConfig) unindexGrant(g *grant) {
	ac.index.countGrant(g, -1)
	of := ac.grantsOf[g.pb.GetGroup()]
	if of.remove(g); of.all.Len() == 0 {
		delete(ac.grantsOf, g.pb.GetGroup())
	}
}

func (ac *accessConfig) checkGrant(in *controlpb.Grant, now int64, rules uint32) base.Status {
	forJobs := in.GetAccess() == controlpb.RoleJobs && rules >= base.JobRules
	forTables := in.GetAccess() == controlpb.AccessTable && rules >= base.TableRules
	switch {
	case originalOf(in.GetName()) != "" && rules >= base.GuardRules:
		return base.Refuse(kafka.InvalidRequest, "grant %.160q follows the grant %.80q for all shares: change that one, or delete this one and create another",
			in.GetName(), originalOf(in.GetName()))
	case !base.ValidName(in.GetName()):
		return base.InvalidName("grant", in.GetName())
	case !base.ValidName(in.GetGroup()):
		return base.InvalidName("group", in.GetGroup())
	case in.GetAccess() == controlpb.AccessOffsets && rules >= base.TransactionRules:
		if name := in.GetConsumerGroup(); name == "" || len(name) > base.MaxGroupName {
			return base.Refuse(kafka.InvalidRequest, "grant %q: the access offsets is for a consumer group, whose name has 1 to %d bytes", in.GetName(), base.MaxGroupName)
		}
	case in.GetAccess() != controlpb.RoleProduce && in.GetAccess() != controlpb.RoleFetch && !forJobs && !forTables:
		return base.Refuse(kafka.InvalidRequest, "grant %q: access %.32q is neither produce nor fetch nor jobs nor offsets nor table", in.GetName(), in.GetAccess())
	case in.GetConsumerGroup() != "":
		return base.Refuse(kafka.InvalidRequest, "grant %q: only the access offsets is for a consumer group", in.GetName())
	}
	switch {
	case in.GetAccess() == controlpb.RoleJobs && in.GetTopic() != "":
		return base.Refuse(kafka.InvalidRequest, "grant %q: jobs concern the objects of a share, which hold records of all its topics: leave the topic out", in.GetName())
	case in.GetCreate() && in.GetAccess() != controlpb.RoleProduce:
		return base.Refuse(kafka.InvalidRequest, "grant %q: only a grant to produce can allow its group to create topics", in.GetName())
	case in.GetPrefix() && in.GetTopic() == "":
		return base.Refuse(kafka.InvalidRequest, "grant %q: a prefix of topics is empty: leave prefix out to grant the whole share", in.GetName())
	case in.GetTopic() != "" && topic.CheckName(in.GetTopic()) != nil && !(in.GetPrefix() && strings.Trim(in.GetTopic(), ".") == "" && len(in.GetTopic()) <= 2):
		return base.Refuse(kafka.InvalidRequest, "grant %q: %.80q is not a valid topic name", in.GetName(), in.GetTopic())
	case in.GetUntil() < 0:
		return base.Refuse(kafka.InvalidRequest, "grant %q: it ends at a negative time", in.GetName())
	case in.GetUntil() != 0 && in.GetUntil() <= now:
		return base.Refuse(kafka.InvalidRequest, "grant %q: it already expired at %s", in.GetName(), base.FormatTime(in.GetUntil()))
	}
	if _, ok := ac.shares.Get(in.GetShare()); !ok && (!isForAllShares(in) || rules < base.GuardRules) {
		return ac.noShare(fmt.Sprintf("grant %q", in.GetName()), in.GetShare())
	}
	return base.Status{}
}

func (s *State) removeGrant(name string) base.Status {
	if g, ok := s.config.grants.Get(name); ok {
		s.dropGrant(g)
	} else if !s.config.dropOffer(name) {
		return base.Refuse(kafka.ResourceNotFound, "there is no grant %.80q", name)
	}
	return base.Status{}
}

// dropGrant removes a grant from the access config, with its timer and any offer with its name. State.dropGrant removes the rest.
func (ac *accessConfig) dropGrant(g *grant) {
	ac.schedule.Delete(grantTimer(g))
	ac.unindexGrant(g)
	ac.grants.Delete(g.name())
	ac.dropOffer(g.name())
}

func grantTimer(g *grant) base.Timer {
	return base.Timer{At: g.pb.GetUntil(), Kind: base.TimerGrant, Name: g.pb.GetName()}
}

// ExpireGrant marks a grant as expired. Allow already ignores the grant after its end time; the new access version
// makes watches repeat their access check.
func (s *State) ExpireGrant(d base.Timer) int {
	s.schedule.Delete(d)
	g, _ := s.config.grants.Get(d.Name)
	s.grantEnded(g)
	g = g.with(g.pb)
	g.expired = true
	s.sharing.indexEnded(g)
	s.config.setGrant(g)
	s.accessChanged()
	return 1
}
