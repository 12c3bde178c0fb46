//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestAnExportRebuildsPartners applies the export of a playground to an empty one, whose bucket is at another address.
func TestAnExportRebuildsPartners(t *testing.T) {
	t.Parallel()
	const playground = "playground --accounts shop,analytics,ads,acme,lab"
	fill := func(shop *desk) {
		shop.types(`{"id":1,"tenant":"acme","email":"a@example.com"}`, "produce orders --create", 0)
		shop.types(`{"id":2}`, "produce refunds --create", 0)
	}
	first := deskWithRealAccount(t)
	old, shop := startAccounts(first, playground), first.playing("shop")
	fill(shop)
	for partner, terms := range map[string]string{
		"analytics": "--topic orders --topic scores:write --until 2099-04-30",
		"ads":       "--topic refunds --mirror",
		"acme":      "--topic orders --where tenant=acme --keep id,tenant",
		"lab":       "--share default --prefix ref --until never",
	} {
		code := invitationText.FindString(shop.runs("invite create " + partner + " --account " + partner + " --yes " + terms))
		first.playing(partner).runs("join --yes " + code)
	}
	exported := shop.runs("export", `until: "2099-04-30"`)
	old.stops()
	if beside := regexp.MustCompile(`(?m)^topics:\n( .*\n)*`).ReplaceAllString(exported, ""); strings.Count(beside, "\n") > 60 {
		t.Errorf("four partners take more than 60 lines:\n%s", beside)
	}
	if derived := regexp.MustCompile(`bucket:|role_arn|for-acme|acme-agents`).FindString(exported); derived != "" {
		t.Errorf("the export has %s", derived)
	}

	second := deskWithRealAccount(t)
	startAccounts(second, playground)
	shop = second.playing("shop")
	if err := os.WriteFile(filepath.Join(second.dir, "all.yaml"), []byte(exported), 0o600); err != nil {
		t.Fatal(err)
	}
	applied := shop.runs("apply -f all.yaml")
	fill(shop)
	for partner, reads := range map[string][2]string{
		"analytics": {"orders", "a@example.com"},
		"ads":       {"refunds-for-ads", `{"id":2}`},
		"acme":      {"orders-for-acme", `{"id":1,"tenant":"acme"}`},
		"lab":       {"refunds", `{"id":2}`},
	} {
		_, after, _ := strings.Cut(applied, "The invitation code for "+partner+":")
		second.playing(partner).runs("join --yes " + invitationText.FindString(after))
		second.playing(partner).runs("consume "+reads[0]+" --follow --max 1", reads[1])
	}
	second.playing("analytics").types("7", "produce scores", 0)
	shop.runs("diff --prune -f all.yaml", "nothing to change")
	if again := shop.runs("export"); again != exported {
		t.Errorf("the second playground exports\n%s\nand the first\n%s", again, exported)
	}
}

func TestRolesAreNeitherLeftOpenNorLeftOut(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,ads,lake")
	shop := d.playing("shop")
	shop.types(`{"id":1}`, "produce orders --create", 0)

	shop.runs("revoke shop --share * --access table --yes")
	shop.runs("grant list --group shop", "shop-jobs")

	shop.saves("all.yaml", shop.runs("export", "bucket_role: true"))
	shop.runs("share alter default --remove-role shop/jobs")
	shop.runs("apply -f all.yaml")
	shop.runs("share list -o json", "default-shop-jobs")

	shop.runs("invite create ads --account ads --topic orders --topic scores:write --yes")
	shop.types("", "revoke ads --access read,write --yes --iam-endpoint http://127.0.0.1:1", 1, "revoke ads --access read", "revoke ads --access write")
	shop.lacks("", "grant list", "ads-")

	shop.runs("invite create lake --account lake --topic orders:table --yes")
	arn := regexp.MustCompile(`arn:[^"]*-lake-table`).FindString(shop.runs("share list -o json"))
	shop.saves("lake.yaml", `
shares: [{name: default, roles: [{group: lake, role: table, role_arn: "`+arn+`"}]}]
grants: [{name: lake-tables, group: lake, share: default, access: table}]`)
	shop.runs("apply --adopt -f lake.yaml")
	shop.runs("grant delete lake-table-default")
	shop.saves("lake.yaml", "shares: [{name: default}]")
	shop.runs("apply --prune -f lake.yaml")
	shop.lacks("", "share list -o json", arn)
	shop.runs("audit -o json", "close the role of share default for group lake to table")
}
