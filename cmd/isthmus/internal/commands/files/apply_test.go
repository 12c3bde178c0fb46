package files

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/node"
)

const (
	orders = "groups: [{name: lab}]\ntopics: [{name: orders, config: {retention.ms: 30d}}]\n"
	trial  = "grants:\n- {name: trial, group: lab, access: read, topic: orders, until: 30d}\n"
)

func TestDiffSaysWhoGainsAndLoses(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	file := c.file("a.yaml", orders+trial)
	c.exits(3, "diff -f "+file, "+ create topic orders", "group lab gains: read the topic orders of default until 20", "!loses")
	c.says("export", "!orders")
	c.says("apply -f "+file, "made 3 changes")
	c.says("diff -f "+file, "nothing to change in 3 objects") // 30d doesn't move

	diff := func(text string, says ...string) {
		t.Helper()
		c.exits(3, "diff --prune -f "+c.file("a.yaml", text), says...)
	}
	diff(orders+strings.Replace(trial, "30d", "2d", 1), "~ alter grant trial", "group lab loses: read the topic orders of default from 20", "!gains")
	diff(orders+strings.Replace(trial, "group: lab", "group: lba", 1), "a.yaml:4: grants[trial].group: there is no group lba", "group lab loses")
	const wide = "grants: [{name: wide, group: lab, access: read, share: default, topic: ord, prefix: true}]\n"
	diff(orders+wide, "- delete grant trial", "group lab gains: read the topics ord* of default", "!loses")
	const rules = "authorizers: [{group: lab, mode: on}]\nacls:\n- {group: lab, user: ann, operation: read, topic: 'o*'}\n"
	c.says("apply --prune -f "+c.file("a.yaml", orders+wide+rules), "every client of group lab loses: do what no ACL allows", "!user ann gains")
	diff(orders+strings.Replace(wide, "wide", "renamed", 1)+rules, "Nobody gains or loses")
	diff(orders+wide+rules+"---\ntopics: [{name: ordinals}]", "group lab gains: read the topic ordinals of default, by grant wide")
	diff(orders+wide+rules+"- {group: lab, user: ann, operation: read, topic: orders}", "Nobody gains or loses")
	diff(orders+wide+rules+"- {group: lab, user: ann, operation: read, topic: orders, deny: true}", `user ann loses: read on topic "orders"`)
	diff(orders+wide, "user ann loses", "authorizer of group lab: without it")
	diff(orders+wide+rules+adminBinding, "spiffe://lab/admin gains: change everything", "everybody without a binding loses")
}

