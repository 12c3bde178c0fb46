package sim

import (
	"slices"
	"strings"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tenants is a second producing group. It has its own share, next to those of the first group.
const tenants = "tenants"

// byzantineIDQuota is the producer id quota of the group that forges producer ids.
const byzantineIDQuota = 3

// tenantTopics are the tenants' topics, in their share.
var tenantTopics = [...]shareTopic{{"yard", "yard-in", topic.ID{0xA: 9}}, {"yard", "yard-out", topic.ID{0xA: 10}}}

// change returns the command for one change that an operator makes to the access config.
func change(c *controlpb.WallChange) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{
		Change: c, Identity: "keeper", GossipKey: make([]byte, 32),
	}}}
}

func putGrant(g *controlpb.Grant) *controlpb.Command {
	return change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}})
}

// putBinding returns a binding for a group, or for an operator if the group is empty.
func putBinding(name, group string, roles ...string) *controlpb.Command {
	return change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{
		Name: name, Group: group, Roles: roles, Admin: group == "",
		Match: &controlpb.Match{Method: access.MethodMTLS, Uri: "spiffe://sim/" + name},
	}}})
}

// initialAccess returns the initial access config of a run: the grants for each share and, in closed runs, the bindings. Open runs have no
// bindings. If their cluster was upgraded, every group can use the share default.
func (w *World) initialAccess() (commands []*controlpb.Command) {
	for _, l := range shareTopics {
		for group, access := range map[string]string{groupName: controlpb.RoleProduce, byzantineGroup: controlpb.RoleProduce, readers: controlpb.RoleFetch} {
			commands = append(commands, putGrant(&controlpb.Grant{Name: group + "-" + l.share, Group: group, Share: l.share, Access: access}))
		}
	}
	slices.SortFunc(commands, func(a, b *controlpb.Command) int {
		return strings.Compare(a.GetChangeWalls().GetChange().GetPutGrant().GetName(), b.GetChangeWalls().GetChange().GetPutGrant().GetName())
	})
	for _, l := range []shareTopic{shareTopics[0], shareTopics[1], tenantTopics[0]} {
		commands = append(commands, putGrant(&controlpb.Grant{Name: jobsGroup + "-" + l.share, Group: jobsGroup, Share: l.share, Access: controlpb.RoleJobs}))
	}
	// Runs lower the cluster's limits in order to reach them. A quarter of those limits would be too little for the first group's
	// clients.
	none := &controlpb.Budgets{Producers: new(int64), IndexEntries: new(int64)}
	for _, g := range []*controlpb.AgentGroup{{Name: groupName, Budgets: none}, {Name: byzantineGroup, Budgets: none, Quota: &controlpb.Quota{ProducerIds: byzantineIDQuota}}, {Name: tenants, Budgets: none}} {
		commands = append(commands, change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: g}}))
	}
	if w.closed = w.rng.IntN(2) == 0; w.closed {
		commands = append(commands, putBinding("keeper", ""), putBinding(groupName, groupName, controlpb.RoleProduce),
			putBinding(byzantineGroup, byzantineGroup, controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs), putBinding(readers, readers, controlpb.RoleFetch),
			putBinding(tenants, tenants, controlpb.RoleProduce), putBinding(jobsGroup, jobsGroup, controlpb.RoleJobs))
	}
	return commands
}

// fetchingSession stands for the sessions of the fetching agents, which don't log in.
const fetchingSession = 1 << 40

// reader is the identity of the fetching agents for access control.
func (w *World) reader() access.Caller {
	who := access.Caller{Session: fetchingSession, Agent: "fetcher", Group: readers, Roles: []string{controlpb.RoleFetch}, Open: !w.closed}
	if w.closed {
		who.Binding = readers
	}
	return who
}

// tenant is an agent of the second group, together with an operator who grants it temporary or permanent access and revokes it again.
// It commits to its own share and to other shares, with its own producer id and with other groups' ids, and ignores errors.
type tenant struct {
	w       *World
	index   int
	control *node
	session uint64
	life    int
	last    map[string]uint64
	batches int
	id      int64
	next    map[topic.Partition]int32 // sequences of id
}

func newTenant(w *World, index int) *tenant { return &tenant{w: w, index: index, id: -1} }

func (t *tenant) run() {
	t.w.after(t.w.between(50*time.Millisecond, 800*time.Millisecond), "tenant", func() {
		if t.w.quiet {
			return
		}
		if t.control = t.w.control.reached(t.control); t.control != nil {
			t.act()
		}
		t.run()
	})
}

func (t *tenant) act() {
	switch n := t.w.rng.IntN(10); {
	case n < 3:
		t.change()
	case t.session == 0:
		t.login()
	case t.id < 0:
		t.control.initProducer(tenants, func(id int64) { t.id, t.next = id, map[topic.Partition]int32{} })
	default:
		t.commit()
	}
}

func (t *tenant) login() {
	t.life++
	t.control.tryLogin("tenant", tenants, []string{controlpb.RoleProduce}, func(session uint64) {
		t.session, t.last = session, map[string]uint64{}
	})
}

