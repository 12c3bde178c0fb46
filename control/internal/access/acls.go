package control

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// aclTable holds the ACLs and quotas of Kafka clients. Each belongs to one agent group, and affects only the clients of its agents.
type aclTable struct {
	groups  btree.Map[string, *ClientRules]
	version uint64 // the last one given
}

func newACLTable() aclTable { return aclTable{} }

// ClientRules are the ACLs and client quotas of an agent group. A change replaces them, so callers may use them after they have
// released the state. They must not change them.
type ClientRules struct {
	Version uint64 // changes with Policy and Quotas; 0: both are empty
	Policy  acl.Policy
	Quotas  quota.Rules
	denials []notedDenial // acls_denials.go
}

var noClientRules = &ClientRules{}

func (t *aclTable) of(group string) *ClientRules {
	if r, ok := t.groups.Get(group); ok {
		return r
	}
	return noClientRules
}

// enforced reports whether the authorizer of a group is on.
func (t *aclTable) enforced(group string) bool { return t.of(group).Policy.Mode == acl.On }

func (t *aclTable) set(group string, r *ClientRules) {
	if r.Policy.Mode == acl.Off && len(r.Policy.ACLs())+len(r.Policy.SuperUsers())+len(r.Quotas) == 0 {
		t.groups.Delete(group)
		return
	}
	t.groups.Set(group, r)
}

// ClientRules returns the rules of a group. They are never nil.
func (s *State) ClientRules(group string) *ClientRules { return s.acls.of(group) }

// AllClientRules yields the groups that have rules, by name.
func (s *State) AllClientRules() iter.Seq2[string, *ClientRules] { return each(&s.acls.groups, "") }

// Proto returns the rules as agents get them.
func (r *ClientRules) Proto(group string) *controlpb.ClientRules {
	return &controlpb.ClientRules{
		Group: group, Version: r.Version, Mode: int32(r.Policy.Mode), Acls: controlpb.EncodeACLs(r.Policy.ACLs()),
		SuperUsers: r.Policy.SuperUsers(), Quotas: controlpb.EncodeQuotas(r.Quotas.Changes()),
	}
}

// The budgets of each group. Its agents get all its rules whenever one changes.
const (
	maxACLs         = 20_000
	maxACLBytes     = 4 << 20
	maxSuperUsers   = 100
	maxClientQuotas = 5_000
)

// ruleBudget is how much of one of these budgets a group uses.
type ruleBudget struct {
	used, most   int
	what, advice string
}

func (r *ClientRules) budgets() []ruleBudget {
	const merge = "delete some, or replace several by one for a prefix"
	return []ruleBudget{
		{len(r.Policy.ACLs()), maxACLs, "ACLs", merge},
		{r.Policy.Size(), maxACLBytes, "bytes of names in ACLs", merge},
		{len(r.Policy.SuperUsers()), maxSuperUsers, "super users", "give the others ACLs"},
		{len(r.Quotas), maxClientQuotas, "users and client ids with quotas", "delete some, or replace several by a default"},
	}
}

func (b ruleBudget) describe(group, verb string) string {
	return limittext.Fixed(int64(b.most), b.advice, "group %q %s %d %s", group, verb, b.used, b.what)
}

// CheckClientRules returns an error while a control node with an earlier version could stop at an AclsCommand.
func (s *State) CheckClientRules() error {
	if s.rules < 8 {
		return errors.New("a change of ACLs or client quotas " + needsUpgrade)
	}
	return nil
}

func (s *State) changeACLs(c *controlpb.AclsCommand, r *Result) {
	switch group := c.GetChange().GetGroup(); {
	case s.rules < 8:
		r.setStatus(refuse(kafka.UnsupportedVersion, "%v", s.CheckClientRules()))
	case !validName(group):
		r.setStatus(invalidName("group", group))
	case len(c.GetDenials()) > 0:
		s.acls.set(group, s.acls.of(group).withDenials(c.GetDenials(), s.clock.now()))
	default:
		r.setStatus(s.changeClientRules(group, c))
	}
}

