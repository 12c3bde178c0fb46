package reconcile

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

type group struct{ clusterfile.Group }

func (x *group) id() id          { return id{groupKind, x.Name} }
func (x *group) ties(world) ties { return ties{} }

// complete keeps the limits that the entry leaves out. Terraform's files never have them.
func (x *group) complete(p *Plan, old object) error {
	was, exists := old.(*group)
	if !exists {
		return nil
	}
	if p.cluster.isGuest(x.Name) {
		x.keepGuests(was)
	}
	if x.Omits("quota") {
		x.Quota = was.Quota
	}
	if x.Omits("zones") {
		x.Zones = was.Zones
	}
	if x.Omits("note") {
		x.Note = was.Note
	}
	if x.Omits("roles") && p.cluster.terraforms[x.id()] {
		x.Roles = was.Roles
	}
	if a, b := x.Account, was.Account; a != nil && b != nil && a.Cloud == b.Cloud && a.ID == b.ID { // as the control plane does
		x.Account = &clusterfile.Account{Cloud: a.Cloud, ID: a.ID, Name: cmp.Or(a.Name, b.Name), Partition: b.Partition}
	}
	if x.Budgets, x.Account = cmp.Or(x.Budgets, was.Budgets), cmp.Or(x.Account, was.Account); x.TopicPrefixes == nil {
		x.TopicPrefixes = was.TopicPrefixes
	}
	return nil
}

func (x *group) put(s *script) {
	s.changeAccess(x.Group.Group().Put())
	a := x.Account
	if was, exists := s.base[x.id()].(*group); a == nil || (exists && was.Account != nil && *was.Account == *a) {
		return
	}
	named := &controlpb.GroupAccount{Group: x.Name, Account: &controlpb.CloudAccount{Cloud: a.Cloud, Id: a.ID, Name: a.Name, Partition: a.Partition}}
	s.changeInvitations(&controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_PutAccount{PutAccount: named}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.PutGroupAccount(ctx, x.Name, client.Account(*a))
	})
}

func (x *group) remove(s *script) {
	s.changeAccess(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: x.Name}})
}

type grant struct{ clusterfile.Grant }

func (x *grant) id() id { return id{grantKind, x.Name} }

func (x *grant) ties(world) ties {
	if x.Share == controlpb.AllShares {
		return inGroups(x.Group)
	}
	t := ties{x.Share, []id{{shareKind, x.Share}, {groupKind, x.Group}}}
	if x.Source == nil { // the files may take the role from their own grants
		t.needs = append(t.needs, roleID(x.Share, x.Group, x.Access))
	}
	return t
}

func (x *grant) hasEnded() bool { return grants.HasEnded(x.Grant.Grant()) }

func sameUse(a, b *grant) bool {
	return a.Group == b.Group && a.Share == b.Share && a.Access == b.Access && a.ConsumerGroup == b.ConsumerGroup
}

func (x *grant) complete(p *Plan, old object) error {
	if !x.Prefix {
		x.Share = cmp.Or(x.Share, p.after.shareOf(x.Topic))
	}
	if x.Share == "" {
		if x.Topic != "" && !x.Prefix {
			return x.Fault("topic", errors.Join(p.need(id{topicKind, x.Topic}), errors.New("  a grant for a later topic needs the field share")))
		}
		return x.Faultf("share", "a grant for a prefix or for all topics needs this field")
	}
	if x.BucketRole { // it is no part of the grant
		x.BucketRole, p.withRoles = false, append(p.withRoles, x)
	}
	was, _ := old.(*grant)
	x.Except = bindings.SortedNames(x.Except)
	if was = cmp.Or(p.cluster.offers[x.Name], was); was == nil || was.Group != x.Group {
		return nil
	}
	if sameUse(was, x) {
		for _, g := range p.cluster.Grants {
			if g.CopyOf == x.Name && slices.Contains(x.Except, g.Share) && slices.Contains(was.Except, g.Share) && !grants.HasEnded(g) {
				p.warn(x.Faultf("except", "a review has only shortened grant %s: isthmus grant delete %[1]s ends it now", g.Name))
			}
		}
		x.Except = bindings.SortedNames(slices.Concat(x.Except, was.Except))
	}
	approved := p.cluster.Files.GetGrantOrigins()[x.Name] != "" && sameUse(was, x) &&
		grants.TopicsOf(was.Grant.Grant()) == grants.TopicsOf(x.Grant.Grant()) && was.Create == x.Create
	switch {
	case x.Omits("until"):
		x.Until = was.Until
	case approved && p.labels.isOurs(was) && reach.EndsBefore(x.Until.Time, was.Until.Time): // an unchanged file must not undo a renewal
		x.Until, p.renewed = was.Until, append(p.renewed, x)
	case x.Until.After > 0 && reach.EndsBefore(was.Until.Time, x.Until.Time): // otherwise every run would extend the grant
		x.Until = was.Until
	}
	return nil
}

