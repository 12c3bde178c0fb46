package access

import (
	"cmp"
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Terraform's file knows nothing of what operators, invitations and mirrors have done since. Applying it again must not undo that.

// keepLimits completes the wanted groups and grants with the limits that their entries leave out.
func keepLimits(o *cli.Operator, file *clusterfile.File, have client.AccessConfig, want *client.AccessConfig) {
	groups := map[string]client.AgentGroup{}
	for _, g := range have.Groups {
		groups[g.Name] = g
	}
	for i, entry := range file.Groups {
		was := groups[entry.Name]
		entry.KeepOmitted(clusterfile.GroupOf(was, nil))
		g := entry.Group()
		if g.Budgets = cmp.Or(g.Budgets, was.Budgets); g.TopicPrefixes == nil {
			g.TopicPrefixes = was.TopicPrefixes
		}
		want.Groups[i] = g
	}
	there := grants.ByName(have)
	for i, entry := range slices.DeleteFunc(slices.Clone(file.Grants), func(g clusterfile.Grant) bool { return g.Waits }) {
		was := there[entry.Name]
		switch {
		case !entry.Omits("until") || was.Group != entry.Group || was.Share != entry.Share || was.Access != entry.Access:
		case grants.HasEnded(was):
			was.Waits, was.Unasked = false, false
			want.Grants[i] = was
			o.Note("the grant %s has expired, and stays so: isthmus grant alter %[1]s --until never renews it", was.Name)
		default:
			want.Grants[i].Until = was.Until
		}
	}
}

// roleUse identifies a bucket role.
type roleUse struct{ share, group, access string }

// keepRoles adds the bucket roles of invitations, requests and mirrors to the wanted shares. It names the other roles that they lose.
func keepRoles(ctx context.Context, o *cli.Operator, have client.AccessConfig, want []client.Share) error {
	var kept map[roleUse]bool
	for i, share := range want {
		at := slices.IndexFunc(have.Shares, func(s client.Share) bool { return s.Name == share.Name })
		if at < 0 {
			continue
		}
		for _, r := range have.Shares[at].Roles {
			if slices.ContainsFunc(share.Roles, func(named client.ShareRole) bool { return named.Group == r.Group && named.Role == r.Role }) {
				continue
			}
			if kept == nil {
				var err error
				if kept, err = rolesInUse(ctx, o, have); err != nil {
					return err
				}
			}
			if kept[roleUse{share.Name, r.Group, r.Role}] {
				want[i].Roles = append(want[i].Roles, r)
			} else {
				o.Note("the file removes the bucket role %s/%s from share %s, because it leaves the role out; the role itself stays at the cloud: %s",
					r.Group, r.Role, share.Name, cmp.Or(r.ARN, "none"))
			}
		}
	}
	return nil
}

// rolesInUse returns the bucket roles that invitations, requests and mirrors need.
func rolesInUse(ctx context.Context, o *cli.Operator, have client.AccessConfig) (map[roleUse]bool, error) {
	invitations, noInvitations := o.Client.Invitations(ctx, "")
	facts, noFacts := o.Client.FileFacts(ctx)
	mirrors, noMirrors := o.Client.ListMirrors(ctx, "")
	if err := cmp.Or(noInvitations, noFacts, noMirrors); err != nil {
		return nil, err
	}
	used, mirrored := map[roleUse]bool{}, map[string]bool{}
	for _, i := range invitations {
		used[roleUse{i.Grant.Share, i.Grant.Group, i.Grant.Access}] = true
	}
	for _, m := range mirrors.GetMirrors() {
		group := m.GetMirror().GetSettings().GetGroup()
		mirrored[m.GetShare()] = true
		used[roleUse{m.GetMirror().GetSource().GetShare(), group, grants.Fetch}] = true
		used[roleUse{m.GetShare(), group, controlpb.RoleProduce}] = true
		used[roleUse{m.GetShare(), group, grants.Fetch}] = true
	}
	for _, g := range grants.WithOffers(have) {
		if facts.GetGrantOrigins()[g.Name] != "" || (g.Access == grants.Jobs && mirrored[g.Share]) { // the grant outlives its invitation
			used[roleUse{g.Share, g.Group, g.Access}] = true
		}
	}
	return used, nil
}
