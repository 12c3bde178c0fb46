package access

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A restore that may lack acknowledged changes may lack a revocation, and nothing can repeat a change that nobody has stored. So all groups
// and people wait until an operator has looked at their access (I22).

// suspensionTable holds who waits.
type suspensionTable struct {
	pb *controlpb.Suspension // immutable; nil: nobody waits
}

// maxUndone limits the undone changes in the state, which every reading of the access config carries while somebody waits.
const maxUndone = 2000

// Suspension returns who waits for an operator after a restore, or nil. Callers must not change it.
func (s *Reader) Suspension() *controlpb.Suspension { return s.suspension.pb }

func (t *suspensionTable) has(group string) bool { return hasName(t.pb.GetGroups(), group) }

// Suspend makes all people wait, and every group that has a way into the cluster. undone are the known changes that the state lacks.
func (s *State) Suspend(undone []*controlpb.UndoneChange) {
	groups, people := s.waysIn()
	s.suspend(groups, people, undone)
}

// SuspendPartners is Suspend for a failover. It spares people, and the cluster's own groups unless an undone change concerns them. Those are
// the groups that work for the owner, by maintaining shares or as one of the copiers of mirrors, and the other groups of their cloud accounts.
// A group that was invited is never among them.
func (s *State) SuspendPartners(undone []*controlpb.UndoneChange, copiers []string) {
	groups, _ := s.waysIn()
	works, accounts := map[string]bool{}, s.GroupAccounts()
	for _, group := range copiers {
		works[group] = true
	}
	for _, g := range base.Each(&s.config.grants, "") {
		if g.pb.GetAccess() == controlpb.RoleJobs || g.pb.GetShare() == controlpb.AllShares {
			works[g.pb.GetGroup()] = true
		}
	}
	outside := func(group string) bool { return s.IsInvited(group) || s.isInvited(group) || s.Guest(group) != nil }
	var home []*controlpb.CloudAccount
	for group := range works {
		if accounts[group] != nil && !outside(group) {
			home = append(home, accounts[group])
		}
	}
	maps.DeleteFunc(groups, func(group string, _ bool) bool {
		atHome := accounts[group] != nil && slices.ContainsFunc(home, func(a *controlpb.CloudAccount) bool { return sameAccount(a, accounts[group]) })
		concerned := slices.ContainsFunc(undone, func(u *controlpb.UndoneChange) bool { return u.GetGroup() == group })
		return (works[group] || atHome || s.config.open()) && !outside(group) && !concerned
	})
	s.suspend(groups, false, undone)
}

func (s *State) suspend(groups map[string]bool, people bool, undone []*controlpb.UndoneChange) {
	next := &controlpb.Suspension{Since: s.clock.StateTime}
	if earlier := s.suspension.pb; earlier != nil {
		next = proto.CloneOf(earlier)
	}
	for _, group := range next.GetGroups() {
		groups[group] = true
	}
	next.Groups, next.People = slices.Sorted(maps.Keys(groups)), next.GetPeople() || people
	kept := min(len(undone), max(maxUndone-len(next.GetUndone()), 0))
	next.Undone = append(next.Undone, undone[:kept]...)
	next.Omitted += int64(len(undone) - kept)
	s.suspension.set(next)
}

// waysIn returns the groups that have a way into the cluster, and whether people have one.
func (s *State) waysIn() (groups map[string]bool, people bool) {
	groups = map[string]bool{}
	for _, b := range base.Each(&s.config.bindings, "") {
		groups[b.pb.GetGroup()] = true
		people = people || b.pb.GetAdmin() || ForPeople(b.pb)
	}
	for _, g := range base.Each(&s.config.grants, "") {
		groups[g.pb.GetGroup()] = true
	}
	for _, o := range base.Each(&s.config.offers, "") {
		groups[o.pb.GetGroup()] = true
	}
	for _, t := range base.Each(&s.config.joinTokens, "") {
		groups[t.GetGroup()] = true
	}
	if s.config.open() { // its agents need no binding, and perhaps no grant
		for group, keys := range base.Each(&s.config.gossip, "") {
			if !keys.unused {
				groups[group] = true
			}
		}
	}
	delete(groups, "")
	return groups, people
}