func TestAFaultChangesNothing(t *testing.T) {
	t.Parallel()
	c := startCluster(t, func(config *node.Config, _ *node.Deps) { config.Raft.Limits.MaxGrants = 2 })
	c.says("apply -f " + c.file("a.yaml", "shares: [{name: other, bucket: 'file://"+t.TempDir()+"'}]\n"+
		"topics: [{name: orders, partitions: 2, config: {retention.ms: -1}}, {name: a.b}]\ntables: [{topic: orders, format: raw, retention: 90d}]\n"+trial))
	before, good := c.says("export"), c.file("good.yaml", "groups: [{name: first}]\ntopics: [{name: first}]")
	for text, want := range map[string]string{
		"topics: [{name: orders, partitions: 1}]":                                           "partitions: the topic has 2",
		"topics: [{name: orders, share: other}]":                                            "can't move",
		"topics: [{name: x, share: othre}]":                                                 "did you mean other?",
		"topics: [{name: a_b}]":                                                             "topics[a_b]",
		"topics: [{name: orders}]":                                                          "--delete-records",
		"topics: [{name: a.b, config: {retention.bytes: 1GB}}]":                             "--delete-records",
		"topics: [{name: a.b, config: {cleanup.policy: compact}}]":                          "--delete-records",
		"tables: [{topic: orders, format: raw}]":                                            "--delete-records",
		"tables: [{topic: first, format: raw, freshness: 1s}]":                              "freshness: it must be at least",
		"grants: [{name: x, group: lab, access: read, topic: orders, share: other}]":        "topic orders is in share default",
		"grants: [&x {name: x, group: lab, access: read, share: other}, {<<: *x, name: y}]": "there are 2 grants",
		"user_rules: [{name: x, groups: lab, authorities: nonsense}]":                       "user_rules[x]",
		"binding_issuers: [{url: nonsense}]":                                                "binding_issuers",
		"bindings: [{name: x, match: {uri: 'spiffe://lab/x'}, grant: {view: true}}]":        "must have admin",
	} {
		c.exits(1, "apply -f "+good+" -f "+c.file("bad.yaml", "\n"+text), "bad.yaml:2: ", want, "nothing was changed")
	}
	c.exits(2, "apply -f "+good+" "+c.file("bad.yaml", "topics: [{name: first, partitions: 2}]"), "good.yaml:2 describes topic first differently")
	c.exits(2, "apply -f - --prune", "label:")
	if after := c.says("export"); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

// approve has a group ask for more time, and approves that.
func approve(ctx context.Context, o *cli.Operator, grant string) error {
	number, err := o.Client.CreateRequest(ctx, client.Ask{Renews: grant, Reason: "more"})
	if err != nil {
		return err
	}
	return o.Client.ApproveRequest(ctx, client.Approval{Number: number, BucketReady: true})
}

func TestPruneRemovesOnlyWhatTheFilesCreated(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	reads := func(name string) client.AccessGrant {
		return client.AccessGrant{Name: name, Group: "lab", Share: "default", Access: "fetch", Topic: name}
	}
	grant := func(name string) string {
		return fmt.Sprintf("- {name: %s, group: lab, access: read, share: default, topic: %[1]s}\n", name)
	}
	c.byHand(func(ctx context.Context, o *cli.Operator) error { return o.Client.PutGrant(ctx, reads("earlier")) })
	file := c.file("a/x.yaml", orders+trial+grant("earlier")+grant("mine")+grant("replaced")+grant("ended"))
	c.says("apply -f "+file, "1 object that they have not created")
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		return errors.Join(approve(ctx, o, "trial"), o.Client.RemoveGrant(ctx, "ended"), o.Client.RemoveGrant(ctx, "replaced"), o.Client.PutGrant(ctx, reads("replaced")))
	})
	c.says("apply --prune -f "+c.file("b/x.yaml", "grants:\n"+grant("theirs")), "!delete")
	c.says("diff -f "+file, "grant ended: somebody has removed it", "!alter grant trial")

	c.file("a/x.yaml", "{}")
	c.says("apply -f "+file, "nothing to change", "grant mine: --prune deletes it")
	c.says("apply --prune -f "+file, "made 1 change", "- delete grant mine", "grant trial: it was approved by request 1", "topic orders: it may have records", "group lab: grant ")
	c.says("apply --prune --delete-records -f "+file, "made 1 change", "- delete topic orders (DELETES RECORDS)")
	c.says("export", "name: earlier", "name: replaced", "name: theirs", "name: trial", "!mine")

	c.says("apply --adopt -f " + c.file("a/x.yaml", "grants:\n"+grant("earlier")))
	c.says("apply --prune -f "+c.file("a/x.yaml", "{}"), "made 1 change", "- delete grant earlier")
}

func TestAnApprovalDuringApplyIsKept(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.says("apply -f " + c.file("a.yaml", orders+trial))
	file, sources, err := clusterfile.Read([]string{c.file("a.yaml", orders)}, nil)
	c.must(err)
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		plan, err := reconcile.NewPlan(ctx, o, file, sources, reconcile.Options{Prune: true})
		c.must(errors.Join(err, approve(ctx, o, "trial")))
		if err := plan.Apply(ctx, o); err == nil || !strings.Contains(err.Error(), "grant trial was to be deleted") {
			t.Errorf("apply: %v", err)
		}
		return nil
	})
	c.says("export", "name: trial")
}

