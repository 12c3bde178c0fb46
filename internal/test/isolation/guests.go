package isolation

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// inviteGuest invites a guest whose agents run in the owner's account. B also tries that with A's groups and guests.
func (g *game) inviteGuest(x *account) command {
	grant, s := g.grant(x), g.newSecret()
	if grant.Group = pick(g, sharedGroups...); g.IntN(5) > 0 {
		grant.Access, grant.Create = controlpb.RoleFetch, false
	}
	account := &controlpb.CloudAccount{Cloud: access.CloudAWS, Id: x.id}
	request := &controlpb.InviteAccountRequest{Grant: grant, Hash: s[:], Account: account, Guest: &controlpb.InvitedGuest{Address: x.private + ":9093", Account: account}}
	return command{fmt.Sprint(grant), names{grant: grant.GetName(), group: grant.GetGroup()}, func(c *cluster) answer {
		r := c.Rights(c.person(x.owner))
		invite := &controlpb.InvitationsCommand_Invite{Invite: &controlpb.InviteCommand{Request: request, Own: r.Own}}
		return c.changeInvitations(r, &controlpb.InvitationsCommand{Op: invite}, grant.GetShare(), grant, nil)
	}}
}

// manageGuest gives some guest a user or another quota. It may be the other account's.
func (g *game) manageGuest(x *account) command {
	guests := g.together.DescribeAccessConfig().GetGuests()
	if len(guests) == 0 {
		return command{}
	}
	group, serial := pick(g, guests...).GetGroup(), g.next()
	if g.IntN(3) == 0 {
		settings := &controlpb.AgentGroup{Name: group, Roles: []string{controlpb.RoleFetch}, Quota: &controlpb.Quota{BytesOut: int64(serial)}}
		return command{fmt.Sprint(settings), names{group: group}, func(c *cluster) answer {
			return c.change(c.person(x.owner), &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: settings}})
		}}
	}
	user := &controlpb.UserChange{Name: fmt.Sprint(x.private, "-", serial), Create: true, Groups: []string{group}, Set: []*controlpb.ScramCredential{
		{Mechanism: int32(scram.SHA512), Iterations: scram.MinIterations, Salt: []byte("salt")},
	}}
	if g.IntN(5) == 0 {
		user.Groups = append(user.Groups, "prod")
	}
	return command{fmt.Sprint("a user of ", user.GetGroups()), names{group: group}, func(c *cluster) answer {
		change := &controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: user}}
		return c.apply(&controlpb.Command{Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: change, By: x.owner, Own: c.Rights(c.person(x.owner)).Own}}})
	}}
}

// checkGuests finds a password or an agent by which one account gets anything of the other, and a guest that does more than read.
func (g *game) checkGuests() {
	c := g.together
	for _, u := range c.DescribeUsers("").GetUsers() {
		if group := u.GetGroups()[0]; len(u.GetGroups()) > 1 || c.Guest(group) == nil || g.holder(group).owner != u.GetCreatedBy() {
			g.violated("%s knows the password of a user of %v", u.GetCreatedBy(), u.GetGroups())
		}
	}
	for _, grant := range c.grants() {
		if c.Guest(grant.GetGroup()) == nil {
			continue
		}
		x := g.ownerOf(grant.GetShare())
		if _, foreign := c.agent(g.other(x), grant.GetGroup()); foreign || g.holder(grant.GetGroup()) != x || grant.GetAccess() != controlpb.RoleFetch {
			g.violated("a guest has the grant %v", grant)
		}
	}
}
