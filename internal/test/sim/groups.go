package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// groups runs the consumer groups: their members, their faults, and the liveness check. It counts as a client, so a run waits for it.
type groups struct {
	w       *World
	checks  *groupChecks
	nodes   map[*node]*groupService
	members []*member
	owners  *owners // of mixedGroup
	parts   int
	late    *rand.Rand // separate source for late copies, so that they don't change the rest of the run

	stableSince time.Duration // every group has been stable since then; 0 if not
	failedOver  bool
	generation  map[string]int32 // at the failover in the quiet period
	over        bool
}

// newGroups creates three groups: one with only dynamic members, one that also has static ones, and mixedGroup.
func newGroups(w *World, partitions int) *groups {
	g := &groups{w: w, checks: newGroupChecks(w), owners: newOwners(w), nodes: map[*node]*groupService{}, parts: partitions, late: rand.New(rand.NewPCG(1, 2))}
	for _, n := range w.control.nodes {
		c := newGroupService(n)
		g.nodes[n] = c
		n.services = append(n.services, c)
	}
	for i, h := range memberProfiles {
		g.add("dynamic", fmt.Sprintf("%s-%d", h.name, i), "", h)
	}
	double := g.add("static", "double", instancePrefix+"0", memberProfiles[2])
	double.double = true
	for i, h := range memberProfiles[:3] {
		instance := ""
		if i < 2 {
			instance = fmt.Sprintf("%s%d", instancePrefix, i)
		}
		g.add("static", fmt.Sprintf("%s-s%d", h.name, i), instance, h)
	}
	return g
}

// groupRetention is how long offsets are kept for topics that no member reads.
const groupRetention = time.Minute

// unreadTopic is a topic in which all groups have offsets, although their members read other topics.
var unreadTopic = topic.Partition{Topic: tenantTopics[0].id}

// subscription is the metadata of all members: the topics that they read.
func subscription() []byte {
	m := kmsg.NewConsumerMemberMetadata()
	for _, l := range shareTopics {
		m.Topics = append(m.Topics, l.name)
	}
	return m.AppendTo(nil)
}

// idle reports whether a group's topics have no new records, so that its members commit nothing.
func (g *groups) idle(group string) bool { return g.w.quiet && group == "static" }

// instancePrefix is the prefix of static members' instance ids.
const instancePrefix = "instance-"

func (g *groups) add(group, name, instance string, h memberProfile) *member {
	c := &member{memberProfile: h, w: g.w, group: group, name: name, instance: instance, parts: g.parts}
	g.members = append(g.members, c)
	return c
}

// at returns the group service of a node.
func (g *groups) at(n *node) *groupService { return g.nodes[n] }

func (g *groups) run() {
	for _, c := range g.members {
		g.w.after(g.w.between(0, 3*time.Second), c.name+" starts", c.start)
	}
	g.owners.run()
	g.nextFault()
	g.awaitStable()
	g.describeLag()
}

// describeLag simulates an operator's tool that periodically fetches a group's offsets through any agent.
func (g *groups) describeLag() {
	g.w.after(g.w.between(200*time.Millisecond, time.Second), "tool asks for offsets", func() {
		if g.w.quiet {
			return
		}
		tool := &member{name: "a tool", group: g.members[g.w.rng.IntN(len(g.members))].group}
		var all []int32
		for p := range g.parts {
			all = append(all, int32(p))
		}
		since := g.checks.mark(tool.group)
		ask := func(k *groupService, answer func(groupResponse)) *parked {
			k.fetch(tool.group, placesOf(all), answer)
			return nil
		}
		if a := g.w.agents[g.w.rng.IntN(len(g.w.agents))]; a.accepts() {
			a.carry("tool", false, ask, func(s groupResponse) {
				for i, o := range s.offset {
					g.checks.fetched(tool, all[i], since[all[i]], o)
				}
			})
		}
		g.describeLag()
	})
}

