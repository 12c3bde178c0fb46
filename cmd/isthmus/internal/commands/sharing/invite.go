package sharing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
)

func newInvite() *cobra.Command {
	return cli.Parent("invite", "Invite another account or a guest to a share, and track its progress",
		"  isthmus invite create analytics --account 333333333333 --share orders --access read --until 90d\n  isthmus invite list",
		newInviteCreate(), newInviteList(), newInviteDescribe(), newInviteDelete())
}

// invitationView is an invitation with its progress in words.
type invitationView struct {
	client.Invitation
	Progress string `json:"progress"`
	Command  string `json:"command,omitempty"` // that helps
}

func viewOf(i client.Invitation) invitationView {
	text, command := invite.Progress(i)
	return invitationView{i, text, command}
}

// readInvitations returns all invitations, and the facts by which they are ready.
func readInvitations(ctx context.Context, o *cli.Operator) ([]client.Invitation, *reach.Map, error) {
	c, err := reading.Of(ctx, o.Client, reading.Invitations, reading.AccessConfig)
	known := reach.From(c.AccessConfig, nil, time.Now()).Map()
	return invite.Settled(c.Invitations, known), known, err
}

// invitationHelp says what to do about invitations, and about the roles that those which have ended have left open.
func invitationHelp(a overview.Adviser, views []invitationView) (help []overview.Remark) {
	open := a.LeftoverRoles()
	for _, v := range views {
		left := slices.IndexFunc(open, func(w reach.Way) bool { return w.Role == v.BucketRole })
		if v.Stage == client.StageEnded && left >= 0 {
			help = append(help, a.OpenRole(open[left]))
			open = slices.Delete(open, left, left+1)
		}
		if v.Command != "" {
			help = append(help, a.Invitation(v.Invitation))
		}
	}
	return help
}

func newInviteList() *cobra.Command {
	var share string
	cmd := &cobra.Command{Use: "list", Short: "List invitations, and what is missing for each", Example: "  isthmus invite list\n  isthmus invite list --share orders -o json"}
	cmd.Flags().StringVar(&share, "share", "", "only invitations to this share")
	narrow := cli.AddFilters(cmd,
		cli.By("group", func(i client.Invitation) string { return i.Grant.Group }),
		grants.ByAccess(func(i client.Invitation) string { return i.Grant.Access }))
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		all, known, err := readInvitations(ctx, o)
		if err != nil {
			return err
		}
		if all, err = narrow(ctx, o, all); err != nil {
			return err
		}
		o.NoteUnknown(ctx, "share", share)
		views, rows := []invitationView{}, [][]any{}
		for _, i := range all {
			if share != "" && i.Grant.Share != share {
				continue
			}
			v := viewOf(i)
			account := i.Account.String()
			if i.Guest != "" {
				account = "guest"
			}
			views, rows = append(views, v), append(rows, []any{i.Name, account, i.Grant.Access, i.Grant.Share, grants.UntilOf(i.Grant), v.Progress})
		}
		if err := o.Print(views, "INVITATION\tACCOUNT\tACCESS\tSHARE\tUNTIL\tPROGRESS", rows); err != nil || o.JSON {
			return err
		}
		rights, err := o.Client.Rights(ctx)
		if help := invitationHelp(overview.Adviser{Facts: partners.Facts{Map: known}, Rights: rights}, views); err == nil && len(help) > 0 {
			_, err = fmt.Fprint(o.Out, "\n"+overview.Join(help))
		}
		return err
	})
}

// findInvitation returns the invitation with a name, or the only one of the group with that name.
func findInvitation(ctx context.Context, o *cli.Operator, name string) (client.Invitation, error) {
	all, _, err := readInvitations(ctx, o)
	if err != nil {
		return client.Invitation{}, err
	}
	var names, ofGroup []string
	var found client.Invitation
	for _, i := range all {
		if i.Name == name {
			return i, nil
		}
		if names = append(names, i.Name); i.Grant.Group == name {
			ofGroup, found = append(ofGroup, i.Name), i
		}
	}
	switch len(ofGroup) {
	case 0:
		return found, errors.New(o.Sight(ctx).Missing("invitation", name, names))
	case 1:
		return found, nil
	}
	return found, fmt.Errorf("group %s has several invitations: name one of %s", name, strings.Join(ofGroup, ", "))
}

func newInviteDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe NAME", Short: "Show an invitation, and what is missing", Args: cobra.ExactArgs(1),
		Long:    "describe shows an invitation. NAME may be a group with only one. The invitation code can't be shown again: the cluster keeps only a hash.",
		Example: "  isthmus invite describe analytics-fetch-orders",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		i, err := findInvitation(ctx, o, args[0])
		if err != nil {
			return err
		}
		v := viewOf(i)
		return o.Print(v, "", v.rows())
	})
}