func TestWhichFilesAreTheSame(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	group := func(name string) string { return "groups: [{name: " + name + "}]\n" }
	one, two := c.file("team/one.yaml", group("one")), c.file("team/sub/two.YML", group("two"))
	c.file("team/.git/x.yaml", "nonsense")
	c.says("apply -f "+filepath.Dir(one), "made 2 changes")
	c.says("apply -f " + c.file("team2/one.yaml", group("neighbour")))
	c.says("diff --prune -f " + one) // a file doesn't stand for its folder
	c.must(os.Remove(two))
	c.says("apply --prune -f "+filepath.Dir(one), "- delete group two", "made 1 change")

	c.says("apply -f "+c.file("team/one.yaml", "label: Team\n"+group("one")), "nothing to change")
	c.says("diff --prune -f " + c.file("elsewhere/one.yaml", "label: rivals"))
	c.says("diff --prune -f " + c.file("checkout/other.yaml", "label: team"))
	c.exits(3, "diff --prune -f "+filepath.Join(c.dir, "checkout"), "- delete group one")
	c.exits(3, "diff --prune -f "+c.file("checkout/one.yaml", "label: team"), "- delete group one, from team/one.yaml")
	c.file("team/sub/one.yaml", "label: team")
	c.exits(2, "apply -f "+filepath.Dir(one), "give each folder a label of its own")
}

func TestAnOwnerAppliesTheFileOfAShare(t *testing.T) {
	t.Parallel()
	now := time.Now() // the clock stands still, so that the owner's budget doesn't fill up again
	c := startCluster(t, func(_ *node.Config, deps *node.Deps) { deps.Wall = func() time.Time { return now } })
	share := "shares: [{name: ads, bucket: 'file://" + t.TempDir() + "'}]\n"
	platform := c.file("platform.yaml", "label: platform\n"+share+orders+trial+adminBinding+
		"- {name: owner, match: {uri: 'spiffe://lab/owner'}, grant: {own: ads}}\n- {name: viewer, match: {uri: 'spiffe://lab/viewer'}, grant: {view: true}}\n")
	c.says("apply -f " + platform)
	admin, owner, viewer := c.as("admin"), c.as("owner"), c.as("viewer")

	const clicks = "shares: [{name: ads, owner: Ads, roles: [{group: lab, role: read}]}]\ntopics: [{name: clicks, share: ads, description: Clicks}]\n" +
		"tables: [{topic: clicks, format: json}]\n"
	file := c.file("ads.yaml", clicks+"grants:\n- {name: r, group: lab, access: read, topic: clicks}\n- {name: w, group: lab, access: write, topic: clicks}\n")
	viewer.exits(3, "diff -f "+file)
	viewer.exits(1, "apply -f "+file, "own for share ads")
	owner.says("apply -f "+file, "write to the topic clicks of ads, once the group accepts it", "isthmus grant accept w", "!have not created")
	owner.says("diff -f " + file)
	viewer.exits(3, "diff -f "+file, "group lab gains: write", "has not accepted this grant")
	admin.says("diff --prune -f " + platform) // the role and the listing are not that file's
	exported := owner.says("export", "waits: true", "!orders", "!spiffe")
	if whole := admin.says("export --share ads"); whole != exported {
		t.Errorf("the owner exports\n%s\nand an admin\n%s", exported, whole)
	}
	admin.says("diff -f " + c.file("exported.yaml", exported))
	owner.exits(1, "export --share default", "no share default that you may see")

	for text, want := range map[string]string{
		"groups: [{name: lab}]":                                         "needs a binding with admin",
		"shares: [{name: ads, region: eu-west-1}]":                      "needs a binding with admin",
		"topics: [{name: x}]":                                           "own for share default",
		"topics: [{name: orders, share: ads}]":                          "topics[orders]",
		"grants: [{name: trial, group: lab, access: read, share: ads}]": "is taken",
	} {
		owner.exits(1, "apply -f "+c.file("bad.yaml", "topics: [{name: first, share: ads}]\n---\n"+text), want, "nothing was changed")
	}
	owner.says("export", "!first")

	// An owner's label reaches nothing outside the share.
	admin.says("apply -f " + c.file("rules.yaml", "authorizers: [{group: lab, mode: shadow}]"))
	owner.byHand(func(ctx context.Context, o *cli.Operator) error {
		forged := []*controlpb.Label{{Object: "authorizer of group lab", File: "platform/platform.yaml"}}
		for _, share := range []string{"", "default"} {
			if err := o.Client.SetLabels(ctx, share, forged); !errors.Is(err, client.ErrDenied) {
				t.Errorf("labels of share %q: %v", share, err)
			}
		}
		return o.Client.SetLabels(ctx, "ads", forged)
	})
	admin.says("diff --prune -f " + platform)
	owner.says("apply --prune -f "+c.file("ads.yaml", clicks), "- delete grant r", "- delete grant w", "made 2 changes")

	many := func(prefix string) string {
		text := "topics: [{name: " + prefix + ", share: ads}]\ngrants:\n"
		for i := range 990 {
			text += fmt.Sprintf("- {name: g%d, group: lab, access: read, topic: %s}\n", i, prefix)
		}
		return c.file("many.yaml", text)
	}
	owner.says("apply -f " + many("a"))
	owner.exits(1, "apply -f "+many("b"), "try again in", "nothing was changed")
}

