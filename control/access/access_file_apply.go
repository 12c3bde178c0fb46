package access

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// fileAuthor is the author of the access file's changes in the audit.
const fileAuthor = "Terraform"

// maxFileFaults is how many refusals of one file are kept.
const maxFileFaults = 10

// ApplyAccessFile makes the cluster agree with an access file. It skips entries that the previous file had too, so applying a file again
// changes nothing. A refused entry doesn't stop the other entries, because a file that takes access away must always take effect.
func (s *State) ApplyAccessFile(c *controlpb.AccessFileCommand) base.Status {
	in, f := c.GetFile(), &s.file
	switch {
	case s.rules() < base.AccessFileRules:
		return base.Refuse(kafka.UnsupportedVersion, "an access file %s", base.NeedsUpgrade)
	case in.GetHash() == "" || len(in.GetHash()) > base.MaxIdentity:
		return base.Refuse(kafka.InvalidRequest, "an access file needs its hash")
	case in.GetIssued() < f.issued:
		return base.Refuse(kafka.PolicyViolation, "the cluster has applied a newer access file, issued at %s", base.FormatTime(f.issued))
	}
	if in.GetHash() != f.hash {
		s.recordChange(fileAuthor, "", "", "apply access file %s issued at %s", in.GetHash(), base.FormatTime(in.GetIssued()))
	}
	f.hash, f.issued = in.GetHash(), in.GetIssued()
	if s.suspension.pb != nil { // the file may be newer than the restored state, and name a group that was revoked afterwards
		defer s.suspendNewcomers(s.waysIn())
	}
	run := &fileRun{State: s, seed: c.GetGossipSeed()}
	f.carryLimits(in.GetGrants())
	grants, bindings := dropped(&f.grants, in.GetGrants()), dropped(&f.bindings, in.GetBindings())

	// Remove dropped grants and bindings first, to free their id prefixes and make room for new entries. Bindings with admin are removed
	// later, because the last one can go only after a new one exists.
	for _, entry := range grants {
		run.dropGrant(entry)
	}
	for _, entry := range bindings {
		if !entry.GetAdmin() {
			run.dropBinding(entry)
		}
	}
	run.takeAll(in)
	for _, entry := range bindings {
		if entry.GetAdmin() {
			run.dropBinding(entry)
		}
	}
	for _, entry := range dropped(&f.shares, in.GetShares()) {
		run.dropShare(entry)
	}
	for _, entry := range dropped(&f.groups, in.GetGroups()) {
		run.dropGroup(entry.GetName())
	}
	f.faults = run.faults
	return base.Status{}
}

// named is an entry of the access file: a share, group, grant or binding.
type named interface {
	proto.Message
	GetName() string
}

// dropped returns the current entries that the next access file omits.
func dropped[T named](entries *cow.Map[string, T], next []T) []T {
	gone := entries.Copy()
	for _, x := range next {
		gone.Delete(x.GetName())
	}
	return gone.Values()
}

// replaceEntry calls put to apply an entry of the access file, and stores the entry if put succeeds. While put runs, the entry is absent,
// so its object doesn't count as Terraform's. The checks that protect Terraform's objects therefore allow the change, and it isn't recorded
// as access that a person has taken away.
func replaceEntry[T named](entries *cow.Map[string, T], entry T, put func(before T) bool) bool {
	before, had := entries.Delete(entry.GetName())
	ok := put(before)
	switch {
	case ok:
		entries.Set(entry.GetName(), entry)
	case had:
		entries.Set(entry.GetName(), before)
	}
	return ok
}

func isNewEntry[T named](entries *cow.Map[string, T], entry T) bool {
	before, _ := entries.Get(entry.GetName())
	return !proto.Equal(before, entry)
}

func adminsFirst(all []*controlpb.Binding) []*controlpb.Binding {
	return slices.Concat(
		slices.DeleteFunc(slices.Clone(all), func(b *controlpb.Binding) bool { return !b.GetAdmin() }),
		slices.DeleteFunc(slices.Clone(all), (*controlpb.Binding).GetAdmin),
	)
}

// fileRun applies entries of the access file during one command. Each change that it makes has the same checks, effects and audit events as
// a change by an operator.
type fileRun struct {
	*State
	seed    []byte
	changes int
	faults  []string
}

// refuse records why an entry of the access file was refused, and returns false.
func (r *fileRun) refuse(format string, args ...any) bool {
	if len(r.faults) < maxFileFaults {
		r.faults = append(r.faults, fmt.Sprintf(format, args...))
	}
	return false
}

// try makes one change of the access config. A change may rotate a group's gossip key, so each change carries a different new key: no group
// may know the key of another group.
func (r *fileRun) try(c *controlpb.WallChange) base.Status {
	r.changes++
	key := sha256.Sum256(fmt.Appendf(nil, "%x %d", r.seed, r.changes))
	return r.ChangeAccess(&controlpb.ChangeWallsCommand{Change: c, Identity: fileAuthor, GossipKey: key[:]})
}

