package files

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

const (
	people = adminBinding + `- {name: viewer, match: {uri: 'spiffe://lab/viewer'}, grant: {view: true}}
- {name: export, match: {uri: 'spiffe://lab/export'}, grant: {group: export, roles: mirror}}
- {name: lab, match: {uri: 'spiffe://lab/lab'}, grant: {group: lab, roles: [fetch, produce]}}
`
	shop     = people + "topics: [{name: orders}, {name: refunds}]\n"
	filtered = "{name: orders, where: [tenant=acme], keep: [id, total], mirror_group: export}"
	copied   = "{name: refunds, mirror_group: export}"
)

// startShop returns a cluster that can invite accounts, and its admin.
func startShop(t *testing.T, changes ...func(*node.Config, *node.Deps)) *cluster {
	return startCluster(t, append(changes, func(config *node.Config, _ *node.Deps) {
		config.BucketURL = "mem://" + rand.Text() // a partner would need its own credentials for a folder, which open everything
		config.Admission.STSRegions, config.Admission.STSEndpoint = []string{"eu-west-1"}, "http://127.0.0.1:1"
	})...).as("admin")
}

// with writes the shop's file with some partners, and returns the flag for it.
func (c *cluster) with(partners ...string) string {
	return " -f " + c.file("shop.yaml", shop+"partners:\n"+strings.Join(partners, ""))
}

func acme(until string, topics ...string) string {
	return fmt.Sprintf("- {name: acme, account: 4444-4444-4444, until: %s, topics: [%s]}\n", until, strings.Join(topics, ", "))
}

// lab is a partner who has joined.
func lab(until string, topics ...string) string {
	return fmt.Sprintf("- {name: lab, until: %s, topics: [%s]}\n", until, strings.Join(topics, ", "))
}

// settles applies files, after which neither apply nor diff has anything to do.
func (c *cluster) settles(flags string, texts ...string) string {
	c.Helper()
	out := c.says("apply "+flags, texts...)
	c.says("apply "+flags, "nothing to change", "!isthmus join", "!withheld")
	c.as("viewer").says("diff " + flags)
	return out
}

func TestAPartnerWithItsOwnCredentialsGetsNoPart(t *testing.T) {
	t.Parallel()
	c := startCluster(t, func(config *node.Config, _ *node.Deps) {
		config.Admission.STSRegions, config.Admission.STSEndpoint = []string{"eu-west-1"}, "http://127.0.0.1:1"
	}).as("admin")
	for _, topic := range []string{"{name: orders}", filtered} {
		c.exits(1, "apply"+c.with(acme("30d", topic)), "acme would use the bucket with its own credentials", "nothing was changed")
	}
	elsewhere := "shares: [{name: far, bucket: 'file://" + t.TempDir() + "'}]\ntopics: [{name: orders, share: far}, {name: refunds, share: far}]\n"
	c.says("apply -f "+c.file("far.yaml", people+elsewhere+"partners:\n"+acme("30d", "{name: orders}")), "Invited acme", "!at the bucket")
	c.answers("access refunds", "!acme")
	c.answers("grant create --group lab --access write --share default")
	c.says("apply -f " + c.file("near.yaml", "topics: [{name: near}]\n"))
	c.answers("access near", "read the keys in meta/", "have no role there: lab")
}

func TestAPartnerIsInvitedByAFile(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	file := c.with(acme("30d", filtered, copied))
	c.exits(3, "diff"+file, "+ create partner topic acme/orders", "acme (AWS 444444444444), until ", "+ orders    tenant=acme: id, total",
		"group acme gains: get orders in the mirror orders-for-acme", "group export gains: read the topic orders", "!there is no group")
	c.says("export --partners=false", "!acme")
	c.settles(file, "isthmus join ", "Invited acme")
	c.says("export --partners=false", "name: orders-for-acme", "name: refunds-for-acme")

	// Nobody has joined, so no flag is needed. The code works as long as the group has a grant.
	c.settles(c.with(acme("2d", strings.Replace(filtered, "id, total", "id", 1), copied)), "until: 20", "!DELETES RECORDS", "!isthmus join")
	c.says("apply"+c.with(acme("2d", copied)), "partner topic acme/orders: --prune deletes it")
	var plan struct {
		Partners []struct {
			Line  string
			Steps []string
		}
	}
	c.must(json.Unmarshal([]byte(c.says("apply --prune -o json"+c.with(acme("2d", copied)))), &plan))
	c.settles("--prune"+c.with(acme("2d", copied)), "nothing to change", "!no longer works")
	if len(plan.Partners) != 1 || plan.Partners[0].Line != "" || len(plan.Partners[0].Steps) == 0 {
		t.Errorf("the partners in JSON are %+v", plan.Partners)
	}
	c.says("export --partners=false", "!orders-for-acme")
	c.exits(1, "apply"+c.with(strings.Replace(acme("2d", copied), "4444-", "5555-", 1)), "belongs to AWS 444444444444", "nothing was changed")
}

