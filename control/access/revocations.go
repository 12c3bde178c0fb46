package access

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// revocationTable remembers what was taken from groups, so that commands can show it and give it back. A revoked group gets no access.
type revocationTable struct {
	byGroup cow.Map[string, *controlpb.Revocation]
	closed  cow.Map[string, *controlpb.ClosedRole] // by closedKey. An entry counts only while its share names that role
}

func closedKey(share, group, role string) string { return share + "/" + group + "/" + role }

// noteRevocation remembers what a revocation is about to remove. A repeated revocation finds nothing to remove, and keeps the first record.
// An unasked grant is left out, because it would come back as accepted. So are Terraform's objects, which a later file may drop.
func (s *State) noteRevocation(group string, grants []*grant, bindings []*Binding) {
	grants = base.Those(grants, func(g *grant) bool { return !g.unasked })
	last, revoked := s.revocations.byGroup.Get(group)
	needsRecord := s.file.names(group) || s.rules() >= base.GuardRules
	takesNothing := len(grants)+len(bindings) == 0 && (!needsRecord || (revoked && !last.GetLifted()))
	if s.rules() < base.RevocationRules || takesNothing {
		return
	}
	r := &controlpb.Revocation{Group: group, At: s.clock.StateTime}
	if len(grants)+len(bindings) == 0 {
		r.Grants, r.Bindings = last.GetGrants(), last.GetBindings()
	}
	for _, g := range grants {
		if _, owned := s.file.grants.Get(g.name()); !owned {
			r.Grants = append(r.Grants, g.pb)
		}
	}
	for _, b := range bindings {
		if _, owned := s.file.bindings.Get(b.pb.GetName()); !owned {
			r.Bindings = append(r.Bindings, b.pb)
		}
	}
	s.revocations.byGroup.Set(group, r)
}

// setAccountOf stores a group's account. Another account must not get the group's old grants by an undo, so it ends the record of those.
func (s *State) setAccountOf(group string, next groupAccount) {
	r, _ := s.revocations.byGroup.Get(group)
	switch {
	case sameAccount(s.lastAccountOf(group), next.account):
	case s.isRevoked(group):
		s.revocations.byGroup.Set(group, &controlpb.Revocation{Group: group, At: r.GetAt()})
	default:
		s.revocations.byGroup.Delete(group)
	}
	s.invitations.groups.Set(group, next)
}

// lastAccountOf returns the account that a group has, or that its agents had when it was revoked. It is nil if nothing shows one.
func (s *Reader) lastAccountOf(group string) *controlpb.CloudAccount {
	was, _ := s.invitations.groups.Get(group)
	r, _ := s.revocations.byGroup.Get(group)
	for _, b := range r.GetBindings() {
		if was.account == nil && b.GetGroup() == group {
			was.account = accountOfMatch(b.GetMatch())
		}
	}
	return was.account
}

// isRevoked reports whether a group may get no access. One that has got some since its revocation, under earlier rules, is not revoked.
func (s *Reader) isRevoked(group string) bool {
	r, found := s.revocations.byGroup.Get(group)
	if !found || r.GetLifted() || s.rules() < base.GuardRules {
		return false
	}
	if of := s.config.grantsOf[group]; of != nil && of.all.Len() > 0 {
		return false
	}
	return len(s.useOf(group).agents) == 0
}

// checkNotRevoked refuses access for a revoked group.
func (s *Reader) checkNotRevoked(groups ...string) base.Status {
	for _, group := range groups {
		if s.isRevoked(group) {
			return base.Refuse(kafka.PolicyViolation, "group %q was revoked: invite it again with isthmus invite create %[1]s --account ID, "+
				"or give its access back with isthmus revoke %[1]s --undo", group)
		}
	}
	return base.Status{}
}

// checkBindsNobodyRevoked refuses a binding for the agents of a revoked group, or one that makes somebody a new member of it.
func (s *Reader) checkBindsNobodyRevoked(b *controlpb.Binding) base.Status {
	have, _ := s.Binding(b.GetName())
	added := base.Those(b.GetMember(), func(group string) bool { return !slices.Contains(have.GetMember(), group) })
	return cmp.Or(s.checkNotRevoked(b.GetGroup()), s.checkNotRevoked(added...))
}

// liftRevocation lets a revoked group get access again, and keeps the record for an undo. It reports whether that has changed anything.
func (s *State) liftRevocation(group string) bool {
	r, found := s.revocations.byGroup.Get(group)
	if !found || r.GetLifted() || s.rules() < base.GuardRules {
		return false
	}
	r = proto.CloneOf(r)
	r.Lifted = true
	s.revocations.byGroup.Set(group, r)
	return true
}

// liftForInvitation lifts a group's revocation. The caller runs the result at its end, which takes that back if the invitation was refused.
func (s *State) liftForInvitation(i *invitation) (settle func()) {
	was, _ := s.revocations.byGroup.Get(i.group())
	lifted := s.liftRevocation(i.group())
	return func() {
		if stored, _ := s.invitations.byName.Get(i.name()); lifted && stored != i {
			s.revocations.byGroup.Set(i.group(), was)
		}
	}
}

func (s *State) forgetRevocation(group string) base.Status {
	if _, revoked := s.revocations.byGroup.Delete(group); !revoked {
		return base.Refuse(kafka.ResourceNotFound, "there is no revocation of group %.80q", group)
	}
	return base.Status{}
}

