package access

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// The clouds that an account can be in.
const (
	CloudAWS    = "aws"
	CloudGoogle = "gcp"
	CloudAzure  = "azure"
)

const maxAccountName = 128 // bytes

// groupAccount records the cloud account that a group belongs to, and what invitations have created for the group.
type groupAccount struct {
	account *controlpb.CloudAccount
	founder string // the share whose invitation has created the group; empty: an operator created it
	agents  string // the binding that an invitation has made for the group's agents; empty: none
}

var googleProject = lazyregexp.New(`^[a-z][a-z0-9-]{4,28}[a-z0-9]$`)

func checkAccount(a *controlpb.CloudAccount) base.Status {
	valid := false
	switch a.GetCloud() {
	case CloudAWS:
		validPartition := strings.HasPrefix(a.GetPartition(), "aws-") && base.ValidName(a.GetPartition())
		valid = digits(a.GetId(), 12) && (a.GetPartition() == "" || validPartition)
	case CloudGoogle:
		valid = googleProject.MatchString(a.GetId()) && a.GetPartition() == ""
	case CloudAzure:
		valid = isUUID(a.GetId()) && a.GetPartition() == ""
	}
	switch {
	case !valid:
		return base.Refuse(kafka.InvalidRequest, "%.20q account %.80q: write the 12 digits of an AWS account, the id of a Google Cloud project, or that of an Azure tenant", a.GetCloud(), a.GetId())
	case len(a.GetName()) > maxAccountName || strings.ContainsFunc(a.GetName(), unicode.IsControl):
		return base.Refuse(kafka.InvalidRequest, "the name of an account is one line of at most %d bytes", maxAccountName)
	}
	return base.Status{}
}

// describeAccount describes an account for the audit. Its text is part of the replicated state and must not change.
func describeAccount(a *controlpb.CloudAccount) string { return a.GetCloud() + " account " + a.GetId() }

func sameAccount(a, b *controlpb.CloudAccount) bool {
	return a.GetCloud() == b.GetCloud() && a.GetId() == b.GetId() && a.GetPartition() == b.GetPartition()
}

// accountOfMatch returns the account of the identities that a binding matches, or nil if the match doesn't show one.
func accountOfMatch(m *controlpb.Match) *controlpb.CloudAccount {
	switch m.GetMethod() {
	case MethodSigV4, MethodOIDC:
		if part := strings.SplitN(cmp.Or(m.GetArn(), m.GetSubject()), ":", 6); len(part) == 6 && part[0] == "arn" && digits(part[4], 12) {
			a := &controlpb.CloudAccount{Cloud: CloudAWS, Id: part[4]}
			if part[1] != "aws" {
				a.Partition = part[1]
			}
			return a
		}
	case MethodGoogle:
		_, domain, _ := strings.Cut(m.GetSubject(), "@")
		if project, ok := strings.CutSuffix(domain, googleAccounts); ok {
			return &controlpb.CloudAccount{Cloud: CloudGoogle, Id: project}
		}
	case MethodAzure:
		return &controlpb.CloudAccount{Cloud: CloudAzure, Id: m.GetIssuer()}
	}
	return nil
}

// googleAccounts is the suffix after the project id in the email address of a Google service account.
const googleAccounts = ".iam.gserviceaccount.com"

// groupUse sums up the bindings, grants and other objects that refer to a group.
type groupUse struct {
	name    string
	agents  []*Binding
	members int // the number of bindings that make people members
	grants  int // the number of grants and offers, expired ones included
	// shares has each share in which the group has agreed to a grant. Before version 10 of the log's rules, any grant or bucket role counts.
	shares map[string]bool
	// other is true if the group has stored settings, a grant, offer, bucket role, join token, login or ClientRules, or is in the access file.
	other bool
}

