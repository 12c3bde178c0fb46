package reconcile

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// user is known by its name and its first group, because users of different groups may have the same name.
type user struct {
	clusterfile.User
	was *user // that has the name in one of these groups now, or nil
}

func (x *user) id() id          { return id{userKind, x.Name + " of group " + x.Groups[0]} }
func (x *user) ties(world) ties { return inGroups(x.Groups...) }

func (x *user) complete(_ *Plan, old object) error {
	x.was, _ = old.(*user)
	return nil
}

// put gives a new user a password that nobody knows, because files and their output have no secrets.
func (x *user) put(s *script) {
	change := &controlpb.UserChange{Name: x.Name, Groups: x.Groups, Create: x.was == nil}
	call := client.UserChange{Name: x.Name, Groups: x.Groups, Create: x.was == nil}
	if x.was == nil {
		change.Set = []*controlpb.ScramCredential{{Mechanism: int32(scram.SHA256), Iterations: scram.MinIterations, Salt: []byte("copy")}}
		call.Password = cli.DrawPassword()
	} else {
		change.Group, call.Group = x.was.Groups[0], x.was.Groups[0]
	}
	s.changeUsers(&controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: change}}, func(ctx context.Context, o *cli.Operator) error {
		_, err := o.Client.ChangeUser(ctx, call)
		return err
	})
}

func (x *user) remove(s *script) {
	change := &controlpb.UserChange{Name: x.Name, Group: x.Groups[0], Delete: true}
	s.changeUsers(&controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: change}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.DeleteUser(ctx, x.Name, x.Groups[0])
	})
}

type userIssuer struct{ clusterfile.UserIssuer }

func (x *userIssuer) id() id          { return id{userIssuerKind, x.Name} }
func (x *userIssuer) ties(world) ties { return inGroups(x.Groups...) }

func (x *userIssuer) put(s *script) {
	issuer, exists := x.Issuer(), s.base[x.id()] != nil
	s.changeUsers(issuer.Put(exists), func(ctx context.Context, o *cli.Operator) error { return o.Client.PutTokenIssuer(ctx, issuer, exists) })
}

func (x *userIssuer) remove(s *script) {
	s.changeUsers(&controlpb.UsersChange{Change: &controlpb.UsersChange_DeleteIssuer{DeleteIssuer: x.Name}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.DeleteTokenIssuer(ctx, x.Name)
	})
}

type userRule struct{ clusterfile.UserRule }

func (x *userRule) id() id          { return id{userRuleKind, x.Name} }
func (x *userRule) ties(world) ties { return inGroups(x.Groups...) }

func (x *userRule) put(s *script) {
	rule, exists := client.CertificateRule(x.CertificateRule), s.base[x.id()] != nil
	s.changeUsers(rule.Put(exists), func(ctx context.Context, o *cli.Operator) error {
		return o.Client.PutCertificateRule(ctx, rule, exists)
	})
}

func (x *userRule) remove(s *script) {
	s.changeUsers(&controlpb.UsersChange{Change: &controlpb.UsersChange_DeleteRule{DeleteRule: x.Name}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.DeleteCertificateRule(ctx, x.Name)
	})
}

type aclObject struct {
	clusterfile.Place
	group string
	acl   acl.ACL
}

func (x *aclObject) id() id {
	name := "of group " + x.group + ": " + x.acl.String()
	if x.acl.Type == acl.Cluster && (x.acl.Resource != acl.TheCluster || x.acl.Pattern != acl.Literal) {
		name += fmt.Sprintf(" (%s %q)", x.acl.Pattern, x.acl.Name)
	}
	return id{aclKind, name}
}

func (x *aclObject) ties(world) ties { return inGroups(x.group) }

func (x *aclObject) put(s *script) {
	next := s.rules(x.group)
	isOff := func(w world) bool {
		a, stated := w[authorizerID(x.group)].(*authorizer)
		return stated && a.mode() == acl.Off
	}
	if isOff(s.target) && (s.base[authorizerID(x.group)] == nil || isOff(s.base)) { // the control plane takes a denial only with a stated mode
		next.Mode = new(int32(acl.Off))
	}
	next.Create = append(next.Create, controlpb.EncodeACLs([]acl.ACL{x.acl})...)
}