func TestTheFileOfTheManual(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	page, err := os.ReadFile("../../../../../docs/use/files.md")
	c.must(err)
	_, text, _ := strings.Cut(string(page), "```yaml")
	text, _, _ = strings.Cut(text, "```")
	text = strings.Replace(text, "s3://acme-orders", "'s3://acme-orders?endpoint=http://127.0.0.1:1'", 1)
	c.says("apply -f "+c.file("a.yaml", text), "made 12 changes", "isthmus user password dashboard --group analytics", "!warning")
	c.exits(3, "diff -f "+c.file("a.yaml", strings.Replace(text, "30d", "7d", 1)), "~ alter topic paid (DELETES RECORDS)\n    config.retention.ms: 30d -> 7d\n")
}

func TestAnUnchangedFileKeepsARenewal(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	file := c.file("a.yaml", orders+strings.Replace(trial, "30d", time.Now().AddDate(0, 0, 9).Format(time.DateOnly), 1))
	c.says("apply -f " + file)
	c.byHand(func(ctx context.Context, o *cli.Operator) error { return approve(ctx, o, "trial") })
	c.says("diff -f "+file, "request 1 has approved more than the file says")
	c.says("diff -f " + c.file("a.yaml", orders+strings.Replace(trial, "30d", "2020-01-01", 1)))
	c.exits(3, "diff -f "+c.file("other.yaml", orders+trial), "group lab loses", "replaces what was approved by request 1")
}

func TestPruneKeepsAGroupWithBelongings(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.says("apply -f " + c.file("a.yaml", "groups: [{name: asks}, {name: idle, account: {cloud: aws, id: 111111111111, partition: aws}}]"))
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		_, err := o.Client.CreateRequest(ctx, client.Ask{Group: "asks", Share: "default", Access: "fetch", Reason: "x"})
		return err
	})
	c.says("apply --prune -f "+c.file("a.yaml", "{}"), "made 1 change", "- delete group idle", "group asks: it has waiting requests")
}

