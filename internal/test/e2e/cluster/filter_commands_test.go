//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestThePageAboutFilters leaves the query to TestThePartnerOfAFilterUsesSQL, which has DuckDB.
func TestThePageAboutFilters(t *testing.T) {
	t.Parallel()
	d, page := deskWithRealAccount(t), readPage(t, "docs/use/filters.md")
	startAccounts(d, regexp.MustCompile("`isthmus (playground [^`]*)`").FindStringSubmatch(page)[1])
	d = d.playing("shop")
	shared, changed, _ := strings.Cut(regexp.MustCompile(`(?m)^    duckdb .*`).ReplaceAllString(page, ""), "\n## Change a filter\n")
	d.followsMirrors(shared)

	partner := d.playing("acme")
	partner.gets("consume orders-for-acme", `"id":1`)
	if got := partner.runs("consume orders-for-acme"); !regexp.MustCompile(`^\{"id":1,"total":30,"customer":\{"id":"[0-9a-f]{32}"}}\n$`).MatchString(got) {
		t.Errorf("the partner reads %q", got)
	}
	invitation, err := os.ReadFile(filepath.Join(d.dir, "invitation.txt"))
	if err != nil {
		t.Fatal(err)
	}
	seen := string(invitation) + partner.runs("mirror describe orders-for-acme", "keeps id, total") + partner.runs("mirror list -o json", `"hash":["customer.id"]`)
	if strings.Contains(seen, "tenant") || strings.Contains(seen, "misfit") || strings.Contains(seen, "unreadable") {
		t.Errorf("the partner sees conditions or misfits:\n%s", seen)
	}
	eventually.True(t, "the owner sees the misfit", func() bool { return strings.Contains(d.runs("mirror describe orders-for-acme"), "1 unreadable record") })
	d.runs("mirror describe orders-for-acme -o json", `"misfits":{"count":1,"last_offset":1,"last_reason":"`)
	d.runs("mirror list", "UNREADABLE", "records where tenant=acme")
	d.runs("access review --share default -o html", "records where tenant=acme")
	d.runs("audit", `where ["tenant=acme"]`)

	const create, filter = "mirror create --from orders --share for-acme --wait 0", " --where tenant=acme --keep total,id --hash customer.id"
	d.runs(create+filter+" -o json", `"created":{}`)
	d.types("", create, 1, "another filter", "you ask for: everything")
	d.types("", create+filter+" --keep tenant", 1, "another filter")
	d.types("", "grant create second --group acme --access read --topic orders --mirror --yes", 1, "has a filter", "--widen-filters")
	d.runs("grant create whole --group acme --access read --share for-acme --topic whole --yes")
	d.types("", "mirror create whole --from orders --share for-acme --wait 0", 1, "has a filter")
	d.runs("grant delete whole")

	partner.runs("request create --topic orders")
	d.runs("request approve 1 --yes"+filter, "approved request 1")
	d.types("", "request approve 1 --yes --keep id", 1, "another filter")
	if answer := partner.runs("request describe 1", "a part of orders"); strings.Contains(answer, "tenant") {
		t.Errorf("the answer has a condition:\n%s", answer)
	}

	d.followsMirrors(changed)
	d.runs("mirror describe orders-for-acme", "records where tenant=acme; keeps id; hashes customer.id")
	partner.gets("consume orders-for-acme", `{"id":1,"customer":{"id":"`)
	d.types("", "mirror alter orders-for-acme --remove-filter", 1, "it has no filter", "--yes")
	d.runs("mirror alter orders-for-acme --remove-filter --keep * --yes", "* includes future fields", "applies from now on")
}