func TestANewPartnerGetsOneLineForAllRoles(t *testing.T) {
	t.Parallel()
	both := acme("30d", filtered, "{name: refunds, access: write}")
	c := startShop(t)
	c.settles(c.with(both), "The invitation code for acme:", "!code too")

	c = startShop(t)
	c.says("apply" + c.with("groups: [{name: acme, account: {cloud: aws, id: '444444444444'}}]\n")) // as in an export
	var plan struct {
		Partners []struct{ Line string }
	}
	c.must(json.Unmarshal([]byte(c.says("apply -o json"+c.with(both))), &plan))
	if len(plan.Partners) != 1 || plan.Partners[0].Line == "" {
		t.Errorf("the partners in JSON are %+v", plan.Partners)
	}
	c.says("apply"+c.with(both), "nothing to change", "!no longer works")
	c.revoke("acme")
	c.revoke("acme --undo")
	c.says("apply"+c.with(both), "nothing to change", "the invitation code of acme no longer works")
}

func TestAWiderFilterAltersThePartnersMirror(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.settles(c.with(acme("30d", filtered)))
	wider := strings.Replace(filtered, "total]", "total, email]", 1)
	c.exits(3, "diff"+c.with(acme("30d", wider)), "~ alter partner topic acme/orders", "filter.keep: [id, total] -> [id, total, email]", "!delete")
	c.settles("--widen-filters" + c.with(acme("30d", wider)))
}

func TestAPartnersChangesNeedFlags(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.settles(c.with(lab("never", "{name: orders}")), "group lab gains: read the topic orders", "!isthmus join")
	c.settles(c.with(lab("never", filtered)), "group lab loses: read the topic orders of default", "must switch to the topic orders-for-lab")
	c.says("diff"+c.with(lab("never", "{name: orders, keep: [total, id], where: tenant=acme, start: end}")), "nothing to change")
	c.says("apply -f " + c.file("table.yaml", "tables: [{topic: orders-for-lab, format: json}]")) // so the mirror is in use
	before := c.says("export --partners=false")

	narrower, wider := lab("never", strings.Replace(filtered, "id, total", "id", 1)), lab("never", strings.Replace(filtered, "total", "total, email", 1))
	c.as("viewer").exits(3, "diff"+c.with(narrower), "!(DELETES RECORDS)", "filter.keep: [id, total] -> [id]")
	c.as("viewer").exits(3, "diff"+c.with(wider), "WIDENS THE FILTER")
	c.as("viewer").exits(1, "apply"+c.with(wider), "own for share default")
	c.exits(1, "apply --delete-records"+c.with(wider), "--widen-filters", "nothing was changed")
	c.exits(1, "apply --delete-records"+c.with(lab("never", "{name: orders}")), "--widen-filters")
	c.exits(3, "diff"+c.with(lab("never", filtered, "{name: refunds}")), "group lab gains: read the topic refunds", "!filter", "!at the bucket")
	c.exits(1, "apply --prune"+c.with(), "delete partner topic lab/orders", "--delete-records")
	if after := c.says("export --partners=false"); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
	c.settles("--widen-filters" + c.with(wider))
	c.settles(c.with(narrower))
	c.says("export --partners=false", "keep: [id]\n")
	c.settles("--prune --delete-records"+c.with(), "- delete partner topic lab/orders")
	c.says("export --partners=false", "!orders-for-lab")
}