// changeClientRules makes a change completely, or not at all.
func (s *State) changeClientRules(group string, c *controlpb.AclsCommand) status {
	old, change := s.acls.of(group), c.GetChange()
	next, done, why := old.with(change, s.clock.now())
	if why.code != 0 || len(done) == 0 {
		return why
	}
	for _, b := range next.budgets() {
		if b.used > b.most {
			return status{kafka.PolicyViolation, b.describe(group, "would have")}
		}
	}
	turnsOn := next.Policy.Mode == acl.On && old.Policy.Mode != acl.On
	if turnsOn {
		if why := s.checkTurningOn(group, next, c); why.code != 0 {
			return why
		}
	}
	nameID, room := s.names.intern(group, s.limits.MaxNames)
	if !room {
		return s.names.tooMany(s.limits.MaxNames)
	}
	s.acls.version++
	next.Version = s.acls.version
	s.acls.set(group, next)
	if turnsOn {
		s.endSessions(func(x *session) bool { return x.group == nameID && x.level < aclLevel })
	}
	if next.Policy.Mode != old.Policy.Mode {
		s.accessChanged() // it changes what the group's bindings with admin may do
	}
	s.recordRules(group, c, done)
	return status{}
}

// with returns the rules after a change, and what it has changed, for the audit. These texts are part of the replicated state and must
// not change.
func (r *ClientRules) with(c *controlpb.ClientRulesChange, now int64) (_ *ClientRules, done []string, _ status) {
	create, gone, quotas := controlpb.DecodeACLs(c.GetCreate()), controlpb.DecodeACLs(c.GetDelete()), controlpb.DecodeQuotas(c.GetQuotas())
	mode := r.Policy.Mode
	if c.Mode != nil {
		mode = controlpb.DecodeMode(c.GetMode())
	}
	if err := checkRules(create, c.GetAddSuperUsers(), quotas, mode); err != nil {
		return nil, nil, refuse(kafka.InvalidRequest, "%v", err)
	}
	next := *r
	gone = slices.DeleteFunc(gone, func(a acl.ACL) bool { return !next.Policy.Has(a) })
	next.Policy = next.Policy.Without(gone...)
	create = slices.DeleteFunc(create, next.Policy.Has)
	next.Policy = next.Policy.With(create...)
	for _, a := range gone {
		done = append(done, "delete ACL "+a.String())
	}
	for _, a := range create {
		done = append(done, "create ACL "+a.String())
	}

	before := r.Policy.SuperUsers()
	kept := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return slices.Contains(c.GetRemoveSuperUsers(), name) })
	next.Policy = next.Policy.WithSuperUsers(append(kept, c.GetAddSuperUsers()...)...)
	for _, name := range before {
		if !hasName(next.Policy.SuperUsers(), name) {
			done = append(done, "remove super user "+name)
		}
	}
	for _, name := range next.Policy.SuperUsers() {
		if !hasName(before, name) {
			done = append(done, "add super user "+name)
		}
	}

	if len(quotas) > 0 {
		next.Quotas = r.Quotas.With(quotas...)
	}
	for _, q := range quotas {
		switch {
		case q.Rate == r.Quotas.Of(q.Entity).Rates[q.Key] || q.Rate != next.Quotas.Of(q.Entity).Rates[q.Key]:
		case q.Rate == 0:
			done = append(done, fmt.Sprintf("remove %s of %s", q.Key, q.Entity))
		default:
			done = append(done, fmt.Sprintf("set %s of %s to %s", q.Key, q.Entity, strconv.FormatFloat(q.Rate, 'f', -1, 64)))
		}
	}

	if next.Policy.Mode = mode; mode != r.Policy.Mode {
		done = append(done, "set the authorizer's mode to "+mode.String())
	}
	next.denials = next.openDenials(now)
	if c.GetForgetDenials() && len(next.denials) > 0 {
		done, next.denials = append(done, fmt.Sprintf("forget %d denials", len(next.denials))), nil
	}
	return &next, done, status{}
}

func checkRules(acls []acl.ACL, supers []string, quotas []quota.Change, mode acl.Mode) (err error) {
	for _, a := range acls {
		err = cmp.Or(err, a.Check())
	}
	for _, name := range supers {
		err = cmp.Or(err, acl.CheckSuperUser(name))
	}
	for _, q := range quotas {
		err = cmp.Or(err, q.Check())
	}
	if !mode.Valid() {
		return fmt.Errorf("an authorizer can't have the mode %s", mode)
	}
	return err
}