// isIdle reports whether the entry asks for nothing, although the cluster has no such grant in effect.
func (x *grant) isIdle(p *Plan, old object) bool {
	offer := p.cluster.offers[x.Name]
	was, exists := old.(*grant)
	return x.Waits || (offer != nil && same(offer, x) && !p.actsFor(x.Group)) || (x.hasEnded() && (!exists || was.hasEnded()))
}

func (x *grant) check(p *Plan, _ *Change) error {
	if err := p.need(id{shareKind, x.Share}); err != nil && x.Share != controlpb.AllShares {
		return x.Fault("share", err)
	}
	for _, name := range x.Except {
		if err := p.need(id{shareKind, name}); err != nil {
			return x.Fault("except", err)
		}
	}
	switch in := p.after.shareOf(x.Topic); {
	case x.Topic == "" || x.Prefix:
	case in == "" && !x.Create:
		p.warn(x.Fault("topic", p.need(id{topicKind, x.Topic})))
	case in != "" && in != x.Share:
		return x.Faultf("share", "topic %s is in share %s, so this grant would open share %s and not that topic", x.Topic, in, x.Share)
	}
	if origin := p.cluster.Files.GetGrantOrigins()[x.Name]; origin != "" {
		p.warn(x.Faultf("", "this replaces what was approved by %s", origin))
	}
	if p.cluster.offers[x.Name] != nil && p.actsFor(x.Group) {
		p.warn(x.Faultf("", "group %s has not accepted this grant, and apply puts it into effect", x.Group))
	}
	return nil
}

func (x *grant) put(s *script) {
	s.changeAccess(x.Grant.Grant().Put())
	was, exists := s.base[x.id()].(*grant)
	for _, name := range x.Except {
		if !exists || !sameUse(was, x) || !slices.Contains(was.Except, name) {
			s.changeAccess(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: x.Name + "@" + name}})
		}
	}
}

func (x *grant) remove(s *script) {
	s.changeAccess(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: x.Name}})
}

type binding struct{ clusterfile.Binding }

func (x *binding) id() id { return id{bindingKind, x.Name} }

func (x *binding) ties(world) ties {
	t := inGroups(x.Grant.Member...)
	if x.Grant.Group != "" {
		t = inGroups(x.Grant.Group)
	}
	for _, name := range slices.Concat(x.Grant.Shares, x.Grant.Own) {
		t.needs = append(t.needs, id{shareKind, name})
	}
	switch x.Match.Method {
	case bindings.MethodOIDC:
		t.needs = append(t.needs, id{bindingIssuerKind, x.Match.Issuer})
	case bindings.MethodGoogle:
		t.needs = append(t.needs, id{bindingIssuerKind, identity.GoogleIssuer})
	case bindings.MethodAzure:
		t.needs = append(t.needs, id{bindingIssuerKind, "https://sts.windows.net/" + x.Match.Issuer + "/"})
	}
	return t
}

func (x *binding) complete(p *Plan, _ object) error {
	err := x.CheckCluster(p.cluster.Status.Cluster)
	x.Grant.Cluster = ""
	return err
}

func (x *binding) put(s *script) { s.changeAccess(x.Binding.Binding().Put()) }

func (x *binding) remove(s *script) {
	s.changeAccess(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: x.Name}})
}

type bindingIssuer struct{ clusterfile.BindingIssuer }

func (x *bindingIssuer) id() id          { return id{bindingIssuerKind, x.URL} }
func (x *bindingIssuer) ties(world) ties { return ties{} }

func (x *bindingIssuer) put(s *script) {
	issuer := &controlpb.AgentIssuer{Url: x.URL, Audiences: x.Audiences, Jwks: x.JWKS}
	s.changeInvitations(&controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_PutIssuer{PutIssuer: issuer}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.PutAgentIssuer(ctx, client.AgentIssuer{URL: x.URL, Audiences: x.Audiences, JWKS: x.JWKS})
	})
}

func (x *bindingIssuer) remove(s *script) {
	s.changeInvitations(&controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_RemoveIssuer{RemoveIssuer: x.URL}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.RemoveAgentIssuer(ctx, x.URL)
	})
}
