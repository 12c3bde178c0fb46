package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
)

// One partner's plan can change what the next must do: it may give the copying group its grant, or leave a mirror with one reader. So
// partners are applied in rounds. Each round reads the cluster, and plans some partners for it. The sketch has planned each after all earlier
// ones, so a plan with the steps of its sketch doesn't depend on those that are still to be made. Such plans are made at once. The first
// other one begins the next round.

// changedByPartners are the parts of a cluster that a round can change.
const changedByPartners = reading.AccessConfig | reading.Mirrors | reading.Reach | reading.Topics | reading.Invitations | reading.Accounts

// attempt is a partner that has yet to be applied.
type attempt struct {
	*Partner
	o    cli.Operator // that the plan's steps use: the one of the partner's item in the current job
	plan *planner.Plan
	err  error
}

// applyPartners changes the partners' terms. One that fails doesn't stop the others, whose access may have to end.
func (p *Plan) applyPartners(o *cli.Operator, t *tally) error {
	var left []*attempt
	for _, x := range p.Partners {
		left = append(left, &attempt{Partner: x})
	}
	var faults []error
	most := bulk.AtOnce
	for now := reading.New(o.Client); len(left) > 0; {
		round, err := p.planRound(o, &now, left[:min(len(left), most)])
		if err != nil {
			return errors.Join(append(faults, err)...)
		}
		if len(round) > 1 && !now.Rights.Admin && askAbout(o.Life, o, stepsOf(round)) != nil {
			round, most = round[:1], 1 // each plan fits an owner's budget, but together they would run out of it halfway
		}
		lost, _ := o.RunJob(bulk.Job{Items: len(round)}, func(o *cli.Operator, i int) error { // it fails only if output is lost, or after an interrupt
			a := round[i]
			if a.o = *o; a.err == nil {
				a.err = p.applyPartner(&a.o, a.plan, a.Partner, t)
			} else {
				t.note(a.step(), a.err)
			}
			return nil
		})
		for i, a := range round[:len(lost)] {
			if err := errors.Join(a.err, lost[i]); err != nil {
				faults = append(faults, fmt.Errorf("partner %s: %w", a.wish.Group, err))
			}
		}
		if len(lost) < len(round) {
			return errors.Join(append(faults, context.Cause(o.Life))...)
		}
		left = left[len(round):]
	}
	return errors.Join(faults...)
}

// planRound returns the first partner, and those after it that can be applied together with it. It fails only after an interrupt.
func (p *Plan) planRound(o *cli.Operator, now *reading.Cluster, left []*attempt) ([]*attempt, error) {
	now.Forget(changedByPartners)
	v, err := mirrors.From(o.Life, *now, planner.Parts...)
	if err != nil {
		left[0].err = err
		return left[:1], o.Life.Err()
	}
	*now = v.Cluster
	taken := claims{}
	for n := 0; n < len(left); {
		some := left[n:min(len(left), max(8*n, 1))] // few waits, and few plans in vain if the round ends early
		_, err := o.RunJob(bulk.Job{Items: len(some)}, func(o *cli.Operator, i int) error {
			a := some[i]
			a.o = *o
			a.plan, a.err = p.planAgain(&a.o, v, a.wish)
			return nil
		})
		if err != nil {
			return nil, err
		}
		for _, a := range some {
			if !a.isAsSketched() || !taken.add(a) {
				return left[:max(n, 1)], nil
			}
			n++
		}
	}
	return left, nil
}

func stepsOf(round []*attempt) (all []setup.Step) {
	for _, a := range round {
		all = append(all, a.plan.Steps()...)
	}
	return all
}

func (a *attempt) isAsSketched() bool { return a.err == nil && slices.Equal(a.plan.Texts(), a.Steps) }

// claims has what the plans of a round change. The value says whether only one plan may.
type claims map[[2]string]bool

// add takes the claims of a plan, unless another is in the way. A sketch doesn't show that, because it sees only a part of the cluster.
func (taken claims) add(a *attempt) bool {
	own := claims{}
	for _, c := range commandsOf(a.plan.Steps()) {
		if g := c.GetChangeWalls().GetChange().GetPutGrant(); g != nil {
			own[[2]string{"grant", g.GetName()}], own[[2]string{"group", g.GetGroup()}] = true, false
		}
	}
	for _, m := range a.plan.Facts().Mirrors { // a removal takes a grant from the group that has copied
		own[[2]string{"group", m.Group}] = false
	}
	for _, g := range a.plan.Result.Grants {
		own[[2]string{"grant", g.Name}] = true
	}
	for _, text := range a.Steps {
		own[[2]string{"step", text}] = true
	}
	own[[2]string{"group", a.wish.Group}] = true // its plan fails if another changes its grants
	for key, alone := range own {
		if other, is := taken[key]; is && (alone || other) {
			return false
		}
	}
	for key, alone := range own {
		taken[key] = alone
	}
	return true
}
