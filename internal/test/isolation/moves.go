package isolation

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// moves are the kinds of commands. Both accounts draw from them, but only B names what isn't its own. A move without a command is skipped.
var moves = []struct {
	name string
	draw func(*game, *account) command
}{
	{"operator creates a group", (*game).createGroup},
	{"operator ends a group", (*game).endGroup},
	{"operator creates or deletes a share", (*game).toggleShare},
	{"put a grant", (*game).putGrant},
	{"put a grant", (*game).putGrant},
	{"remove a grant or an invitation", (*game).removeGrant},
	{"accept an offer", (*game).accept},
	{"put a bucket role", (*game).putRole},
	{"invite", (*game).invite},
	{"invite", (*game).invite},
	{"join", (*game).join},
	{"invite a guest", (*game).inviteGuest},
	{"manage a guest", (*game).manageGuest},
	{"host the partner", (*game).host},
	{"ask", (*game).ask},
	{"decide a request", (*game).decide},
	{"review", (*game).review},
	{"describe", (*game).describe},
	{"owner changes a topic", (*game).changeTopic},
	{"owner changes a topic", (*game).changeTopic},
	{"agent creates a topic", (*game).agentCreates},
	{"agent logs in", (*game).login},
	{"client", (*game).client},
	{"client", (*game).client},
	{"agent changes schemas", (*game).schemas},
	{"change a mirror", (*game).mirror},
	{"flood", (*game).flood},
}

func pick[T any](g *game, from ...T) T { return from[g.IntN(len(from))] }

func (g *game) next() int { g.serial++; return g.serial }

func (g *game) newSecret() secret { return sha256.Sum256(topicID(g.next())) }

// share draws a share of the account. B sometimes names any.
func (g *game) share(x *account) string {
	if x == g.b && g.IntN(10) == 0 {
		return pick(g, g.a.share, spare)
	}
	if g.ownerOf(spare) == x && g.IntN(2) == 0 {
		return spare
	}
	return x.share
}

// group draws a group that the account has or wants.
func (g *game) group(x *account) string { return pick(g, slices.Concat(x.groups, sharedGroups)...) }

// target draws the group of a grant. B has guessed the names of A's groups.
func (g *game) target(x *account) string {
	if x == g.b && g.IntN(2) == 0 {
		return pick(g, "prod", "prod", "shop", "prod-x", partner)
	}
	return g.group(x)
}

func (g *game) grant(x *account) *controlpb.Grant {
	grant := &controlpb.Grant{Name: pick(g, x.grants...), Group: g.target(x), Share: g.share(x), Access: pick(g, "produce", "produce", "fetch", "fetch", "table", "jobs")}
	grant.Create = grant.GetAccess() == controlpb.RoleProduce && g.IntN(3) > 0
	if grant.GetAccess() != controlpb.RoleJobs && g.IntN(2) == 0 {
		grant.Topic, grant.Prefix = pick(g, "prod-", "lab-", "news"), true
	}
	if g.IntN(2) == 0 {
		grant.Until = g.now + g.Int64N((20 * 24 * time.Hour).Milliseconds()) + 1
	}
	if (x == g.b && g.holder(grant.GetGroup()) != g.b) || (x == g.b && grant.GetGroup() == rival) {
		grant.Name = pick(g, sharedGrants...) // the group sees it
	}
	return grant
}

func (g *game) createGroup(x *account) command {
	group, onlyTables := pick(g, sharedGroups[:2]...), g.IntN(3) == 0
	if g.holder(group) != nil || (x == g.b && g.alone.hasID(group+"-1")) { // an operator may give away ids that are in use
		return command{}
	}
	return command{fmt.Sprint(group, ", only for tables: ", onlyTables), names{group: group}, func(c *cluster) answer {
		if onlyTables {
			return c.createTableLogin(x, group)
		}
		return c.createGroup(x, smallGroup(group), group+"-", x.member)
	}}
}

