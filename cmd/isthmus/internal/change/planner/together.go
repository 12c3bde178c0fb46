package planner

import (
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A phase has at most one step of a kind for each topic, so these steps are made together. Phases never overlap.

// batches holds the batches of a plan, and what their current parts have left to do.
type batches struct {
	checked, plain, grants [phases]*setup.Batch

	awaitsAgents bool
	changes      []client.CheckedChange
}

// addPart adds a step that needn't wait for its neighbours.
func (p *Plan) addPart(phase int, text string, run func(context.Context) error) {
	if p.batches.plain[phase] == nil {
		p.batches.plain[phase] = &setup.Batch{}
	}
	p.add(phase, setup.Step{Text: text, Part: &setup.Part{Batch: p.batches.plain[phase], Run: run}})
}

// addChecked adds a part whose batch first makes sure that the plan still holds.
func (p *Plan) addChecked(phase int, s setup.Step) {
	if p.batches.checked[phase] == nil {
		p.batches.checked[phase] = &setup.Batch{Around: func(run func() (int, error)) (int, error) {
			if err := p.checkSeen(); err != nil {
				return 0, err
			}
			made, err := run()
			if p.batches.awaitsAgents {
				p.batches.awaitsAgents = false
				mirrors.AwaitAgents(p.O)
			}
			return made, err
		}}
	}
	s.Part.Batch = p.batches.checked[phase]
	p.add(phase, s)
}

// changeGrant adds a change of a grant. done makes it in p.seen. A batch sends its changes in order, and each expects what the one before
// leaves, so none follows a refused one.
func (p *Plan) changeGrant(phase int, text, name string, change *controlpb.WallChange, done func()) {
	p.changed = append(p.changed, name)
	// Each step may change the copies of a grant for all shares, and an older leader takes only one such change at a time.
	isOwn := IsOwn(p.was.Grants, p.wish.Group) || IsOwn(p.next.Grants, p.wish.Group)
	if p.batches.grants[phase] == nil || isOwn || !p.was.Encrypts {
		p.batches.grants[phase] = &setup.Batch{Around: p.sendGrants}
	}
	p.add(phase, setup.Step{Text: text, Commands: setup.ChangesAccess(change), Part: &setup.Part{Batch: p.batches.grants[phase], Run: func(context.Context) error {
		p.batches.changes = append(p.batches.changes, client.CheckedChange{What: "change grant " + name, Change: change, Was: p.expected()})
		done()
		return nil
	}}})
}

func (p *Plan) sendGrants(collect func() (int, error)) (made int, _ error) {
	if IsOwn(p.was.Grants, p.wish.Group) || IsOwn(p.next.Grants, p.wish.Group) { // earlier steps may have changed its copies
		if err := p.checkSeen(); err != nil {
			return 0, err
		}
	}
	p.batches.changes = nil
	if _, err := collect(); err != nil {
		return 0, err
	}
	for some := range slices.Chunk(p.batches.changes, controlpb.MaxCheckedChanges) {
		err := p.O.Within(func(ctx context.Context) error {
			n, err := p.O.Client.ChangeIfUnchanged(ctx, some...)
			made += n
			return err
		})
		if err != nil {
			return made, err
		}
	}
	return made, nil
}
