package reconcile

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Words in place of a label's instance. A partner's topic has no other, because its grant changes with the terms.
const (
	// onlyNamed means that the files have not created it. They can't prune it, but must notice if somebody removes it.
	onlyNamed = "named;"
	// changing means that a plan has begun and not finished. So missing parts are to be made, and were not removed on purpose.
	changing = "changing;"
)

// unnamedFile stands in labels for standard input without a label. No plan covers it, so it serves only to notice a removal.
const unnamedFile = "standard input"

// partnerTopicIn returns what the key of a label says about a partner's topic, or nil if it is for another kind.
func partnerTopicIn(key labelKey) *partnerTopic {
	name, is := strings.CutPrefix(key.object, id{kind: partnerKind}.String())
	parts := append(strings.Split(name, "/"), grants.Fetch)
	if !is || len(parts) < 3 {
		return nil
	}
	return &partnerTopic{group: parts[0], name: parts[1], access: grants.ParseAccess(parts[2]), share: key.share}
}

// says reports whether the plan's files have given an object a label with a word.
func (l *labels) says(x object, word string) bool {
	label := l.stored[l.keyOf(x)]
	return l.covers(label.GetFile()) && strings.Contains(label.GetInstance(), word)
}

func (l *labels) onlyNames(x object) bool  { return l.says(x, onlyNamed) }
func (l *labels) isChanging(x object) bool { return l.says(x, changing) }

// lastShareOf returns the share in which a file has given a topic that is gone now, or "".
func (l *labels) lastShareOf(x *partnerTopic) string {
	for _, share := range allOf[*share](l.cluster.objects) {
		if there := (&partnerTopic{group: x.group, name: x.name, access: x.access, share: share.Name}); l.wasRemoved(there) {
			return share.Name
		}
	}
	return ""
}

// ownsTopic reports whether the plan's files have created a partner's topic, also with a plain entry for its grant.
func (l *labels) ownsTopic(x *partnerTopic) bool {
	return (l.covers(l.fileOf(x)) && !l.onlyNames(x)) || slices.ContainsFunc(x.terms, func(t partners.Topic) bool {
		g := l.cluster.objects[id{grantKind, t.Grant.Name}]
		return g != nil && l.isOurs(g)
	})
}

// mark labels a partner's topic. state is changing or empty. It takes no label from another file, unless the topic becomes these files' own.
func (l *labels) mark(changes labelChanges, x *partnerTopic, state string) {
	key := l.keyOf(x)
	have, label := l.stored[key], &controlpb.Label{Object: key.object, Instance: state, File: cmp.Or(l.nameOf[x.Source], unnamedFile)}
	if x.Source == nil { // it is being pruned
		label.File = have.GetFile()
	} else if !x.owned {
		label.Instance += onlyNamed
	}
	mayReplace := x.owned || have == nil || l.covers(have.GetFile()) || have.GetFile() == unnamedFile
	if label.GetFile() != "" && l.cluster.Rights.Decides(key.share) && mayReplace && !proto.Equal(label, have) {
		changes[key], l.stored[key] = label, label
	}
}

// labelPartners labels the partners' topics that exist, and drops the labels that the files no longer need.
func (p *Plan) labelPartners(changes labelChanges) {
	l, named := p.labels, map[labelKey]bool{}
	for _, c := range p.named {
		if x, is := c.wanted.(*partnerTopic); is {
			if named[l.keyOf(x)] = true; c.old != nil && (c.Action == "" || !l.isChanging(x)) {
				l.mark(changes, x, "")
			}
		}
	}
	for key, label := range l.stored {
		x := partnerTopicIn(key)
		if x == nil || !l.covers(label.GetFile()) || !l.cluster.Rights.Decides(key.share) || named[key] || l.kept[key] || p.revoked[x.group] != "" {
			continue
		}
		if have, exists := p.cluster.objects[x.id()].(*partnerTopic); !exists || have.share != key.share {
			changes.drop(key)
		}
	}
	for _, x := range p.released {
		if key := l.keyOf(x); l.cluster.Rights.Decides(key.share) {
			changes.drop(key)
		}
	}
}
