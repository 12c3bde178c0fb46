package reconcile

import (
	"cmp"
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Rehearse tries a command's steps before any is made. The leader checks the caller's rights and what Terraform owns, and a copy of the
// state checks names and limits. So most refusals come while nothing has changed.
func Rehearse(ctx context.Context, o *cli.Operator, steps []setup.Step) error {
	if len(commandsOf(steps)) < 2 { // a refusal of the only change leaves nothing behind
		return nil
	}
	if err := askAbout(ctx, o, steps); err != nil {
		return err
	}
	x, err := read(ctx, o.Client, (*Cluster).readTables, (*Cluster).readGroups)
	if err != nil || x.Open { // the copy would demand grants that this cluster may not
		return err
	}
	state, _ := x.copyState()
	return tryNew(state, steps)
}

// askAbout has the leader check the changes of access among some steps.
func askAbout(ctx context.Context, o *cli.Operator, steps []setup.Step) error {
	check := &controlpb.CheckChangesRequest{}
	for _, c := range commandsOf(steps) {
		if c.GetChangeWalls() != nil {
			check.Access = append(check.Access, c.GetChangeWalls().GetChange())
		}
	}
	reasons, err := o.Client.CheckChanges(ctx, check)
	if reason := cmp.Or(reasons...); reason != "" && err == nil {
		return errors.New(reason)
	}
	return err
}

func commandsOf(steps []setup.Step) (all []*controlpb.Command) {
	for _, s := range steps {
		all = append(all, s.Commands...)
	}
	return all
}

// tryNew makes steps on a copy of the state.
func tryNew(state Copy, steps []setup.Step) error {
	for _, c := range commandsOf(steps) {
		if c.GetMirrors().GetChange().GetCreate() != nil { // the copy's topics have no records
			c = proto.CloneOf(c)
			c.GetMirrors().GetChange().GetCreate().Starts = nil
		}
		// The copy may lack a mirror or a grant that the caller can't see whole, so only what is new counts.
		isNew := c.GetMirrors().GetChange().GetCreate() != nil || c.GetChangeWalls().GetChange().GetPutGrant() != nil || c.GetChangeWalls().GetChange().GetPutShare() != nil
		switch r := state.Apply(c); {
		case r.Code != 0 && isNew:
			return &client.Refused{Code: r.Code, Reason: r.Reason}
		case r.Code != 0:
			return nil
		}
	}
	return nil
}