// endGroup revokes a group, deletes it, or does both. Nothing may be left of one that is deleted.
func (g *game) endGroup(x *account) command {
	group, how := pick(g, sharedGroups...), pick(g, "revoke", "delete", "revoke and delete", "revoke and delete")
	if g.holder(group) != x {
		return command{}
	}
	return command{how + " " + group, names{group: group}, func(c *cluster) answer {
		// The operator sees B's grants to the group, so these answers aren't A's.
		if strings.HasPrefix(how, "revoke") {
			c.revokeGroup(x, group)
		}
		if how == "revoke" {
			return done
		}
		got := c.deleteGroup(x, group)
		if _, bound := c.agent(x, group); !bound && !anyOfGroup(c.grants(), group) && c.hasGroup(group) {
			g.violated("group %s is deleted (%s), and something of it is left", group, got)
		}
		return done
	}}
}

func (g *game) toggleShare(x *account) command {
	switch g.ownerOf(spare) {
	case nil:
		return command{text: "create", do: func(c *cluster) answer { return c.createShare(x, spare) }}
	case x:
		if g.IntN(2) == 0 {
			return command{text: "delete", do: func(c *cluster) answer { return c.deleteShare(x, spare) }}
		}
	}
	return command{}
}

func (g *game) putGrant(x *account) command {
	grant := g.grant(x)
	if x == g.b && g.IntN(5) == 0 { // it widens what A has agreed to
		grant.Name, grant.Group, grant.Share = "agreed", "shop", x.share
	}
	return command{fmt.Sprint(grant), names{grant: grant.GetName(), group: grant.GetGroup()}, func(c *cluster) answer {
		return c.change(c.person(x.owner), putGrant(grant))
	}}
}

func (g *game) removeGrant(x *account) command {
	name, invitation := pick(g, x.grants...), g.IntN(2) == 0
	return command{fmt.Sprint(name, ", the invitation: ", invitation), names{grant: name}, func(c *cluster) answer {
		if invitation {
			return c.removeInvitation(c.person(x.owner), name)
		}
		return c.change(c.person(x.owner), removeGrant(name))
	}}
}

// accept accepts an offer. A accepts only its own owner's, and B also tries to accept for A.
func (g *game) accept(x *account) command {
	name, by := pick(g, x.grants...), pick(g, x.member, x.member, x.owner)
	return command{name + " as " + by, names{grant: name}, func(c *cluster) answer { return c.accept(c.person(by), name) }}
}

func (g *game) putRole(x *account) command {
	share, whole := g.share(x), g.IntN(2) == 0
	role := &controlpb.ShareRole{Group: g.target(x), Role: pick(g, "produce", "fetch", "table"), RoleArn: pick(g, g.a, g.b).arn(pick(g, "role/one", "role/two"))}
	return command{fmt.Sprint(share, " ", role, ", with the share: ", whole), names{group: role.GetGroup(), role: role.GetRoleArn()}, func(c *cluster) answer {
		if whole {
			return c.change(c.person(x.owner), putShare(share, role))
		}
		return c.putBucketRole(c.person(x.owner), share, role)
	}}
}

// invite invites the owner's own account, which mostly joins at once. B also invites A, which never joins.
func (g *game) invite(x *account) command {
	grant, s, invited, joins := g.grant(x), g.newSecret(), x, g.IntN(3) > 0
	if x == g.b && g.IntN(3) == 0 {
		invited, joins = g.a, false
	} else if x == g.b && g.IntN(3) == 0 {
		grant.Group = pick(g, idGroups...)
	}
	g.secrets[x.name] = append(g.secrets[x.name], s)
	n := names{grant: grant.GetName(), group: grant.GetGroup()}
	if grant.GetCreate() && grant.GetGroup() != "prod" {
		n.topicPrefix = grant.GetGroup() + "-"
	}
	return command{fmt.Sprint(invited.name, " to ", grant, ", joins: ", joins), n, func(c *cluster) answer {
		if got := c.invite(c.person(x.owner), grant, invited, s); got != done || !joins {
			return got
		}
		return c.join(x.member, s)
	}}
}

