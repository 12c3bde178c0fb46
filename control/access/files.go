package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// FileFacts returns what isthmus export, diff and apply can't get from other calls, such as labels, listings and the ids of shares, groups
// and grants. It calls visited with counts of the items that it reads. visited may pause it, so that the state can change (see paced.Read).
func (s *Reader) FileFacts(r Rights, visited func(int)) *controlpb.FileFactsResponse {
	f := &controlpb.FileFactsResponse{
		ShareIds: map[string]uint64{}, GroupIds: map[string]uint64{}, GrantIds: map[string]uint64{}, GrantOrigins: map[string]string{},
		ShareListings: map[string]*controlpb.Listing{}, TopicListings: map[string]*controlpb.Listing{}, Accounts: map[string]*controlpb.CloudAccount{},
		Limits: s.limits.Proto(), KeepsLabels: s.rules() >= base.LabelRules, AccessFile: s.file.seenBy(r, visited),
	}
	for name, sh := range base.Each(&s.config.shares, "") {
		if visited(1); r.SeesShare(name) {
			f.ShareIds[name], f.Labels = sh.id, append(f.Labels, s.labelsOf(name, visited))
			if l := s.listingOfShare(name); l != nil {
				f.ShareListings[name] = l
			}
		}
	}
	for t := range s.rest.Topics() {
		if l, ok := s.sharing.topicListings.Get(string(t.ID[:])); ok && r.SeesShare(t.Share) {
			f.TopicListings[t.Name] = l
		}
		visited(1)
	}
	if s.addGrantFacts(f, r, visited); r.SeesAll() {
		f.Labels = append(f.Labels, s.labelsOf("", visited))
		s.addGroupFacts(f, visited)
	}
	return f
}

func (s *Reader) labelsOf(share string, visited func(int)) *controlpb.Labels {
	all := &controlpb.Labels{Share: share}
	for l := range s.labels.of(share) {
		all.Labels = append(all.Labels, l)
		visited(1)
	}
	return all
}

func (s *Reader) addGrantFacts(f *controlpb.FileFactsResponse, r Rights, visited func(int)) {
	for name, o := range base.Each(&s.config.offers, "") {
		if visited(1); r.SeesShare(o.pb.GetShare()) {
			f.GrantIds[name] = o.id
			if _, invited := s.invitations.byName.Get(name); invited {
				f.GrantOrigins[name] = "invitation " + name
			}
		}
	}
	for name, g := range base.Each(&s.config.grants, "") {
		if visited(1); r.SeesShare(g.pb.GetShare()) {
			f.GrantIds[name] = g.id
			if record, _ := s.sharing.records.Get(name); record.GetOrigin() != "" {
				f.GrantOrigins[name] = record.GetOrigin()
			}
		}
	}
}

func (s *Reader) addGroupFacts(f *controlpb.FileFactsResponse, visited func(int)) {
	for name, origin := range base.Each(&s.config.origins, "") {
		f.GroupIds[name] = origin.id
		visited(1)
	}
	for name, owner := range base.Each(&s.invitations.groups, "") {
		if visited(1); owner.account != nil {
			f.Accounts[name] = owner.account
		}
	}
	for name, b := range base.Each(&s.config.bindings, "") {
		if visited(1); b.joined {
			f.JoinedBindings = append(f.JoinedBindings, name)
		} else if s.isOfInvitation(b.pb) {
			f.InvitedBindings = append(f.InvitedBindings, name)
		}
	}
}

// isOfInvitation reports whether accepting an invitation has made a binding. That outlasts the invitation.
func (s *Reader) isOfInvitation(b *controlpb.Binding) bool {
	if groups := b.GetMember(); b.GetGroup() == "" {
		return len(groups) == 1 && b.GetName() == memberName(groups[0], b.GetMatch())
	}
	owner, _ := s.invitations.groups.Get(b.GetGroup())
	return owner.agents == b.GetName() && s.Guest(b.GetGroup()) == nil
}
