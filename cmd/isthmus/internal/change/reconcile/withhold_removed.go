package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A deletion beats a file too. The cluster has no record of it, so labels tell: apply labels every grant, binding and mirror that it sees.

// givesAccess reports whether an object stays away once somebody has deleted it. Other deleted objects are created again.
func givesAccess(x object) bool {
	k := x.id().kind
	return k == grantKind || k == bindingKind || k == partnerKind || isMirror(x)
}

// wasRemoved reports whether somebody has removed an object that the cluster lacks. The label of any file counts, because a pipeline may
// run on another machine each time.
func (l *labels) wasRemoved(x object) bool {
	label := l.stored[l.keyOf(x)]
	return givesAccess(x) && label != nil && !strings.Contains(label.GetInstance(), changing)
}

// see labels an object that a file names, and that has no other label. The files can't prune it.
func (l *labels) see(changes labelChanges, x object, from *clusterfile.Source) {
	key := l.keyOf(x)
	label := &controlpb.Label{Object: key.object, Instance: onlyNamed, File: cmp.Or(l.nameOf[from], unnamedFile)}
	switch next, changed := changes[key]; {
	case !givesAccess(x) || !l.canHave(x) || next.GetFile() != "":
	case proto.Equal(label, l.stored[key]):
		delete(changes, key)
	case changed || l.stored[key] == nil || l.fileOf(x) == unnamedFile:
		changes[key] = label
	}
}

// whyRemoved returns the reason for withholding a removed object, or "". The files take its label over, so that they can drop it.
func (p *Plan) whyRemoved(x, old object) string {
	const why = "somebody has removed it since it was applied; to give it again, "
	l, file := p.labels, p.labels.nameOf[x.At().Source]
	switch {
	case old != nil || !l.wasRemoved(x):
		return ""
	case file == "":
		return why + "first add a line such as label: my-team to the file, and apply it"
	}
	if key := l.keyOf(x); !l.covers(l.fileOf(x)) && l.cluster.Rights.Decides(key.share) {
		l.takenOver[key] = &controlpb.Label{Object: key.object, Instance: onlyNamed, File: file}
	}
	return why + "apply the files once without it, and then with it"
}

// withholdsWithMirror reports whether the plan leaves out a new grant, listing or table because it withholds the mirror that this is for.
func (p *Plan) withholdsWithMirror(x, old object) bool {
	mirror := ""
	switch x := x.(type) {
	case *grant:
		if !x.Prefix {
			mirror = x.Topic
		}
	case *listing:
		if x.of.kind == topicKind {
			mirror = x.of.name
		}
	case *tableObject:
		mirror = x.Topic
	}
	share, is := p.removedMirrors[mirror]
	if !is || old != nil {
		return false
	}
	p.labels.kept[keyIn(share, x.id())] = true
	if g, isGrant := x.(*grant); isGrant {
		g.Share = cmp.Or(g.Share, share)
	}
	p.withhold(kindNames[x.id().kind], x.id().name, cmp.Or(p.whyRemoved(x, nil), "it is for the mirror "+mirror))
	return true
}

// AbandonChanges keeps the next apply from finishing an interrupted change of a partner. It could give back what has just been revoked.
func AbandonChanges(ctx context.Context, c *client.Client, group string) error {
	x, err := reading.Of(ctx, c, reading.Files, reading.Rights)
	if err != nil {
		return fmt.Errorf("read the cluster: %w", err)
	}
	changes := labelChanges{}
	for key, label := range storedLabels(x.Files) {
		instance, begun := strings.CutPrefix(label.GetInstance(), changing)
		if t := partnerTopicIn(key); begun && t != nil && t.group == group && x.Rights.Decides(key.share) {
			changes[key] = &controlpb.Label{Object: key.object, Instance: instance, File: label.GetFile()}
		}
	}
	return changes.send(ctx, c)
}
