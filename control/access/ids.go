package access

import (
	"math"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Names can be used again, so groups, shares and grants also have an id: the number of the audit event that created them. Anything that
// refers to such an object either holds the id, or is deleted with the object (see deletion.go). Objects from before version 10 of the
// log's rules may have the id 0.

// nextID returns the id for an object that the current command creates. The command must then record an audit event.
func (s *State) nextID() uint64 {
	if s.rules() < base.ConsentRules {
		return 0
	}
	return s.audit.last + 1
}

// noGrant is an id that no grant has.
const noGrant = math.MaxUint64

// idOfGrant returns the id that a grant will have when it is put. A replacement keeps the id only if its group, share and access stay.
func (s *State) idOfGrant(in *controlpb.Grant) uint64 {
	if o, ok := s.config.offers.Get(in.GetName()); ok && sameUse(o.pb, in) {
		return o.id
	}
	if g, ok := s.config.grants.Get(in.GetName()); ok && sameUse(g.pb, in) {
		return g.id
	}
	return s.nextID()
}

// groupOrigin says when and how a group came into the cluster. The state keeps this record until the group is deleted.
type groupOrigin struct {
	id uint64
	// sponsor is the share whose owner has invited the group. The group counts against that share's pool; see control/budgets_pools.go. It is
	// empty if an operator has made the group.
	sponsor string
	// confined is true if a share owner's invitation set the group's topic prefix. The group may then create only topics with that prefix, but
	// the prefix isn't reserved: other groups may use it too.
	confined bool
}

func (ac *accessConfig) originOf(group string) groupOrigin {
	origin, _ := ac.origins.Get(group)
	return origin
}

// setOrigin stores how a group came into the cluster. That decides whether the group's topic prefixes are reserved for it, so setOrigin
// also updates the index of reserved prefixes.
func (ac *accessConfig) setOrigin(group string, origin groupOrigin) {
	g, described := ac.groups.Get(group)
	ac.deleteGroup(group)
	if ac.origins.Set(group, origin); described {
		ac.setGroup(g)
	}
}

// isEstablished reports whether a group has stored settings, a binding, a member, an agent or a grant. Unasked grants don't count.
func (s *State) isEstablished(group string) bool {
	_, described := s.config.groups.Get(group)
	return described || s.config.index.groups[group] > 0 || s.config.index.members[group] > 0 || s.rest.CountAgents(group) > 0
}

// noteGroup gives a group its id at the first audit event about it, once isEstablished is true for the group. There is no better moment,
// because no single command creates a group: a group exists as soon as something names it.
func (s *State) noteGroup(e *controlpb.AuditEvent) {
	group := e.GetGroup()
	if s.rules() < base.ConsentRules || group == "" {
		return
	}
	if _, known := s.config.origins.Get(group); !known && s.isEstablished(group) {
		s.config.origins.Set(group, groupOrigin{id: e.GetNumber()})
	}
}

// AuditSight returns a function that reports whether a person may see an audit event. An event whose number is below the id of its group or
// share is about an earlier group or share with that name. The function may be used after the state has been released.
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

// assignIDs gives existing groups and shares their ids at the upgrade to version 10 of the log's rules. It searches the audit log for
// deletions, to tell each of them from an earlier group or share with the same name.
func (s *State) assignIDs() {
	groups, shares := map[string]*controlpb.AuditEvent{}, map[string]*controlpb.AuditEvent{} // the last deletion of each name
	invited := map[string]uint64{}                                                           // by group: audit event of its first invitation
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

// migrateInvitations runs at the upgrade to version 10 of the log's rules. It ties invitations to their grants, and invited groups to the
// shares that invited them.
func (s *State) migrateInvitations() {
	for _, i := range s.invitations.byName.Values() {
		record, _ := s.sharing.records.Get(i.name())
		if s.grantOf(i) == nil {
			s.invitations.set(&invitation{pb: i.pb, bound: i.bound, grantID: noGrant})
		} else if i.pb.GetJoined() == 0 && record.GetOrigin() != "invitation "+i.name() { // the grant may be an unrelated namesake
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