func TestFiltersAreCheckedBeforeAnythingIsMade(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "own.yaml")
	if err := os.WriteFile(file, []byte(`filters: {allow: [{from: "*", share: "*"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	p := play(t, "--source", "own="+file)
	d := newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
	d.runs("topic create orders")
	d.runs("topic create users --config cleanup.policy=compact")
	const create = "mirror create --from orders --share x "
	for line, want := range map[string]string{
		create + "--where=":                              "--where is empty",
		create + "--keep=":                               "--keep is empty",
		create + "--keep * --hash id,":                   "--hash has an empty value",
		create + "--keep id --format=":                   "--format is empty",
		create + "--format json":                         "filters nothing",
		create + "--format glue --keep id":               "Glue",
		create + "--where tenant!=a,b":                   "double quotes",
		create + "--dry-run":                             "add --where",
		"mirror create --from users --share x --keep id": "add @key",

		"grant create --group g --access read --topic orders --where=": "--where is empty",
		"grant create --group g --access read --keep id":               "--topic",
	} {
		d.types("", line, 2, want)
	}
	d.types("", create+"--hash id", 1, "no secret for hashes", "secret-file")
	d.types("", "share describe x", 1, "no share")

	d.runs(create+"--keep id --wait 0", "reads the format json", "keeps id")
	d.types("", "mirror alter orders-x --hash email --yes", 1, "no secret for hashes")
	d.types("", "mirror alter orders-x --new-secret", 1, "hashes nothing")
	d.runs("grant create --group g --access read --topic orders")
	d.runs("grant create --group g --access read --topic orders --keep id --yes", "Its clients must switch to the topic orders-for-g")
	d.runs("mirror create --from users --share x --where @key=1 --wait 0")
	d.types("", "mirror alter users-x --where @key=2 --history --trim", 2, "choose one")
}

func TestADryRunShowsRecordsBeforeAndAfter(t *testing.T) {
	t.Parallel()
	p := play(t)
	d := newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
	const avro = `{"type":"record","name":"User","fields":[{"name":"tenant","type":"string"},{"name":"email","type":"string"},
		{"name":"items","type":{"type":"array","items":{"type":"record","name":"Item","fields":[{"name":"sku","type":"string"}]}}}]}`
	file := filepath.Join(t.TempDir(), "user.avsc")
	if err := os.WriteFile(file, []byte(avro), 0o600); err != nil {
		t.Fatal(err)
	}
	d.runs("topic create users --partitions 1 --config cleanup.policy=compact")
	d.runs("schema add users " + file)
	d.types(`1|{"tenant":"acme","email":"ada","items":[{"sku":"tea"}]}`+"\n"+`1|{"tenant":"globex","email":"bob","items":[]}`+"\n",
		"produce users --key-separator | --schema latest", 0)

	const try = "mirror create --from users --dry-run --where tenant=acme --hash @key --keep items.sku"
	d.runs(try, "reads the format registry", `@key=1 {"tenant":"acme","email":"ada"`, `{"tenant":null,"email":null,"items":[{"sku":"tea"}]}`,
		"it doesn't meet tenant=acme", "2 records: 1 passed, 1 failed a condition, 0 unreadable")
	d.types("", try+" --format json --last 1", 2, "choose the format registry")
	d.runs(try+" --where Tenant=acme --keep items.name --hash @header.trace -o json", `"value_json":{"tenant":"globex"`, "warning: --keep items.name matches nothing",
		`"unmatched":[{"in":"where","path":"Tenant"},{"in":"keep","path":"items.name"},{"in":"hash","path":"@header.trace"}]`)
	if got := d.runs("mirror list -o json"); got != "[]\n" {
		t.Errorf("a dry run has left %s", got)
	}

	d.runs(strings.Replace(try, "--dry-run", "--share x --wait 0", 1))
	d.runs("mirror alter users-x --keep email --dry-run", "is wider", `{"tenant":null,"email":"ada","items":null}`, "nothing was changed")
	d.runs("mirror describe users-x", "keeps items.sku;")
}

func TestAMirrorKeepsItsSecret(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func() (*playing, *desk) {
		p := play(t, "--dir", dir)
		return p, newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
	}
	says := func(d *desk, line, text string) {
		eventually.True(t, line+" says "+text, func() bool { return strings.Contains(d.runs(line), text) })
	}
	p, d := start()
	d.types(`{"id":1}`, "produce orders --create", 0)
	d.runs("mirror create copy --from orders --share x --hash id --wait 0")
	says(d, "consume copy", "id")
	first := d.runs("consume copy")
	p.stops()

	p, d = start()
	d.types(`{"id":1}`, "produce orders", 0)
	says(d, "consume copy", first+first)
	p.stops()

	if err := os.Remove(filepath.Join(dir, "filters.yaml")); err != nil {
		t.Fatal(err)
	}
	_, d = start()
	d.types(`{"id":1}`, "produce orders", 0)
	says(d, "mirror describe copy", "give all agents the same one")
	d.types("", "mirror alter copy --keep total --yes", 1, "--new-secret")
	d.runs("mirror alter copy --new-secret", "no longer equal")
	d.runs("mirror describe copy --wait 1m")
	if got := d.runs("consume copy"); strings.Contains(got, first) || strings.Count(got, got[:len(first)]) != 3 {
		t.Errorf("the new secret gives the old hash:\n%s", got)
	}
}
