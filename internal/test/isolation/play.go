// Package isolation checks that one account can't harm another, even as the owner of a share.
//
// It plays random commands of an account A in two control states. In one of them, a hostile account B gives random commands in between.
// Each account has an owner, members and agents, and an operator gives both the same names of groups and shares in turn. A must get the
// same answers in both states and see the same, and neither account may ever see a private name of the other.
//
// docs/secure/threat-model.md lists what A may notice of B. The function taken and the calls of view.except leave those things out.
// The test also ignores the role fetch in the settings of agents, and the answers to the operator's deletions.
package isolation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

const (
	rounds    = 120 // of one seed. Each has a command of A, and about two of B
	lookEvery = 10  // rounds. Looking costs much more than commands do
)

// Seeds is how many seeds make test plays.
const Seeds = 30

// Result is what a seed has found.
type Result struct {
	Violation string                  // empty: none
	Trace     []string                // the commands and their answers
	Done      map[string]int          // commands that succeeded, by account and kind
	Audit     []*controlpb.AuditEvent // the first events of the cluster with both accounts
}

// Play plays one seed to its end, or to the first violation.
func Play(seed uint64) Result {
	g := play(seed, rounds)
	if g.Violation != "" {
		g = play(seed, g.round-lookEvery-1) // stops at the command that caused it
	}
	if g.Violation == "" {
		g.shareCopier(control.Rules, copierFloods)
	}
	g.Audit, _ = g.together.Audit(&controlpb.AuditRequest{})
	return g.Result
}

// account has the people of an account, and the names that their commands use. Names and texts that contain private are never shown to
// the other account.
type account struct {
	name, id, private       string
	owner, member, operator string
	share                   string
	groups                  []string // that stay its own
	topics, ids, grants     []string
}

// Names that both accounts want.
var (
	sharedGroups = []string{"lab", "lake", "team"}
	sharedTopics = []string{"lab-1", "team-1", "news", "prod-1", "prod-2"}
	sharedIDs    = []string{"lab-1", "lake-1", "team-1", "team-2"}
	sharedGrants = []string{"first", "second", "third"}
	// If A's group shop may use any id, it has one of each kind in clientCalls that a group with one of these names would get.
	idGroups = []string{"offsets", "queue", "config", "transaction"}
)

const (
	spare   = "spare"   // a share that both accounts want
	partner = "partner" // the group to which A invites B, for the topic public
	rival   = "rival"   // B's own group. It asks A for access, in vain
)

func newAccount(name, id, share string, groups ...string) *account {
	x := &account{name: name, id: id, private: "private-" + strings.ToLower(name), share: share, groups: groups}
	x.owner, x.member, x.operator = x.arn("user/owner"), x.arn("user/"+x.private), "operator for "+name
	x.topics = append([]string{x.private, groups[0] + "-" + x.private}, sharedTopics...)
	x.ids = append([]string{groups[0] + "-1"}, sharedIDs...)
	x.grants = append([]string{x.private}, sharedGrants...)
	return x
}

func (x *account) arn(name string) string { return "arn:aws:iam::" + x.id + ":" + name }

// game is one seed.
type game struct {
	Result
	*rand.Rand
	a, b            *account
	alone, together *cluster
	now             int64
	anyID           bool // the group shop may use any id
	round           int
	serial          int                 // makes names, ids and secrets unique
	secrets         map[string][]secret // of invitations, by the account that has them
	since           map[string]int64    // when A last got the name of a group
}

func newGame(seed uint64) *game {
	return &game{
		Result: Result{Done: map[string]int{}}, Rand: rand.New(rand.NewPCG(seed, 0x150)), now: 1_800_000_000_000,
		a: newAccount("A", "111111111111", "orders", "prod", "shop", "private-a"), b: newAccount("B", "222222222222", "ads", rival),
		secrets: map[string][]secret{}, since: map[string]int64{}, anyID: seed%2 == 1,
	}
}

// play plays a seed. After the round closely, it compares after every command.
func play(seed uint64, closely int) *game {
	g := newGame(seed)
	g.a.ids = append(g.a.ids, "prod-"+g.a.private, g.a.private+"-1")
	g.alone, g.together = g.newCluster(), g.newCluster()
	for g.round = 1; g.round <= rounds && g.Violation == ""; g.round++ {
		if g.IntN(20) == 0 {
			g.now += g.Int64N((5 * 24 * time.Hour).Milliseconds())
		}
		g.alone.tick()
		g.together.tick()
		for _, x := range []*account{g.a, g.b, g.b} {
			g.now++
			if g.step(x); g.round > closely {
				g.compare()
			}
		}
		if g.round%lookEvery == 0 {
			g.compare()
		}
	}
	return g
}

func (g *game) violated(format string, args ...any) {
	if g.Violation == "" {
		g.Violation = fmt.Sprintf(format, args...)
	}
}

// command is one or more calls. It draws no random numbers, because it may be given twice.
type command struct {
	text  string
	names names // A doesn't give the command if B was first to take one of them
	do    func(*cluster) answer
}

type names struct{ topic, topicPrefix, grant, group, id, role string }

