package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reconcile"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tryChanges makes changes to a copy of the cluster's shares, groups, grants and bindings, and reports those that the control plane
// would refuse. That way an invalid file changes nothing. name returns the object of a change, for errors.
func tryChanges(have client.AccessConfig, changes []*controlpb.WallChange, name func(change int) string) error {
	state := reconcile.EmptyState()
	put := func(at int64, change *controlpb.WallChange) control.Result {
		return state.Apply(&controlpb.Command{Time: at, Op: &controlpb.Command_ChangeWalls{
			ChangeWalls: &controlpb.ChangeWallsCommand{Change: change, GossipKey: make([]byte, 32)},
		}})
	}
	for _, change := range changesFor(have) {
		if put(1, change).Code != 0 {
			return nil // a newer control plane has rules that this program does not know, so only it can check
		}
	}
	now := time.Now().UnixMilli()
	var faults clusterfile.Faults
	for i, change := range changes {
		if r := put(now, change); r.Code != 0 {
			faults.Add(fmt.Errorf("put %s: %w", name(i), &client.Refused{Code: r.Code, Reason: r.Reason}))
		}
	}
	if err := faults.Err(); err != nil {
		return fmt.Errorf("%w; nothing was changed: correct the file and apply it again", err)
	}
	return nil
}

// checkShares refuses a grant for a topic of another share. It would open its own share, and not that topic.
func checkShares(ctx context.Context, o *cli.Operator, changes []*controlpb.WallChange) error {
	found, err := o.Client.Topics(ctx, topic.Query{All: true})
	if err != nil {
		return err
	}
	shareOf := map[string]string{}
	for _, f := range found {
		shareOf[f.Topic.Name] = f.Topic.Share
	}
	var faults clusterfile.Faults
	for _, change := range changes {
		g := change.GetPutGrant()
		if in := shareOf[g.GetTopic()]; in != "" && !g.GetPrefix() && in != g.GetShare() {
			faults.Add(fmt.Errorf("grant %s: topic %s is in share %s: write share: %[3]s", g.GetName(), g.GetTopic(), in))
		}
	}
	return faults.Err()
}

// checkWithTerraform reports the changes that the control plane would refuse because Terraform owns their objects.
func checkWithTerraform(ctx context.Context, o *cli.Operator, changes []*controlpb.WallChange) error {
	owned, err := grants.TerraformsObjects(ctx, o)
	if err != nil || owned == nil {
		return err
	}
	reasons, err := o.Client.CheckChanges(ctx, &controlpb.CheckChangesRequest{Access: changes})
	if errors.Is(err, client.ErrDenied) { // --dry-run needs only the right view
		return nil
	}
	var faults clusterfile.Faults
	for _, reason := range reasons {
		if reason != "" {
			faults.Add(errors.New(reason))
		}
	}
	if refused := faults.Err(); refused != nil {
		return fmt.Errorf("%w; nothing was changed", refused)
	}
	return err
}

// changesFor returns the changes that create the given objects. While a cluster admits everybody, all its bindings belong to agents
// that joined with a token. They don't count as first bindings, so they are left out.
func changesFor(have client.AccessConfig) []*controlpb.WallChange {
	var changes []*controlpb.WallChange
	for _, s := range have.Shares {
		changes = append(changes, s.Put())
	}
	for _, g := range have.Groups {
		changes = append(changes, g.Put())
	}
	for _, g := range have.Grants {
		changes = append(changes, g.Put())
	}
	if have.Open {
		return changes
	}
	slices.SortStableFunc(have.Bindings, func(a, b client.Binding) int { return compareAdmin(a.Admin, b.Admin) })
	for _, b := range have.Bindings {
		changes = append(changes, b.Put())
	}
	return changes
}

// compareAdmin sorts bindings with admin first, because the first binding of a cluster must have it.
func compareAdmin(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