// nextFault keeps injecting faults into members until the quiet period starts.
func (g *groups) nextFault() {
	g.w.after(g.w.between(200*time.Millisecond, 5*time.Second), "trouble of a member", func() {
		if g.w.quiet {
			return
		}
		c := g.members[g.w.rng.IntN(len(g.members))]
		switch {
		case c.phase == away:
		case g.w.chance(0.3):
			c.die("crashes")
		case g.w.chance(0.3):
			c.quit()
		case g.w.chance(0.6):
			c.freeze(g.w.between(time.Second, 20*time.Second))
		default:
			c.connect()
		}
		g.nextFault()
	})
}

// stableFor is how long every group must be stable before and after a failover.
const stableFor = 20 * time.Second

// awaitStable waits in the quiet period until every group is stable, and then triggers a failover. That alone must change nothing: no
// generation ends, and every member continues.
func (g *groups) awaitStable() {
	g.w.after(time.Second, "look at the groups", func() {
		if g.w.quiet {
			g.retire()
		}
		switch {
		case !g.w.quiet:
		case g.failedOver && g.changed() != "":
			g.w.violated("groups: a failover alone makes group %s rebalance", g.changed())
		case !g.stable():
			g.stableSince = 0
		case g.stableSince == 0:
			g.stableSince = g.w.now
		case g.w.now-g.stableSince < stableFor:
		case !g.failedOver:
			g.failover()
		default:
			g.over = true
			return
		}
		g.awaitStable()
	})
}

// retire stops processes that claim another process's instance id.
func (g *groups) retire() {
	g.members = slices.DeleteFunc(g.members, func(c *member) bool {
		if c.double && c.phase != away {
			c.die("is taken away")
		}
		return c.double
	})
}

// stable reports whether every group is stable, all members are in its generation, and each partition has one owner.
func (g *groups) stable() bool {
	type group struct {
		generation int32
		owned      map[int32]int
	}
	all := map[string]*group{}
	for _, c := range g.members {
		in := all[c.group]
		if in == nil {
			in = &group{c.generation, map[int32]int{}}
			all[c.group] = in
		}
		if c.phase != consuming || c.generation != in.generation || c.generation != g.checks.of(c.group).generation {
			return false
		}
		for _, p := range c.owned {
			in.owned[p]++
		}
	}
	for _, in := range all {
		for p := range g.parts {
			if in.owned[int32(p)] != 1 {
				return false
			}
		}
	}
	return g.owners.stable()
}

// failover elects another node. The old leader knows about it.
func (g *groups) failover() {
	p := g.w.control
	old := p.leader
	if old == nil || !old.serves() {
		return
	}
	for _, n := range p.nodes {
		if n == old || !n.up {
			continue
		}
		g.failedOver, g.stableSince = true, 0
		g.generation, g.owners.before = map[string]int32{}, g.owners.generations()
		for _, c := range g.members {
			g.generation[c.group] = c.generation
		}
		g.w.logf("%s is elected in the quiet period", n.name)
		g.w.readPath.faultsEndedAt = g.w.now // the readers need time to recover again
		old.resign()
		p.elect(n)
		return
	}
}

// changed returns a group whose generation has changed since the failover.
func (g *groups) changed() string {
	for _, c := range g.members {
		if (c.phase == consuming && c.generation != g.generation[c.group]) || c.phase == away {
			return c.group
		}
	}
	if !slices.Equal(g.owners.before, g.owners.generations()) {
		return mixedGroup
	}
	return ""
}

func (g *groups) done() bool { return g.over }

func (g *groups) describe() string {
	text := "consumer groups are not stable:"
	for _, c := range g.members {
		text += fmt.Sprintf(" %s is in phase %d of generation %d since %.0fs and owns %v;", c, c.phase, c.generation, c.since.Seconds(), c.owned)
	}
	return text + g.owners.describe()
}
