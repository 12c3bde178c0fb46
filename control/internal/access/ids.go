package access

import (
	"math"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
)

// Names can be used again, so groups, shares and grants also have an id: the number of the audit event that created them. What refers to
// one of them either has its id, or goes when it is deleted (see deletion.go). Those from before rules 10 may have the id 0.

// nextID returns the id for what the current command creates. The command must record an event.
func (s *State) nextID() uint64 {
	if s.rules() < base.ConsentRules {
		return 0
	}
	return s.audit.last + 1
}

// noGrant is the id of no grant.
const noGrant = math.MaxUint64

// idOfGrant returns the id that a grant has when it is put. A grant for another group, share or access is a new one.
func (s *State) idOfGrant(in *controlpb.Grant) uint64 {
	if o, ok := s.config.offers.Get(in.GetName()); ok && sameUse(o.pb, in) {
		return o.id
	}
	if g, ok := s.config.grants.Get(in.GetName()); ok && sameUse(g.pb, in) {
		return g.id
	}
	return s.nextID()
}

// groupOrigin says when and how a group came into the cluster. A group keeps it until the group is deleted.
type groupOrigin struct {
	id uint64
	// sponsor is the share whose owner has invited the group; see control/budgets_pools.go. Empty: an operator has made the group.
	sponsor string
	// confined: the group's topic prefix comes from an owner's invitation. It limits the group, but reserves no names.
	confined bool
}

func (ac *accessConfig) originOf(group string) groupOrigin {
	origin, _ := ac.origins.Get(group)
	return origin
}

// setOrigin keeps the index of topic prefixes right.
func (ac *accessConfig) setOrigin(group string, origin groupOrigin) {
	g, described := ac.groups.Get(group)
	ac.deleteGroup(group)
	if ac.origins.Set(group, origin); described {
		ac.setGroup(g)
	}
}

// isEstablished reports whether more than an owner's grant names a group.
func (s *State) isEstablished(group string) bool {
	_, described := s.config.groups.Get(group)
	return described || s.config.index.groups[group] > 0 || s.config.index.members[group] > 0 || s.rest.CountAgents(group) > 0
}

// noteGroup gives a group its id with the first event about it. No single command creates a group: it is enough that something names it.
func (s *State) noteGroup(e *controlpb.AuditEvent) {
	group := e.GetGroup()
	if s.rules() < base.ConsentRules || group == "" {
		return
	}
	if _, known := s.config.origins.Get(group); !known && s.isEstablished(group) {
		s.config.origins.Set(group, groupOrigin{id: e.GetNumber()})
	}
}

// AuditSight returns a function that reports whether a person sees an event. Events from before the id of a group or share are about an
// earlier one with the same name. The function may be used after the state has been released.
func (s *Reader) AuditSight(r Rights) func(*controlpb.AuditEvent) bool {
	groups, shares := map[string]uint64{}, map[string]uint64{}
	for _, group := range r.Member {
		if origin, known := s.config.origins.Get(group); known || s.rules() < base.ConsentRules {
			groups[group] = origin.id
		}
	}
	for _, name := range r.Own {
		if sh, known := s.config.shares.Get(name); known {
			shares[name] = sh.id
		}
	}
	return func(e *controlpb.AuditEvent) bool {
		groupID, member := groups[e.GetGroup()]
		shareID, owner := shares[e.GetShare()]
		asMember := member && e.GetNumber() >= groupID
		asOwner := owner && e.GetNumber() >= shareID
		return r.SeesAll() || asMember || asOwner
	}
}

// assignIDs migrates a state to rules 10. The audit's changes show which names have been used before.
func (s *State) assignIDs() {
	groups, shares := map[string]*controlpb.AuditEvent{}, map[string]*controlpb.AuditEvent{} // the last deletion of each
	invited := map[string]uint64{}                                                           // the event that founded a group
	for _, e := range s.audit.events.Values() {
		owner, _ := s.invitations.groups.Get(e.GetGroup())
		switch detail := e.GetDetail(); {
		case e.GetKind() != AuditChange:
		case detail == "remove group "+e.GetGroup():
			groups[e.GetGroup()] = e
			delete(invited, e.GetGroup())
		case strings.HasPrefix(detail, "remove share "):
			shares[strings.TrimPrefix(detail, "remove share ")] = e
		case invited[e.GetGroup()] == 0 && owner.founder == e.GetShare() && strings.HasPrefix(detail, "invite "+describeAccount(owner.account)+" "):
			invited[e.GetGroup()] = e.GetNumber()
		}
	}
	for _, name := range s.config.shares.Keys() {
		sh, _ := s.config.shares.Get(name)
		sh.id = shares[name].GetNumber()
		s.config.shares.Set(name, sh)
	}
	for _, group := range append(s.rest.GroupNames(), s.config.index.members.Names()...) {
		id := invited[group]
		if deleted := groups[group]; id == 0 && deleted != nil {
			id = deleted.GetNumber() + 1
		}
		s.config.origins.Set(group, groupOrigin{id: id})
	}
	s.migrateInvitations()
	s.closeRequests("its group or share was deleted", func(r *controlpb.GrantRequest) (group, share bool) {
		return r.GetAskedAt() < groups[r.GetAsk().GetGroup()].GetTime(), r.GetAskedAt() < shares[r.GetAsk().GetShare()].GetTime()
	})
	s.sharing.closeReviews(func(r *controlpb.Review) bool { return r.GetAt() < shares[r.GetShare()].GetTime() })
}

// migrateInvitations ties invitations to their grants, and invited groups to their owners.
func (s *State) migrateInvitations() {
	for _, i := range s.invitations.byName.Values() {
		record, _ := s.sharing.records.Get(i.name())
		if s.grantOf(i) == nil {
			s.invitations.set(&invitation{pb: i.pb, bound: i.bound, grantID: noGrant})
		} else if i.pb.GetJoined() == 0 && record.GetOrigin() != "invitation "+i.name() { // the grant may be a later one with this name
			s.expireInvitation(i.name())
		}
		if owner, _ := s.invitations.groups.Get(i.group()); owner.founder == i.share() && !i.pb.GetByAdmin() {
			origin := s.config.originOf(i.group())
			origin.sponsor, origin.confined = i.share(), owner.agents == "" && i.pb.GetJoined() == 0
			s.config.setOrigin(i.group(), origin)
		}
	}
	s.effects.BeginPools()
}

func (sn *ConfigSnapshot) writeOrigins(e *base.Encoder) {
	e.Uint(uint64(sn.origins.Len()))
	for group, origin := range base.Each(sn.origins, "") {
		e.Strings([]string{group, origin.sponsor})
		e.Uint(origin.id)
		e.Bool(origin.confined)
	}
}

func (ac *accessConfig) readOrigins(d *base.Decoder) {
	for range d.Count("origins of groups") {
		var group string
		var origin groupOrigin
		d.Texts("origin of a group", &group, &origin.sponsor)
		if origin.id, origin.confined = d.Uint(), d.Bool(); d.Err != nil {
			return
		}
		ac.origins.Set(group, origin)
	}
}