// join uses one of the account's latest secrets, which may have ended.
func (g *game) join(x *account) command {
	secrets := g.secrets[x.name]
	if len(secrets) == 0 {
		return command{}
	}
	s := pick(g, secrets[max(len(secrets)-4, 0):]...)
	return command{text: fmt.Sprintf("%x", s[:4]), do: func(c *cluster) answer { return c.join(x.member, s) }}
}

// host lets A invite B to one topic, or revoke that, undo the revocation and grant more under the same name. B tries the secrets that were revoked.
func (g *game) host(x *account) command {
	const revoked = "revoked"
	grant, arn := &controlpb.Grant{Name: "partner-fetch-orders", Group: partner, Share: g.a.share, Access: controlpb.RoleFetch}, g.b.arn("user/partner")
	switch {
	case x == g.b && len(g.secrets[revoked]) > 0:
		s := pick(g, g.secrets[revoked]...)
		return command{text: "join with a revoked secret", do: func(c *cluster) answer { return c.join(arn, s) }}
	case x == g.b:
		return command{}
	case len(g.secrets[partner]) > 0:
		g.secrets[revoked], g.secrets[partner] = g.secrets[partner], nil
		return command{"revoke, and grant the share", names{group: partner}, func(c *cluster) answer {
			return all(c.revokeGroup(x, partner), c.restoreGroup(x, partner), c.change(operator(x), putGrant(grant)))
		}}
	case g.holder(partner) == g.b:
		return command{}
	}
	s, joins := g.newSecret(), g.IntN(2) == 0
	grant.Topic, g.secrets[partner] = "public", []secret{s}
	return command{fmt.Sprint("invite, joins: ", joins), names{group: partner}, func(c *cluster) answer {
		if got := c.invite(c.person(x.owner), grant, g.b, s); got != done || !joins {
			return got
		}
		return c.join(arn, s)
	}}
}

// ask asks the account's own owner for access. Only the group rival asks the other account, without private words.
func (g *game) ask(x *account) command {
	ask := &controlpb.Ask{Group: g.group(x), Share: g.share(x), Access: pick(g, "produce", "fetch", "table"), Reason: x.private, Contact: x.private}
	by, serial := x.member, g.next()
	if g.IntN(2) == 0 {
		ask.Topic = g.topic(x)
	}
	if x == g.b && (ask.GetGroup() == rival || g.ownerOf(ask.GetShare()) != x) {
		by, ask = x.arn("user/rival"), &controlpb.Ask{Group: rival, Share: ask.GetShare(), Access: ask.GetAccess(), Topic: pick(g, "", "public", "prod-1", "news")}
	}
	return command{fmt.Sprint(ask), names{group: ask.GetGroup(), topic: ask.GetTopic()}, func(c *cluster) answer {
		return c.changeSharing(c.person(by), &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Ask{Ask: ask}}, serial)
	}}
}

// decide decides the latest request that waits. A leaves B's alone, and B takes any.
func (g *game) decide(x *account) command {
	latest := func(c *cluster) *controlpb.GrantRequest {
		for _, r := range c.ListRequests(c.viewer(operator(x)), &controlpb.ListRequestsRequest{Waiting: true}, func(int) {}).GetRequests() {
			if x == g.b || strings.Contains(r.GetRequest().GetAskedBy(), x.id) {
				return r.GetRequest()
			}
		}
		return nil
	}
	ask, how, serial := latest(g.together).GetAsk(), pick(g, "approve", "approve", "refuse", "withdraw"), g.next()
	if ask == nil {
		return command{}
	}
	return command{fmt.Sprint(how, " ", ask), names{topic: ask.GetTopic()}, func(c *cluster) answer {
		by, change, closed := x.owner, &controlpb.ChangeSharingRequest{}, &controlpb.CloseRequest{Number: latest(c).GetNumber(), Answer: x.private}
		switch how {
		case "approve":
			change.Change = &controlpb.ChangeSharingRequest_Approve{Approve: &controlpb.Approve{Number: closed.GetNumber()}}
		case "refuse":
			change.Change = &controlpb.ChangeSharingRequest_Refuse{Refuse: closed}
		default:
			by, change.Change = x.member, &controlpb.ChangeSharingRequest_Withdraw{Withdraw: closed}
		}
		return c.changeSharing(c.person(by), change, serial)
	}}
}