// suspendNewcomers makes those wait who had no way in before.
func (s *State) suspendNewcomers(known map[string]bool, knownPeople bool) {
	groups, people := s.waysIn()
	maps.DeleteFunc(groups, func(group string, _ bool) bool { return known[group] })
	for _, group := range s.suspension.pb.GetGroups() {
		groups[group] = true
	}
	s.suspension.keep(slices.Sorted(maps.Keys(groups)), s.suspension.pb.GetPeople() || (people && !knownPeople))
}

func (t *suspensionTable) set(next *controlpb.Suspension) {
	if t.pb = next; len(next.GetGroups()) == 0 && !next.GetPeople() {
		t.pb = nil
	}
}

// resumeGroup ends the wait of a group, if it waits.
func (t *suspensionTable) resumeGroup(group string) {
	if t.has(group) {
		t.keep(base.Those(t.pb.GetGroups(), func(name string) bool { return name != group }), t.pb.GetPeople())
	}
}

func (t *suspensionTable) resumePeople() { t.keep(t.pb.GetGroups(), false) }

// keep replaces who waits. It shares the list of changes, which a clone would copy for each group.
func (t *suspensionTable) keep(groups []string, people bool) {
	t.set(&controlpb.Suspension{Groups: groups, People: people, Since: t.pb.GetSince(), Undone: t.pb.GetUndone(), Omitted: t.pb.GetOmitted()})
}

// endWait ends the wait of a group that a person has revoked or deleted. The access file doesn't count: its next version may create the
// group again, without anybody having looked.
func (s *State) endWait(c *controlpb.ChangeWallsCommand) {
	if c.GetIdentity() != fileAuthor {
		s.suspension.resumeGroup(c.GetChange().GetRevokeGroup())
		s.suspension.resumeGroup(c.GetChange().GetRemoveGroup())
	}
}

// AllowGroup refuses a group that waits. It is for callers without a binding: query engines, and those with a join token or an invitation.
func (s *Reader) AllowGroup(group string) Decision {
	if s.suspension.has(group) {
		return mustWait(fmt.Sprintf("group %s is suspended after a restore, until an operator runs: isthmus control resume %[1]s", group))
	}
	return allow()
}

// checkSuspension refuses a caller that waits. It also takes from a person the membership in groups that wait.
func (s *Reader) checkSuspension(pr *principal) Decision {
	switch {
	case s.suspension.pb == nil:
		return allow()
	case pr.group != "":
		return s.AllowGroup(pr.group)
	case pr.binding == nil: // an operator's certificate can't be revoked, and neither can loopback while there are no bindings
		return allow()
	case s.suspension.pb.GetPeople():
		return mustWait("people are suspended after a restore, until an operator with a certificate of isthmus control admin-cert runs: " +
			"isthmus control resume --people")
	}
	member := pr.member
	pr.member = base.Those(member, func(group string) bool { return !s.suspension.has(group) })
	if len(member) > 0 && !pr.rights().Any() {
		return s.AllowGroup(member[0])
	}
	return allow()
}

func mustWait(reason string) Decision {
	return Decision{Code: kafka.ClusterAuthorizationFailed, Reason: reason, Suspended: true}
}

// SuspensionWarnings names those who wait.
func (s *Reader) SuspensionWarnings() []finding.Finding {
	const why = "after a restore that may have undone revocations"
	var few finding.Few
	for _, group := range s.suspension.pb.GetGroups() {
		f := finding.Suspended.Problem("group %s is suspended %s", group, why).Of(finding.Group, group)
		few.Add(f.Run("To check its access and let it in", "control resume %s", group))
	}
	all := few.All("groups are suspended", "isthmus control resume")
	if s.suspension.pb.GetPeople() {
		all = append(all, finding.PeopleSuspended.Problem("people are suspended %s", why).Run("To check their bindings and let them in", "control resume --people"))
	}
	return all
}

// ForgetGroup implements base.Part. The group keeps waiting: see endWait.
func (*suspensionTable) ForgetGroup(string) {}

// Since, Snapshot and Read implement base.Part.
func (*suspensionTable) Since() uint64 { return 20 }

func (t *suspensionTable) Snapshot() func(*base.Encoder) {
	pb := t.pb
	return func(e *base.Encoder) { base.WriteMessage(e, pb) }
}

func (t *suspensionTable) Read(d *base.Decoder) {
	pb := &controlpb.Suspension{}
	if base.ReadMessage(d, pb); !slices.IsSorted(pb.GetGroups()) {
		d.Fail("the suspended groups are not sorted")
	}
	t.set(pb)
}
