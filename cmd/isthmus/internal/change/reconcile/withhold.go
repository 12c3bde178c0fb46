package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A revocation beats a file. Otherwise a pipeline would undo it with the next merge.

// revokedGroups returns, by group, the reason for withholding its access.
func (x *Cluster) revokedGroups() map[string]string {
	all, m := map[string]string{}, x.Reach
	for _, r := range x.Revocations {
		if at, revoked := m.Revoked(r.Group); revoked {
			all[r.Group] = fmt.Sprintf("group %s was revoked on %s; isthmus revoke %[1]s --undo gives its access back", r.Group, words.ShortDay(at))
		}
	}
	return all
}

// withholds reports whether the plan leaves out an object of the files. A binding of people only loses the revoked groups.
func (p *Plan) withholds(x, old object) bool {
	why := ""
	switch x := x.(type) {
	case *grant:
		if x.Waits || x.hasEnded() {
			break
		}
		if why = p.revoked[x.Group]; why == "" { // whyRemoved would take the label that an undo needs
			why = p.whyRemoved(x, old)
		}
	case *topicObject:
		if why = p.whyRemoved(x, old); why != "" {
			p.removedMirrors[x.Name] = x.Share
		}
	case *binding:
		if why = p.withholdFrom(x, old); why == "" {
			why = p.whyRemoved(x, old)
		}
	case *partnerTopic:
		if !x.isIdle() {
			why = cmp.Or(p.revoked[x.group], p.whyRemoved(x, old))
		}
	}
	if why != "" {
		p.labels.kept[p.labels.keyOf(x)] = true
		p.withhold(kindNames[x.id().kind], x.id().name, why)
	}
	return why != ""
}

func (p *Plan) withhold(kind, name, why string) {
	if x := (Kept{kind, name, why}); !slices.Contains(p.Withheld, x) {
		p.Withheld = append(p.Withheld, x)
	}
}

// withholdFrom takes the revoked groups from a binding, unless somebody has given them back. It returns why nothing is left, or "".
func (p *Plan) withholdFrom(x *binding, old object) (why string) {
	was, exists := old.(*binding)
	if !exists {
		was = &binding{}
	}
	g := &x.Grant
	if g.Group != "" && g.Group != was.Grant.Group {
		return p.revoked[g.Group]
	}
	members, revoked := apart(g.Member, func(group string) bool { return p.revoked[group] != "" && !slices.Contains(was.Grant.Member, group) })
	if len(revoked) > 0 && len(members)+len(g.Own) == 0 && !g.Admin && !g.View {
		return p.revoked[revoked[0]]
	}
	for _, group := range revoked {
		p.withhold("membership", "of binding "+x.Name+" in group "+group, p.revoked[group])
	}
	g.Member = members
	return ""
}

// keepRevoked keeps the labels of what an undo may bring back, also if the files no longer name it.
func (l *labels) keepRevoked() {
	for _, r := range l.cluster.Revocations {
		for _, g := range r.Grants {
			l.kept[keyOfGrant(g)] = true
		}
		for _, b := range r.Bindings {
			l.kept[keyIn("", id{bindingKind, b.Name})] = true
		}
	}
}

func keyOfGrant(g client.AccessGrant) labelKey {
	x := &grant{clusterfile.GrantOf(g)}
	return keyIn(x.ties(nil).share, x.id())
}

// Relabel gives the grants that an undo has restored back to their files. They have new ids, so their labels would no longer count.
func Relabel(ctx context.Context, c *client.Client, restored []client.AccessGrant) error {
	facts, err := c.FileFacts(ctx)
	if err != nil {
		return fmt.Errorf("read the labels of files: %w", err)
	}
	stored, changes := storedLabels(facts), labelChanges{}
	for _, g := range restored {
		if key := keyOfGrant(g); stored[key] != nil && stored[key].GetInstance() != onlyNamed {
			changes[key] = &controlpb.Label{Object: key.object, Instance: fmt.Sprint(facts.GetGrantIds()[g.Name]), File: stored[key].GetFile()}
		}
	}
	return changes.send(ctx, c)
}
