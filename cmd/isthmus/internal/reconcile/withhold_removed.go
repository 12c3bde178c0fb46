package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/partners/planner"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// The removal of a topic beats a file too. The cluster has no record of it, so labels tell.

// removed is the instance in the label of a grant or mirror that isthmus revoke has deleted. Other deleted objects are created again.
const removed = "removed;"

// wasRemoved reports whether somebody has removed an object that the cluster lacks. The label of any file counts, because a pipeline may
// run on another machine each time.
func (l *labels) wasRemoved(x object) bool {
	label := l.stored[l.keyOf(x)]
	if x.id().kind == partnerKind {
		return label != nil && !strings.Contains(label.GetInstance(), changing)
	}
	return label.GetInstance() == removed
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
	if key := l.keyOf(x); !l.covers(l.fileOf(x)) && l.cluster.rights.Decides(key.share) {
		l.takenOver[key] = &controlpb.Label{Object: key.object, Instance: removed, File: file}
		if x.id().kind == partnerKind {
			l.takenOver[key].Instance = onlyNamed
		}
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

// LabelRemovals notes what a plan with some removals has taken, so that no file gives it again.
func LabelRemovals(ctx context.Context, c *client.Client, plan *planner.Plan, removals []planner.Removal) error {
	now, err := read(ctx, c, (*Cluster).readCaller, (*Cluster).readShares, (*Cluster).readTopics)
	if err != nil {
		return err
	}
	gone := map[string]bool{}
	for _, name := range plan.Changes() { // a grant and a topic may have one name
		for _, i := range []id{{grantKind, name}, {topicKind, name}} {
			gone[keyIn("", i).object] = now.objects[i] == nil
		}
	}
	changes := labelChanges{}
	for key, label := range storedLabels(now.facts) {
		instance := label.GetInstance()
		if gone[key.object] {
			instance = removed
		} else if x := partnerTopicIn(key); x != nil && x.isTakenBy(plan, removals) { // the next apply must not finish an interrupted change
			instance = strings.TrimPrefix(instance, changing)
		}
		if instance != label.GetInstance() && now.rights.Decides(key.share) {
			changes[key] = &controlpb.Label{Object: key.object, Instance: instance, File: label.GetFile()}
		}
	}
	if err := changes.send(ctx, c); err != nil {
		return fmt.Errorf("change the labels of files: %w", err)
	}
	return nil
}

// isTakenBy reports whether some removals are about a partner's topic. It may have had no grant yet.
func (x *partnerTopic) isTakenBy(plan *planner.Plan, removals []planner.Removal) bool {
	if x.group != plan.Before.Group {
		return false
	}
	for _, t := range plan.Before.Topics {
		if (t.Name == x.name || t.Grant.Topic == x.name) && slices.Contains(plan.Changes(), t.Grant.Name) {
			return true
		}
	}
	mirror, _ := planner.MirrorFor(client.AccessGrant{Group: x.group, Topic: x.name}, "")
	return slices.Contains(plan.Changes(), mirror) || slices.ContainsFunc(removals, func(r planner.Removal) bool { return r.Topic == x.name || r.Share == x.share })
}