func TestFaultsOfAPartnersEntry(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	for _, field := range strings.Fields("where keep hash drop keep_rest format envelope access until mirror mirror_group start") {
		c.exits(2, "apply"+c.with(lab("30d", "{name: orders, "+field+": }")), field, "empty")
	}
	for entry, want := range map[string]string{
		"- {name: lab, until: , topics: [{name: orders, until: 1d}]}":      "empty",
		"- {name: x, account: '', until: 1d, topics: [{name: orders}]}":    "empty",
		"- {name: x, account: 12345, until: 1d, topics: [{name: orders}]}": "an AWS account has 12",
		lab("1d"):                  "topics: this field is missing or empty",
		lab("1d", "{name: ''}"):    "name: it is empty",
		lab("1d", "{name: ordrs}"): "did you mean orders?",
		lab("1d", "{name: orders, keep: id, mirror: false}"):                    "need a mirror",
		lab("1d", "{name: orders, keep: id, access: write}"):                    "for the access read",
		lab("1d", "{name: orders, format: json}"):                               "filters nothing",
		lab("1d", "{name: orders, drop: email}"):                                "no schema",
		lab("1d", copied, "{name: refunds, start: end}"):                        "gives this topic another start",
		lab("1d", "{name: orders}", filtered):                                   "describes partner topic lab/orders differently",
		acme("1d", copied) + strings.Replace(acme("1d", filtered), "4", "5", 1): "another entry gives acme the account",
	} {
		if _, all, err := c.execute("apply"+c.with(entry), Commands()...); err == nil || !strings.Contains(all, want) || !strings.Contains(all, "shop.yaml:") {
			t.Errorf("%s: want %q in\n%s", entry, want, all)
		}
	}
	c.exits(1, "apply"+c.with("- {name: newcomer, until: 1d, topics: [{name: orders}]}"), ": account is missing", "nothing was changed")
	c.says("export --partners=false", "!orders")
}

func TestAPartnerNeedsTheRoleForItsAccess(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	onlyReads := strings.Replace(shop, "[fetch, produce]", "fetch", 1)
	writer := lab("never", "{name: refunds, access: write}")
	c.exits(1, "apply -f "+c.file("shop.yaml", onlyReads+"partners:\n"+writer), "no binding lets the agents of lab write", "nothing was changed")
	c.settles(" -f " + c.file("shop.yaml", onlyReads))
	c.settles(c.with(writer), "+ create partner topic lab/refunds/write")

	c = startShop(t) // the control plane adds no role to a binding that only has the name of one that isthmus join makes
	lookalike := strings.Replace(onlyReads, "{name: lab,", "{name: lab-agents,", 1)
	c.exits(1, "apply -f "+c.file("shop.yaml", lookalike+"partners:\n"+writer), "isthmus binding alter lab-agents --roles fetch,produce")
}

func TestAMissingTopicToWriteIsCreated(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	const far = "---\nshares: [{name: far}]\ntopics: [{name: carts, share: far}]\n"
	file := c.with(lab("never", "{name: scores}", "{name: notes, access: write}"), acme("30d", "{name: scores, access: write}", "{name: carts}"), far)
	c.exits(3, "diff"+file, "creates the topic scores", "acme gains: write to the topic scores of far", "lab gains: read the topic scores of far",
		"write to the topic notes of default")
	c.says("export", "!scores")
	c.settles(file)
	c.settles("--prune --delete-records" + file)
	c.says("export --share far", "name: scores")
	c.says("export --share default", "name: notes")
}

func TestAPartnerWithPlainEntriesIsInvitedOnce(t *testing.T) {
	t.Parallel()
	first := startShop(t)
	first.says("apply" + first.with(acme("2099-01-01", filtered)))
	first.says("apply -f " + first.file("table.yaml", "tables: [{topic: orders-for-acme, format: json}]"))
	exported := first.says("export", "Its parts have plain entries", "!partners:")

	c := startShop(t)
	file := " -f " + c.file("all.yaml", exported)
	c.settles(file, "The invitation code for acme:", "!nobody can log in")
	if got := c.says("export"); got != exported {
		t.Errorf("the rebuilt cluster has\n%s\nwant\n%s", got, exported)
	}

	// An account is invited with its first grants, also if the cluster knew it before.
	const known = "groups: [{name: acme, account: {cloud: aws, id: '444444444444'}}]\n"
	c = startShop(t)
	c.says("apply" + c.with(known))
	c.says("apply -f "+c.file("all.yaml", exported), "The invitation code for acme:")

	c = startShop(t)
	c.says("apply" + c.with(known))
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		return o.Client.PutGrant(ctx, client.AccessGrant{Name: "earlier", Group: "acme", Share: "default", Access: "produce", Topic: "refunds"})
	})
	c.says("apply -f "+c.file("all.yaml", exported), "!isthmus join", "isthmus invite create acme --account 444444444444")
}

