package planner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Defeated refuses a wish because of access that the planner may not end, or a mirror that it may not change.
type Defeated struct{ error }

// checkTerms compares what the partner can reach after the plan with the wish.
func (p *Plan) checkTerms(context.Context) error {
	for _, r := range p.wish.Remove {
		if err := p.checkRemoved(r); err != nil {
			return err
		}
	}
	for _, w := range p.wanted {
		if err := p.checkWanted(w); err != nil {
			return err
		}
	}
	return nil
}

// waysTo returns the partner's usable ways to a topic after the plan, apart from those through a mirror that it is meant to have.
func (p *Plan) waysTo(share, source, mirror string) []reach.Way {
	var below []mirrortext.Mirror
	if p.next.Reach.FirstCopy(mirror) != "" {
		_, below = mirrortext.Around(p.next.Reach.Mirrors, mirror)
	}
	return slices.DeleteFunc(p.next.Reach.Offered().Ways(p.wish.Group, share, source), func(w reach.Way) bool {
		meant := mirror != "" && (w.Topic == mirror || slices.ContainsFunc(below, func(m mirrortext.Mirror) bool { return m.Topic == w.Topic }))
		return meant || w.Obstacle == reach.Closed
	})
}

func (p *Plan) checkRemoved(r Removal) error {
	if source, _, isCopy := p.sourceOf(r.Topic); isCopy {
		r.Topic = source
	}
	t, exists := p.was.Topic(r.Topic)
	if !exists {
		return nil
	}
	for _, access := range grants.AskedAccesses {
		g, covered := p.next.Reach.Longest(client.AccessGrant{Group: p.wish.Group, Share: t.Share, Access: access, Topic: t.Name})
		if covered && (r.Access == "" || r.Access == access) {
			return Defeated{fmt.Errorf("%s may %s, which includes %s. This revokes all its access there: isthmus revoke %[1]s --share %[4]s", g.Group, reach.Allows(g), t.Name, g.Share)}
		}
	}
	if r.Access != "" && r.Access != grants.Fetch {
		return nil
	}
	for _, w := range p.waysTo(t.Share, t.Name, "") {
		switch {
		case w.By == reach.Bucket:
			p.warnFirst("Its agents can still read %s at the bucket, because %s.", w.Topic, cmp.Or(w.Reason(), "it reads the share "+w.Share))
		case w.By != reach.Table || r.Access == "":
			return Defeated{fmt.Errorf("%s would still get %s %s: remove that first", w.Group, t.Name, w)}
		}
	}
	return nil
}

func (p *Plan) checkWanted(w wantedGrant) error {
	if g, _ := p.next.Reach.Longest(w.AccessGrant); g.Name != "" && !w.keepsEnd && reach.EndsBefore(w.Until, g.Until) && !sameScope(g, w.AccessGrant) {
		return Defeated{fmt.Errorf("%s may %s %s, which includes %s. This revokes all its access there: isthmus revoke %[1]s --share %[5]s",
			g.Group, reach.Allows(g), partners.Until(g.Until), w.Topic, g.Share)}
	}
	if err := cmp.Or(p.checkBindings(w), p.checkPart(w)); err != nil {
		return err
	}
	m, _ := p.next.Reach.Mirror(w.Topic)
	if w.source == "" || m.Filter == nil {
		return nil
	}
	ways := p.waysTo(m.SourceShare, m.Source, m.Topic)
	if len(ways) == 0 || w.Access == grants.Table { // a second filter is no way around the table's, and the control plane refuses the others
		return nil
	}
	return Defeated{p.explain(ways[0], m.Source)}
}

