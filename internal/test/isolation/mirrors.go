package isolation

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func (c *cluster) changeMirror(who control.Caller, change *controlpb.ChangeMirrorRequest, serial int) answer {
	r := c.Rights(who)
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
	return c.applyIf(who, &controlpb.Command{By: c.Author(who, ""), Op: &controlpb.Command_Mirrors{Mirrors: command}}, control.Call{Kind: control.CallDecide})
}

// mirror creates or deletes a mirror. B's owner also names the topics, shares and groups of A. Operators name only the account's own.
func (g *game) mirror(x *account) command {
	name, serial, byOperator := g.topic(x), g.next(), g.IntN(3) == 0
	q := &controlpb.CreateMirror{Topic: name, Share: g.share(x), Source: pick(g, "public", g.topic(x)), Settings: &mirrorpb.Settings{Group: g.target(x), FreshnessMs: 1000}}
	if byOperator || g.IntN(3) == 0 {
		q.Kafka, q.Source = x.private, x.private
		q.Seen = &mirrorpb.Answer{ClusterId: x.private, Topics: []*mirrorpb.SourceTopic{{Name: x.private, Partitions: []*mirrorpb.SourcePartition{{}}}}}
	}
	change := &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}}
	if byOperator {
		name = "news"
		q.Topic, q.Share, q.Settings.Group = name, x.share, x.groups[0]
	} else if g.IntN(3) == 0 {
		change.Change = &controlpb.ChangeMirrorRequest_Delete{Delete: name}
	}
	return command{fmt.Sprint(change), names{topic: name}, func(c *cluster) answer {
		if byOperator {
			return c.changeMirror(operator(x), change, serial)
		}
		return c.changeMirror(c.person(x.owner), change, serial)
	}}
}

// mirrors adds the mirrors that a person sees in full. Those of readers are among their topics.
func (v *view) mirrors(r control.Rights) {
	for _, name := range v.c.MirrorNames(r, unpaced) {
		if x := v.c.MirrorStatus(r, name, v.now); !x.GetLimited() {
			v.add("mirror", x, v.c.MirrorReaders(r, name, unpaced))
		}
	}
}
