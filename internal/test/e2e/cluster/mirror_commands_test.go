//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const mirrorsPage = "docs/use/mirrors.md"

// followsMirrors is follows, but repeats a command that reads: agents copy a moment later.
func (d *desk) followsMirrors(text string) {
	d.t.Helper()
	steps := docpage.Commands(text)
	if len(steps) == 0 {
		d.t.Fatal("the page has no commands")
	}
	for _, c := range steps {
		if strings.Contains(c.Text, "consume") {
			eventually.Succeeds(d.t, c.Text, func() error { return d.check(c) })
		} else if err := d.check(c); err != nil {
			d.t.Fatal(err)
		}
	}
}

func TestThePageAboutSharing(t *testing.T) {
	t.Parallel()
	d, page := deskWithRealAccount(t), readPage(t, "docs/use/sharing.md")
	startAccounts(d, regexp.MustCompile("`isthmus (playground [^`]*)`").FindStringSubmatch(page)[1])
	story, rest, _ := strings.Cut(page, "\n## At AWS")
	d.playing("shop").followsMirrors(story + docpage.Section(rest, "Expiry"))
}

func TestThePageAboutMirrors(t *testing.T) {
	t.Parallel()
	d, page := deskWithRealAccount(t), readPage(t, mirrorsPage)
	startAccounts(d, regexp.MustCompile("`isthmus (playground [^`]*)`").FindStringSubmatch(page)[1])
	d = d.playing("shop")
	d.followsMirrors(page)

	if said := d.runs("share describe default"); strings.Contains(said, "lab/") {
		t.Errorf("the partner has a role at the source's share:\n%s", said)
	}
	d.runs("mirror create --from eu.* --share audit -o json", `"created":{}`)
	d.runs("request approve 1 --mirror --yes")
	d.types("", "mirror create --from orders --share for-lab --start end", 1, "earlier records")
	d.types("", "mirror create --from orders --share x --start 42", 2, "a time such as")
	d.types("", "mirror create --from orders --share x --start 2999-01-01", 2, "future")
	d.types("", "grant create --group lab --access read --topic orders --mirror-start 1h", 1, "--delete-records")
	d.runs("mirror create recent --from orders --share for-news --start 1h --wait 1m")
	d.runs("consume recent", "order 1")
	if said := d.runs("consume news"); strings.Contains(said, "order 1") {
		t.Errorf("a mirror that starts at the end has the history:\n%s", said)
	}
	d.runs("topic describe orders", "to mirror orders-for-lab in share for-lab")
	d.playing("lab").runs("topic describe orders-for-lab", "of a topic that you may not see")
	d.runs("grant create --group lab --access read --topic orders")
	d.runs("mirror create --from orders --share for-lab", "group lab can read both shares")
	for line, want := range map[string]string{
		"mirror create --from ordrs --share x":                       "did you mean orders?",
		"mirror create --from orders --share default":                "another share",
		"mirror create eu.carts --from orders --share x":             "exists already",
		"mirror create --from orders --share audit --bucket s3://us": "exists already",
		"mirror create --from eu.carts --share audit --freshness 5s": "other settings",
		"mirror promote orders-for-lab":                              "only for mirrors of Kafka",
		"mirror delete orders":                                       "no mirror",
	} {
		d.types("", line, 1, want)
	}
	d.types("", "mirror create one --from eu.* --share x", 2, "both be named one")
	d.types("", "grant create --group lab --access read --prefix eu. --mirror", 2, "--topic")
	d.types("", "mirror create --from orders --share x --jobs-group a/b", 2, "--jobs-group")
	d.runs("mirror create --from eu.carts --share for-ads --wait 0")
	d.runs("grant create --group ads --access read --topic orders --mirror --yes", "reads the mirror orders-for-ads")
	d.types("", "share describe x", 1, "no share")

	_, submit := playedConsole(d)
	submit("mirror", url.Values{"from": {"orders"}, "share": {"us"}}, "created mirror orders-us")
	submit("invite", url.Values{"group": {"analytics"}, "account": {"analytics"}, "topic": {"orders"}, "mirror": {"on"}}, "orders-for-analytics", "<h2>Run this command")
}