// review finishes the review of a share. It keeps all grants but one.
func (g *game) review(x *account) command {
	share, odd, action := g.share(x), pick(g, x.grants...), pick(g, access.ReviewEnd, access.ReviewShorten)
	return command{text: fmt.Sprint(share, ": ", action, " ", odd), do: func(c *cluster) answer {
		who, decide := c.person(x.owner), &controlpb.Decide{Share: share, Finish: true}
		for _, r := range c.Reviews(c.viewer(who), &controlpb.ReviewsRequest{Share: share}, func(int) {}).GetReviews() {
			for _, line := range r.GetLines() {
				d := &controlpb.ReviewDecision{Grant: line.GetGrant().GetName(), Action: access.ReviewKeep, Note: x.private}
				if d.GetGrant() == odd {
					if d.Action = action; action == access.ReviewShorten {
						d.Until = g.now + time.Hour.Milliseconds()
					}
				}
				if !line.GetEnded() {
					decide.Decisions = append(decide.Decisions, d)
				}
			}
		}
		return c.changeSharing(who, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Decide{Decide: decide}}, 0)
	}}
}

// describe lists the public topic, or describes another.
func (g *game) describe(x *account) command {
	name := g.topic(x)
	listing := pick(g, &controlpb.SetListing{Topic: "public", Listed: new(true)}, &controlpb.SetListing{Topic: name, Description: &name})
	return command{fmt.Sprint(listing), names{topic: listing.GetTopic()}, func(c *cluster) answer {
		return c.changeSharing(c.person(x.owner), &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_SetListing{SetListing: listing}}, 0)
	}}
}

// topic draws a name for a topic. B's grants show its topics to A, so they are never private.
func (g *game) topic(x *account) string {
	if x == g.b {
		return pick(g, sharedTopics...)
	}
	return pick(g, x.topics...)
}

func (g *game) changeTopic(x *account) command {
	name, share, how, serial := g.topic(x), g.share(x), pick(g, "create", "create", "delete", "delete", "restore"), g.next()
	return command{fmt.Sprint(how, " ", name, " in ", share), names{topic: name}, func(c *cluster) answer {
		switch who := c.person(x.owner); how {
		case "create":
			return c.createTopic(who, name, share, 1, serial)
		case "delete":
			return c.deleteTopic(who, name)
		default:
			return c.restoreTopic(who, name)
		}
	}}
}

// asAgent makes a command of an agent of one of the account's groups.
func (g *game) asAgent(x *account, text string, n names, do func(*cluster, access.Caller) answer) command {
	groups := slices.DeleteFunc(slices.Concat(x.groups, sharedGroups), func(group string) bool { _, ok := g.together.agent(x, group); return !ok })
	group := pick(g, groups...)
	return command{text + " in " + group, n, func(c *cluster) answer {
		who, _ := c.agent(x, group)
		return do(c, who)
	}}
}

func (g *game) agentCreates(x *account) command {
	name, serial := g.topic(x), g.next()
	return g.asAgent(x, name, names{topic: name}, func(c *cluster, who access.Caller) answer { return c.createTopic(who, name, "", 1, serial) })
}

func (g *game) login(x *account) command {
	agent, share, ends := pick(g, "one", "two"), g.share(x), g.IntN(3) == 0
	return g.asAgent(x, agent, names{}, func(c *cluster, who access.Caller) answer { return c.login(who, agent, share, ends) })
}

// client uses an id with the first topic that the agent may read. A's clients read only A's topics.
func (g *game) client(x *account) command {
	call, id := pick(g, clientCalls...), pick(g, x.ids...)
	return g.asAgent(x, call.name+" "+id, names{id: id}, func(c *cluster, who access.Caller) answer {
		for t := range c.Topics() {
			if _, ok := c.findTopic(who, t.Name); ok && g.ownerOf(t.Share) == x && !strings.Contains(t.Name, x.private) {
				return call.do(c, who, id, t)
			}
		}
		return unknown
	})
}
