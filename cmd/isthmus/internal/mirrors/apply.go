package mirrors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Made is what a plan has created.
type Made struct {
	Share   *client.Share        `json:"share,omitempty"`
	Grants  []client.AccessGrant `json:"grants,omitempty"`
	Roles   []Role               `json:"bucket_roles,omitempty"`
	Mirrors []string             `json:"mirrors,omitempty"`
}

// lines lists what the plan creates.
func (p *Plan) lines() (all []string) {
	if p.newShare {
		all = append(all, fmt.Sprintf("the share %s, in %s", p.share.Name, p.share.Bucket))
	}
	for _, m := range p.mirrors {
		if !m.exists {
			all = append(all, fmt.Sprintf("the mirror %s of %s, in share %s, copied by group %s", m.GetTopic(), m.source(), m.GetShare(), m.GetSettings().GetGroup()))
		}
	}
	for _, g := range slices.Concat(p.grants, p.kept) {
		line := fmt.Sprintf("the grant %s: group %s may %s %s", g.Name, g.Group, words.Verb(g.Access), words.Topics(g.Share, g.Topic, false))
		if g.Create {
			line += ", and create topics"
		}
		all = append(all, line)
	}
	for _, r := range p.roles {
		all = append(all, fmt.Sprintf("the role %s/%s at the bucket of %s, if the bucket needs one", r.Group, r.Access, r.Share))
	}
	return all
}

// Apply says what the plan creates, asks on a terminal, and creates it. The mirrors come last, and a new plan continues after a failure.
func (p *Plan) Apply(o *cli.Operator, cmd *cobra.Command, cloud *setup.Flags) (made Made, err error) {
	lines := p.lines()
	if len(lines) > 0 {
		fmt.Fprintf(o.Err, "\n  This creates\n    %s\n\n", strings.Join(lines, "\n    "))
	}
	for _, m := range p.mirrors {
		// Not to standard output: people pass that on with an invitation, and readers must not see the conditions.
		if f := mirrortext.FilterOf(m.GetSettings().GetFilter()); f != nil {
			fmt.Fprintf(o.Err, "  %s gets only this of %s\n    %s\n\n", m.GetTopic(), m.source(), printable.Line(f.String()))
		}
	}
	for _, m := range p.mirrors {
		switch ms := m.GetSettings().GetRetentionMs(); {
		case m.exists:
		case p.order.Start.later:
			p.note("%s gets nothing of %s before %s", m.GetTopic(), m.source(), p.order.Start)
		case ms > 0:
			p.note("retention counts from the copy, so readers first get the whole history for %s (--start leaves it out)", overview.Duration(time.Duration(ms)*time.Millisecond))
		}
	}
	p.Note(o)
	if err := o.ConfirmAccess(cmd, cloud.Yes, p.change); err != nil {
		return made, err
	}
	if err := o.ConfirmOnTerminal(cmd, cloud.Yes || len(lines) == 0, "create this"); err != nil {
		return made, err
	}
	if p.Question != "" && len(lines) > 0 {
		if err := cloud.AskAhead(cmd, o, p.Question); err != nil {
			return made, err
		}
	}
	if p.newShare {
		if err := step(o, func(ctx context.Context) error { return o.Client.PutShare(ctx, p.share) }); err != nil {
			return made, fmt.Errorf("create share %s: %w", p.share.Name, err)
		}
		made.Share = &p.share
	}
	made.Grants = slices.Concat(p.kept, p.grants)
	if err := putGrants(o, made.Grants, p.enforces); err != nil {
		if len(p.kept) > 0 { // the next plan no longer makes the first grant
			o.Note("running this again does not give groups their access to the share default back: compare isthmus grant list with the list above")
		}
		return made, err
	}
	if made.Roles, err = p.createRoles(o, cmd, cloud); err != nil {
		return made, err
	}
	var faults []error
	for _, m := range p.mirrors {
		if m.exists {
			continue
		}
		err := Change(o, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: m.CreateMirror}})
		if err == nil {
			made.Mirrors = append(made.Mirrors, m.GetTopic())
			fmt.Fprintf(cloud.Talk(o), "created mirror %s\n", m.GetTopic())
			continue
		}
		faults = append(faults, fmt.Errorf("create mirror %s: %w", m.GetTopic(), err))
		if !errors.As(err, new(*client.Refused)) {
			break
		}
	}
	if len(faults) > 0 && len(lines) > len(faults) {
		o.Note("what was created stays, and the same command continues from there")
	}
	printed := slices.ContainsFunc(made.Roles, func(r Role) bool { return r.Printed != "" }) // nothing is copied until somebody applies that
	if p.order.Reader != "" && p.order.Settings.GetFilter() != nil && len(made.Mirrors) > 0 && !printed {
		noteFirstRecords(o, made.Mirrors)
	}
	return made, errors.Join(faults...)
}

// putGrants creates grants, which may be the cluster's first. It fails if a group has yet to accept one.
func putGrants(o *cli.Operator, all []client.AccessGrant, first bool) error {
	return step(o, func(ctx context.Context) error {
		if _, err := grants.Put(ctx, o, all, first); err != nil {
			return err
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
	})
}

func (p *Plan) createRoles(o *cli.Operator, cmd *cobra.Command, cloud *setup.Flags) (made []Role, err error) {
	defer func(was setup.Flags) {
		cloud.Yes, cloud.Role, cloud.Options, cloud.Step = was.Yes, was.Role, was.Options, was.Step
	}(*cloud)
	cloud.Step = true
	cloud.Yes = cloud.Yes || play.Current() != nil // its cloud is made up
	// These flags are about a reader's role.
	if cloud.Principals, cloud.ExternalID = nil, ""; !strings.EqualFold(strings.TrimSpace(cloud.Role), "none") {
		cloud.Role = ""
	}
	for _, r := range p.roles {
		if r.BucketRoleResult, err = setup.BucketRole(o, cmd, cloud, r.Share, r.Group, r.Access); err != nil {
			return made, fmt.Errorf("share and grants are there, but a role at the bucket is not: %w. Create it with %s, and then try again", setup.AfterChanges(err), cloudsetup.RoleCommand(r.Share, r.Group, r.Access))
		}
		made = append(made, r)
	}
	return made, nil
}
