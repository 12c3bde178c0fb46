package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Made is what plans have created.
type Made struct {
	Share   *client.Share        `json:"share,omitempty"`
	Grants  []client.AccessGrant `json:"grants,omitempty"`
	Roles   []Role               `json:"bucket_roles,omitempty"`
	Mirrors []string             `json:"mirrors,omitempty"`
}

// Apply says what the plan creates, asks once on a terminal, and creates it. A new plan continues after a failure.
func (p *Plan) Apply(o *cli.Operator, cloud *setup.Flags) (made Made, err error) {
	bucketroles.Of(o).Flags = cloud
	steps := append(p.Preparation(o, cloud, &made), p.Creation(o, cloud.Talk(o), &made)...)
	creates := append(p.creates(steps, o.Verbose), p.unattended()...)
	if len(creates) > 0 {
		fmt.Fprintf(o.Err, "\n  This creates\n    %s\n\n", strings.Join(creates, "\n    "))
	}
	for _, m := range p.mirrors {
		if f := mirrortext.FilterOf(m.GetSettings().GetFilter()); f != nil {
			fmt.Fprintf(o.Err, "  %s gets only this of %s\n    %s\n\n", m.GetTopic(), m.source(), printable.Line(f.String()))
		}
	}
	p.Note(o)
	if err := o.ConfirmOnTerminal(cloud.Yes || len(creates) == 0, "create this"); err != nil {
		return made, err
	}
	cloud.Yes = cloud.Yes || o.CanAsk()
	if err := setup.Run(o, steps); err != nil {
		return made, err
	}
	return made, p.storePatterns(o)
}

// creates lists what the steps create. It only counts grants and roles.
func (p *Plan) creates(steps []setup.Step, verbose bool) (lines []string) {
	if verbose {
		for _, s := range steps {
			for line := range strings.SplitSeq(s.Text, "\n") {
				lines = append(lines, strings.TrimPrefix(line, "create "))
			}
		}
		return lines
	}
	if p.newShare {
		lines = append(lines, "the share "+p.share.Name)
	}
	for _, m := range p.mirrors {
		if !m.exists {
			lines = append(lines, fmt.Sprintf("the mirror %s of %s, copied by group %s", m.GetTopic(), m.source(), m.GetSettings().GetGroup()))
		}
	}
	grantsOf, rolesOf := map[string]int64{}, map[string]int64{}
	for _, g := range p.grants {
		grantsOf[g.Group]++
	}
	for _, r := range p.roles {
		rolesOf[r.Group]++
	}
	for _, group := range slices.Sorted(maps.Keys(grantsOf)) {
		lines = append(lines, words.Plural(grantsOf[group], "grant")+" for group "+group)
	}
	for _, group := range slices.Sorted(maps.Keys(rolesOf)) {
		lines = append(lines, words.Plural(rolesOf[group], "role")+" for group "+group+", if the bucket needs roles")
	}
	return lines
}

// Preparation returns the steps that no reader notices: the share, and the grants and roles of the groups that copy and maintain.
func (p *Plan) Preparation(o *cli.Operator, cloud *setup.Flags, made *Made) (steps []setup.Step) {
	if p.newShare {
		steps = append(steps, setup.Step{Text: fmt.Sprintf("create the share %s, in %s", p.share.Name, p.share.Bucket), Commands: setup.ChangesAccess(p.share.Put()), Run: func() error {
			if err := o.Within(func(ctx context.Context) error { return o.Client.PutShare(ctx, p.share) }); err != nil {
				return fmt.Errorf("create share %s: %w", p.share.Name, err)
			}
			made.Share = &p.share
			return nil
		}})
	}
	if p.onlyJobsGroup {
		steps = append(steps, p.dropJobsCopies(o))
	}
	if len(p.Grants()) > 0 {
		steps = append(steps, p.grantsStep(o, made))
	}
	if len(p.roles) > 0 {
		steps = append(steps, p.rolesStep(o, cloud, made))
	}
	return steps
}

// dropJobsCopies takes the share from the workers that have it by a grant for all shares, because jobs read all records.
func (p *Plan) dropJobsCopies(o *cli.Operator) setup.Step {
	text := fmt.Sprintf("leave the jobs of share %s to group %s alone", p.share.Name, p.order.JobsGroup)
	return setup.Step{Text: text, Run: func() error {
		return o.Within(func(ctx context.Context) error {
			w, err := o.Client.AccessConfig(ctx)
			for _, g := range w.Grants {
				if g.CopyOf != "" && g.Share == p.share.Name && g.Access == grants.Jobs && g.Group != p.order.JobsGroup {
					err = errors.Join(err, o.Client.RemoveGrant(ctx, g.Name))
				}
			}
			return err
		})
	}}
}

