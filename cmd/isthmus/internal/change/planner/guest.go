package planner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// checkGuest refuses what a guest can't get, before the control plane does so after some steps. Planning continues as if a new guest existed.
func (p *Plan) checkGuest() error {
	w, t := p.wish, p.Before
	switch {
	case w.Guest == nil && t.Guest == "":
		return nil
	case w.Account.ID != "":
		return fmt.Errorf("%s is a guest, so it has no account: leave that out, or choose another name for the account's group", w.Group)
	case t.Guest == "" && p.knowsPartner():
		return fmt.Errorf("group %s exists, and only a new group can become a guest: choose another name", w.Group)
	case !t.Revoked.IsZero() && (len(w.Put) > 0 || w.Until != nil) && (w.Guest == nil || w.Declared):
		return fmt.Errorf("%s was revoked on %s. Invite it again with --guest and a new password, or give its access back: isthmus revoke %[1]s --undo", w.Group, words.ShortDay(t.Revoked))
	}
	for _, x := range w.Put {
		if x.Grant.Access != grants.Fetch {
			return usage.Error{Err: fmt.Errorf("guests only read: for the access %s, invite an account as another group", topic.AccessWord(x.Grant.Access))}
		}
	}
	if w.Guest == nil {
		return nil
	}
	if err := p.checkGuestsPlace(); err != nil {
		return err
	}
	bound := slices.DeleteFunc(slices.Clone(p.was.Bindings), func(b client.Binding) bool { return b.Group != w.Group })
	if len(bound) > 0 && !slices.ContainsFunc(bound, func(b client.Binding) bool { return runsAs(w.Guest, b.Match) }) {
		return fmt.Errorf("the agents of %s are %s: an admin gives them another identity with isthmus binding alter %s", w.Group, bindings.Identity(bound[0].Match), bound[0].Name)
	}
	have, _ := p.was.Guest(w.Group)
	p.assume(p.Facts().WithGuest(client.Guest{Group: w.Group, Share: have.Share, Address: w.Guest.Address}))
	return nil
}

// agentsGroup is the form of the groups that agents accept. Other groups can have grants, but no agents.
var agentsGroup = lazyregexp.New(`^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$`)

// checkGuestsPlace refuses a new name or address with which the guest's agents could never serve it.
func (p *Plan) checkGuestsPlace() error {
	group, address := p.wish.Group, p.wish.Guest.Address
	if p.Before.Guest == "" && !agentsGroup.MatchString(group) {
		return usage.Error{Err: fmt.Errorf("no agent can run for a guest called %s: use lower-case letters and digits, with dots or dashes between them", group)}
	}
	for _, other := range p.was.Guests {
		reads := func(g client.AccessGrant) bool { return g.Group == other.Group }
		if other.Address == address && address != p.Before.Guest && slices.ContainsFunc(p.was.Grants, reads) {
			return fmt.Errorf("the guest %s has the address %s, and an agent serves only one guest: choose another host or port", other.Group, address)
		}
	}
	return nil
}

// invitesGuest reports whether the plan invites a guest.
func (p *Plan) invitesGuest() bool {
	g := p.wish.Guest
	return g != nil && (!p.wish.Declared || g.Address != p.Before.Guest || LacksBinding(p.was, p.wish.Group, g))
}

// LacksBinding reports whether none of a guest's bindings is as wanted. g may be nil. Only admins and viewers see all of that.
func LacksBinding(v *mirrors.Cluster, group string, g *client.InvitedGuest) bool {
	if g == nil || !v.Rights.SeesAll() {
		return false
	}
	prefixes := bindings.SortedNames(append(slices.Clone(g.IDPrefixes), group+"-"))
	return !slices.ContainsFunc(v.Bindings, func(b client.Binding) bool {
		return b.Group == group && (len(g.IDPrefixes) == 0 || slices.Equal(b.IDPrefixes, prefixes)) && runsAs(g, b.Match)
	})
}

