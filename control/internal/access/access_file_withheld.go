package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
)

// The keys of accessFile.withheld say what an entry allows, and not its name. Terraform numbers names by their place in a list, so a name
// passes to another identity or topic when the list gets shorter. Keys are stored, so their form never changes.

// deleted is the value of a key in accessFile.withheld. Only a grant can have another one: its earlier end.
const deleted = -1

// revokedKey is for one role of a group or, without a role, for the whole group.
func revokedKey(group, role string) string { return fmt.Sprintf("group %q %s", group, role) }

// reopened follows a revokedKey with a role. It marks a revocation that has missed a bucket role, because Terraform made the role later.
const reopened = " reopened"

func grantKey(g *controlpb.Grant) string {
	return fmt.Sprintf("grant %q %t", []string{g.GetGroup(), g.GetShare(), g.GetAccess(), g.GetTopic(), g.GetConsumerGroup()}, g.GetPrefix())
}

// bindingKey is for one role of a binding or, without a role, for the whole binding.
func bindingKey(b *controlpb.Binding, role string) string {
	m := b.GetMatch()
	return fmt.Sprintf("binding %q %s", []string{b.GetGroup(), m.GetArn(), m.GetIssuer(), m.GetSubject(), m.GetUri(), m.GetClaim()}, role)
}

func (f *accessFile) withholds(key string) bool { _, ok := f.withheld.Get(key); return ok }

// revocationOf returns the command that ends the revocation of a group, or of one of some roles. It is empty if there is none.
func (f *accessFile) revocationOf(group string, roles ...string) string {
	command := "isthmus iam revoke --group " + group + " --restore --apply"
	if f.withholds(revokedKey(group, "")) {
		return command
	}
	for _, role := range roles {
		if role == AccessOffsets { // see revokeRole
			role = RoleProduce
		}
		if f.withholds(revokedKey(group, role)) {
			return command + " --role " + role
		}
	}
	return ""
}

// limitGrant returns what is left of an entry, or nil.
func (f *accessFile) limitGrant(entry *controlpb.Grant) *controlpb.Grant {
	end, limited := f.withheld.Get(grantKey(entry))
	switch {
	case entry == nil, end == deleted, f.revocationOf(entry.GetGroup(), entry.GetAccess()) != "":
		return nil
	case !limited || end >= endOf(entry):
		return entry
	}
	g := normalGrant(entry)
	g.Until = end
	return g
}

// limitBinding returns what is left of an entry, or nil.
func (f *accessFile) limitBinding(entry *controlpb.Binding) *controlpb.Binding {
	if entry == nil || f.withholds(bindingKey(entry, "")) {
		return nil
	}
	b := normalBinding(entry)
	b.Roles = slices.DeleteFunc(b.Roles, func(role string) bool {
		return f.withholds(bindingKey(b, role)) || f.revocationOf(b.GetGroup(), role) != ""
	})
	b.Member = slices.DeleteFunc(b.Member, func(group string) bool { return f.revocationOf(group) != "" })
	givesRights := b.GetGroup() == "" && (b.GetAdmin() || ForPeople(b))
	if proto.Equal(b, entry) || len(b.GetRoles()) > 0 || givesRights {
		return b
	}
	return nil
}

// noteRevoked comes before the removals of a revocation. So they get no keys of their own, and ending the revocation restores them.
func (f *accessFile) noteRevoked(group, role string) {
	if !f.names(group) {
		return
	}
	f.withheld.Set(revokedKey(group, role), deleted)
	for _, key := range f.reopenedKeys(revokedKey(group, role)) {
		f.withheld.Delete(key)
	}
}

// noteNewRoles follows a share's entry that was put. A role that Terraform has just created lacks the policy of isthmus iam revoke.
func (f *accessFile) noteNewRoles(before, entry *controlpb.Share) {
	had := rolesByUse(before)
	for _, r := range entry.GetRoles() {
		if r.GetRoleArn() != "" && r.GetRoleArn() != had[useOfRole(r)].GetRoleArn() && f.revocationOf(r.GetGroup(), r.GetRole()) != "" {
			f.withheld.Set(revokedKey(r.GetGroup(), r.GetRole())+reopened, deleted)
		}
	}
}

func (f *accessFile) reopenedKeys(prefix string) (keys []string) {
	for key := range base.Each(&f.withheld, prefix) {
		if !strings.HasPrefix(key, prefix) {
			break
		}
		if strings.HasSuffix(key, reopened) {
			keys = append(keys, key)
		}
	}
	return keys
}

// ReopenedRoles describes the revoked groups that Terraform has given a new bucket role since.
func (s *Reader) ReopenedRoles() (all []string) {
	for _, key := range s.file.reopenedKeys("group ") {
		words := strings.Fields(key) // names have no spaces
		all = append(all, fmt.Sprintf("the group %s was revoked, but Terraform has since given it a new bucket role, which may open the bucket: "+
			"run isthmus iam revoke --group %[1]s --role %s --apply", strings.Trim(words[1], `"`), words[2]))
	}
	return all
}

// carryLimits comes before a file is applied. What was withheld from an entry of the last file is also withheld from new entries that
// overlap it, whatever their names. An entry that both files have was left on purpose.
func (f *accessFile) carryLimits(next []*controlpb.Grant) {
	known := map[string]bool{}
	for _, before := range f.grants.Values() {
		known[grantKey(before)] = true
	}
	added := slices.DeleteFunc(slices.Clone(next), func(g *controlpb.Grant) bool { return known[grantKey(g)] })
	for _, before := range f.grants.Values() {
		if end, limited := f.withheld.Get(grantKey(before)); limited {
			for _, entry := range added {
				f.carryLimit(before, entry, end)
			}
		}
	}
}

// carryLimit gives an entry an end, if the entry overlaps another grant and has no earlier end.
func (f *accessFile) carryLimit(from, to *controlpb.Grant, end int64) {
	if commonPart(from, to) != nil && from.GetConsumerGroup() == to.GetConsumerGroup() {
		other, _ := f.withheld.Get(grantKey(to))
		f.withheld.Set(grantKey(to), min(end, cmp.Or(other, end)))
	}
}

// noteEnd follows a grant that was put or deleted.
func (f *accessFile) noteEnd(name string, end int64) {
	entry, _ := f.grants.Get(name)
	if g := f.limitGrant(entry); g != nil && end != 0 && end < endOf(g) {
		f.withheld.Set(grantKey(entry), end)
	}
}

// noteRoles follows a binding that was put.
func (f *accessFile) noteRoles(b *controlpb.Binding) {
	entry, _ := f.bindings.Get(b.GetName())
	for _, role := range f.limitBinding(entry).GetRoles() {
		if !slices.Contains(b.GetRoles(), role) {
			f.withheld.Set(bindingKey(entry, role), deleted)
		}
	}
}

// noteDeleted follows a binding that was deleted.
func (f *accessFile) noteDeleted(name string) {
	if entry, _ := f.bindings.Get(name); f.limitBinding(entry) != nil {
		f.withheld.Set(bindingKey(entry, ""), deleted)
	}
}