// markRole notes that a bucket role was closed at its cloud, or is about to be opened again.
func (s *State) markRole(in *controlpb.ClosedRole, closed bool) base.Status {
	if !s.namesRole(in) {
		return base.Refuse(kafka.ResourceNotFound, "share %.80q doesn't name that role for group %.80q", in.GetShare(), in.GetGroup())
	}
	key := closedKey(in.GetShare(), in.GetGroup(), in.GetRole())
	if !closed {
		s.revocations.open(key)
	} else if have, _ := s.revocations.closed.Get(key); have.GetRoleArn() != in.GetRoleArn() { // the first time stays
		s.revocations.closed.Set(key, &controlpb.ClosedRole{Share: in.GetShare(), Group: in.GetGroup(), Role: in.GetRole(), RoleArn: in.GetRoleArn(), At: s.clock.StateTime})
	}
	return base.Status{}
}

// open removes the entry of a closed role, and its entries in other shares, which the caller may not see.
func (t *revocationTable) open(key string) {
	if opened, ok := t.closed.Get(key); ok {
		t.forgetRoles(func(c *controlpb.ClosedRole) bool { return roleKey(c.GetRoleArn()) == roleKey(opened.GetRoleArn()) })
	}
}

// forgetUnnamedRoles removes the entries of roles that a share has stopped naming. Nobody would note that such a role is opened again.
func (s *State) forgetUnnamedRoles(before *controlpb.Share) {
	for _, r := range before.GetRoles() {
		key := closedKey(before.GetName(), r.GetGroup(), r.GetRole())
		if c, ok := s.revocations.closed.Get(key); ok && !s.namesRole(c) {
			s.revocations.closed.Delete(key)
		}
	}
}

func (s *Reader) namesRole(c *controlpb.ClosedRole) bool {
	return c.GetRoleArn() != "" && s.bucketRoleOf(c.GetShare(), c.GetGroup(), c.GetRole()).GetRoleArn() == c.GetRoleArn()
}

// openRoles returns the bucket roles of a share that were not closed.
func (s *Reader) openRoles(share *controlpb.Share) (open []*controlpb.ShareRole) {
	for _, r := range share.GetRoles() {
		if s.isOpen(share.GetName(), r) {
			open = append(open, &controlpb.ShareRole{Group: r.GetGroup(), Role: r.GetRole(), RoleArn: r.GetRoleArn()})
		}
	}
	return open
}

// isOpen reports whether a share's role is open. It is false under earlier rules, because finished reviews are stored.
func (s *Reader) isOpen(share string, r *controlpb.ShareRole) bool {
	c, _ := s.revocations.closed.Get(closedKey(share, r.GetGroup(), r.GetRole()))
	return s.rules() >= base.RevocationRules && r.GetRoleArn() != "" && r.GetRoleArn() != c.GetRoleArn()
}

// listRevocations adds the revocations and closed roles that a person may see.
func (s *Reader) listRevocations(out *controlpb.WallsResponse, r Rights, visited func(int)) {
	for group, x := range base.Each(&s.revocations.byGroup, "") {
		if r.SeesAll() {
			out.Revocations = append(out.Revocations, x)
		} else if slices.ContainsFunc(x.GetGrants(), func(g *controlpb.Grant) bool { return r.SeesShare(g.GetShare()) }) {
			out.Revocations = append(out.Revocations, &controlpb.Revocation{Group: group, At: x.GetAt(), Lifted: x.GetLifted()})
		}
		visited(1 + len(x.GetGrants()))
	}
	for _, c := range base.Each(&s.revocations.closed, "") {
		member := r.SeesGroup(c.GetGroup()) && s.config.hasGrantIn(c.GetGroup(), c.GetShare())
		if visited(1); (member || r.SeesShare(c.GetShare())) && s.namesRole(c) {
			out.ClosedRoles = append(out.ClosedRoles, c)
		}
	}
}

// forgetShare removes a deleted share, so that no undo gives a group a later share with its name.
func (t *revocationTable) forgetShare(name string) {
	t.forgetRoles(func(c *controlpb.ClosedRole) bool { return c.GetShare() == name })
	for _, r := range t.byGroup.Values() {
		kept := base.Those(r.GetGrants(), func(g *controlpb.Grant) bool { return g.GetShare() != name })
		t.byGroup.Set(r.GetGroup(), &controlpb.Revocation{Group: r.GetGroup(), At: r.GetAt(), Grants: kept, Bindings: r.GetBindings(), Lifted: r.GetLifted()})
	}
}

func (t *revocationTable) forgetRoles(gone func(*controlpb.ClosedRole) bool) {
	for _, c := range t.closed.Values() {
		if gone(c) {
			t.closed.Delete(closedKey(c.GetShare(), c.GetGroup(), c.GetRole()))
		}
	}
}

// ForgetGroup, Since, Snapshot and Read implement base.Part.
func (t *revocationTable) ForgetGroup(group string) {
	t.byGroup.Delete(group)
	t.forgetRoles(func(c *controlpb.ClosedRole) bool { return c.GetGroup() == group })
}

func (*revocationTable) Since() uint64 { return 18 }

func (t *revocationTable) Snapshot() func(*base.Encoder) {
	byGroup, closed := t.byGroup.Copy(), t.closed.Copy()
	return func(e *base.Encoder) {
		base.WriteMessages(e, byGroup, e.String)
		base.WriteMessages(e, closed, e.String)
	}
}

func (t *revocationTable) Read(d *base.Decoder) {
	base.ReadMessages(d, &t.byGroup, func() string { return d.String("revoked group") })
	base.ReadMessages(d, &t.closed, func() string { return d.String("closed role") })
}
