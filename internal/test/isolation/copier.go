package isolation

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file plays the last part of a seed, in which one group copies the mirrors of both accounts. It has clusters of its own, because
// the limits of the others have no room for enough mirrors.

const copier = "export"

// copying is a cluster in which each account has a topic with the name of its share, and a mirror of it in a second share.
type copying struct {
	*cluster
	serial   int
	sessions map[string]uint64 // by group
	last     map[string]uint64 // the sequence of the last commit, by share
}

func outOf(x *account) string { return x.share + "-out" }

func (g *game) newCopying(rules uint32) *copying {
	l := base.DefaultLimits()
	l.Meta = base.Meta{Cluster: "test", ClusterID: "test", Incarnation: 1}
	c := &copying{cluster: &cluster{State: control.NewState(l), now: &g.now}, sessions: map[string]uint64{}, last: map[string]uint64{}}
	c.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: rules}}})
	op, budgets := operator(g.a), &controlpb.Budgets{IndexEntries: new(int64(200)), Segments: new(int64(200)), SchemaBytes: new(int64(8 << 20))}
	group := &controlpb.AgentGroup{Name: copier, Budgets: budgets, Quota: &controlpb.Quota{Partitions: 200}}
	got := all(
		c.change(op, putBinding(&controlpb.Binding{Name: "admin", Admin: true}, "arn:aws:iam::999999999999:user/admin")),
		c.change(op, &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: group}}),
		c.change(op, putBinding(&controlpb.Binding{Name: copier, Group: copier, Roles: []string{controlpb.RoleMirror}}, g.a.arn("role/"+copier))),
	)
	for _, x := range []*account{g.a, g.b} {
		got = all(got, c.createShare(x, x.share), c.createShare(x, outOf(x)),
			c.createGroup(x, &controlpb.AgentGroup{Name: x.groups[0]}, x.groups[0]+"-", x.member),
			c.change(op, putGrant(&controlpb.Grant{Name: x.share, Group: copier, Share: x.share, Access: controlpb.RoleFetch})),
			c.change(op, putGrant(&controlpb.Grant{Name: outOf(x), Group: copier, Share: outOf(x), Access: controlpb.RoleProduce})),
			c.createTopic(op, x.share, x.share, 1, c.next()), c.mirror(x, outOf(x), x.share, narrowed(x, 0)), c.logIn(x, x.groups[0]))
	}
	if got = all(got, c.logIn(g.a, copier)); got != done {
		g.violated("set up the cluster with mirrors: %s", got)
	}
	return c
}

func (c *copying) next() int { c.serial++; return c.serial }

func (c *copying) logIn(x *account, group string) answer {
	who, _ := c.agent(x, group)
	request := &controlpb.LoginRequest{Agent: group, Group: group, Roles: who.Roles, FeatureLevel: control.FeatureLevel}
	command := &controlpb.LoginCommand{Request: request, GossipKey: []byte("key"), Identity: who.Identity, Binding: who.Binding}
	r := c.Apply(&controlpb.Command{Time: *c.now, Op: &controlpb.Command_Login{Login: command}})
	c.sessions[group] = r.Login.GetSession()
	return answerOf(r.Code, r.Reason)
}

// narrowed returns settings with a filter that has a condition of some length.
func narrowed(x *account, bytes int) *mirrorpb.Settings {
	f := &mirrorpb.Filter{Format: "registry", Where: []string{"tenant!=" + x.private + strings.Repeat("x", bytes)}}
	return &mirrorpb.Settings{Group: copier, FreshnessMs: 1000, Filter: f}
}

func (c *copying) mirror(x *account, name, source string, settings *mirrorpb.Settings) answer {
	q := &controlpb.CreateMirror{Topic: name, Share: outOf(x), Source: source, Settings: settings}
	return c.changeMirror(c.person(x.owner), &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}}, c.next())
}

// mirrorMore gives an account's owner another topic, and mirrors it.
func (c *copying) mirrorMore(x *account, settings *mirrorpb.Settings) answer {
	name := fmt.Sprint("more", c.next())
	return all(c.createTopic(c.person(x.owner), name, x.share, 1, c.next()), c.mirror(x, name+"-out", name, settings))
}

func (c *copying) commit(group, name string, schemas []*schemapb.Noted, spans ...*mirrorpb.Span) answer {
	t, _ := c.TopicByName(name)
	row := segment.Row{Partition: topic.Partition{Topic: t.ID}, Length: 100, Records: 1, Producer: segment.Producer{ID: segment.NoProducer}}
	last := c.last[t.Share]
	reply := c.Apply(&controlpb.Command{Time: *c.now, Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: c.sessions[group], Share: t.Share, Sequence: last + 1, After: last, Acked: last, Nonce: make([]byte, 12), Spans: spans, Schemas: schemas,
		Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}),
	}}}).Reply
	if c.last[t.Share] = reply.Last; reply.Outcome != segment.Answered {
		return answer(fmt.Sprint("outcome ", reply.Outcome))
	}
	return answerOf(reply.Answers[0].Code, "")
}