func TestTheEndsOfAPartner(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.settles(c.with(acme("2001-01-01", filtered), lab("30d", "{name: orders}", "{name: refunds, access: write, until: 2099-01-01}")), "lab/refunds/write", "!acme")
	c.says("diff"+c.with(lab("60d", "{name: orders}")), "nothing to change")
	c.byHand(func(ctx context.Context, o *cli.Operator) error { return approve(ctx, o, "lab-fetch-default") })
	c.says("diff"+c.with(lab("30d", "{name: orders}")), "nothing to change", "request 1 has approved more")

	const writes = "{name: refunds, access: write}"
	c.exits(1, "apply"+c.with(lab("2001-01-01", writes)), "this expiry has passed, but lab has the topic until 1 Jan 2099")
	c.settles(c.with(lab("30d", writes)), "group lab loses: write")
	c.settles(c.with(lab("2099-01-01", writes)), "group lab gains: write")

	// A duration doesn't begin again when it is over.
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		g := client.AccessGrant{Name: "lab-produce-default", Group: "lab", Share: "default", Access: "produce", Topic: "refunds", Until: time.Now().Add(3 * time.Second)}
		return o.Client.PutGrant(ctx, g)
	})
	eventually.Succeeds(t, "the grant has ended", func() error {
		if !strings.Contains(c.says("export --partners=false"), "it has expired") {
			return errors.New("it is valid")
		}
		return nil
	})
	c.settles(c.with(lab("30d", writes)), "nothing to change")
	c.settles(c.with(lab("2001-01-01", writes)), "nothing to change")
	c.settles(c.with(lab("2099-01-01", writes)), "group lab gains: write")
}

func TestAPartnerWithoutAnEndKeepsItsOwn(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	in90Days := words.LastDay(time.Now().Add(90 * units.Day))
	c.settles(c.with("- {name: lab, topics: [{name: orders}]}\n"), "until "+in90Days)
	c.settles(c.with(lab("2099-01-01", "{name: orders}")), "until 2099-01-01")
	c.settles(c.with("- {name: lab, topics: [{name: orders}, {name: refunds}]}\n"), "read the topic refunds of default until 2099-01-01", "!loses")
}

func TestAPartnerStaysOneWithoutItsLastGrant(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with(acme("30d", "{name: orders}")))
	c.operate("grant delete acme-fetch-default", "deleted")
	c.answers("grant create --group acme --access read --topic refunds --yes", "created", "of default until")
	c.answers("grant create --group lab --access read --topic refunds --yes", "created", "!until")
}

func TestAPartnerGetsSharesPrefixesAndSeveralAccesses(t *testing.T) {
	t.Parallel()
	const (
		both    = "{name: orders, access: [read, table], where: [tenant=acme], format: json, mirror_group: export}"
		inbox   = "{share: default, prefix: acme-, access: [read, write], create: true}"
		whole   = "{share: open}"
		shares  = "shares: [{name: open}]\n"
		servers = "- {name: far, servers: [far.example], until: never, topics: [{name: refunds}]}\n"
	)
	c := startShop(t)
	c.settles(c.with(acme("2099-01-01", both, inbox, whole), servers, shares), "acme/orders-for-acme/table", "acme/default:acme-*/write", "acme/open:*",
		"isthmus invite create far --server far.example")
	exported := c.says("export", both, inbox, whole, "!for-acme", "!bucket:")
	empty := startShop(t)
	empty.settles("-f "+empty.file("all.yaml", exported), "isthmus join ")
	empty.says("export", both, inbox, whole)
	c.settles("--prune"+c.with(acme("2099-01-01", both, whole), servers, shares), "- delete partner topic acme/default:acme-*")
	c.says("export", both, whole, "!prefix: ")
}

