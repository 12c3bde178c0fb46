package control

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/limit"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// AccessOffsets lets a group commit offsets of a consumer group in its transactions.
const AccessOffsets = "offsets"

// grant allows a group to produce to or fetch from a share, or topics in it. Grants are immutable; a change
// replaces the grant.
type grant struct {
	pb *controlpb.Grant
	// expired: the end time has passed and watches have been notified. Expired grants stay visible until
	// somebody removes them.
	expired bool
}

// lives reports whether the grant is valid at time now of the clock.
func (g *grant) lives(now int64) bool {
	return !g.expired && (g.pb.GetUntil() == 0 || now < g.pb.GetUntil())
}

func (s *State) putGrant(in *controlpb.Grant) status {
	if why := s.checkGrant(in); why.code != 0 {
		return why
	}
	name := in.GetName()
	have, known := s.grants.Get(name)
	if !known && s.grants.Len() >= s.limits.MaxGrants {
		return overLimit(kafka.PolicyViolation, limit.Grants, s.limits.MaxGrants, "there are %d grants, expired ones included", s.grants.Len())
	}
	if _, room := s.nameID(in.GetGroup()); !room {
		return s.tooManyNames()
	}
	if known {
		s.schedule.Delete(grantTimer(have))
	}
	s.setGrant(&grant{pb: &controlpb.Grant{
		Name: name, Group: in.GetGroup(), Share: in.GetShare(), Access: in.GetAccess(), Topic: in.GetTopic(),
		Prefix: in.GetPrefix(), Create: in.GetCreate(), Until: in.GetUntil(), ConsumerGroup: in.GetConsumerGroup(),
	}})
	if s.enforcement == withFirstGrant {
		s.enforcement = enforced
	}
	return status{}
}

// setGrant stores a grant, indexes it and schedules its end.
func (s *State) setGrant(g *grant) {
	if have, ok := s.grants.Get(g.pb.GetName()); ok {
		s.dropIndexed(have)
	}
	s.grants.Set(g.pb.GetName(), g)
	s.indexGrant(g)
	if g.pb.GetUntil() != 0 && !g.expired {
		s.schedule.Set(grantTimer(g))
	}
}

func (s *State) indexGrant(g *grant) {
	of := s.grantsOf[g.pb.GetGroup()]
	if of == nil {
		of = &grantIndex{shares: map[string]*shareGrants{}}
		s.grantsOf[g.pb.GetGroup()] = of
	}
	of.add(g)
	s.index.countGrant(g, 1)
}

func (s *State) dropIndexed(g *grant) {
	s.index.countGrant(g, -1)
	of := s.grantsOf[g.pb.GetGroup()]
	if of.remove(g); of.all.Len() == 0 {
		delete(s.grantsOf, g.pb.GetGroup())
	}
}

func (s *State) checkGrant(in *controlpb.Grant) status {
	switch {
	case !validName(in.GetName()):
		return invalidName("grant", in.GetName())
	case !validName(in.GetGroup()):
		return invalidName("group", in.GetGroup())
	case in.GetAccess() == AccessOffsets && s.rules >= 4:
		if name := in.GetConsumerGroup(); name == "" || len(name) > maxGroupName {
			return refuse(kafka.InvalidRequest, "grant %q: the access offsets is for a consumer group, whose name has 1 to %d bytes", in.GetName(), maxGroupName)
		}
	case in.GetAccess() != RoleProduce && in.GetAccess() != RoleFetch && (in.GetAccess() != RoleJobs || s.rules < 3):
		return refuse(kafka.InvalidRequest, "grant %q: access %.32q is neither produce nor fetch nor jobs nor offsets", in.GetName(), in.GetAccess())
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
	case in.GetUntil() != 0 && in.GetUntil() <= s.clock():
		return refuse(kafka.InvalidRequest, "grant %q: it ended at %s already", in.GetName(), formatTime(in.GetUntil()))
	}
	if _, ok := s.shares.Get(in.GetShare()); !ok {
		return s.noShare(fmt.Sprintf("grant %q", in.GetName()), in.GetShare())
	}
	return status{}
}

func (s *State) removeGrant(name string) status {
	g, ok := s.grants.Get(name)
	if !ok {
		return refuse(kafka.ResourceNotFound, "there is no grant %.80q", name)
	}
	s.dropGrant(g)
	return status{}
}

func (s *State) dropGrant(g *grant) {
	s.schedule.Delete(grantTimer(g))
	s.dropIndexed(g)
	s.grants.Delete(g.pb.GetName())
}

func grantTimer(g *grant) timer {
	return timer{at: g.pb.GetUntil(), kind: timerGrant, name: g.pb.GetName()}
}

// expireGrant marks a grant as expired. Allow ignores the grant since its end time; the new auth version
// makes watches check their authorization again.
func (s *State) expireGrant(d timer) int {
	s.schedule.Delete(d)
	g, _ := s.grants.Get(d.name)
	s.setGrant(&grant{pb: g.pb, expired: true})
	s.accessChanged()
	return 1
}

// grantCacheSlots is how many groups a topic caches the right to produce for.
const grantCacheSlots = 4

// cachedGrant caches until when a group may produce to a topic, so that a commit looks up grants once for
// each auth version and not for each batch. Only Apply uses it: concurrent readers would race on it.
type cachedGrant struct {
	version uint64 // the auth version for which it holds
	group   uint16 // name id
	until   int64  // clock time; 0: the group may not produce
}

// mayProduce reports whether a grant allows the group to produce to a topic at time now.
func (s *State) mayProduce(t *topicEntry, group uint16, now int64) bool {
	slot := &t.grantCache[int(group)%grantCacheSlots]
	if slot.version != s.accessVersion || slot.group != group {
		*slot = cachedGrant{version: s.accessVersion, group: group, until: s.produceUntil(t, group)}
	}
	return now < slot.until
}

// writer returns the binding of a session and whether the session may commit: its agent must have the
// produce role, and its binding and group must still allow that role.
func (s *State) writer(x *session) (*binding, bool) {
	who := Caller{Session: x.id, Agent: x.agent, Binding: x.binding, Group: s.names[x.group], Roles: x.roles, Open: x.binding == ""}
	pr, d := s.resolveCaller(&who)
	return pr.binding, d.Allowed && s.role(&pr, RoleProduce)
}

// mayPlace is a faster allowData for the rows of a commit. A test checks that both give the same answer.
func (s *State) mayPlace(x *session, b *binding, t *topicEntry) bool {
	if s.needsNoGrant(t.topic.Share) {
		return true
	}
	return (b == nil || b.covers(t.topic.Share)) && s.mayProduce(t, x.group, s.clock())
}

// produceUntil is when the group's last grant to produce to the topic expires.
func (s *State) produceUntil(t *topicEntry, group uint16) int64 {
	return s.grantsOf[s.names[group]].produceUntil(t.topic.Share, t.topic.Name)
}

func invalidName(what, name string) status {
	return refuse(kafka.InvalidRequest, "%v", segment.CheckName(what, name))
}
