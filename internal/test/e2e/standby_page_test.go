//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// twoRegions is a shop with a filtered partner and a guest, whose operator follows docs/operate/failover.md. Roles are enforced.
type twoRegions struct {
	*standby
	toUS        *faultnet.Link
	copying     terminal // has the role standby
	apps        []*agent
	acme, guest *follower
}

// TestStandbyPage pairs, switches, fails over, recovers and goes back. No agent restarts, and nobody is invited again.
func TestStandbyPage(t *testing.T) {
	t.Parallel()
	r := startTwoRegions(t)
	r.invite()
	r.orders("first")

	pair := r.section("Pair", 5)[2:] // after the variables
	r.follow(pair[0])
	copier := r.copying.with("ISTHMUS_HTTP=" + freeport.Of(t)).start(pair[1].Text)
	r.startNode(r.nodes[1], pair[2].Text)
	r.shows(r.section("Check", 1)[0].Text, "✓ A failover to")
	unprepared := r.partner.agent("isthmus agent --config agent.yaml --control " + r.nodes[0].address)
	r.shows("isthmus status", "The agents of acme may not follow")
	unprepared.terminate()

	r.follow(r.section("Switch", 1)...)
	r.orders("switched")

	r.shows("isthmus status", "✓ A failover to") // before the first copy in this direction, nothing waits
	r.shop.run("isthmus topic create scratch --share orders")
	r.shop.run("isthmus topic delete scratch --yes") // which waits for the copy
	copier.Kill()
	write(t, r.apps, orderOf("acme", "late"))
	r.toUS.Mute()
	r.nodes[1].Kill()
	copier.start()
	r.follow(r.section("Fail over", 2)...)
	r.follow(docpage.Command{Text: "isthmus control resume lab"})
	r.orders("failed-over")

	succeeds(t, r.toUS.Heal())
	r.nodes[1].start()
	r.shows("isthmus status", "isthmus recover")
	back := r.section("When the old region returns", 2)
	r.follow(back[0], back[0])
	r.shop.run("isthmus revoke lab --yes")
	r.follow(back[1])
	r.guest = nil
	r.orders("back")
	if said := r.shop.run("isthmus access orders"); strings.Contains(said, "lab") {
		t.Errorf("the revoked guest is back:\n%s", said)
	}

	var values []string
	for _, x := range readThrough(t, r.apps, "orders", []*kgo.Record{orderOf("acme", "back")}) {
		if key, ofAcme := strings.CutPrefix(string(x.Key), "acme "); ofAcme {
			values = append(values, key)
		}
	}
	if want := []string{"sample", "first", "switched", "failed-over", "late", "back"}; !slices.Equal(values, want) {
		t.Errorf("the topic has %v, want %v", values, want)
	}
}

func startTwoRegions(t *testing.T) *twoRegions {
	const second = shopBucket + "-us"
	page, err := os.ReadFile(root + "/docs/operate/failover.md")
	succeeds(t, err)
	c := newShopCloud(t, t.TempDir(), 2)
	r := &twoRegions{standby: &standby{shopCloud: c, page: string(page)}, toUS: openLink(t, strings.TrimPrefix(c.url, "http://"))}
	c.Bucket(shopAccount, second)
	properties(t, filepath.Join(c.shop.dir, "key"), strings.Repeat("0123456789", 5))
	const url = "s3://%s?endpoint=%s&region=" + shopRegion
	c.shop = c.shop.with("EU="+fmt.Sprintf(url, shopBucket, c.url), "US="+fmt.Sprintf(url, second, "http://"+r.toUS.Address), "KEY=key", "ISTHMUS_CLUSTER=main")
	r.startNode(c.nodes[0], `isthmus control --diskless --bucket "$EU" --secrets-key "$KEY"`)
	ready(t, "the first control node", c.nodes[0].http)
	permission, err := policy.Permission(iam.Standby, policy.Layout{Bucket: shopBucket, Cluster: "main", Standby: policy.Place{Bucket: second}})
	succeeds(t, err)
	r.copying = c.machineWith("standby", permission)
	c.signIn(`--bucket "$EU" --secrets-key "$KEY"`)

	properties(t, filepath.Join(c.shop.dir, "access.yaml"), accessFile)
	c.shop.run(`isthmus share create orders --bucket "$EU"`)
	c.shop.run("isthmus apply -f access.yaml")
	r.apps = c.startApps("")
	c.shop.run("isthmus topic create orders --share orders --partitions 1")
	for _, x := range []struct{ group, role, may, grant string }{
		{"export", "mirror", "sts:AssumeRole", "--share orders --access read"},
		{"workers", "jobs", "s3:*", "--share '*' --access jobs"},
	} {
		machine := c.machineWith(x.group, allowingAll(x.may))
		c.shop.run(fmt.Sprintf("isthmus binding create %s --group %[1]s --roles %s --arn %s", x.group, x.role, c.RoleARN(shopAccount, "isthmus-agent-"+x.group)))
		c.shop.run("isthmus grant create --group " + x.group + " " + x.grant)
		machine.agent("isthmus agent --group " + x.group + " --roles " + x.role)
	}
	return r
}

