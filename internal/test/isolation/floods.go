package isolation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// flooder is B's owner, or an agent of one of the groups that B's owner has invited.
type flooder struct {
	*game
	*cluster
	owner, agent access.Caller
	topic        topic.Topic // that the agent may read
}

// follower is a consumer group of A that reads whatever appears in B's share. Without B it doesn't exist.
const follower = "prod-everything"

// floods are what B repeats under new names, until it is refused or has done enough to fill a table.
var floods = []struct {
	name   string
	groups int // that do it one after the other; 0: only the owner
	most   int
	do     func(f *flooder, name string) answer
}{
	{"grants", 0, 310, func(f *flooder, name string) answer {
		return f.change(f.owner, putGrant(f.grantTo(name, controlpb.RoleProduce)))
	}},
	{"names in grants", 0, 210, func(f *flooder, name string) answer {
		grant := f.grantTo(name, controlpb.RoleFetch)
		return all(f.change(f.owner, putGrant(grant)), f.change(f.owner, removeGrant(grant.GetName())))
	}},
	{"names in invitations", 0, 110, func(f *flooder, name string) answer {
		grant := f.grantTo(name, controlpb.RoleFetch)
		return all(f.cluster.invite(f.owner, grant, f.b, f.newSecret()), f.removeInvitation(f.owner, grant.GetName()))
	}},
	{"groups", 0, 110, func(f *flooder, name string) answer {
		return all(f.admit(name, controlpb.RoleFetch, "many"), f.change(f.owner, removeGrant(name+"-fetch")))
	}},
	{"members", 4, 30, func(f *flooder, name string) answer { return f.admit(f.agent.Group, controlpb.RoleFetch, name) }},
	{"deleted topics", 1, 130, func(f *flooder, name string) answer {
		return all(f.createTopic(f.owner, name, f.b.share, 1, f.serial), f.deleteTopic(f.owner, name))
	}},
	{"offsets of deleted topics", 1, 130, func(f *flooder, name string) answer {
		created := f.createTopic(f.owner, name, f.b.share, 1, f.serial)
		t, _ := f.TopicByName(name)
		commit := func(id string) answer { return clientCalls[0].do(f.cluster, f.agent, f.agent.Group+id, t) }
		return all(created, commit("-1"), commit("-2"), commit("-3"), f.deleteTopic(f.owner, name))
	}},
	{"offsets of A in deleted topics", 0, 40, func(f *flooder, name string) answer {
		grant := &controlpb.Grant{Name: name, Group: "prod", Share: f.b.share, Access: controlpb.RoleFetch}
		created := all(f.change(f.owner, putGrant(grant)), f.createTopic(f.owner, name, f.b.share, 1, f.serial))
		t, _ := f.TopicByName(name)
		reader, _ := f.cluster.agent(f.a, "prod")
		return all(created, clientCalls[0].do(f.cluster, reader, follower, t), f.deleteTopic(f.owner, name), f.change(f.owner, removeGrant(name)))
	}},
	{"topics", 5, 100, func(f *flooder, name string) answer {
		return f.createTopic(f.agent, f.agent.Group+"-"+name, "", 1, f.serial)
	}},
	{"partitions", 5, 100, func(f *flooder, name string) answer {
		return f.createTopic(f.agent, f.agent.Group+"-"+name, f.b.share, 7, f.serial)
	}},
	{"agents", 9, 100, func(f *flooder, name string) answer { return f.cluster.login(f.agent, name, f.b.share, false) }},
	{"agents that leave", 9, 50, func(f *flooder, name string) answer { return f.cluster.login(f.agent, name, f.b.share, true) }},
	{"consumer groups", 5, 100, func(f *flooder, name string) answer {
		return clientCalls[f.serial%2].do(f.cluster, f.agent, f.agent.Group+"-"+name, f.topic)
	}},
	{"schemas", 9, 130, func(f *flooder, name string) answer { return f.register(f.agent, name, name) }},
	{"schemas of the owner", 1, 130, func(f *flooder, name string) answer { return f.register(f.owner, f.topic.Name+"-value", name) }},
	{"transactional ids", 5, 30, func(f *flooder, name string) answer {
		return clientCalls[3].do(f.cluster, f.agent, f.agent.Group+"-"+name, f.topic)
	}},
}

func (f *flooder) grantTo(group, access string) *controlpb.Grant {
	return &controlpb.Grant{Name: group + "-" + access, Group: group, Share: f.b.share, Access: access, Create: access == controlpb.RoleProduce}
}

// admit invites B's own account, and joins as one of its users.
func (f *flooder) admit(group, access, user string) answer {
	s := f.newSecret()
	return all(f.cluster.invite(f.owner, f.grantTo(group, access), f.b, s), f.cluster.join(f.b.arn("user/"+user), s))
}

func (g *game) flood(x *account) command {
	if x == g.a {
		return command{}
	}
	flood := pick(g, floods...)
	return command{text: flood.name, do: func(c *cluster) (got answer) {
		f := &flooder{game: g, cluster: c, owner: c.person(x.owner)}
		for _, t := range slices.Collect(c.Topics()) {
			if t.Share == x.share && strings.Contains(flood.name, "deleted") { // earlier floods have left the owner no room
				c.deleteTopic(f.owner, t.Name)
			}
		}
		for i := range max(flood.groups, 1) {
			if group := fmt.Sprint("many", i); flood.groups > 0 {
				f.admit(group, controlpb.RoleProduce, "many")
				f.admit(group, controlpb.RoleFetch, "many")
				f.agent, _ = c.agent(x, group)
				c.createTopic(f.agent, group+"-0", "", 1, g.next())
				f.topic, _ = c.TopicByName(group + "-0")
			}
			n := 0
			for got = done; n < flood.most && got == done; n++ {
				got = flood.do(f, fmt.Sprint("x", g.next()))
			}
			if n > 1 {
				g.Done["B: flood of "+flood.name]++
			}
		}
		return got
	}}
}
