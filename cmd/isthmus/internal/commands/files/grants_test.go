package files

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// hasGrants checks the names of all of a group's grants and offers.
func (c *cluster) hasGrants(group string, want ...string) {
	c.Helper()
	var got []string
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		w, err := o.Client.AccessConfig(ctx)
		for _, g := range slices.Concat(w.Grants, w.Offers) {
			if g.Group == group {
				got = append(got, g.Name)
			}
		}
		return err
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		c.Errorf("%s has the grants %q, want %q", group, got, want)
	}
}

func TestAPlanNamesAllSharesOnce(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply"+c.with("shares: [{name: open}]\ngrants: [{name: all, group: lab, access: write, share: '*', create: true}]\n"),
		"group lab gains: write to all shares", "group lab gains: create topics in all shares", "!all topics of")
	c.says("apply -f " + c.file("more.yaml", "shares: [{name: later}]"))
	c.hasGrants("lab", "all", "all@default", "all@later", "all@open")
	c.answers("invite create prod --server kafka1.example --share * --access read,write,jobs",
		"+ all shares may write", "maintain all shares", "isthmus agent --join", "!all of ", "!all topics of")
	c.answers("invite create bi --server kafka2.example --share *", "bi will read all shares", "!all of ", "!all topics of")
}

func TestAJobsGroupGetsANewShareAlone(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with("grants: [{name: work, group: workers, access: jobs, share: '*'}, {name: read, group: workers, access: read, share: '*'}]\n"))
	c.answers("mirror create usual --from orders --share usual --group export --yes --wait 0s", "<nil>")
	c.answers("mirror create secret --from orders --share secret --group export --jobs-group vault --yes --wait 0s", "<nil>")
	c.hasGrants("workers", "read", "read@default", "read@secret", "read@usual", "work", "work@default", "work@usual")
	c.hasGrants("vault", "vault-jobs-secret")
}

func TestAnUndoKeepsAFilter(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	file := c.with(lab("never", filtered, "{name: refunds}"))
	c.settles(file)
	c.revoke("lab")
	c.hasGrants("lab")
	c.operate("revoke lab --undo", "lab has its access back.")
	c.hasGrants("lab", "lab-fetch-default", "lab-fetch-for-lab")
	c.says("diff"+file, "nothing to change", "!withheld")
	c.operate("grant create whole --group lab --access read --topic orders", "lab has a filter on orders")
}

func TestAnUndoLeavesADeletedCopyAway(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with("shares: [{name: open}, {name: secret}]\ngrants: [{name: all, group: lab, access: read, share: '*'}]\n"))
	c.operate("grant delete all@secret", "deleted")
	c.revoke("lab")
	c.hasGrants("lab")
	c.operate("revoke lab --undo", "grant all doesn't cover share secret")
	c.hasGrants("lab", "all", "all@default", "all@open")
}

func TestAnAccessFileGrantsAllShares(t *testing.T) {
	t.Parallel()
	d, first := newDeployed(t), issuedOn(1, strings.Replace(terraformsEntries, "share: orders", `share: "*"`, 1))
	d.deploy(first, first, "")
	d.operate("share create later --bucket mem://later", "created")
	d.hasGrants("bi", "read", "read@default", "read@later", "read@orders")
	d.operate("grant delete read@later", "deleted")
	second := strings.Replace(first, "01-01", "01-02", 1)
	d.deploy(second, second, "")
	d.hasGrants("bi", "read", "read@default", "read@orders")
	third := issuedOn(3, terraformsEntries)
	d.deploy(third, third, "")
	d.hasGrants("bi", "read")
}

func TestAnUnusedInvitationGoesWithItsGrants(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with())
	c.answers("invite create acme --name trial --account 444444444444 --topic refunds --topic scores:write --yes", "isthmus join ")
	c.answers("invite create acme --topic orders --where tenant=acme --format json --mirror-group export --yes", "<nil>")
	c.says("export --partners=false", "orders-for-acme", "group: acme")
	c.answers("invite delete trial", "deleted invitation trial")
	c.hasGrants("acme")
	c.says("export --partners=false", "!orders-for-acme", "!name: acme")
	c.answers("invite list", "!trial")
}

func TestAnExportKeepsExceptionsAndIdleDenials(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.says("apply -f " + c.file("all.yaml", `
shares: [{name: hr, bucket: "mem://hr"}, {name: shop, bucket: "mem://shop"}]
grants: [{name: all, group: prod, share: "*", access: read}]
authorizers: [{group: prod, mode: shadow}]
acls: [{group: prod, user: eve, deny: true, operation: [read], topic: orders}]
`))
	c.says("apply -f " + c.file("off.yaml", `authorizers: [{group: prod, mode: "off"}]`))
	c.byHand(func(ctx context.Context, o *cli.Operator) error { return o.Client.RemoveGrant(ctx, "all@hr") })
	exported := c.says("export", "except: [hr]")
	file := c.file("export.yaml", exported)
	c.says("diff -f " + file)

	empty := startCluster(t)
	empty.says("apply -f " + file)
	empty.hasGrants("prod", "all", "all@default", "all@shop")
	if again := empty.says("export"); again != exported {
		t.Errorf("the export\n%s\ngives\n%s", exported, again)
	}
	empty.says("apply -f " + empty.file("more.yaml", `grants: [{name: all, group: prod, share: "*", access: read, except: [shop]}]`))
	empty.hasGrants("prod", "all", "all@default")
}
