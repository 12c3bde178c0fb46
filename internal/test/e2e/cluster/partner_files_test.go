//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fileOf writes a file with a label, and returns the flag for it.
func fileOf(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "shop.yaml")
	if err := os.WriteFile(path, []byte("label: shop\n"+text), 0o600); err != nil {
		t.Fatal(err)
	}
	return " -f " + path
}

func TestAPartnerInAFile(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	with := func(topics string) string {
		return fileOf(t, "partners: [{name: acme, account: acme, until: 30d, topics: ["+topics+"]}]")
	}
	acme.joins(shop.runs("apply" + with("{name: orders}")))
	acme.gets("consume orders", "globex")

	const orders = "{name: orders, where: tenant=acme, keep: [id, total]}"
	file := with(orders + ", {name: refunds, start: end}")
	shop.runs("apply"+file, "loses: use the bucket of")
	shop.runs("diff"+file, "nothing to change")
	acme.gets("consume orders-for-acme", `{"id":1,"total":30}`)
	shop.types("later\n", "produce refunds", 0)
	acme.gets("consume refunds-for-acme", "later")
	if got := acme.runs("consume refunds-for-acme"); strings.Contains(got, "globex") {
		t.Errorf("the mirror has the history:\n%s", got)
	}
	shop.runs("diff"+fileOf(t, shop.types("", "export --partners", 0, "partners:", `start: "20`)), "nothing to change")

	narrower := with(strings.Replace(orders, ", total", "", 1))
	shop.refuses("apply --prune"+narrower, "--delete-records")
	shop.runs("apply --prune --delete-records"+narrower, "- delete partner topic acme/refunds")
	shop.types("", "mirror describe refunds-for-acme", 1)
	shop.types(`{"id":3,"tenant":"acme","total":5}`+"\n", "produce orders", 0)
	acme.gets("consume orders-for-acme", `{"id":3}`)
	if got := acme.runs("consume orders-for-acme"); strings.Contains(got, "total") {
		t.Errorf("older records show more:\n%s", got)
	}
}

func TestAMirrorFromAnExportGetsNoHistory(t *testing.T) {
	t.Parallel()
	shop, _ := startShop(t)
	shop.runs("mirror create whole --from orders --share copies --yes")
	shop.runs("mirror create late --from orders --share copies --start end --yes")
	exported := shop.runs("export --partners=false")
	if strings.Count(exported, "start: ") != 1 {
		t.Fatalf("want one start in\n%s", exported)
	}
	file := fileOf(t, exported)
	shop.runs("diff"+file, "nothing to change")
	shop.runs("mirror delete late --yes")
	shop.runs("apply"+file, "mirror.start: (not set) -> 20")
	shop.types("later\n", "produce orders", 0)
	shop.runs("grant create --group shop --access read --share copies --yes")
	shop.gets("consume late", "later")
	if got := shop.runs("consume late"); strings.Contains(got, "globex") {
		t.Errorf("the mirror has the history:\n%s", got)
	}
}
