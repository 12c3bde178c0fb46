package access

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/control/client"
)

// grantMirrors gives a group grants for mirrors instead of their sources, and its role at the bucket of their share.
func grantMirrors(ctx context.Context, o *cli.Operator, cmd *cobra.Command, cloud *setup.Flags, instead *mirrors.Instead, w client.AccessConfig, all []client.AccessGrant) error {
	if err := grants.TakeShares(ctx, o, all, grants.LeaveOutShare); err != nil {
		return err
	}
	o.NoteUnknown(ctx, "group", all[0].Group) // before the plan asks
	plan, err := instead.Prepare(o, all)
	if err != nil {
		return err
	}
	if err := nameGrants(w, all, cmd.Flags().Args()); err != nil {
		return err
	}
	made, err := plan.Apply(o, cmd, cloud)
	if err != nil {
		return err
	}
	var put []client.AccessGrant // these say whether the group has yet to accept them
	err = putGrants(o, w, all, func(_, g client.AccessGrant) error {
		put = append(put, g)
		fmt.Fprintf(cloud.Talk(o), "created grant %s: group %s reads the mirror %s\n", g.Name, g.Group, g.Topic)
		return nil
	})
	if err != nil {
		return err
	}
	role := mirrors.Role{Share: all[0].Share, Group: all[0].Group, Access: grants.Fetch}
	if !w.Open {
		if role.BucketRoleResult, err = setup.BucketRole(o, cmd, cloud, role.Share, role.Group, role.Access); err != nil {
			return fmt.Errorf("mirror and grant are there, but the group's role at the bucket is not: %w (%s creates it)", setup.AfterChanges(err), cloudsetup.RoleCommand(role.Share, role.Group, role.Access))
		}
		made.Roles = append(made.Roles, role)
	}
	return o.Print(struct {
		client.AccessGrant
		MoreGrants []client.AccessGrant `json:"more_grants,omitempty"`
		Created    mirrors.Made         `json:"created"`
	}{put[0], put[1:], made}, "", nil)
}

// offerMirrors offers a mirror if a grant for some topics is the first to open a share to the group's agents.
func offerMirrors(ctx context.Context, o *cli.Operator, w client.AccessConfig, all []client.AccessGrant) {
	known := reach.From(w, nil, time.Now()).Map()
	for i, g := range all {
		_, opened := known.AtBucket(g.Group, g.Share)
		if g.Topic == "" || (opened && !w.Unenforced) || slices.ContainsFunc(all[:i], func(x client.AccessGrant) bool { return x.Share == g.Share }) {
			continue
		}
		for _, offer := range mirrors.Offer(ctx, o, g) {
			o.Note("this opens the whole share %s to the agents of group %s. %s", g.Share, g.Group, offer)
		}
	}
}
