package bucketroles

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

const owner, stranger = "111111111111", "333333333333"

var now = time.Unix(1_000_000, 0)

func roleOf(group, access string) client.ShareRole {
	return client.ShareRole{Group: group, Role: access, ARN: "arn:aws:iam::" + owner + ":role/" + group + "-" + access}
}

func grantOf(group, access, share, topic string) client.AccessGrant {
	return client.AccessGrant{Name: strings.Join([]string{group, access, share, topic}, "-"), Group: group, Access: access, Share: share, Topic: topic}
}

// shop has the shares default and scores in one bucket. roles are those of default.
func shop(roles ...client.ShareRole) reach.Facts {
	f := reach.Facts{Now: now}.WithShares(
		client.Share{Name: "default", Bucket: "s3://shop", Account: owner, Roles: roles}, client.Share{Name: "scores", Bucket: "s3://shop"},
		client.Share{Name: "local", Bucket: "file:///data"})
	f.Bindings = []client.Binding{{Group: "prod"}, {Group: "acme"}}
	return f
}

// tasks describes what a command that has led from one state to another does to the roles.
func tasks(before, after reach.Facts, file *controlpb.AccessFile, named ...string) string {
	c := newCluster(after.Map())
	c.rights.Admin, c.accounts = true, map[string]client.Account{"prod": {ID: owner}, "acme": {ID: stranger}}
	c.addTerraforms(file)
	var all []string
	for _, t := range newKeeper(nil).decide(c, index(before.Map()), append(changedGroups(index(before.Map()), c.groups), named...)) {
		for verb, does := range map[string]bool{"put": t.put, "open": t.open, "close": t.shut, "fail": t.fault != nil} {
			if does {
				all = append(all, fmt.Sprintf("%s %s/%s/%s", verb, t.Share, t.Group, t.Access))
			}
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestRolesFollowGrants(t *testing.T) {
	t.Parallel()
	reads, scores := grantOf("acme", "fetch", "default", "orders"), grantOf("prod", "fetch", "scores", "")
	expired := reads
	expired.Until = now.Add(-time.Hour)
	withRoles := shop(roleOf("prod", "jobs"), roleOf("acme", "fetch")).WithGrants(grantOf("prod", "jobs", "default", ""))
	closed := withRoles.WithClosed(client.ClosedRole{Share: "default", Group: "acme", Role: "fetch", ARN: roleOf("acme", "fetch").ARN})
	own := shop(roleOf("acme", "fetch")).WithGrants(reads, grantOf("prod", "produce", "default", ""))
	none := shop(roleOf("jobs", "jobs"), client.ShareRole{Group: "prod", Role: "produce"})
	mixed := own.WithRole("scores", roleOf("prod", "fetch")).WithGrants(scores)
	mirrored := own.WithRole("scores", roleOf("workers", "jobs"))
	mirrored.Mirrors = []mirrortext.Mirror{{Topic: "copy", Share: "scores"}}
	for name, c := range map[string]struct {
		before, after reach.Facts
		want          string
	}{
		"workers' role for a mirror":   {mirrored, mirrored.WithGrants(grantOf("prod", "fetch", "default", "")), ""},
		"a partner writes back":        {withRoles, withRoles.WithGrants(grantOf("acme", "produce", "scores", "")), "put scores/acme/produce"},
		"the owner reads a new share":  {withRoles, withRoles.WithGrants(scores), "put scores/prod/fetch"},
		"a share without a cloud":      {withRoles, withRoles.WithGrants(grantOf("prod", "fetch", "local", "")), ""},
		"a grant for all shares":       {withRoles, withRoles.WithGrants(grantOf("prod", "fetch", controlpb.AllShares, "")), ""},
		"a role that is there":         {withRoles, withRoles.WithGrants(reads), ""},
		"a closed role":                {closed, closed.WithGrants(reads), "open default/acme/fetch"},
		"the last grant goes":          {withRoles.WithGrants(reads), withRoles, "close default/acme/fetch"},
		"the last grant is ended":      {withRoles.WithGrants(reads), withRoles.WithGrants(expired), "close default/acme/fetch"},
		"it had expired before":        {withRoles.WithGrants(expired), withRoles.WithGrants(expired), ""},
		"own credentials":              {own, own.WithGrants(scores), ""},
		"own credentials, by its word": {none, none.WithGrants(scores), ""},
		"own credentials in one share": {mixed, mixed.WithGrants(grantOf("prod", "produce", "scores", "")), "put scores/prod/produce"},
	} {
		if got := tasks(c.before, c.after, nil); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestATableRoleIsRewrittenUntilItHasItsTables(t *testing.T) {
	t.Parallel()
	orders, prices, u := grantOf("acme", "table", "default", "orders"), grantOf("acme", "table", "default", "prices"), Use{"default", "acme", "table"}
	role := roleOf("acme", "table")
	one := shop(role).WithGrants(orders)
	two := one.WithGrants(prices)
	role.Tables = index(one.Map())["acme"].tables(u)
	const put = "put default/acme/table"
	file := &controlpb.AccessFile{
		Shares: []*controlpb.Share{{Name: "default", Roles: []*controlpb.ShareRole{{Group: "acme", Role: "table"}}}},
		Grants: []*controlpb.Grant{orders.Put().GetPutGrant()},
	}
	for name, c := range map[string]struct {
		before, after reach.Facts
		file          *controlpb.AccessFile
		want          string
	}{
		"a further table":           {one, two, nil, put},
		"one table less":            {two, one, nil, put},
		"a role of version 0.6":     {two, two, nil, ""},
		"it has its tables":         {one, one.WithRole("default", role), nil, ""},
		"the last run has failed":   {two, two.WithRole("default", role), nil, put},
		"Terraform's role":          {two, one, file, ""},
		"Terraform's role lacks it": {one, two, file, "fail default/acme/table"},
	} {
		if got := tasks(c.before, c.after, c.file, "acme", "acme"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyATableRoleThatIsNamedWithItsGrantsNeedsNoCredentials(t *testing.T) {
	t.Parallel()
	named := shop(roleOf("acme", "table"))
	granted := named.WithGrants(grantOf("acme", "table", "default", "orders"))
	for i, before := range []reach.Facts{shop(), named} {
		c := newCluster(granted.Map())
		c.rights.Admin = true
		if todo := newKeeper(nil).decide(c, index(before.Map()), []string{"acme"}); len(todo) != 1 || !todo[0].put || todo[0].vouchedFor != (i == 0) {
			t.Errorf("%d: %+v", i, todo)
		}
	}
}
