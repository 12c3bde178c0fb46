package isolation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// changeMirror makes a change for a person, who may also be a member of further groups.
func (c *cluster) changeMirror(who access.Caller, change *controlpb.ChangeMirrorRequest, serial int, member ...string) answer {
	r := c.Rights(who)
	r.Member = slices.Sorted(slices.Values(slices.Concat(r.Member, member)))
	command := &controlpb.MirrorsCommand{Change: change, NewId: topicID(serial), Limited: !r.Admin, Own: r.Own, Member: r.Member}
	if code, reason := c.CheckMirrorChange(command); code != 0 {
		return answerOf(code, reason)
	}
	if q := change.GetCreate(); q != nil {
		source, _ := c.TopicByName(q.GetSource())
		if code, reason := new(control.OwnerBudget).Take(c.State, who, q.GetShare(), 1, max(int(source.Partitions), 1)); code != 0 {
			return answerOf(code, reason)
		}
	}
	return c.applyIf(who, &controlpb.Command{By: c.Author(who, ""), Op: &controlpb.Command_Mirrors{Mirrors: command}}, access.Call{Kind: access.CallDecide})
}

// mirror creates, filters or deletes a mirror. B's owner also names the topics, shares and groups of A.
// Operators name only the account's own.
func (g *game) mirror(x *account) command {
	name, serial, byOperator := g.topic(x), g.next(), g.IntN(3) == 0
	q := &controlpb.CreateMirror{Topic: name, Share: g.share(x), Source: pick(g, "public", g.topic(x)), Settings: &mirrorpb.Settings{Group: g.target(x), FreshnessMs: 1000}}
	if byOperator || g.IntN(3) == 0 {
		q.Kafka, q.Source = x.private, x.private
		q.Seen = &mirrorpb.Answer{ClusterId: x.private, Topics: []*mirrorpb.SourceTopic{{Name: x.private, Partitions: []*mirrorpb.SourcePartition{{}}}}}
	}
	q.Settings.Filter = filterOf(x, serial)
	change := &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}}
	refilter := &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: &controlpb.AlterMirror{
		Topic: "news", Settings: &mirrorpb.Settings{Group: x.groups[0], FreshnessMs: 1000, Filter: filterOf(x, serial+1)}, Trim: serial%4 < 2,
	}}}
	if byOperator {
		name = "news"
		q.Topic, q.Share, q.Settings.Group = name, x.share, x.groups[0]
	} else if g.IntN(3) == 0 {
		change.Change = &controlpb.ChangeMirrorRequest_Delete{Delete: name}
	} else if serial%2 == 0 { // which may be the other account's
		name, change = "news", refilter
	}
	return command{fmt.Sprintf("%.500v", change), names{topic: name}, func(c *cluster) answer {
		if !byOperator {
			return c.changeMirror(c.person(x.owner), change, serial)
		}
		if a := c.changeMirror(operator(x), change, serial); a != done {
			return a
		}
		return c.changeMirror(c.person(x.owner), refilter, serial, x.groups[0]) // by chance, an owner would seldom get this far
	}}
}

// filterOf returns nil, or a filter whose condition no other account may see. Some are as long as a filter can be.
func filterOf(x *account, serial int) *mirrorpb.Filter {
	if serial%5 == 0 {
		return nil
	}
	keep := []string{"id", "@key", strings.Repeat("x", 16_000)}[serial%3]
	return &mirrorpb.Filter{Format: "registry", Where: []string{"tenant=" + x.private}, Keep: []string{keep}}
}

// mirrors adds the mirrors that a person sees in full. Those of readers are among their topics.
func (v *view) mirrors(r access.Rights) {
	for _, name := range v.c.MirrorNames(r, unpaced) {
		if x := v.c.MirrorStatus(r, name, v.now); !x.GetLimited() {
			v.add("mirror", x, v.c.MirrorReaders(r, name, unpaced))
		}
	}
}