// Planning for new partners leaves the others out. It must still find all that they gain.
func TestNewPartnersArePlannedAsTheyAreApplied(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	var all []string
	for i, topic := range []string{filtered, filtered, copied, "{name: orders}", filtered} {
		all = append(all, strings.Replace(acme("never", topic), "acme", fmt.Sprint("p", i), 1))
	}
	c.settles(c.with(all[0]))
	c.settles(c.with(all...), "group p1 gains: get orders in the mirror orders-for-p1", "group p2 gains: get refunds", "group p3 gains: read the topic orders",
		"group p4 gains: get orders", "group export gains: read the topic refunds", "!group p0", "!loses")
}

func TestARemovedTopicIsWithheld(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	both := lab("never", filtered, copied)
	c.settles(c.with(both))
	c.revoke("lab --topic refunds")
	for range 3 {
		c.says("apply --prune"+c.with(both), "nothing to change", "partner topic lab/refunds: somebody has removed it")
	}
	c.says("export --partners=false", "!refunds-for-lab")
	c.settles(c.with(lab("never", filtered)))
	c.settles(c.with(both), "+ create partner topic lab/refunds")

	c.revoke("lab")
	for range 2 {
		c.says("apply --prune --delete-records"+c.with(both), "nothing to change", "partner topic lab/orders: group lab was revoked")
	}
	c.revoke("lab --undo")
	c.exits(3, "diff --prune"+c.with(), "- delete partner topic lab/orders")

	c.revoke("export")
	c.exits(1, "apply"+c.with(both, acme("1d", copied)), "group export was revoked", "nothing was changed")
}

// Each run of a pipeline may have another machine or path.
func TestARemovedTopicIsWithheldFromAnyFile(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	both := lab("never", filtered, copied)
	moved := func(partner string) string { return " -f " + c.file("moved.yaml", shop+"partners:\n"+partner) }
	c.settles(c.with(both))
	c.revoke("lab --topic refunds")
	c.says("apply"+moved(both), "nothing to change", "partner topic lab/refunds: somebody has removed it")
	c.settles(moved(lab("never", filtered)))
	c.settles(moved(both), "+ create partner topic lab/refunds")

	c = startShop(t)
	c.stdin = shop + "partners:\n" + both
	c.settles("-f -", "+ create partner topic lab/refunds")
	c.revoke("lab --topic refunds")
	c.says("apply -f -", "nothing to change", "partner topic lab/refunds: somebody has removed it", "first add a line such as label")
	c.stdin += "label: shop\n"
	c.says("apply -f -", "nothing to change", "once without it")
}

func TestThePlainEntriesOfARemovedTopicAreWithheld(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with(lab("never", filtered, copied)))
	c.says("apply -f " + c.file("more.yaml", `topics: [{name: carts}]
tables: [{topic: refunds-for-lab, format: json}]
grants: [{name: carts, group: lab, access: write, topic: carts}]`))
	plain := c.says("export --partners=false")
	with := func(text string) string { return " -f " + c.file("plain.yaml", text) }
	c.says("apply --adopt" + with(plain))
	c.revoke("lab --topic refunds,carts")
	after := c.says("export --partners=false")
	for range 2 {
		c.says("apply --prune"+with(plain), "nothing to change", "topic refunds-for-lab: somebody has removed it", "grant carts: somebody has removed it",
			"table refunds-for-lab: it is for the mirror refunds-for-lab", "!warning", "!have not created")
	}
	c.settles(with(after), "nothing to change")
	c.settles(with(plain), "+ create topic refunds-for-lab", "+ create grant carts")
}

func TestTheTableOfARemovedMirrorIsWithheld(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	const table = "{name: refunds-for-lab, access: table}"
	c.exits(2, "apply"+c.with(lab("never", table)), "there is no topic refunds-for-lab")
	c.settles(c.with(lab("never", copied)))
	both := lab("never", copied, table)
	c.says("apply"+c.with(both), "partner topic lab/refunds-for-lab/table")
	c.revoke("lab --topic refunds")
	c.says("apply"+c.with(both), "nothing to change", "partner topic lab/refunds-for-lab/table: somebody has removed it")
}

