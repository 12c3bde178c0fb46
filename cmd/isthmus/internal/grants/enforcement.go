package grants

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A cluster without bindings may let every group use the share default. Anyone who writes access rules there would assume that they
// apply, so the access commands print a note.

// NoteUnenforced prints a note if grants are not enforced. The command has done its work by then, so an error is only a note, too.
func NoteUnenforced(o *cli.Operator) {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	e, err := o.Client.Enforcement(ctx)
	switch {
	case errors.Is(err, client.ErrDenied): // only a cluster with bindings denies, and it enforces grants
	case err != nil:
		o.Note("cannot tell whether grants are enforced: %v", err)
	case e.UntilFirstGrant:
		o.Note("access is not enforced: every group can read and write all topics of the share default until you create the first grant")
	case e.Off:
		o.Note("access is not enforced: every group can read and write all topics of the share default, whatever grants say (isthmus grant enforce changes that)")
	}
}

// Putting runs put, which creates grants. If that turns enforcement on, it prints a note that names who loses access.
func Putting(ctx context.Context, o *cli.Operator, before client.AccessConfig, put func() error) error {
	if !before.Open || len(before.Grants) > 0 {
		return put()
	}
	e, err := o.Client.Enforcement(ctx)
	if err != nil {
		return err
	}
	if err := put(); err != nil || !e.UntilFirstGrant {
		return err
	}
	o.Note("this was the first grant: from now on, every group needs one")
	lost, err := WithoutGrants(ctx, o)
	if err != nil {
		o.Note("cannot tell who has lost access: %v", err)
	}
	NoteLost(o, lost, "has lost")
	return nil
}

// Put stores grants up to the first that is refused, and returns those that were stored. A cluster's first grants go in one request
// instead, or the first would refuse the writes that the second allows. One refusal then doesn't stop the others.
func Put(ctx context.Context, o *cli.Operator, all []client.AccessGrant, first bool) (stored []client.AccessGrant, err error) {
	if !first || len(all) < 2 {
		for i, g := range all {
			if err := o.Client.PutGrant(ctx, g); err != nil {
				return all[:i], err
			}
		}
		return all, nil
	}
	changes := make([]*controlpb.WallChange, len(all))
	for i, g := range all {
		changes[i] = g.Put()
	}
	refusals, err := o.Client.PutAll(ctx, changes)
	for i, refusal := range refusals {
		if refusal == nil {
			stored = append(stored, all[i])
		} else {
			err = errors.Join(err, fmt.Errorf("put grant %s: %w", all[i].Name, refusal))
		}
	}
	return stored, err
}

// LostAccess is a role in which running agents of a group have no grant for the share default.
type LostAccess struct {
	Group   string `json:"group"`
	Access  string `json:"access"`
	Agents  int32  `json:"agents"`
	Command string `json:"command"` // the command that restores access
}

// WithoutGrants returns what running agents can't do in the share default when grants are enforced.
func WithoutGrants(ctx context.Context, o *cli.Operator) ([]LostAccess, error) {
	answer, err := o.Client.Access(ctx, client.AccessQuery{AsEnforced: true})
	lost := []LostAccess{}
	for _, a := range answer.Groups {
		if a.Allowed || a.Agents == 0 {
			continue
		}
		command := fmt.Sprintf("isthmus grant create --group %s --access %s", a.Group, topic.AccessWord(a.Role))
		if a.Role == "produce" {
			command += " --create-topics"
		}
		lost = append(lost, LostAccess{a.Group, a.Role, a.Agents, command})
	}
	return lost, err
}

// NoteLost prints a note for each group that loses access. verb says when, such as "has lost".
func NoteLost(o *cli.Operator, lost []LostAccess, verb string) {
	notes := make([]func() string, len(lost))
	for i, l := range lost {
		notes[i] = func() string {
			return fmt.Sprintf("group %s (%s) %s the access %s to the share default; this grants it: %s", l.Group, words.Plural(int64(l.Agents), "agent"), verb, l.Access, l.Command)
		}
	}
	o.NoteAll(notes)
}