func (s *Reader) useOf(group string) groupUse {
	use := groupUse{name: group, shares: map[string]bool{}}
	s.config.bindings.Scan(func(_ string, b *Binding) bool {
		if b.pb.GetGroup() == group {
			use.agents = append(use.agents, b)
		}
		if hasName(b.pb.GetMember(), group) {
			use.members++
		}
		return true
	})
	if of := s.config.grantsOf[group]; of != nil {
		of.all.Scan(func(_ string, g *grant) bool {
			use.grants++
			if !g.unasked {
				use.shares[g.pb.GetShare()] = true
			}
			return true
		})
	}
	use.grants += len(s.config.offersTo(group))
	s.config.shares.Scan(func(name string, sh Share) bool {
		if slices.ContainsFunc(sh.PB.GetRoles(), func(r *controlpb.ShareRole) bool { return r.GetGroup() == group }) {
			if use.other = true; s.rules() < base.ConsentRules {
				use.shares[name] = true
			}
		}
		return true
	})
	_, described := s.config.groups.Get(group)
	_, ruled := s.acls.groups.Get(group)
	use.other = use.other || use.grants > 0 || described || ruled || s.users.groups[group] != nil
	if !use.other && s.rules() >= base.ConsentRules {
		use.other = len(s.tableLogins.of(group)) > 0
	}
	use.other = use.other || s.file.names(group)
	s.config.joinTokens.Scan(func(_ string, t *controlpb.JoinToken) bool {
		use.other = use.other || t.GetGroup() == group
		return !use.other
	})
	return use
}

// isFree reports whether nothing in the state refers to the group.
func (u groupUse) isFree() bool { return len(u.agents)+u.members+len(u.shares) == 0 && !u.other }

// keepsTo reports whether the group uses no share other than the given share.
func (u groupUse) keepsTo(share string) bool {
	onlyThisShare := len(u.shares) == 1 && u.shares[share]
	return len(u.shares) == 0 || onlyThisShare
}

// ownerFor returns the groupAccount that a group will have when an account is invited to it. It refuses a group of another account, because
// the invited account would inherit the group's grants. The refusal doesn't name the other account: partners must not see each other.
func (s *Reader) ownerFor(use groupUse, invited *controlpb.CloudAccount, admin bool) (groupAccount, base.Status) {
	owner, named := s.invitations.groups.Get(use.name)
	if use.isFree() {
		// Refuse a group name that was used before, unless it has been freed. Before version 10 of the log's rules, a name is never freed: the
		// new group's members would see the old group's audit events and requests for grants. From version 10 on, deleting a group frees its
		// name, once nothing counts against the group's budgets any more.
		_, hadAgents := s.config.gossip.Get(use.name)
		_, exists := s.config.origins.Get(use.name)
		if !admin {
			notFreed := s.rules() < base.ConsentRules || exists || s.rest.IsGroup(use.name)
			hasHistory := hadAgents || len(s.sharing.requestsOf[use.name]) > 0
			sameOwner := named && sameAccount(owner.account, invited)
			// An invitation lifts a revocation, so the name of a revoked group stays with its account until the group is deleted.
			revokedOther := s.isRevoked(use.name) && !sameAccount(s.lastAccountOf(use.name), invited)
			if (notFreed && hasHistory && !sameOwner) || revokedOther {
				return owner, base.Refuse(kafka.PolicyViolation, "the name %q has been used before: choose another name for the group", use.name)
			}
		}
		if s.rules() >= base.ConsentRules && s.rest.HasConsumerGroups(use.name) {
			return owner, base.Refuse(kafka.PolicyViolation, "the name %q has been used before: choose another name for the group, or let an operator with admin run isthmus group delete", use.name)
		}
		owner, named = groupAccount{}, false
	}
	foreign, unknown := named && !sameAccount(owner.account, invited), len(use.agents) == 0 && use.grants > 0
	for _, b := range use.agents {
		if a := accountOfMatch(b.pb.GetMatch()); a == nil {
			unknown = true
		} else if !sameAccount(a, invited) {
			foreign = true
		}
	}
	needsAdmin := !admin && len(use.agents) == 0 && !use.isFree()
	switch {
	case foreign:
		return owner, base.Refuse(kafka.PolicyViolation, "group %q belongs to another account, whose grants %s would inherit: choose another name for the group", use.name, invited.GetId())
	case !named && (unknown || needsAdmin):
		return owner, base.Refuse(kafka.PolicyViolation, "group %q exists, and nothing shows that it belongs to %s: choose another name, or let an operator with admin say so with isthmus group account %s --account %s",
			use.name, invited.GetId(), use.name, invited.GetId())
	}
	name := cmp.Or(invited.GetName(), owner.account.GetName())
	if !admin && owner.account.GetName() != "" {
		name = owner.account.GetName() // only an admin may rename an account, because other people know it by this name
	}
	owner.account = &controlpb.CloudAccount{Cloud: invited.GetCloud(), Id: invited.GetId(), Partition: invited.GetPartition(), Name: name}
	return owner, base.Status{}
}