// checkPart refuses to give a part of a share to a partner who would reach all of it at the bucket.
func (p *Plan) checkPart(w wantedGrant) error {
	if w.Access != grants.Fetch || w.Topic == "" || !w.named || p.wish.Guest != nil {
		return nil
	}
	_, had := p.was.Reach.Longest(w.AccessGrant)
	renews := had && p.was.Reach.Opens(w.Group, w.Share) != ""
	if p.wish.Uninvited || renews || p.was.Open || p.next.Reach.Opens(w.Group, w.Share) != reach.Meta {
		return nil
	}
	return fmt.Errorf("%s would use the bucket with its own credentials, and so read the keys of all topics in meta/. "+
		"Give it a role at the bucket, or use a share in another bucket than the control plane's", w.Group)
}

// explain says what keeps a way to a filtered topic open, and how to end that.
func (p *Plan) explain(w reach.Way, source string) error {
	at := slices.IndexFunc(p.next.Grants, func(g client.AccessGrant) bool {
		return g.Group == w.Group && g.Share == w.Share && !grants.HasEnded(g) && (g.Name == w.Grant || (w.By == reach.Bucket && g.Access == grants.Fetch))
	})
	if at < 0 || w.Mirrored || w.Maintains {
		return fmt.Errorf("the filter would hide nothing, because %s gets %s %s: remove that first", w.Group, source, w)
	}
	g := p.next.Grants[at]
	if err := p.mayChange(g); err != nil {
		return err
	}
	if g.Topic == "" || g.Prefix {
		return fmt.Errorf("the filter would hide nothing, because %s may %s. Revoke that first, and then add the topics that it needs: isthmus revoke %[1]s --share %[3]s",
			w.Group, reach.Allows(g), g.Share)
	}
	return fmt.Errorf("the filter would hide nothing, because %s reads %s, and so gets %s at the bucket: %s. Give it a copy of that topic first: isthmus invite create %[1]s --topic %[2]s --mirror",
		w.Group, g.Topic, source, w.Reason())
}

// checkBindings refuses a new grant that the partner's agents couldn't use, and says if they must restart. Only admins and viewers see
// bindings.
func (p *Plan) checkBindings(w wantedGrant) error {
	if p.wish.Uninvited || p.onServers() || !w.changes || !w.named || w.Access == grants.Table || w.Share == controlpb.AllShares {
		return nil
	}
	own := slices.DeleteFunc(slices.Clone(p.was.Bindings), func(b client.Binding) bool { return b.Group != w.Group })
	// The control plane adds the role to the binding that an invitation has made.
	getsRole := func(b client.Binding) bool {
		return slices.Contains(b.Roles, w.Access) || slices.Contains(p.was.Files.GetInvitedBindings(), b.Name)
	}
	if len(own) > 0 && !slices.ContainsFunc(own, getsRole) {
		return fmt.Errorf("no binding lets the agents of %s %s topics. An admin first runs: isthmus binding alter %s --roles %s,%s",
			w.Group, words.Verb(w.Access), own[0].Name, strings.Join(own[0].Roles, ","), w.Access)
	}
	hadAccess := slices.ContainsFunc(p.Before.Topics, func(x partners.Topic) bool { return x.Grant.Access == w.Access })
	hasAgents := len(own) > 0 || (!p.was.Rights.SeesAll() && len(p.Before.Topics) > 0 && !p.Before.Invited)
	runsItsOwn := hasAgents && p.Before.Guest == "" && !play.RunsAgent(w.Group)
	if runsItsOwn && !hadAccess && !p.was.Runs(w.Group, w.Access) {
		p.warn("To %s topics, its agents need the role %s: it adds that to roles in agent.yaml, and restarts them.", words.Verb(w.Access), w.Access)
	}
	if len(own) == 0 || slices.ContainsFunc(own, func(b client.Binding) bool { return len(b.Shares) == 0 || slices.Contains(b.Shares, w.Share) }) {
		return nil
	}
	return fmt.Errorf("the agents of %s may use only the shares %s. Allow this one first: isthmus binding alter %s --shares %[2]s,%[4]s",
		w.Group, strings.Join(own[0].Shares, ","), own[0].Name, w.Share)
}