func (v invitationView) rows() [][]any {
	i, joined := v.Invitation, "-"
	if !i.Joined.IsZero() {
		joined = i.Joined.Format(time.RFC3339) + " by " + i.JoinedBy
	}
	who, line := []any{"account", accountText(i.Account)}, [][]any{{"code expires", i.Expires.Format(time.RFC3339)}, {"joined", joined}}
	if i.Guest != "" {
		who, line = []any{"guest at", i.Guest}, nil
	}
	return slices.Concat([][]any{
		{"invitation", i.Name}, {"group", i.Grant.Group}, who, {"access", i.Grant.Access}, {"share", i.Grant.Share},
		{"topics", grants.TopicsOf(i.Grant)}, {"until", grants.UntilOf(i.Grant)}, {"bucket role", words.OrDash(i.BucketRole)},
		{"invited", i.Created.Format(time.RFC3339) + " by " + i.InvitedBy},
	}, line, [][]any{{"progress", v.Progress}, {"try", words.OrDash(v.Command)}})
}

// accountText returns an account with its name, or a dash.
func accountText(a client.Account) string {
	switch {
	case a.ID == "":
		return "-"
	case a.Name == "":
		return a.String()
	}
	return a.Name + " (" + a.String() + ")"
}

func newInviteDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete an invitation, so that its code stops working",
		Long: `delete deletes an invitation. If nobody has joined with it, it also deletes its grants, the mirrors that were made for them, and any
group that it created, and closes its roles at the bucket.

An account that has joined keeps its access, and so does a guest. isthmus revoke GROUP removes all that access, also at the bucket.`,
		Example: "  isthmus invite delete analytics-fetch-orders",
	}
	one := func(ctx context.Context, o *cli.Operator, name string) error {
		i, err := findInvitation(ctx, o, name)
		if err != nil {
			return err
		}
		// The group goes with its invitation only if it has no grant left. And the code must stop working in any case.
		removal := removeUnused(ctx, planner.Planner{O: o, Cloud: setup.ForFiles()}, i)
		if err := errors.Join(removal, o.Client.RemoveInvitation(o.Life, i.Name)); err != nil {
			return err
		}
		switch {
		case i.Joined.IsZero() || i.Stage == client.StageEnded:
		case i.Guest != "":
			fmt.Fprintf(o.Err, "The guest %s keeps its access and its password. This revokes all its access: isthmus revoke %[1]s\n", i.Grant.Group)
		default:
			fmt.Fprintf(o.Err, "%s has joined and keeps its access. This revokes all its access, also at the bucket: isthmus revoke %[1]s\n", i.Grant.Group)
		}
		return o.Print(map[string]string{"name": i.Name}, "", [][]any{{"deleted invitation " + i.Name}})
	}
	return cli.AsOperatorForAll(cmd, func(ctx context.Context, o *cli.Operator, names []string) error {
		alone := func(string) bool { return true }
		if len(names) > 2 { // the first goes alone anyway
			// The codes must stop working in any case, so this read may fail, and leaves most of the time to the first name.
			briefly, cancel := context.WithTimeout(ctx, cli.Timeout/3)
			defer cancel()
			if c, err := reading.Of(briefly, o.Client, reading.Reach, reading.Invitations); err == nil {
				related := relatedInvitations(c, names)
				alone = func(name string) bool { return related[name] }
			}
		}
		return o.ForEach(ctx, names, alone, one)
	})
}

// relatedInvitations returns those of some invitations whose removal depends on that of others: the last one of a group takes the group along,
// and the last reader of a mirror the mirror.
func relatedInvitations(c reading.Cluster, names []string) map[string]bool {
	byGroup, related := map[string][]string{}, map[string]bool{}
	for _, i := range c.Invitations {
		if slices.Contains(names, i.Name) {
			byGroup[i.Grant.Group] = append(byGroup[i.Grant.Group], i.Name)
		}
	}
	sharesMirror := map[string]bool{}
	for _, g := range c.Grants {
		if _, isMirror := c.Reach.Mirror(g.Topic); isMirror && g.Share != mirrortext.ShareFor(g.Group) {
			sharesMirror[g.Group] = true
		}
	}
	for group, own := range byGroup {
		for _, name := range own {
			related[name] = len(own) > 1 || sharesMirror[group]
		}
	}
	return related
}

// removeUnused removes the topics of an invitation that nobody has joined with. A group that is in the cluster anyway keeps those that
// it has got in another way.
func removeUnused(ctx context.Context, x planner.Planner, i client.Invitation) error {
	if !i.Joined.IsZero() {
		return nil
	}
	v, err := mirrors.Look(ctx, x.O, planner.Parts...)
	if err != nil {
		return err
	}
	t, w := partners.Of(v.Partners(), i.Grant.Group), planner.Wish{Group: i.Grant.Group}
	for _, term := range t.Topics {
		g := term.Grant
		isOwn := (t.Invited && i.Binds) || g.Name == i.Name || strings.HasPrefix(g.Name, i.Name+"-")
		if isOwn && v.Rights.Decides(g.Share) && g.CopyOf == "" {
			w.Remove = append(w.Remove, planner.Removal{Grant: g.Name})
		}
	}
	if len(w.Remove) == 0 {
		return nil
	}
	p, err := x.Plan(ctx, v, w)
	if err != nil {
		return err
	}
	return p.Apply()
}

// invitationNames completes the names of invitations.
var invitationNames = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	all, err := o.Client.Invitations(ctx, "")
	for _, i := range all {
		names = append(names, i.Name)
	}
	return names, err
}}
