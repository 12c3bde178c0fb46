package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/client"
)

// A cluster without bindings may let every group use the share default. Anyone who writes access rules there would assume that they
// apply, so the access commands print a note.

// noteUnenforced prints a note if grants are not enforced. The command has done its work by then, so an error is only a note, too.
func (o *operator) noteUnenforced() {
	ctx, cancel := context.WithTimeout(o.life, operatorTimeout)
	defer cancel()
	e, err := o.client.Enforcement(ctx)
	switch {
	case errors.Is(err, client.ErrDenied): // only a cluster with bindings denies, and it enforces grants
	case err != nil:
		o.note("cannot tell whether grants are enforced: %v", err)
	case e.UntilFirstGrant:
		o.note("access is not enforced: every group can read and write all topics of the share default until you create the first grant")
	case e.Off:
		o.note("access is not enforced: every group can read and write all topics of the share default, whatever grants say (isthmus grant enforce changes that)")
	}
}

// puttingGrants runs put, which creates grants. If that turns enforcement on, it prints a note that names who loses access.
func (o *operator) puttingGrants(ctx context.Context, before client.AccessConfig, put func() error) error {
	if !before.Open || len(before.Grants) > 0 {
		return put()
	}
	e, err := o.client.Enforcement(ctx)
	if err != nil {
		return err
	}
	if err := put(); err != nil || !e.UntilFirstGrant {
		return err
	}
	o.note("this was the first grant: from now on, every group needs one")
	lost, err := o.withoutGrants(ctx)
	if err != nil {
		o.note("cannot tell who has lost access: %v", err)
	}
	o.noteLost(lost, "has lost")
	return nil
}

// lostAccess is a role in which running agents of a group have no grant for the share default.
type lostAccess struct {
	Group   string `json:"group"`
	Access  string `json:"access"`
	Agents  int32  `json:"agents"`
	Command string `json:"command"` // the command that restores access
}

// withoutGrants returns what running agents can't do in the share default when grants are enforced.
func (o *operator) withoutGrants(ctx context.Context) ([]lostAccess, error) {
	answer, err := o.client.Access(ctx, client.AccessQuery{AsEnforced: true})
	lost := []lostAccess{}
	for _, a := range answer.Groups {
		if a.Allowed || a.Agents == 0 {
			continue
		}
		command := fmt.Sprintf("isthmus grant create --group %s --access %s", a.Group, a.Role)
		if a.Role == "produce" {
			command += " --create-topics"
		}
		lost = append(lost, lostAccess{a.Group, a.Role, a.Agents, command})
	}
	return lost, err
}

func (o *operator) noteLost(lost []lostAccess, verb string) {
	notes := make([]func() string, len(lost))
	for i, l := range lost {
		notes[i] = func() string {
			return fmt.Sprintf("group %s (%s) %s the access %s to the share default; this grants it: %s", l.Group, numberOf(int64(l.Agents), "agent"), verb, l.Access, l.Command)
		}
	}
	o.noteAll(notes)
}

// enforced is the result of grant enforce.
type enforced struct {
	Enforced bool         `json:"enforced"` // after the command
	Lost     []lostAccess `json:"lost"`
}

func newGrantEnforce() *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "enforce", Short: "Make every group need a grant, in a cluster without bindings",
		Long: `enforce makes every group need a grant for the share default. You can't undo it. Other shares always need one, and so do clusters
with a binding.

A new cluster does this automatically when its first grant is created. A cluster that an earlier version created ignores grants for the share default until
you run enforce or create a binding.

enforce names the groups whose running agents have no grant. Run it with --dry-run first, and create their grants.`,
		Example: "  isthmus grant enforce --dry-run\n  isthmus grant enforce",
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "name the groups that would lose access, but change nothing")
	return asOperator(cmd, func(ctx context.Context, o *operator, _ []string) error {
		lost, err := o.withoutGrants(ctx) // first, because it detects an older control plane
		if err != nil {
			return err
		}
		e, err := o.client.Enforcement(ctx)
		switch {
		case err != nil:
			return err
		case !e.Off:
			return o.print(enforced{true, []lostAccess{}}, "", [][]any{{"grants are already enforced"}})
		case dryRun:
			o.noteLost(lost, "would lose")
			summary := "nothing was changed"
			if len(lost) == 0 {
				summary += "; all running agents have a grant for the share default"
			}
			return o.print(enforced{false, lost}, "", [][]any{{summary}})
		}
		if err := o.client.EnforceGrants(ctx); err != nil {
			return err
		}
		o.noteLost(lost, "has lost")
		return o.print(enforced{true, lost}, "", [][]any{{"grants are enforced from now on"}})
	})
}