func (x *aclObject) remove(s *script) {
	next := s.rules(x.group)
	next.Delete = append(next.Delete, controlpb.EncodeACLs([]acl.ACL{x.acl})...)
}

type superUser struct {
	clusterfile.Place
	group, principal string
}

func (x *superUser) id() id {
	return id{superUserKind, cli.UserOf(x.principal) + " of group " + x.group}
}
func (x *superUser) ties(world) ties { return inGroups(x.group) }

func (x *superUser) put(s *script) {
	next := s.rules(x.group)
	next.AddSuperUsers = append(next.AddSuperUsers, x.principal)
}

func (x *superUser) remove(s *script) {
	next := s.rules(x.group)
	next.RemoveSuperUsers = append(next.RemoveSuperUsers, x.principal)
}

// checkACLsStay refuses files that delete a user, an issuer or a rule, and still name its ACLs. Those go with it, and the next apply would
// leave them for whoever gets the name. state has all changes of the plan.
func (p *Plan) checkACLsStay(state Copy, lacks map[id]bool) error {
	deletes := func(c *Change) bool {
		kind := c.object().id().kind
		return c.old != nil && (kind == userKind || kind == userIssuerKind || kind == userRuleKind)
	}
	if !slices.ContainsFunc(p.Changes, deletes) {
		return nil
	}
	var faults clusterfile.Faults
	for _, c := range p.named {
		group, principal, stays := "", "", true
		switch x := c.wanted.(type) {
		case *aclObject:
			group, principal, stays = x.group, x.acl.Principal, state.ClientRules(x.group).Policy.Has(x.acl)
		case *superUser:
			group, principal, stays = x.group, x.principal, slices.Contains(state.ClientRules(x.group).Policy.SuperUsers(), x.principal)
		}
		if !stays && !lacks[c.wanted.id()] && p.revoked[group] == "" {
			faults.Add(c.wanted.At().Faultf("", "the files take the user %s from group %s, and its ACLs go with it: remove it here too", cli.UserOf(principal), group))
		}
	}
	return faults.Err()
}

type clientQuota struct{ clusterfile.ClientQuota }

func (x *clientQuota) id() id {
	return id{quotaKind, "of group " + x.Group + ": " + x.Rule().Entity.String()}
}
func (x *clientQuota) ties(world) ties  { return inGroups(x.Group) }
func (x *clientQuota) put(s *script)    { x.set(s, x.Rule().Rates) }
func (x *clientQuota) remove(s *script) { x.set(s, [quota.Keys]float64{}) }

func (x *clientQuota) set(s *script, rates [quota.Keys]float64) {
	next := s.rules(x.Group)
	for key, rate := range rates {
		next.Quotas = append(next.Quotas, controlpb.EncodeQuotas([]quota.Change{{Entity: x.Rule().Entity, Key: quota.Key(key), Rate: rate}})...)
	}
}

type authorizer struct{ clusterfile.Authorizer }

func authorizerID(group string) id { return id{authorizerKind, "of group " + group} }

func (x *authorizer) id() id { return authorizerID(x.Group) }

func (x *authorizer) ties(world) ties {
	if x.mode() == acl.Off {
		return ties{}
	}
	return inGroups(x.Group)
}

func (x *authorizer) mode() acl.Mode {
	mode, _ := acl.ParseMode(x.Mode) // the reader has checked it
	return mode
}

func (x *authorizer) check(p *Plan, _ *Change) error {
	listeners := those(p.cluster.listeners, func(l client.GroupListener) bool { return l.Group == x.Group })
	if x.mode() == acl.On && len(listeners) > 0 && !slices.ContainsFunc(listeners, func(l client.GroupListener) bool { return len(l.Mechanisms) > 0 }) {
		p.warn(x.Faultf("mode", "no listener of group %s has logins, so every client is ANONYMOUS, and is locked out unless an ACL allows that user", x.Group))
	}
	return nil
}

func (x *authorizer) put(s *script)    { s.rules(x.Group).Mode = new(int32(x.mode())) }
func (x *authorizer) remove(s *script) { s.rules(x.Group).Mode = new(int32(acl.Off)) }