// copy writes a record with the latest schema of an account's topic, and copies it.
func (c *copying) copy(x *account) answer {
	source, _ := c.TopicByName(x.share)
	s := c.MirrorStatus(access.Rights{Admin: true}, outOf(x), *c.now)
	at := s.GetPartitions()[0].GetPosition().GetNext()
	schemas := []*schemapb.Noted{{Rows: []uint32{0}, Ids: []uint32{uint32(c.Registry().Latest(source.ID))}}}
	return all(c.commit(x.groups[0], x.share, schemas), c.commit(copier, outOf(x), schemas, &mirrorpb.Span{
		From: at, Base: at, Offsets: 1, Next: at + 1, FromEpoch: mirroring.NoEpoch, Epoch: mirroring.NoEpoch,
		Version: s.GetMirror().GetVersion(), Incarnation: 1, Counts: &mirrorpb.Counts{Passed: 1},
	}))
}

// evolve lets an account's producer use a new schema.
func (c *copying) evolve(x *account) answer {
	producer, _ := c.agent(x, x.groups[0])
	subject := x.share + "-value"
	return all(c.register(producer, subject, fmt.Sprint(x.private, c.versions(producer, subject))), c.copy(x))
}

func (c *copying) versions(who access.Caller, subject string) int {
	got, _ := c.SchemasFor(who, "", unpaced).Subjects(&controlpb.ListSubjectsRequest{Name: subject})
	return len(got.GetSubjects()[0].GetVersions())
}

// grow gives an account's topic another partition, and says if the mirror doesn't get it.
func (c *copying) grow(x *account) answer {
	source, _ := c.TopicByName(x.share)
	more := &controlpb.CreatePartitionsCommand{Id: source.ID[:], Partitions: source.Partitions + 1}
	got := c.apply(&controlpb.Command{Op: &controlpb.Command_CreatePartitions{CreatePartitions: more}})
	if mirror, _ := c.TopicByName(outOf(x)); mirror.Partitions != more.GetPartitions() {
		return all(got, "the mirror lacks a partition")
	}
	return got
}

// narrow makes the filter of an account's mirror longer.
func (c *copying) narrow(x *account) answer {
	t, _ := c.TopicByName(outOf(x))
	q := &controlpb.AlterMirror{Topic: t.Name, Settings: narrowed(x, 500*int(c.MirrorOf(t.ID).GetVersion()))}
	return c.changeMirror(c.person(x.owner), &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: q}}, 0)
}

type copyingMove struct {
	name string
	do   func(*copying, *account) answer
}

// ownersMoves are what A does with its mirror. They must always succeed.
var ownersMoves = []copyingMove{
	{"copy a record", (*copying).copy}, {"use a new schema", (*copying).evolve}, {"add a partition", (*copying).grow}, {"narrow the filter", (*copying).narrow},
}

// copierFloods are what B repeats until it is refused, or has done enough to use up a budget of the group that copies.
var copierFloods = []copyingMove{
	{"mirrored rows", (*copying).copy},
	{"mirrored schemas", (*copying).evolve},
	{"mirrored partitions", (*copying).grow},
	{"mirrors", func(c *copying, x *account) answer { return c.mirrorMore(x, narrowed(x, 0)) }},
	{"filters", func(c *copying, x *account) (got answer) {
		for bytes := 16_000; bytes > 100 && got != done; bytes /= 2 {
			got = c.mirrorMore(x, narrowed(x, bytes))
		}
		return got
	}},
}

// shareCopier lets B flood the group that copies, between A's moves.
func (g *game) shareCopier(rules uint32, floods []copyingMove) {
	const moves, floodEvery, most = 20, 8, 250
	c := g.newCopying(rules)
	for i := 0; i < moves && g.Violation == ""; i++ {
		if i%floodEvery == 0 {
			flood, n := pick(g, floods...), 0
			for n < most && flood.do(c, g.b) == done {
				n++
			}
			g.Trace = append(g.Trace, fmt.Sprintf("B: flood of %s: %d", flood.name, n))
			g.Done["B: flood of "+flood.name] += n
		}
		m := pick(g, ownersMoves...)
		if got := m.do(c, g.a); got != done {
			g.violated("A can't %s: %s", m.name, got)
		}
	}
}