// TestCommandsMoveOverFromKafka has a second playground in the place of Kafka.
func TestCommandsMoveOverFromKafka(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	at := func(p *playing) *desk {
		return newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka, "PATH="+dir+":"+os.Getenv("PATH"))
	}
	prod, file := play(t), filepath.Join(dir, "prod.yaml")
	source := fmt.Appendf(nil, "kafka: {brokers: [%q], topics: [carts, refunds]}", prod.kafka)
	if err := errors.Join(os.WriteFile(file, source, 0o600), os.Symlink(programPath(), filepath.Join(dir, "isthmus"))); err != nil {
		t.Fatal(err)
	}
	old, d := at(prod), at(play(t, "--source", "Prod="+file))
	d.followsMirrors(docpage.Section(readPage(t, mirrorsPage), "Create"))

	old.runs("topic create carts refunds secret --partitions 1")
	old.types("a\nb\n", "produce carts", 0)
	old.runs("consumer-group reset billing --topic carts --to 1")
	old.runs("consumer-group reset billing --topic secret --to earliest")
	d.types("", "mirror create --from prd/carts --share shop", 1, "only prod")
	d.types("", "mirror create --from prod/secret --share shop", 1, "secret")
	d.runs("mirror create --from Prod/* --share shop --wait 0", "created mirror carts", "created mirror refunds")
	entry := func(from string) string {
		return "topics: [{name: baskets, share: shop, mirror: {from: " + from + ", group: playground}}]\n" +
			"grants: [{name: baskets, group: playground, access: write, share: shop, topic: baskets}]"
	}
	d.types(entry("prod/secret"), "apply -f -", 1, "may not leave")
	d.types(entry("prod/carts"), "apply -f -", 0, "prod/carts")
	d.types(entry("prod/carts"), "diff -f -", 0, "nothing to change")
	eventually.True(t, "the mirror of the file copies", func() bool { return strings.Contains(d.runs("mirror describe baskets"), "caught up") })
	d.runs("mirror delete baskets")
	const part = "mirror create part --from prod/carts --share for-acme --where @key=1"
	d.types("", part+" --dry-run", 1, "the source is at Kafka", "another cluster")
	d.runs(part+" --dry-run --brokers "+prod.kafka, "2 records: 0 passed, 2 failed")
	d.runs(part + " --wait 0")
	d.types("", "mirror promote part", 1, "part has a filter")
	d.types("", "consumer-group import billing --topic part", 1, "part has a filter")
	d.types("", "consumer-group import biling", 1, "check its name")
	d.types("", "consumer-group import billing --from prod --topic carts,copy", 1, "copy is no mirror of prod")
	d.runs("consumer-group import billing --from Prod --timeout 0", "must stand still", "Flink", "imported 1 position", "1 other topic", "Kafka hides positions")
	d.types("", "consumer-group import billing", 1, "already has a position")
	d.types("c\n", "produce carts", 1, "topic carts is a mirror of Kafka")
	old.runs("topic alter refunds --config segment.ms=1000 --config message.timestamp.after.max.ms=9000000")
	d.types("", "mirror promote carts refunds --yes --timeout 0", 1, "nothing was promoted", "--deny-principal", "refunds doesn't get these configs of its source: segment.ms=1000")
	d.runs("mirror promote carts refunds --yes", "promoted carts", "promoted refunds")
	d.runs("mirror promote carts", "promoted already")
	d.runs("topic describe refunds", "message.timestamp.after.max.ms=9000000")
	d.types("", "mirror alter carts --group other", 1, "no group can take it over")

	old.types("late\n", "produce carts", 0)
	var copies string
	eventually.True(t, "the late record is reported", func() bool {
		copies = regexp.MustCompile(`isthmus recover .*`).FindString(d.runs("mirror describe carts"))
		return copies != ""
	})
	d.types("", "status --verbose", 1, "2 promoted")
	d.follows([]docpage.Command{{Text: copies}, {Text: copies}})
	d.runs("mirror delete carts", "topic carts stays")
	if got := d.runs("consume carts --consumer-group billing"); got != "b\nlate\n" {
		t.Errorf("the consumer group continues with %q", got)
	}
}