func (r *twoRegions) startNode(n *controlNode, line string) {
	n.process = r.shop.start(line + " --sts-regions " + shopRegion + " --listen " + n.address + " --http " + n.http)
}

func (r *twoRegions) invite() {
	t := r.t
	write(t, r.apps, orderOf("acme", "sample"))
	r.shop.run("isthmus invite create acme --account " + partnerAccount + " --topic orders --where tenant=acme --yes > invitation.txt")
	r.partner.run("isthmus join --yes < invitation.txt")
	r.acme = followWith(t, []*agent{r.partner.agent("isthmus agent --config agent.yaml")}, []string{"orders-for-acme"})

	guest, machine := &agent{kafka: freeport.Of(t)}, r.machineOf("lab")
	r.shop.run("isthmus invite create lab --guest " + guest.kafka + " --agents " + shopAccount + " --topic orders --yes")
	machine.agent("-u ISTHMUS_CONTROL_CA isthmus agent --config lab-agent.yaml --kafka " + guest.kafka) // the file has the pin
	settings, err := os.ReadFile(filepath.Join(r.shop.dir, "lab.librdkafka.conf"))
	succeeds(t, err)
	password := regexp.MustCompile(`sasl.password=(.*)`).FindSubmatch(settings)[1]
	r.guest = followWith(t, []*agent{guest}, []string{"orders"}, kgo.SASL(scram.Auth{User: "lab", Pass: string(password)}.AsSha512Mechanism()))
}

func orderOf(tenant, when string) *kgo.Record {
	return &kgo.Record{Topic: "orders", Key: []byte(tenant + " " + when), Value: fmt.Appendf(nil, `{"tenant":%q}`, tenant)}
}

// orders writes an order of each tenant, and waits until the partner and the guest have theirs.
func (r *twoRegions) orders(when string) {
	r.t.Helper()
	own := []*kgo.Record{orderOf("acme", when)}
	write(r.t, r.apps, orderOf("globex", when), own[0])
	if slices.ContainsFunc(r.acme.through(r.t, own), func(x *kgo.Record) bool { return !strings.HasPrefix(string(x.Key), "acme") }) {
		r.t.Fatalf("%s, the partner has an order of another tenant", when)
	}
	if r.guest != nil {
		r.guest.through(r.t, own)
	}
}

// follow runs commands of the page, and answers questions with yes. A switch is refused until the standby is ready, so each is repeated.
func (r *twoRegions) follow(commands ...docpage.Command) {
	r.t.Helper()
	for _, c := range commands {
		at := r.shop
		if strings.Contains(c.Text, "--buckets") {
			at = r.copying
		}
		if strings.Contains(c.Text, " failover ") || strings.Contains(c.Text, " resume ") {
			c.Text += " --yes"
		}
		var said string
		eventually.Succeeds(r.t, c.Text, func() error {
			p := at.start(c.Text)
			err := p.wait()
			if said = p.output(); err != nil {
				return fmt.Errorf("%w:\n%s", err, said)
			}
			return nil
		})
		r.t.Logf("$ %s\n%s", c.Text, said)
		if _, want, _ := strings.Cut(c.Comment, "prints: "); !strings.Contains(strings.Join(strings.Fields(said), " "), want) {
			r.t.Errorf("%s doesn't print %q", c.Text, want)
		}
	}
}
