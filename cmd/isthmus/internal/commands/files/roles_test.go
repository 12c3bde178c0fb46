package files

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
)

const (
	atS3     = "shares: [{name: lake, bucket: 's3://lake?endpoint=http://127.0.0.1:1', account: '111111111111'%s}]\n"
	acmeUses = "groups: [{name: acme, account: {cloud: aws, id: '444444444444'}}]\ngrants: [{name: read, group: acme, access: read, share: lake}]\n"
	acmeLogs = "- {name: acme, match: {arn: 'arn:aws:iam::444444444444:role/agents'}, grant: {group: acme, roles: fetch}}\n"
)

func lakeWith(roles string) string { return strings.Replace(atS3, "%s", roles, 1) }

func TestABindingThatLocksOutSaysWhichRolesAreLeft(t *testing.T) {
	t.Parallel()
	const named = ", roles: [{group: acme, role: read, role_arn: 'arn:aws:iam::111111111111:role/acme'}]"
	c := startCluster(t)
	c.says("apply --login open -f "+c.file("all.yaml", lakeWith(named)+acmeUses+adminBinding+acmeLogs), "first binding", "!cannot tell")

	c = startCluster(t)
	file := c.file("all.yaml", lakeWith("")+acmeUses+adminBinding+acmeLogs)
	c.exits(1, "apply --login open -f "+file, "can no longer log in", "isthmus share role --group acme")
	c.as("admin").says("diff -f "+file, "nothing to change")

	c = startCluster(t)
	c.answers("binding create admin --uri spiffe://lab/admin --admin", "created binding admin", "<nil>", "!cannot tell")
	admin := c.as("admin")
	admin.answers("binding create next --uri spiffe://lab/next --admin", "<nil>")
	admin.answers("binding delete admin", "<nil>", "!cannot tell")
}

func TestAFileKeepsWhatTheClusterKnowsOfATableRole(t *testing.T) {
	t.Parallel()
	c := startCluster(t).as("admin")
	role := client.ShareRole{Group: "bi", Role: "table", ARN: "arn:aws:iam::111111111111:role/bi", ExternalID: "x", Tables: "outdated"}
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		return o.Client.PutShare(ctx, client.Share{Name: "lake", Bucket: "s3://lake?endpoint=http://127.0.0.1:1", Roles: []client.ShareRole{role}})
	})
	c.says("diff -f "+c.file("same.yaml", c.says("export")), "nothing to change")
	c.says("apply -f " + c.file("lake.yaml", lakeWith("")))
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		w, err := o.Client.AccessConfig(ctx)
		if !slices.ContainsFunc(w.Shares, func(s client.Share) bool { return s.Account != "" && slices.Contains(s.Roles, role) }) {
			t.Errorf("the shares are %+v", w.Shares)
		}
		return err
	})
}

func TestAPartnersMirrorFromPlainEntriesStillPauses(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.settles(c.with(lab("never", filtered)))
	empty := startShop(t)
	empty.says("apply -f " + empty.file("plain.yaml", strings.ReplaceAll(c.says("export --partners=false"), c.bucket(), empty.bucket())))
	empty.answers("mirror list -o json", `!"paused":true`)
	empty.revoke("lab")
	empty.answers("mirror list -o json", `"paused":true`)
}

// bucket returns that of the share default.
func (c *cluster) bucket() (url string) {
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		w, err := o.Client.AccessConfig(ctx)
		for _, s := range w.Shares {
			if s.Name == "default" {
				url = s.Bucket
			}
		}
		return err
	})
	return url
}

func TestAnUndoLeavesABypassAway(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.settles(c.with(lab("never", filtered)))
	c.operate("share create more", "created")
	c.operate("grant create later --group lab --access read --share more --topic copy", "created")
	c.revoke("lab")
	c.answers("mirror create copy --from orders --share more --group export --yes --wait 0s", "<nil>")
	c.answers("revoke lab --undo", "lab has its access back, except grant later", "<nil>")
	c.hasGrants("lab", "lab-fetch-for-lab")
}

func TestTheCodeOfAnOwnServerCopiesMirrors(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with())
	c.answers("invite create prod --server kafka1.example --share * --access read,write,jobs -o json", `"roles":["fetch","jobs","mirror","produce"]`)
	c.answers("invite create bi --server kafka2.example --share * -o json", `"roles":["fetch"]`)
	c.answers("group create edge --roles fetch,produce", "<nil>")
	c.answers("invite create edge --server kafka3.example --share * --access read,write -o json", `"roles":["fetch","produce"]`)
}