func (r *fileRun) change(c *controlpb.WallChange) bool {
	why := r.try(c)
	return why.Code == 0 || r.refuse("%s", why.Reason)
}

// takeAll applies the entries of an access file that are new or have changed.
func (r *fileRun) takeAll(in *controlpb.AccessFile) {
	f := &r.file
	for _, g := range in.GetGroups() {
		entry := &controlpb.AgentGroup{Name: g.GetName(), Roles: base.Sorted(g.GetRoles())}
		if isNewEntry(&f.groups, entry) && r.mayName(g.GetName()) && r.putGroup(entry) {
			f.left.Delete("group " + g.GetName())
		}
	}
	for _, sh := range in.GetShares() {
		entry := r.InActiveBucket(sh)
		if entry.GetBucket() != sh.GetBucket() {
			r.takeStandby(sh)
		}
		entry.Roles = slices.DeleteFunc(entry.Roles, func(role *controlpb.ShareRole) bool { return !r.mayName(role.GetGroup()) })
		if isNewEntry(&f.shares, entry) && r.putShare(entry) {
			f.left.Delete("share " + sh.GetName())
		}
	}
	for _, g := range in.GetGrants() {
		if entry := normalGrant(g); isNewEntry(&f.grants, entry) {
			r.takeGrant(entry)
		}
	}
	for _, b := range adminsFirst(in.GetBindings()) {
		if entry := normalBinding(b); isNewEntry(&f.bindings, entry) {
			r.takeBinding(entry)
		}
	}
}

// takeGrant applies a grant of the access file. If the new grant is refused, the previous grant stays only if it allows no more than the
// new one: a conflict must not keep access that Terraform has taken away.
func (r *fileRun) takeGrant(entry *controlpb.Grant) {
	if r.mayName(entry.GetGroup()) && r.mayTakeGrant(entry) {
		if r.keepEnd(entry); r.putGrant(entry) {
			return
		}
	}
	before, owned := r.file.grants.Get(entry.GetName())
	if !owned {
		return
	}
	if !isWithin(before, entry) || before.GetConsumerGroup() != entry.GetConsumerGroup() || endOf(before) > endOf(entry) {
		r.dropGrant(before)
	}
}

// takeBinding applies a binding of the access file. If the new binding is refused, the previous one stays only if it allows no more.
func (r *fileRun) takeBinding(entry *controlpb.Binding) {
	if r.mayName(groupsOfBinding(entry)...) && r.mayTakeBinding(entry) && r.putBinding(entry) {
		if owner, _ := r.invitations.groups.Get(entry.GetGroup()); owner.agents == entry.GetName() {
			owner.agents = "" // Terraform owns the binding now, so later invitations must not add roles to it
			r.invitations.groups.Set(entry.GetGroup(), owner)
		}
		return
	}
	if before, owned := r.file.bindings.Get(entry.GetName()); owned && !allowsNoMore(before, entry) {
		r.dropBinding(before)
	}
}

// allowsNoMore reports whether another binding is for the same identity and group, and has all rights of b.
func allowsNoMore(b, other *controlpb.Binding) bool {
	both := proto.CloneOf(other)
	proto.Merge(both, b) // Merge concatenates the lists, and sets the flags that either binding has
	if both.MaxAgents = other.GetMaxAgents(); len(b.GetShares()) == 0 || len(other.GetShares()) == 0 {
		both.Shares = nil // an empty list means all shares
	}
	return proto.Equal(b.GetMatch(), other.GetMatch()) && proto.Equal(normalBinding(both), other)
}

// mayName refuses an entry that names a group made by an invitation. The invited account would get access meant for Terraform's group.
func (r *fileRun) mayName(groups ...string) bool {
	for _, group := range groups {
		if owner, _ := r.invitations.groups.Get(group); (owner.founder+owner.agents != "" || r.Guest(group) != nil) && !r.file.names(group) {
			const text = "an invitation has made the group %s: give Terraform's group another name, or revoke and delete the invited one"
			return !slices.Contains(r.faults, fmt.Sprintf(text, group)) && r.refuse(text, group)
		}
	}
	return true
}

func (r *fileRun) mayTakeGrant(entry *controlpb.Grant) bool {
	i, invited := r.invitations.byName.Get(entry.GetName())
	return !invited || r.grantOf(i) == nil || r.refuse("an invitation has the grant %s: isthmus invite delete %[1]s leaves it to Terraform", i.name())
}

func (r *fileRun) mayTakeBinding(entry *controlpb.Binding) bool {
	have, _ := r.Binding(entry.GetName())
	owner, _ := r.invitations.groups.Get(have.GetGroup())
	_, owned := r.file.bindings.Get(entry.GetName())
	return owned || have == nil || (owner.agents != entry.GetName() && r.Guest(have.GetGroup()) == nil) ||
		r.refuse("an invitation has made the binding %s: isthmus binding delete %[1]s leaves the name to Terraform", entry.GetName())
}

