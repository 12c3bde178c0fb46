package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
)

// step stands for all of the partner's changes in a tally.
func (x *Partner) step() *step {
	all := &step{}
	for _, c := range x.changes {
		all.of = append(all.of, c.object())
	}
	return all
}

func (p *Plan) applyPartner(o *cli.Operator, plan *planner.Plan, x *Partner, results *tally) error {
	ctx, whole := o.Life, x.step()
	results.expect([]*step{whole})
	begun := labelChanges{}
	for _, c := range x.changes {
		if t := c.object().(*partnerTopic); t.copy == nil || c.old != nil { // a new mirror's share may not exist yet
			p.labels.mark(begun, t, changing)
		}
	}
	if err := begun.send(ctx, o.Client); err != nil {
		results.note(whole, err)
		return err
	}
	failed := plan.Apply()
	x.describe(plan)
	shown := x.show(o, plan) // also after a failure, because a line can't be shown again
	if !plan.Finished() {
		results.note(whole, failed)
		return errors.Join(failed, shown)
	}
	results.note(whole, nil)
	ended, has := labelChanges{}, idsOf(plan.After)
	for _, c := range x.changes {
		t := c.object().(*partnerTopic)
		switch {
		case c.Action == Delete && failed != nil: // the label has the next apply look at the role that is still open
		case c.Action == Delete || !has[t.id()]: // a wider grant may give the topic
			ended.drop(p.labels.keyOf(t))
		default:
			p.labels.mark(ended, t, "")
		}
	}
	return errors.Join(failed, shown, ended.send(context.WithoutCancel(ctx), o.Client))
}

// planAgain plans for the cluster as it is now, which the sketch has only assumed.
func (p *Plan) planAgain(o *cli.Operator, v *mirrors.Cluster, w planner.Wish) (*planner.Plan, error) {
	plan, err := p.planPartner(o.Life, planner.Planner{O: o, Cloud: p.partners.planner.Cloud}, v, w)
	if err != nil {
		return nil, err
	}
	has, had := idsOf(plan.Before), idsOf(p.partners.terms[w.Group])
	for _, t := range w.Put {
		if i := (&partnerTopic{group: t.Grant.Group, name: nameOfTopics(t.Grant), access: t.Grant.Access}).id(); had[i] && !has[i] {
			return nil, fmt.Errorf("somebody has just removed its topic %s", nameOfTopics(t.Grant))
		}
	}
	return plan, askAbout(o.Life, o, plan.Steps()) // the sketch has tried the steps on a copy of the state
}

func idsOf(t partners.Terms) map[id]bool {
	all := map[id]bool{}
	for _, x := range derivedFrom(t, partsIndex{}) {
		all[x.id()] = true
	}
	return all
}

// show notes what somebody must pass on after a plan. With JSON, the caller prints that.
func (x *Partner) show(o *cli.Operator, plan *planner.Plan) error {
	r := plan.Result
	for _, role := range append(slices.Clone(r.Roles), r.Role) {
		x.Printed += role.Printed
	}
	if plan.Finished() && !plan.After.Invited {
		grants.NoteWaiting(o.Life, o, func(g client.AccessGrant) bool { return slices.Contains(plan.Changes(), g.Name) })
	}
	if r.Invitation.Name == "" {
		return nil
	}
	if r.Invitation.Guest != "" {
		x.showGuest(o, r.Invitation.Guest, plan.Before.Guest == "")
		return nil
	}
	x.Code = r.Code.String()
	if o.JSON {
		return nil
	}
	fmt.Fprintf(o.Out, "\nThe invitation code for %s:\n", x.wish.Group)
	return planner.PrintCode(o, o.Out, r)
}

// missingServers returns the commands that make the codes for the files' servers that have not joined. A code is a secret, and pipelines
// keep their output.
func (p *Plan) missingServers() (commands []string) {
	joined := map[[2]string]bool{}
	for _, b := range p.cluster.Bindings {
		joined[[2]string{b.Group, b.Host}] = true
	}
	for _, group := range slices.Sorted(maps.Keys(p.partners.servers)) {
		for _, host := range p.partners.servers[group] {
			if !joined[[2]string{group, strings.ToLower(host)}] && p.revoked[group] == "" && p.cluster.Rights.SeesAll() {
				commands = append(commands, invite.ServersCommand(group, host))
			}
		}
	}
	return commands
}

// deadLines returns the invitations of the files' unchanged partners who can no longer join. A pipeline doesn't renew them unasked.
func (p *Plan) deadLines() []client.Invitation {
	if p.partners.view == nil { // the files have no partners
		return nil
	}
	working := map[string]bool{}
	for _, x := range p.Partners {
		working[x.wish.Group] = true
	}
	for _, i := range p.partners.view.Invitations {
		working[i.Grant.Group] = working[i.Grant.Group] || (i.Stage != client.StageExpired && i.Stage != client.StageEnded)
	}
	return those(p.partners.view.Invitations, func(i client.Invitation) bool {
		_, named := p.partners.accounts[i.Grant.Group]
		return named && !working[i.Grant.Group] && p.partners.terms[i.Grant.Group].Invited
	})
}
