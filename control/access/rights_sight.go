package access

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file filters answers for a person who has neither the right admin nor view. Partners don't see each other: a group's member learns
// nothing about other groups, and an owner learns only what other groups do in the owner's shares.

// UsesOwnShare reports whether a group has a grant, valid or ended, in a share that the person owns.
func (s *Reader) UsesOwnShare(r Rights, group string) bool {
	return slices.ContainsFunc(r.Own, func(share string) bool { return s.config.hasGrantIn(group, share) })
}

func (ac *accessConfig) hasGrantIn(group, share string) bool {
	of := ac.grantsOf[group]
	return of != nil && of.shares[share] != nil
}

// AccessConfigFor returns the part of the access config that an owner or member may see. It reports its progress to visited, which may
// pause it and let the state change (see paced.Read).
func (s *Reader) AccessConfigFor(r Rights, visited func(int)) *controlpb.WallsResponse {
	out := &controlpb.WallsResponse{}
	for name, sh := range base.Each(&s.config.shares, "") {
		if r.SeesShare(name) {
			out.Shares = append(out.Shares, s.withRoles(sh.PB, sh.PB.GetRoles()))
		} else if slices.ContainsFunc(r.Member, func(group string) bool { return s.config.hasGrantIn(group, name) }) {
			roles := base.Those(sh.PB.GetRoles(), func(role *controlpb.ShareRole) bool { return r.SeesGroup(role.GetGroup()) })
			out.Shares = append(out.Shares, s.withRoles(sh.PB, roles))
		}
		visited(1 + len(r.Member))
	}
	for _, name := range r.Member {
		if g, ok := s.config.groups.Get(name); ok {
			out.Groups = append(out.Groups, g)
		}
	}
	for _, g := range base.Each(&s.config.grants, "") {
		if r.SeesUse(g.pb.GetGroup(), g.pb.GetShare()) {
			listGrant(out, g)
		}
		visited(1)
	}
	for _, o := range base.Each(&s.config.offers, "") {
		if r.SeesUse(o.pb.GetGroup(), o.pb.GetShare()) {
			out.Offers = append(out.Offers, o.pb)
		}
		visited(1)
	}
	for _, b := range base.Each(&s.config.bindings, "") {
		if seen := s.config.bindingFor(r, b); seen != nil {
			out.Bindings = append(out.Bindings, seen)
		}
		visited(1 + len(r.Own))
	}
	s.listRevocations(out, r, visited)
	s.listGuests(out, r, visited)
	return out
}

// bindingFor returns the part of a binding that a person may see, or nil. An owner sees which identities let agents use the owner's share.
// In a binding for people, a person sees only the shares and groups that the binding has in common with the person's own rights.
func (ac *accessConfig) bindingFor(r Rights, b *Binding) *controlpb.Binding {
	pb, group := b.pb, b.pb.GetGroup()
	seen := &controlpb.Binding{Name: pb.GetName(), Match: pb.GetMatch()}
	switch {
	case group == "":
		if seen.Own, seen.Member = base.Those(pb.GetOwn(), r.SeesShare), base.Those(pb.GetMember(), r.SeesGroup); ForPeople(seen) {
			return seen
		}
	case r.SeesGroup(group):
		return pb
	case slices.ContainsFunc(r.Own, func(share string) bool { return b.Covers(share) && ac.hasGrantIn(group, share) }):
		seen.Group, seen.Roles, seen.Shares = group, pb.GetRoles(), base.Those(pb.GetShares(), r.SeesShare)
		seen.Host = pb.GetHost()
		return seen
	}
	return nil
}

// AuditEvent returns the part of an audit event that a person may see, or nil.
//
// An event about a user, certificate rule or token issuer lists all groups in which that login is valid. Groups that the person may not see
// are removed here, not when the event is recorded, because the audit's archive has such events from earlier versions too.
func (r Rights) AuditEvent(e *controlpb.AuditEvent) *controlpb.AuditEvent {
	if !r.SeesUse(e.GetGroup(), e.GetShare()) {
		return nil
	}
	if r.SeesAll() || e.GetKind() != AuditChange {
		return e
	}
	if parts := loginGroups.FindStringSubmatch(e.GetDetail()); parts != nil {
		sees := func(group string) bool { return group == e.GetGroup() || r.SeesGroup(group) } // an owner sees the events of a guest
		e = proto.CloneOf(e)
		e.Detail = parts[1] + strings.Join(base.Those(strings.Fields(parts[2]), sees), " ") + parts[3]
	}
	return e
}

// loginGroups splits the audit text about a user, certificate rule or issuer into the text before its list of groups, the list, and the
// rest. A long text may have been cut off within the list.
var loginGroups = regexp.MustCompile(`(?s)^((?:create|alter) (?:user |` + ruleKind + `|` + issuerKind + `).*? of groups \[)([^\]]*)(.*)$`)

// AccessFor reports who can use a topic, like Access, but leaves out the groups and bindings that the person may not see.
func (s *Reader) AccessFor(r Rights, q *controlpb.AccessRequest, visited func(entries int)) *controlpb.AccessResponse {
	answer := s.Access(q, visited)
	share := answer.GetShare()
	switch {
	case r.SeesAll() || answer.GetUnknownTopic():
		return answer
	case !s.SeesTopic(r, share, q.GetTopic()):
		return &controlpb.AccessResponse{UnknownTopic: true}
	}
	answer.Access = base.Those(answer.GetAccess(), func(a *controlpb.GroupAccess) bool {
		switch {
		case r.SeesGroup(a.GetGroup()):
			return true
		case !r.SeesShare(share):
			return false
		}
		return q.GetGroup() != "" || s.config.hasGrantIn(a.GetGroup(), share)
	})
	for _, a := range answer.GetAccess() {
		if r.SeesGroup(a.GetGroup()) {
			continue
		}
		a.Identities = base.Those(a.GetIdentities(), func(id *controlpb.AccessIdentity) bool {
			b, ok := s.config.bindings.Get(id.GetBinding())
			return !ok || b.Covers(share)
		})
		switch {
		case !s.config.hasGrantIn(a.GetGroup(), share): // the answer must not depend on whether the group exists
			a.Identities, a.Agents = []*controlpb.AccessIdentity{{Reason: topic.MissingGrant(a.GetGroup(), a.GetRole(), share, q.GetTopic())}}, 0
		case len(a.GetIdentities()) == 0:
			a.Identities = []*controlpb.AccessIdentity{{Lacks: controlpb.LacksBinding, Reason: fmt.Sprintf("no binding of group %q is for share %q (isthmus binding alter --shares changes that)", a.GetGroup(), share)}}
		}
	}
	return answer
}