// step gives one command of an account.
func (g *game) step(x *account) {
	m := moves[g.IntN(len(moves))]
	c := m.draw(g, x)
	if c.do == nil || (x == g.a && g.taken(c.names)) || g.Violation != "" {
		return
	}
	if x == g.a && !g.alone.hasGroup(c.names.group) {
		g.since[c.names.group] = g.now
	}
	got := c.do(g.together)
	g.Trace = append(g.Trace, fmt.Sprintf("%s: %s %s: %s", x.name, m.name, c.text, got))
	if got == done {
		g.Done[x.name+": "+m.name]++
	}
	g.keepsPrivate(x, string(got))
	if x == g.a {
		if want := c.do(g.alone); !same(string(got), string(want)) {
			g.violated("A's %s %s is answered %q, but without B %q", m.name, c.text, got, want)
		}
	}
}

// taken reports whether B was first to take one of the names. That is so if it exists only in the state with B.
func (g *game) taken(n names) bool {
	onlyWithB := func(has func(*cluster) bool) bool { return has(g.together) && !has(g.alone) }
	for t := range g.together.Topics() {
		if _, ours := g.alone.TopicByName(t.Name); !ours && (t.Name == n.topic || (n.topicPrefix != "" && strings.HasPrefix(t.Name, n.topicPrefix))) {
			return true
		}
	}
	for _, id := range sharedIDs {
		group, _, _ := strings.Cut(id, "-")
		_, running := g.together.agent(g.b, group)
		// Otherwise the ids of a deleted group must be free.
		if g.anyID && (n.id == id || n.group == group) && (running || onlyWithB(func(c *cluster) bool { return c.hasID(id) })) {
			return true
		}
	}
	return g.holder(n.group) == g.b || onlyWithB(func(c *cluster) bool { return c.hasGrant(n.grant) }) ||
		onlyWithB(func(c *cluster) bool { return c.Invitation(n.grant, false) != nil }) ||
		onlyWithB(func(c *cluster) bool { return c.hasRole(n.role) })
}

// holder returns whose a group is, or nil.
func (g *game) holder(group string) *account {
	switch {
	case group == rival:
		return g.b
	case g.alone.hasGroup(group):
		return g.a
	case g.together.hasGroup(group):
		return g.b
	}
	return nil
}

// ownerOf returns whose a share is, or nil.
func (g *game) ownerOf(share string) *account {
	switch {
	case share == g.b.share:
		return g.b
	case g.alone.HasShare(share):
		return g.a
	case g.together.HasShare(share):
		return g.b
	}
	return nil
}

func (g *game) other(x *account) *account {
	if x == g.a {
		return g.b
	}
	return g.a
}

func (g *game) keepsPrivate(x *account, seen string) {
	if other := g.other(x); strings.Contains(seen, other.private) {
		g.violated("%s sees what is private to %s: %s", x.name, other.name, seen)
	}
}

// compare checks what the accounts see.
func (g *game) compare() {
	if g.Violation != "" {
		return
	}
	g.checkGuests()
	got, want := g.look(g.together, g.a), g.look(g.alone, g.a)
	for _, v := range []*view{got, g.look(g.together, g.b)} {
		for _, line := range slices.Concat(v.lines, v.excepted) {
			g.keepsPrivate(v.x, line)
		}
	}
	got.lines, want.lines = append(got.lines, "nothing"), append(want.lines, "nothing")
	for i := range min(len(got.lines), len(want.lines)) {
		if !same(got.lines[i], want.lines[i]) {
			g.violated("A sees %s\nbut without B %s", got.lines[i], want.lines[i])
			return
		}
	}
}

// newCluster returns a cluster with both accounts. Its limits are so small that B reaches its budgets, and fills tables if it can exceed them.
func (g *game) newCluster() *cluster {
	l := base.DefaultLimits()
	l.Meta = base.Meta{Cluster: "test", ClusterID: "test", Incarnation: 1}
	l.MaxTopics, l.MaxPartitions, l.MaxGroups, l.MaxOffsets, l.MaxTransactionalIDs = 80, 120, 60, 120, 60
	l.MaxSessions, l.MaxNodes, l.MaxNames, l.MaxGrants, l.MaxBindings, l.MaxMeterRows = 60, 120, 200, 300, 200, 400
	c := &cluster{State: control.NewState(l), now: &g.now}
	c.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}})
	a, b, sam := g.a, g.b, g.a.arn("user/sam")
	op, shopsIDs := operator(a), "shop-"
	if g.anyID {
		shopsIDs = access.AnyID
	}
	got := all(
		c.change(op, putBinding(&controlpb.Binding{Name: "admin", Admin: true}, "arn:aws:iam::999999999999:user/admin")),
		c.createShare(a, a.share), c.createShare(b, b.share),
		c.createGroup(a, &controlpb.AgentGroup{Name: "prod", TopicPrefixes: []string{"prod-"}}, "prod-", a.member),
		c.createGroup(a, smallGroup(a.private), a.private+"-", a.member),
		c.createGroup(a, &controlpb.AgentGroup{Name: "shop"}, shopsIDs, sam),
		c.createGroup(b, smallGroup(rival), "rival-", b.arn("user/rival")),
		c.createTopic(op, "public", a.share, 1, 0),
		// The group shop has agreed to write to one topic of B, and to nothing more.
		c.change(c.person(b.owner), putGrant(&controlpb.Grant{Name: "agreed", Group: "shop", Share: b.share, Access: controlpb.RoleProduce, Topic: "clicks"})),
		c.accept(c.person(sam), "agreed"),
	)
	shop, _ := c.agent(a, "shop")
	public, _ := c.TopicByName("public")
	for i, group := range idGroups {
		if g.anyID {
			got = all(got, clientCalls[i].do(c, shop, group+"-"+a.private, public))
		}
	}
	if got != done {
		g.violated("set up the cluster: %s", got)
	}
	return c
}