// runsAs reports whether an identity is one that a guest's agents shall have.
func runsAs(g *client.InvitedGuest, m client.Match) bool {
	if g.Agents != (client.Match{}) {
		return g.Agents == m
	}
	return g.Account.ID == "" || strings.Contains(m.ARN, ":"+g.Account.ID+":") || strings.Contains(m.Subject, "@"+g.Account.ID+".")
}

// invitedGuest completes the wish's guest. By default, its agents run in the account of the bucket.
func (p *Plan) invitedGuest(share string) *client.InvitedGuest {
	g := *p.wish.Guest
	s, _ := p.next.Share(share)
	// An owner sees a guest's binding only while it has a grant in the owner's shares.
	unbound := !p.isBound() && (p.Before.Guest == "" || !p.Before.Revoked.IsZero() || p.was.Rights.SeesAll())
	home := cmp.Or(s.Account, shares.AccountOfBucket(s, p.next.Shares))
	if home != "" && g.Account.ID == "" && unbound {
		g.Account = client.Account{Cloud: client.CloudAWS, ID: home}
	}
	if was := p.Before.Guest; was != "" && was != g.Address {
		p.warn("Its address changes from %s. Its agents must advertise the new one, and its clients must use it.", was)
	}
	gained := slices.DeleteFunc(slices.Clone(g.IDPrefixes), func(x string) bool {
		has := func(b client.Binding) bool { return b.Group == p.wish.Group && slices.Contains(b.IDPrefixes, x) }
		return x == p.wish.Group+"-" || slices.ContainsFunc(p.was.Bindings, has)
	})
	if len(gained) > 0 {
		p.warn("Its consumer groups may also begin with %s.", words.List(gained))
	}
	for _, b := range p.was.Bindings {
		lost := slices.DeleteFunc(slices.Clone(b.IDPrefixes), func(x string) bool { return x == p.wish.Group+"-" || slices.Contains(g.IDPrefixes, x) })
		if b.Group == p.wish.Group && len(g.IDPrefixes) > 0 && len(lost) > 0 {
			p.warn("Its consumer groups can no longer begin with %s.", words.List(lost))
		}
	}
	if who := cmp.Or(g.Agents.ARN, g.Account.ID); who != "" && home != "" && !strings.Contains(who, home) {
		p.warn("Its agents run outside the bucket's account, and get the keys of its topics in the share %s. If that account isn't yours, invite it with --account instead.", share)
	}
	return &g
}

// planPasswords deletes the users of a guest who is invited again after it has lost all its topics, before it gets any. A leaked password
// may have been the reason. Files leave passwords alone.
func (p *Plan) planPasswords(ctx context.Context) error {
	if p.invitation == nil || p.Before.Guest == "" || len(p.Before.Topics) > 0 || p.wish.Declared {
		return nil
	}
	all, err := p.O.Client.Users(ctx, p.wish.Group)
	for _, u := range all.Users {
		p.warn("Its earlier passwords stop working.")
		p.add(preparing, p.checked(setup.Step{Text: "delete the user " + u.Name, Run: func() error {
			return revocation.UnlessNotFound(p.O.Within(func(ctx context.Context) error { return p.O.Client.DeleteUser(ctx, u.Name, p.wish.Group) }))
		}}))
	}
	return err
}

// warnOfOwners says who else can read what an admin gives a guest. The control plane refuses an owner such a grant.
func (p *Plan) warnOfOwners(context.Context) error {
	guest, _ := p.was.Guest(p.wish.Group)
	for _, b := range p.was.Bindings {
		for _, w := range p.wanted {
			source, _ := p.was.Topic(w.source)
			owns := slices.ContainsFunc(p.was.Bindings, func(x client.Binding) bool {
				return x.Match == b.Match && (x.Admin || slices.Contains(x.Own, w.Share) || slices.Contains(x.Own, source.Share))
			})
			if w.changes && slices.Contains(b.Own, guest.Share) && !owns {
				p.warnFirst("%s owns the share %s, so it can know the guest's password, and read %s too.", bindings.Identity(b.Match), guest.Share, cmp.Or(w.Topic, w.Share))
			}
		}
	}
	return nil
}