// rolesStep has the roles matched before the mirrors exist, so that copying can begin at once.
func (p *Plan) rolesStep(o *cli.Operator, cloud *setup.Flags, made *Made) setup.Step {
	var lines, groups []string
	for _, r := range p.roles {
		lines = append(lines, fmt.Sprintf("create the role %s/%s at the bucket of %s, if the bucket needs one", r.Group, r.Access, r.Share))
		groups = append(groups, r.Group)
	}
	return setup.Step{Text: strings.Join(lines, "\n"), Run: func() error {
		k := bucketroles.Of(o)
		k.Flags = cloud
		for _, r := range p.roles {
			k.Plan(r.Use(), cloud.ForWorkers())
		}
		if cloud.Unattended { // a file's roles are all matched at the end
			return nil
		}
		if err := k.Match(groups...); err != nil {
			return fmt.Errorf("share and grants are there, but %w\nThen try again", err)
		}
		for _, r := range p.roles {
			r.BucketRoleResult = k.Result(r.Use())
			made.Roles = append(made.Roles, r)
		}
		return nil
	}}
}

// givingGrants joins the preparations of a partner's mirrors, which are planned one by one.
var givingGrants = &setup.Batch{}

// grantsStep is one step, because a group should get all its offers at once.
func (p *Plan) grantsStep(o *cli.Operator, made *Made) setup.Step {
	var lines []string
	var changes []*controlpb.WallChange
	for _, g := range p.Grants() {
		text := fmt.Sprintf("create the grant %s: group %s may %s", g.Name, g.Group, reach.Allows(g))
		if g.Create {
			text += ", and create topics"
		}
		lines, changes = append(lines, text), append(changes, g.Put())
	}
	return setup.Step{Text: strings.Join(lines, "\n"), Commands: setup.ChangesAccess(changes...), Part: &setup.Part{Batch: givingGrants, Run: func(ctx context.Context) error {
		made.Grants = append(made.Grants, p.Grants()...)
		return putGrants(ctx, o, p.Grants(), changes)
	}}}
}

// Grants returns the grants that the preparation creates.
func (p *Plan) Grants() []client.AccessGrant { return p.grants }

// Roles returns the roles that the preparation creates.
func (p *Plan) Roles() []Role { return p.roles }

// Creation returns the steps that create the mirrors, and name each at talk. A refused mirror doesn't stop the others.
func (p *Plan) Creation(o *cli.Operator, talk io.Writer, made *Made) (steps []setup.Step) {
	missing := slices.DeleteFunc(slices.Clone(p.mirrors), func(m planned) bool { return m.exists })
	faults, ended, refused := make([]error, len(missing)), 0, 0
	batch := &setup.Batch{Around: func(run func() (int, error)) (int, error) {
		made, err := run()
		if ended += made; err == nil && ended < len(missing) {
			return made, nil
		}
		return made - refused, cmp.Or(errors.Join(faults...), err)
	}}
	for i, m := range missing {
		r := &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: m.CreateMirror}}
		text := fmt.Sprintf("create the mirror %s of %s, in share %s, copied by group %s", m.GetTopic(), m.source(), m.GetShare(), m.GetSettings().GetGroup())
		create := func(ctx context.Context) error {
			err := o.Client.ChangeMirror(ctx, r)
			if err != nil {
				faults[i] = fmt.Errorf("create mirror %s: %w", m.GetTopic(), err)
			}
			if len(missing) > 1 && errors.As(err, new(*client.Refused)) {
				refused++
				return nil
			}
			return faults[i]
		}
		steps = append(steps, setup.Step{Text: text, Commands: setup.ChangesMirror(r), Part: &setup.Part{Batch: batch, Run: create, Done: func() {
			if faults[i] == nil {
				made.Mirrors = append(made.Mirrors, m.GetTopic())
				fmt.Fprintf(talk, "created mirror %s\n", m.GetTopic())
			}
		}}})
	}
	return steps
}

// putGrants creates grants, which may be the cluster's first. It fails if a group has yet to accept one.
func putGrants(ctx context.Context, o *cli.Operator, all []client.AccessGrant, changes []*controlpb.WallChange) error {
	refusals, err := o.Client.PutAll(ctx, changes)
	for i, why := range refusals {
		if why != nil {
			return fmt.Errorf("put grant %s: %w", all[i].Name, why)
		}
	}
	if err != nil {
		return fmt.Errorf("put grants: %w", err)
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	var accept []string
	have := grants.ByName(w)
	for _, g := range all {
		if have[g.Name].Waits || have[g.Name].Unasked {
			accept = append(accept, grants.AcceptCommand(g))
		}
	}
	if len(accept) > 0 {
		return fmt.Errorf("groups must agree to work for a mirror. Pass these commands on to their members or an admin, and then try again:\n  %s", strings.Join(accept, "\n  "))
	}
	return nil
}