func TestFilesPruneOnlyTheirOwnPartners(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply" + c.with())
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		g := client.AccessGrant{Name: "a", Group: "lab", Share: "default", Access: "fetch", Topic: "orders"}
		other := g
		other.Name, other.Topic = "b", "refunds"
		return errors.Join(o.Client.PutGrant(ctx, g), o.Client.PutGrant(ctx, other))
	})
	both := lab("never", "{name: orders}", "{name: refunds}")
	c.says("apply"+c.with(both), "nothing to change", "2 objects that they have not created")
	c.says("diff --prune"+c.with(), "isthmus revoke lab --topic orders removes it")
	c.revoke("lab --topic refunds")
	c.says("apply --adopt"+c.with(both), "partner topic lab/refunds: somebody has removed it")
	c.settles("--prune"+c.with(), "- delete partner topic lab/orders")
}

// The label is what a run leaves that is killed after its first step.
func TestAnInterruptedChangeOfAPartnerGoesOn(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	interrupt := func(grant string) {
		c.byHand(func(ctx context.Context, o *cli.Operator) error {
			label := &controlpb.Label{Object: "partner topic lab/orders", Instance: "changing;", File: "shop/shop.yaml"}
			return errors.Join(o.Client.SetLabels(ctx, "default", []*controlpb.Label{label}), o.Client.RemoveGrant(ctx, grant))
		})
	}
	const label = "label: shop\n"
	c.settles(c.with(lab("never", "{name: orders}"), label))
	interrupt("lab-fetch-default")
	c.settles(c.with(lab("never", filtered), label), "+ create partner topic lab/orders", "!withheld", "!somebody")
	interrupt("lab-fetch-for-lab")
	c.revoke("lab --topic orders")
	c.says("apply"+c.with(lab("never", filtered), label), "nothing to change", "partner topic lab/orders: somebody has removed it")
	c.settles(c.with(label))
	c.settles(c.with(lab("never", filtered), label), "+ create partner topic lab/orders")
	interrupt("lab-fetch-for-lab")
	c.settles("--prune --delete-records"+c.with(label), "still to do: delete the mirror orders-for-lab")
	c.says("export --partners=false", "!orders-for-lab")
}

func TestPlainEntriesAndPartners(t *testing.T) {
	t.Parallel()
	first := startShop(t)
	first.says("apply" + first.with(lab("2099-01-01", filtered, copied)))
	plain, short := first.says("export --partners=false"), first.says("export --partners", "partners:\n  - name: lab", "mirror_group: export", "!for-lab", "!grants:", "!Left out")
	first.says("diff -f "+first.file("short.yaml", short), "nothing to change")
	empty, bucket := startShop(t), regexp.MustCompile("bucket: .*")
	empty.says("apply -f " + empty.file("short.yaml", short))
	if got := empty.says("export --partners=false"); bucket.ReplaceAllString(got, "") != bucket.ReplaceAllString(plain, "") {
		t.Errorf("the entry expands to\n%s\nwant\n%s", got, plain)
	}

	c := startShop(t)
	with := func(text string) string { return " --prune --delete-records -f " + c.file("a.yaml", text) }
	c.says("apply" + with(plain))
	_, entry, _ := strings.Cut(short, "partners:\n")
	entry, _, _ = strings.Cut(entry, "bindings:")
	c.exits(1, "apply"+with(plain+"partners:\n"+strings.Replace(entry, "id, total", "id", 1)), "topics[orders-for-lab]", "remove one of the two")
	c.exits(1, "apply"+with(strings.Replace(plain, "id, total", "id", 1)+"partners:\n"+entry), "topics[orders-for-lab]", "remove one of the two")
	c.exits(1, "apply"+with(strings.Replace(plain, "2099", "2098", 1)+"partners:\n"+entry), "grants[lab-fetch-for-lab]", "remove one of the two")
	before := c.says("export --partners=false")
	c.says("apply"+with(short), "nothing to change", "topic orders-for-lab: it is now a part of partner topic lab/orders", "!have not created")
	c.says("apply"+with(short), "nothing to change", "!but kept")
	c.exits(3, "diff"+with(shop), "- delete partner topic lab/orders")
	c.says("apply"+with(plain), "nothing to change")
	if after := c.says("export --partners=false"); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}

	for change, why := range map[[2]string]string{
		{"  - name: for-lab\n", "  - name: for-lab\n    bucket: mem://other\n"}:                    "another bucket",
		{"from: orders\n", "from: orders\n      freshness: 9s\n"}:                                  "freshness of its own",
		{"grants:\n", "grants:\n  - {name: x, group: other, access: read, share: for-lab}\n"}:      "also has the grant x",
		{"grants:\n", "tables: [{topic: orders-for-lab, format: json}]\ngrants:\n"}:                "also has the table",
		{"grants:\n", "grants:\n  - {name: x, group: lab, access: read, topic: orders-for-lab}\n"}: "several grants",
	} {
		other := startShop(t)
		other.says("apply -f " + other.file("a.yaml", strings.Replace(plain, change[0], change[1], 1)))
		other.says("diff -f " + other.file("b.yaml", other.says("export --partners", `# Left out: the entry of partner "lab", because `, why, "name: orders-for-lab", "!partners:")))
	}
}

