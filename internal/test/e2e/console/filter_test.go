//go:build e2e

package console

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

const orderSchema = `{"type": "object", "properties": {
	"id": {"type": "integer"}, "tenant": {"type": "string"}, "id,*": {"type": "string"},
	"customer": {"type": "object", "properties": {"id": {"type": "string"}, "email": {"type": "string"}}}
}}`

// startCopier starts an agent of the group export with the role mirror and a secret for hashes, and returns its Kafka address.
func (c *cluster) startCopier() string {
	c.addPerson("export", client.Binding{Group: "export", Roles: []string{"produce", "fetch", "mirror"}})
	source, kafka, page := filepath.Join(c.dir, "filters.yaml"), freeport.Of(c.t), freeport.Of(c.t)
	must(c.t, os.WriteFile(source, []byte("filters:\n  secret: "+strings.Repeat("s", 32)+"\n"), 0o600))
	c.sh("isthmus grant create --group export --share default --access write --until never", "isthmus grant create --group export --share default --access read --until never")
	start(c.t, c.as("export"), "agent", "--group", "export", "--roles", "produce,fetch,mirror", "--source", "filters="+source,
		"--kafka", kafka, "--gossip", freeport.Of(c.t), "--http", page, "--memory", "512MiB", "--cache", "64MiB")
	proc.AwaitReady(c.t, "the agent", page)
	return kafka
}

// TestOneFormOpensAPartOfATopic ticks fields, and follows the filter to the pages of its owner and of its reader.
func TestOneFormOpensAPartOfATopic(t *testing.T) {
	t.Parallel()
	browser, c := startBrowser(t), startCluster(t, 1)
	schema := filepath.Join(c.dir, "order.json")
	must(t, os.WriteFile(schema, []byte(orderSchema), 0o600))
	kafka := c.startCopier()
	c.sh("isthmus topic create orders", "isthmus schema add orders "+shell.Quote(schema))
	c.addPerson("acme", client.Binding{Group: "acme", Roles: []string{"fetch"}})
	c.addPerson("ann", client.Binding{Member: []string{"acme"}})
	const private = "ada@example.com"
	producer, err := kgo.NewClient(kgo.SeedBrokers(kafka))
	must(t, err)
	defer producer.Close()
	must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(private)}).FirstErr())
	c.sh(`echo '{"id":1,"tenant":"other"}' | isthmus produce orders --schema latest --brokers ` + kafka) // a filter must be able to read a record

	b := openTab(t, browser, c.console(t, "operator"))
	b.open("/do/grant")
	b.fill("group", "acme", "topic", "orders", "filter", "on")
	b.tabTo(`document.querySelector("[name=until]")`)
	b.leaves(func() { b.do(chromedp.KeyEvent("\r")) })
	b.shows(".notice.problem", "tick or name the fields that pass")
	b.shows(".part", "customer.email", "special characters: 1 field")
	b.fill("keep", "id", "hash", "customer.id", "hash", "@key", "where", "tenant=hidden-tenant\nid>0")
	b.await("the form shows the filter", `document.querySelector(".command code").textContent.includes("--where 'id>0' --keep id --hash @key,customer.id")`)
	b.click("form.change", "Create the grant")
	b.shows("#plan", "tenant=hidden-tenant, and id>0", "Kept: id", "Hashed: @key, customer.id")
	b.inspect("form with a filter")
	b.click("#plan", "Confirm")
	b.shows("main", "Done", "id, hashed @key, hashed customer.id")

	const mirror = "/topics/orders-for-acme"
	for _, address := range []string{"/topics/orders", "/map", "/access", "/access/grants", "/access/reviews", "/do/review?share=default", "/do/review?share=for-acme", mirror} {
		b.open(address)
		b.shows("main", "hidden-tenant", "customer.id")
	}
	b.shows("#withheld", "names no schema")
	b.inspect("a filtered mirror")
	if strings.Contains(b.text("main"), private) {
		t.Errorf("the page quotes a withheld record:\n%s", b.text("main"))
	}
	reader := openTab(t, browser, c.console(t, "ann"))
	for _, address := range []string{mirror, "/access", "/map?view=mirrors"} {
		reader.open(address)
		reader.shows("main", "customer.id")
		if text := reader.text("main"); strings.Contains(text, "hidden-tenant") || strings.Contains(text, "names no schema") {
			t.Errorf("%s tells a reader about conditions or withheld records:\n%s", address, text)
		}
	}

	b.click("#mirror", "Change the filter")
	b.fill("keep", "id", "where", "tenant=acme") // the tick goes, so only hashes are left
	b.click("form.change", "Preview the change")
	b.shows("#plan .added", "tenant=acme: hashed @key, hashed customer.id")
	b.inspect("form filter")
	b.click("#plan", "Confirm")
	b.shows("h1", "Done")
	listed, err := c.admin.ListMirrors(t.Context(), "orders-for-acme")
	must(t, err)
	got := listed.GetMirrors()[0].GetMirror().GetSettings().GetFilter()
	if len(got.GetKeep()) > 0 || !slices.Equal(got.GetHash(), []string{"@key", "customer.id"}) || !slices.Equal(got.GetWhere(), []string{"tenant=acme"}) {
		t.Errorf("the altered filter is %v", got)
	}
}