func TestDiffReportsEveryWayIn(t *testing.T) {
	t.Parallel()
	const all = adminBinding + `- {name: lab, match: {arn: 'arn:aws:iam::111111111111:role/a', unique_id: AROAEXAMPLE0000000001}, grant: {group: lab, roles: fetch}}
shares: [{name: default, listed: false, roles: [{group: lab, role: read}]}]
topics: [{name: orders}]
groups: [{name: lab, note: x}]
user_issuers: [{name: sso, groups: lab, url: 'https://127.0.0.1:1', claims: {sub: ['*']}, shared_names: false}]
` + trial + "---\n" + trial
	c := startCluster(t)
	c.says("apply -f " + c.file("a.yaml", all))
	c = c.as("admin")
	for _, edit := range [][]string{
		{", unique_id: AROAEXAMPLE0000000001", "", "role/a gains: run fetch agents of group lab"},
		{"roles: fetch", "roles: fetch, shares: default", "loses: run fetch agents of group lab for all shares", "!gains"},
		{"note: x", "roles: produce", "loses: run fetch agents"},
		{"{group: lab, role: read}", "", "group lab loses: use the bucket of default for fetch"},
		{"listed: false", "listed: true", "every group gains: find topic orders"},
		{"shared_names: false", "shared_names: true", "shared_names: true) gains: log in"},
	} {
		c.exits(3, "diff --prune -f "+c.file("a.yaml", strings.Replace(all, edit[0], edit[1], 1)), edit[2:]...)
	}
	c.byHand(func(ctx context.Context, o *cli.Operator) error { return o.Client.RemoveBinding(ctx, "lab") })
	c.says("diff -f "+c.file("a.yaml", all), "binding lab: somebody has removed it")
}

func TestAnUnsetVariableOpensNothing(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	grant := func(fields string) string {
		return " -f " + c.file("a.yaml", orders+"grants:\n- {name: a, group: lab, access: read, share: default, "+fields+"}\n")
	}
	c.exits(2, "diff"+grant("topic: , until: "), "grants[a].topic: it is empty", "grants[a].until: it is empty")
	for _, fields := range []string{"topic: ''", "topic: ' '", "topic: ' ', prefix: true", "until: ' '"} {
		c.exits(2, "apply"+grant(fields), "it is empty")
	}
	c.says("export", "!grants")
}

func TestExportMarksAGrantThatHasEnded(t *testing.T) {
	t.Parallel()
	past := time.Now().Add(-time.Hour) // so the cluster accepts an end that has passed for the command
	c := startCluster(t, func(_ *node.Config, deps *node.Deps) { deps.Wall = func() time.Time { return past } })
	c.says("apply -f " + c.file("a.yaml", orders))
	c.says("export", "# An export has no passwords", "!Left out")
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		return o.Client.PutGrant(ctx, client.AccessGrant{Name: "trial", Group: "lab", Share: "default", Access: "fetch", Until: past.Add(time.Minute)})
	})
	c.says("diff -f " + c.file("b.yaml", c.says("export", `# Left out: grant "trial", because it has expired`, "!name: trial")))
}

func TestACLsOfFilesNeedAModeAndGoWithTheirUser(t *testing.T) {
	t.Parallel()
	const group, ann = "groups: [{name: lab}]\n", "users: [{name: ann, groups: lab}]\n"
	const shadow, acls = "authorizers: [{group: lab, mode: shadow}]\n", "acls: [{group: lab, user: ann, operation: read, topic: t, deny: true}]\n"
	c := startCluster(t)
	c.exits(1, "apply -f "+c.file("a.yaml", group+ann+acls), "would deny nothing")
	c.says("apply -f " + c.file("a.yaml", group+ann+shadow+acls))
	c.exits(1, "apply --prune -f "+c.file("a.yaml", group+shadow+acls), "a.yaml:3", "its ACLs go with it")
	c.says("apply --prune -f " + c.file("a.yaml", group+ann+acls)) // the mode goes, and the ACL stays
	c.exits(3, "diff --prune -f "+c.file("a.yaml", group), "delete ACL")
	c.says("apply --prune -f " + c.file("a.yaml", group))
}