func TestGrantsEndAtTheFirstRefusal(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) { c.Raft.Limits.MaxGrants = 1 })
	code, stdout, stderr := command(t, strings.Fields("grant create g --group prod --access write --topic a,b,c --control "+l.controlAddr())...)
	if code != 1 || !strings.Contains(stdout, "created grant g") || strings.Count(stderr, "put grant g-") != 1 {
		t.Errorf("code %d, want one grant and one refusal\n%s%s", code, stdout, stderr)
	}
}

func TestAMirrorBringsTheGrantsToCopyIt(t *testing.T) {
	t.Parallel()
	l := startControl(t, distrustsAgents)
	l.operate("topic", "create", "events", "other")
	l.prints("mirror create copy --from events --share out --group export --wait 0", "no group maintains share out", "nothing is copied without one")
	l.prints("access events", "export-fetch-events")
	l.prints("access copy", "export-produce-copy")
	l.prints("access other", "no group has a grant")
	l.prints("mirror alter copy --group other --verbose", "other-fetch-events", "other-produce-copy", "altered mirror copy")

	// The control plane takes a mirror only in place of its own source.
	c := l.dialControl()
	for _, ask := range []client.Ask{{Access: "fetch", Topic: "other"}, {Access: "fetch", Topic: "events", Prefix: true}, {Access: "produce", Topic: "events"}} {
		ask.Group, ask.Share = "lab", "default"
		number, err := c.CreateRequest(t.Context(), ask)
		l.must(err)
		if err := c.ApproveRequest(t.Context(), client.Approval{Number: number, Mirror: "copy", MirrorShare: "out"}); err == nil || !strings.Contains(err.Error(), "has no mirror") {
			t.Errorf("approve %+v: %v", ask, err)
		}
	}
}

// checksMirrors: an owner gets the commands for what only others may do, and they work. The people are those of checksTopics.
func checksMirrors(t *testing.T, admin, owner, member sharingPerson) {
	admin.says("binding create export --uri spiffe://lab/export --group export --roles mirror")
	number := decode[client.Request](t, member.says("request create --topic views -o json")).Number
	approve := fmt.Sprintf("request approve %d --mirror --mirror-group export", number)
	member.fails(1, approve, "own for share clicks")
	owner.fails(1, "mirror create --from hidden --share clicks --group export", "that you may see")
	for _, lacks := range []string{"only an admin creates", "must agree"} {
		code, _, stderr := command(t, owner.args(approve)...)
		if code != 1 || !strings.Contains(stderr, lacks) {
			t.Fatalf("exit code %d, want 1 and %q:\n%s", code, lacks, stderr)
		}
		for _, line := range regexp.MustCompile(`(?m)^  isthmus (.*)`).FindAllStringSubmatch(stderr, -1) {
			succeeds(t, append(strings.Fields(strings.ReplaceAll(line[1], "'", "")), admin.login...)...)
		}
	}
	owner.says(approve, "created mirror views-for-ads")
	r := decode[client.Request](t, member.says(fmt.Sprintf("request describe %d -o json", number)))
	if r.State != "approved" || r.Topic != "views-for-ads" || r.Share != "for-ads" {
		t.Errorf("the asker sees %+v", r)
	}
	member.fails(1, "mirror alter views-for-ads --group ads", "altering mirror views-for-ads needs")

	// Both roles of agents at Azure trust one provider.
	const id = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	admin.says("binding create far --azure-identity " + id + "/" + id + " --group far --roles mirror,jobs")
	admin.says("share create us --bucket s3://acme-us --region us-east-1 --account 222222222222")
	printed := admin.says("mirror create --from views --share us --group far --jobs-group far --print terraform")
	if strings.Count(printed, `resource "aws_iam_role" `) < 2 || strings.Count(printed, `resource "aws_iam_openid_connect_provider" `) != 1 {
		t.Errorf("want several roles and one provider:\n%s", printed)
	}
	admin.says("mirror create --from views --share eu --bucket s3://acme-eu --region eu-west-1 --group far --jobs-group far --bucket-role none --wait 0", "created mirror views-eu")
	admin.says("share describe eu", "s3://acme-eu", "eu-west-1")
	admin.says("revoke export --access mirror", "bindings: export", "stay as they are")
}