// change acts as the operator: it creates and deletes grants and the binding, and lets grants expire.
func (t *tenant) change() {
	until := int64(0)
	if t.w.rng.IntN(3) > 0 {
		until = t.w.unix() + t.w.rng.Int64N(20_000)
	}
	g := &controlpb.Grant{Name: "yard", Group: tenants, Share: tenantTopics[0].share, Access: controlpb.RoleProduce, Until: until}
	switch t.w.rng.IntN(10) {
	case 0, 1:
	case 2:
		g.Name, g.Topic = "one", tenantTopics[t.w.rng.IntN(len(tenantTopics))].name
	case 3:
		g.Name, g.Topic, g.Prefix = "some", "yard", true
	case 4:
		g.Name, g.Share = "guest", shareTopics[1].share
	case 5:
		g.Name, g.Access = "reading", controlpb.RoleFetch
	case 6:
		t.propose(change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: tenants}}))
		return
	case 7:
		t.propose(putBinding(tenants, tenants, controlpb.RoleProduce))
		return
	default:
		name := []string{"yard", "one", "some", "guest"}[t.w.rng.IntN(4)]
		t.propose(change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}}))
		return
	}
	t.propose(putGrant(g))
}

// propose proposes a change. It skips changes to bindings in open runs.
func (t *tenant) propose(c *controlpb.Command) {
	ch := c.GetChangeWalls().GetChange()
	if !t.w.closed && (ch.GetPutBinding() != nil || ch.GetRemoveBinding() != "") {
		return
	}
	t.control.propose(c, func(r state.Result) { t.w.logf("the operator's %v: %d", ch, r.Code) })
}

// commit commits a batch to each of the tenant's topics, or to another group's topic.
func (t *tenant) commit() {
	share, targets := tenantTopics[0].share, []topic.Partition{{Topic: tenantTopics[0].id}, {Topic: tenantTopics[1].id}}
	if t.w.rng.IntN(4) == 0 {
		l := shareTopics[t.w.rng.IntN(len(shareTopics))]
		share, targets = l.share, []topic.Partition{{Topic: l.id}}
	}
	b := segment.NewBuilder(clusterName, share)
	own := map[int]int32{} // by row: the next sequence
	for i, p := range targets {
		x := &batchCopy{batch: batchID{t.index, t.batches}, try: 1, producer: -1, records: 1}
		t.batches++
		switch {
		case share != tenantTopics[0].share:
			// Impersonate a producer that the first group migrated from another cluster.
			if t.w.rng.IntN(2) == 0 {
				x.producer, x.epoch = t.w.foreignIDList[t.w.rng.IntN(len(t.w.foreignIDList))], int16(t.w.rng.IntN(5))
			}
		case t.w.rng.IntN(3) == 0:
			x.producer, x.sequence = t.id, t.next[p]
			own[i] = x.sequence + 1
		case t.w.rng.IntN(4) == 0:
			x.producer = t.w.checks.access.another(t.w, tenants)
		}
		b.Add(p, x.bytes(t.w.unix()))
	}
	c := &segment.Commit{Session: t.session, Share: share, After: t.last[share], Sequence: t.last[share] + 1, Acked: t.last[share]}
	for i := range c.Nonce {
		c.Nonce[i] = byte(t.w.rng.Uint32())
	}
	id := segment.ID{Incarnation: 1, Session: c.Session, Sequence: c.Sequence}
	sealed, err := b.Finish(id)
	if err != nil {
		t.w.violated("seal a segment of a tenant: %v", err)
		return
	}
	c.Manifest, c.Secret = sealed.Manifest, t.w.secretFor(t.control.state, share)
	object := segment.Object{Share: share, Group: tenants, ID: id, Nonce: c.Nonce}
	t.w.bucket.store(segment.Key(clusterName, object), t.w.objectOf(&sealed, c.Nonce, c.Secret))
	life := t.life
	t.control.order(c, func(r segment.Reply) {
		if t.life != life {
			return
		}
		t.last[share] = max(t.last[share], r.Last)
		t.answered(c, r, own)
	})
}

func (t *tenant) answered(c *segment.Commit, r segment.Reply, own map[int]int32) {
	switch {
	case r.Outcome == segment.SessionEnded, r.Outcome == segment.Unauthorized, r.SessionForgotten():
		t.session, t.id = 0, -1
		t.w.saw("tenant logged out")
		return
	case r.Outcome != segment.Answered || len(r.Answers) != len(c.Manifest.Rows):
		return
	}
	for i, a := range r.Answers {
		p := c.Manifest.Rows[i].Partition
		switch {
		case a.Verdict == segment.Placed:
			t.w.saw("tenant placed")
		case a.Code == kafka.TopicAuthorizationFailed:
			t.w.saw("tenant denied")
		}
		if next, mine := own[i]; mine && a.Verdict == segment.Placed {
			t.next[p] = max(t.next[p], next)
		}
	}
}