// keepEnd is called when Terraform takes over an existing grant. If the grant expires earlier than the access file says, the earlier time
// stays in force.
func (r *fileRun) keepEnd(entry *controlpb.Grant) {
	_, owned := r.file.grants.Get(entry.GetName())
	if have, exists := r.config.grants.Get(entry.GetName()); exists && !owned && endOf(have.pb) < endOf(entry) {
		r.file.carryLimit(have.pb, entry, have.pb.GetUntil())
	}
}

// putShare applies a share of the access file. It keeps the share's bucket roles that neither this file nor the previous one names.
func (r *fileRun) putShare(entry *controlpb.Share) bool {
	return replaceEntry(&r.file.shares, entry, func(before *controlpb.Share) bool {
		have, _ := r.config.shares.Get(entry.GetName())
		others, next := rolesByUse(have.PB), proto.CloneOf(entry)
		for _, role := range slices.Concat(before.GetRoles(), entry.GetRoles()) {
			delete(others, useOfRole(role))
		}
		for _, use := range slices.Sorted(maps.Keys(others)) {
			next.Roles = append(next.Roles, others[use])
		}
		if !r.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: next}}) {
			return false
		}
		r.file.noteNewRoles(before, entry)
		return true
	})
}

// putGroup applies a group of the access file. Of an existing group, it changes only the roles.
func (r *fileRun) putGroup(entry *controlpb.AgentGroup) bool {
	return replaceEntry(&r.file.groups, entry, func(*controlpb.AgentGroup) bool {
		next := proto.CloneOf(entry)
		if have, described := r.config.groups.Get(entry.GetName()); described {
			next = proto.CloneOf(have)
			next.Roles = entry.GetRoles()
		}
		return r.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: next}})
	})
}

func (r *fileRun) putGrant(entry *controlpb.Grant) bool {
	return replaceEntry(&r.file.grants, entry, func(*controlpb.Grant) bool {
		g := r.file.limitGrant(entry)
		if g != nil && endOf(g) > r.clock.Now() {
			return r.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}})
		}
		return r.removeGrant(entry.GetName())
	})
}

func (r *fileRun) putBinding(entry *controlpb.Binding) bool {
	return replaceEntry(&r.file.bindings, entry, func(*controlpb.Binding) bool {
		if b := r.file.limitBinding(entry); b != nil {
			return r.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}})
		}
		return r.removeBinding(entry.GetName())
	})
}

func (r *fileRun) removeGrant(name string) bool {
	return r.config.grantNamed(name) == nil || r.change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}})
}

func (r *fileRun) removeBinding(name string) bool {
	have, exists := r.Binding(name)
	// The access file never removes the last binding with admin. An operator may, if operators have made no other binding.
	if have.GetAdmin() && r.config.index.admins == 1 {
		return r.refuse("binding %q is the last one with admin, so it stays: name another in admin_role_arns", name)
	}
	return !exists || r.change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: name}})
}

func (r *fileRun) dropGrant(entry *controlpb.Grant) {
	r.file.grants.Delete(entry.GetName())
	r.removeGrant(entry.GetName())
}

func (r *fileRun) dropBinding(entry *controlpb.Binding) {
	if r.file.bindings.Delete(entry.GetName()); !r.removeBinding(entry.GetName()) {
		r.file.bindings.Set(entry.GetName(), entry)
	}
}

// dropShare removes a share that the access file omits. If the share is still in use, it removes only Terraform's bucket roles.
func (r *fileRun) dropShare(entry *controlpb.Share) {
	name := entry.GetName()
	have, _ := r.config.shares.Get(name)
	bare := proto.CloneOf(have.PB)
	bare.Roles = nil
	if len(entry.GetRoles()) > 0 && !r.putShare(bare) {
		return
	}
	if r.file.shares.Delete(name); name == topic.DefaultShare {
		return
	}
	if r.rest.HasDeletedTopics(name) || r.config.index.offersIn[name] > 0 ||
		r.try(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: name}}).Code != 0 {
		r.file.left.Set("share "+name, struct{}{})
	}
}

// dropGroup removes a group that the access file omits, if it has nothing but roles. Terraform must not delete offsets, users or quotas.
func (r *fileRun) dropGroup(name string) {
	entry, _ := r.file.groups.Delete(name)
	have, _ := r.config.groups.Get(name)
	bare := proto.Size(have.GetQuota())+proto.Size(have.GetBudgets())+len(have.GetZones())+len(have.GetNote())+len(have.GetTopicPrefixes()) == 0
	// Remove the group's settings for the next check, and then put them back. Otherwise they alone would make the group count as in use.
	r.config.deleteGroup(name)
	unused := r.useOf(name).isFree() && !r.rest.IsGroup(name)
	r.config.setGroup(cmp.Or(have, entry))
	if !bare || !unused || r.try(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: name}}).Code != 0 {
		r.file.left.Set("group "+name, struct{}{})
	}
}