func TestAPartnersRestGainsNoField(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	with := func(fields ...string) string {
		return " -f " + c.file("schema.yaml", "topics: [{name: orders, value_schema: {compatibility: none, versions: [{text: '"+avro(fields...)+"'}]}}]")
	}
	c.says("apply" + with("id:long", "email:string"))
	file := c.with(lab("never", "{name: orders, drop: email, mirror_group: export}"))
	c.settles(file, "+ orders   id\n")
	c.says("apply" + with("id:long", "email:string", "phone:string"))
	c.says("diff"+file, "nothing to change")
}

func TestARoleThatCannotBeClosedDoesNotStopApply(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	const far = `---
shares: [{name: far, bucket: 's3://far?endpoint=http://127.0.0.1:1', roles: [{group: lab, role: write, role_arn: 'arn:aws:iam::111111111111:role/lab'}]}]
topics: [{name: carts, share: far}]
`
	c.settles(c.with(lab("never", "{name: carts, access: write}"), far))
	next := "apply --prune" + c.with(acme("1d", "{name: orders}"), far)
	c.says(next, "the role of lab to write at the bucket of far has no grant left, but is still open", "isthmus share role --group lab", "isthmus join ")
	c.says("export --partners=false", "group: acme", "!topic: carts")
}

func TestAnOwnerAppliesAPartner(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply -f " + c.file("platform.yaml", people+"- {name: owner, match: {uri: 'spiffe://lab/owner'}, grant: {own: default}}"))
	owner := c.as("owner")
	with := func(partner string) string {
		return " --prune -f " + c.file("own.yaml", "topics: [{name: orders}]\npartners:\n"+partner)
	}
	owner.exits(1, "apply"+with(acme("1d", filtered)), "only an admin creates one", "nothing was changed")
	owner.settles(with(acme("1d", "{name: orders}")), "isthmus join ")
	owner.settles(with(""), "- delete partner topic acme/orders")
}

func TestUnchangedPartnersCostNoCalls(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply -f " + c.file("schema.yaml", "topics: [{name: orders, value_schema: {versions: [{text: '"+avro("id:long", "email:string")+"'}]}}]"))
	calls := func(n int) int {
		var all []string
		for i := range n {
			all = append(all, strings.Replace(acme("30d", "{name: orders, drop: email, mirror_group: export}"), "acme", fmt.Sprint("p", i), 1))
		}
		c.says("apply" + c.with(all...))
		before := c.calls()
		c.says("apply"+c.with(all...), "nothing to change")
		return c.calls() - before
	}
	if one, many := calls(1), calls(12); one == 0 || many != one {
		t.Errorf("one partner costs %d calls, and twelve cost %d", one, many)
	}
}

func TestThePartnerOfTheManual(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	page, err := os.ReadFile("../../../../../docs/use/files.md")
	c.must(err)
	_, text, _ := strings.Cut(string(page), "```yaml\npartners:\n")
	text, _, _ = strings.Cut(text, "```")
	c.settles(c.with(strings.ReplaceAll(text, "{name:", "{mirror_group: export, name:")), "partner topic acme/refunds", "isthmus join ")
}

func TestAnOwnerLearnsOfAnAdminsPartner(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply -f " + c.file("shop.yaml", people+"- {name: owner, match: {uri: 'spiffe://lab/owner'}, grant: {own: default}}\n"+
		"topics: [{name: orders}]\npartners:\n"+lab("never", filtered)))
	for who, told := range map[string]bool{"owner": true, "admin": false} {
		if _, all, err := c.as(who).execute("access", access.Commands()...); err != nil || strings.Contains(all, "also read copies of orders") != told {
			t.Errorf("the %s reads: %s", who, all)
		}
	}
}
