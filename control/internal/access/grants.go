package control

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// AccessOffsets lets a group commit offsets of a consumer group in its transactions.
const AccessOffsets = "offsets"

// grant allows a group to produce to or fetch from a share, or topics in it. Grants are immutable; a change
// replaces the grant.
type grant struct {
	pb *controlpb.Grant
	// expired: the end time has passed and watches have been notified. Expired grants stay visible until an operator removes them.
	expired bool
	unasked bool // an owner has given it, and its group has not agreed
	id      uint64
}

// lives reports whether the grant is valid at time now of the clock.
func (g *grant) lives(now int64) bool {
	return !g.expired && (g.pb.GetUntil() == 0 || now < g.pb.GetUntil())
}

// with returns the grant with other terms.
func (g *grant) with(pb *controlpb.Grant) *grant { return &grant{pb: pb, unasked: g.unasked, id: g.id} }

func (s *State) putGrant(in *controlpb.Grant) status {
	if why := s.roomForGrant(in); why.code != 0 {
		return why
	}
	s.storeGrant(in, false)
	return status{}
}

func normalGrant(in *controlpb.Grant) *controlpb.Grant {
	return &controlpb.Grant{
		Name: in.GetName(), Group: in.GetGroup(), Share: in.GetShare(), Access: in.GetAccess(), Topic: in.GetTopic(),
		Prefix: in.GetPrefix(), Create: in.GetCreate(), Until: in.GetUntil(), ConsumerGroup: in.GetConsumerGroup(),
	}
}

// storeGrant puts a checked grant. It replaces the offer with its name.
func (s *State) storeGrant(in *controlpb.Grant, unasked bool) {
	have, known := s.access.grants.Get(in.GetName())
	if known {
		s.schedule.Delete(grantTimer(have))
	}
	if known && s.rules >= consentRules && !have.lives(s.clock.now()) {
		s.expireInvitation(in.GetName()) // the line has ended with the grant, and must not work again
	}
	g := &grant{pb: normalGrant(in), unasked: unasked, id: s.idOfGrant(in)}
	s.access.dropOffer(g.name())
	s.access.setGrant(g)
	s.grantPut(have, g)
	if s.access.enforcement == withFirstGrant {
		s.access.enforcement = enforced
	}
}

// roomForGrant checks a grant and the limits, and numbers the name of its group. If it succeeds, so does putGrant.
func (s *State) roomForGrant(in *controlpb.Grant) status {
	if why := s.checkRoomForGrant(in); why.code != 0 {
		return why
	}
	if _, room := s.names.intern(in.GetGroup(), s.limits.MaxNames); !room {
		return s.names.tooMany(s.limits.MaxNames)
	}
	return status{}
}

// checkRoomForGrant checks a grant and the limit of grants. It leaves the names alone, which are never freed.
func (s *State) checkRoomForGrant(in *controlpb.Grant) status {
	if why := s.access.checkGrant(in, s.clock.now(), s.rules); why.code != 0 {
		return why
	}
	if n := s.access.grants.Len() + s.access.offers.Len(); s.access.grantNamed(in.GetName()) == nil && n >= s.limits.MaxGrants {
		return overLimit(kafka.PolicyViolation, limittext.Grants, s.limits.MaxGrants, "there are %d grants, expired ones included", n)
	}
	return status{}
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

func (ac *accessConfig) checkGrant(in *controlpb.Grant, now int64, rules uint32) status {
	switch {
	case !validName(in.GetName()):
		return invalidName("grant", in.GetName())
	case !validName(in.GetGroup()):
		return invalidName("group", in.GetGroup())
	case in.GetAccess() == AccessOffsets && rules >= 4:
		if name := in.GetConsumerGroup(); name == "" || len(name) > maxGroupName {
			return refuse(kafka.InvalidRequest, "grant %q: the access offsets is for a consumer group, whose name has 1 to %d bytes", in.GetName(), maxGroupName)
		}
	case in.GetAccess() != RoleProduce && in.GetAccess() != RoleFetch && (in.GetAccess() != RoleJobs || rules < 3) && (in.GetAccess() != AccessTable || rules < 9):
		return refuse(kafka.InvalidRequest, "grant %q: access %.32q is neither produce nor fetch nor jobs nor offsets nor table", in.GetName(), in.GetAccess())
	case in.GetConsumerGroup() != "":
		return refuse(kafka.InvalidRequest, "grant %q: only the access offsets is for a consumer group", in.GetName())
	}
	switch {
	case in.GetAccess() == RoleJobs && in.GetTopic() != "":
		return refuse(kafka.InvalidRequest, "grant %q: jobs concern the objects of a share, which hold records of all its topics: leave the topic out", in.GetName())
	case in.GetCreate() && in.GetAccess() != RoleProduce:
		return refuse(kafka.InvalidRequest, "grant %q: only a grant to produce can allow its group to create topics", in.GetName())
	case in.GetPrefix() && in.GetTopic() == "":
		return refuse(kafka.InvalidRequest, "grant %q: a prefix of topics is empty: leave prefix out to grant the whole share", in.GetName())
	case in.GetTopic() != "" && topic.CheckName(in.GetTopic()) != nil && !(in.GetPrefix() && strings.Trim(in.GetTopic(), ".") == "" && len(in.GetTopic()) <= 2):
		return refuse(kafka.InvalidRequest, "grant %q: %.80q is not a valid topic name", in.GetName(), in.GetTopic())
	case in.GetUntil() < 0:
		return refuse(kafka.InvalidRequest, "grant %q: it ends at a negative time", in.GetName())
	case in.GetUntil() != 0 && in.GetUntil() <= now:
		return refuse(kafka.InvalidRequest, "grant %q: it already expired at %s", in.GetName(), formatTime(in.GetUntil()))
	}
	if _, ok := ac.shares.Get(in.GetShare()); !ok {
		return ac.noShare(fmt.Sprintf("grant %q", in.GetName()), in.GetShare())
	}
	return status{}
}

func (s *State) removeGrant(name string) status {
	if g, ok := s.access.grants.Get(name); ok {
		s.dropGrant(g)
	} else if !s.access.dropOffer(name) {
		return refuse(kafka.ResourceNotFound, "there is no grant %.80q", name)
	}
	return status{}
}

// dropGrant is the part of State.dropGrant that concerns the access config.
func (ac *accessConfig) dropGrant(g *grant) {
	ac.schedule.Delete(grantTimer(g))
	ac.unindexGrant(g)
	ac.grants.Delete(g.name())
	ac.dropOffer(g.name())
}

func grantTimer(g *grant) timer {
	return timer{at: g.pb.GetUntil(), kind: timerGrant, name: g.pb.GetName()}
}

// expireGrant marks a grant as expired. Allow already ignores the grant after its end time; the new access version
// makes watches repeat their access check.
func (s *State) expireGrant(d timer) int {
	s.schedule.Delete(d)
	g, _ := s.access.grants.Get(d.name)
	s.grantEnded(g)
	g = g.with(g.pb)
	g.expired = true
	s.access.setGrant(g)
	s.accessChanged()
	return 1
}