// putGroupAccount records the cloud account that a group belongs to. Without an account id, it changes only the account's name.
func (s *State) putGroupAccount(identity string, in *controlpb.GroupAccount) base.Status {
	group := in.GetGroup()
	use := s.useOf(group)
	if group == "" || use.isFree() {
		return base.Refuse(kafka.ResourceNotFound, "there is no group %.80q", group)
	}
	if s.Guest(group) != nil {
		return base.Refuse(kafka.PolicyViolation, "group %q is a guest, so it belongs to no account", group)
	}
	owner, _ := s.invitations.groups.Get(group)
	have, a := s.GroupAccounts()[group], proto.CloneOf(in.GetAccount())
	switch {
	case a.GetId() == "" && have == nil:
		return base.Refuse(kafka.InvalidRequest, "the bindings of group %q don't show its account: name its id, too", group)
	case a.GetId() == "":
		a = &controlpb.CloudAccount{Cloud: have.GetCloud(), Id: have.GetId(), Partition: have.GetPartition(), Name: a.GetName()}
	case a.GetCloud() == have.GetCloud() && a.GetId() == have.GetId():
		a.Partition, a.Name = have.GetPartition(), cmp.Or(a.GetName(), have.GetName())
	}
	if why := checkAccount(a); why.Code != 0 {
		return why
	}
	for _, b := range use.agents {
		if of := accountOfMatch(b.pb.GetMatch()); of != nil && !sameAccount(of, a) {
			return base.Refuse(kafka.PolicyViolation, "binding %q of group %q is for %s: change or delete it first", b.pb.GetName(), group, describeAccount(of))
		}
	}
	if _, room := s.names.Intern(group, s.limits.MaxNames); !room {
		return s.names.TooMany(s.limits.MaxNames)
	}
	// Give the group stored settings, even if they are empty. Without them, removeAgentGroup would not find the group to delete its
	// account.
	if _, described := s.config.groups.Get(group); !described {
		s.config.setGroup(&controlpb.AgentGroup{Name: group})
	}
	if !sameAccount(owner.account, a) {
		owner = groupAccount{}
	}
	owner.account = a
	s.setAccountOf(group, owner)
	s.recordChange(identity, group, "", "group %s belongs to %s, named %q", group, describeAccount(a), a.GetName())
	return base.Status{}
}

// GroupAccounts returns the cloud account of each group. That is the account that an invitation or an operator has named, or else the
// account that all bindings of the group match. Guests have none.
func (s *Reader) GroupAccounts() map[string]*controlpb.CloudAccount {
	all := map[string]*controlpb.CloudAccount{}
	s.config.bindings.Scan(func(_ string, b *Binding) bool {
		if group := b.pb.GetGroup(); group != "" {
			a := accountOfMatch(b.pb.GetMatch())
			if have, seen := all[group]; seen && !sameAccount(have, a) {
				a = nil
			}
			all[group] = a
		}
		return true
	})
	maps.DeleteFunc(all, func(group string, a *controlpb.CloudAccount) bool { return a == nil || s.Guest(group) != nil })
	s.invitations.groups.Scan(func(group string, owner groupAccount) bool {
		all[group] = owner.account
		return true
	})
	return all
}

// HasGrantIn reports whether a group has a grant in one of the shares, even an expired one.
func (s *Reader) HasGrantIn(group string, shares []string) bool {
	of := s.config.grantsOf[group]
	return of != nil && slices.ContainsFunc(shares, func(share string) bool { return of.shares[share] != nil })
}

// checkAccountOf refuses a binding that would put an account into another account's group. The two accounts would share their grants.
func (s *State) checkAccountOf(b *controlpb.Binding) base.Status {
	owner, named := s.invitations.groups.Get(b.GetGroup())
	if of := accountOfMatch(b.GetMatch()); named && of != nil && !sameAccount(of, owner.account) {
		return base.Refuse(kafka.PolicyViolation, "binding %q: group %q belongs to %s, which would share its grants with %s: choose another group",
			b.GetName(), b.GetGroup(), describeAccount(owner.account), describeAccount(of))
	}
	return base.Status{}
}