// recordRules writes what a command has changed to the audit, in as few events as hold it.
func (s *State) recordRules(group string, c *controlpb.AclsCommand, done []string) {
	for len(done) > 0 {
		n, size := 1, len(done[0])
		for ; n < len(done) && size+2+len(done[n]) <= maxAuditText; n++ {
			size += 2 + len(done[n])
		}
		text := strings.Join(done[:n], "; ")
		s.record(&controlpb.AuditEvent{
			Kind: AuditChange, Identity: wholeCharacters(c.GetIdentity()), Binding: c.GetBinding(), Group: group, Detail: wholeCharacters(text),
		})
		done = done[n:]
	}
}

// wholeCharacters shortens a text for the audit, and doesn't cut a character in two.
func wholeCharacters(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxAuditText)], "")
}

// aclLevel is the first feature level at which agents apply ACLs and client quotas.
const aclLevel = 3

// checkTurningOn refuses to turn an authorizer on if that would lock out its author, or, unless it is forced, clients or agents.
func (s *State) checkTurningOn(group string, next *ClientRules, c *controlpb.AclsCommand) status {
	if b, ok := s.access.bindings.Get(c.GetBinding()); ok && b.pb.GetGroup() == group {
		return refuse(kafka.PolicyViolation, "you are an operator by the binding %q of group %q, which would administer only that group from then on: "+
			"log in by a binding without a group (isthmus binding create --admin)", c.GetBinding(), group)
	}
	if c.GetChange().GetForce() {
		return status{}
	}
	if old := s.OutdatedAgents(group); old != "" {
		return refuse(kafka.PolicyViolation, "agents are too old to enforce ACLs (%s): upgrade them, or shut them out with --force", old)
	}
	if n := len(next.denials); n > 0 {
		return refuse(kafka.PolicyViolation, "clients of group %q have done things that the ACLs don't allow, %d in all: "+
			"isthmus acl denied --group %[1]s shows how to allow them, and --force denies them", group, n)
	}
	return status{}
}

// OutdatedAgents names the agents of a group that ignore ACLs and client quotas, or returns "".
func (s *State) OutdatedAgents(group string) string {
	return s.sessions.describe(func(x *session) bool { return x.level < aclLevel && s.names.byID[x.group] == group })
}

// checkEnforces refuses an agent that would be a way around the ACLs of its group.
func (t *aclTable) checkEnforces(q *controlpb.LoginRequest) status {
	if q.GetFeatureLevel() < aclLevel && t.enforced(q.GetGroup()) {
		return refuse(kafka.UnsupportedVersion, "the authorizer of group %q is on, and this version of isthmus can't enforce ACLs: start a newer version", q.GetGroup())
	}
	return status{}
}

// removeAgentGroup removes a group with its rules, users, account and members, so that a later group of the same name doesn't inherit them.
func (s *State) removeAgentGroup(name string) status {
	if _, described := s.access.groups.Get(name); described && s.acls.enforced(name) {
		return authorizerIsOn(name)
	}
	why := s.access.removeGroup(name)
	if why.code == 0 {
		s.forgetGroup(name)
	}
	return why
}

func authorizerIsOn(group string) status {
	return refuse(kafka.NonEmptyGroup, "the authorizer of group %q is on: turn it off first with isthmus acl mode off --group %[1]s", group)
}

// forgetGroup removes the logins, rules and members of a group, and its account.
func (s *State) forgetGroup(name string) {
	s.acls.groups.Delete(name)
	s.users.forgetGroup(name)
	s.tableLogins.forgetGroup(name)
	s.invitations.groups.Delete(name)
	s.dropMembers(name)
}

// ClientRuleWarnings describes budgets of rules that are more than 80% used, and agents that ignore the rules of their group.
func (s *State) ClientRuleWarnings() (all []string) {
	if s.acls.groups.Len() == 0 {
		return nil
	}
	s.acls.groups.Scan(func(group string, r *ClientRules) bool {
		for _, b := range r.budgets() {
			if b.used > b.most-b.most/5 {
				all = append(all, "a budget is nearly used up: "+b.describe(group, "has"))
			}
		}
		return true
	})
	old := s.sessions.describe(func(x *session) bool {
		if x.level >= aclLevel {
			return false
		}
		r := s.acls.of(s.names.byID[x.group])
		return r.Policy.Mode != acl.Off || len(r.Quotas) > 0
	})
	if old != "" {
		all = append(all, "some agents are too old for the ACLs and client quotas of their group, and ignore them: "+old)
	}
	return all
}
