//go:build e2e

package cluster

import (
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// outsideKafka is a playground in the place of Kafka, with a registry and the topics far, plain and text.
type outsideKafka struct {
	t        *testing.T
	producer *kgo.Client
}

// newOutsideKafka saves the file for agents as prod.yaml.
func newOutsideKafka(d *desk, versions ...registry.Version) outsideKafka {
	outside, prod := &registry.Server{}, play(d.t)
	outside.Set(versions...)
	server := httptest.NewServer(outside)
	d.t.Cleanup(server.Close)
	d.saves("prod.yaml", fmt.Sprintf("kafka: {brokers: [%q], topics: [far, plain, text]}\nregistry: {url: %q, user: %s, password: %s}",
		prod.kafka, server.URL, registry.User, registry.Password))
	for _, name := range []string{"far", "plain", "text"} {
		newDesk(d.t, "ISTHMUS_CONTROL="+prod.control).runs("topic create --partitions 1 " + name)
	}
	return outsideKafka{d.t, prod.client()}
}

func (k outsideKafka) produces(topic, value string) {
	k.t.Helper()
	if err := k.producer.ProduceSync(k.t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr(); err != nil {
		k.t.Fatal(err)
	}
}

func TestAFiltersFormatFollowsTheRecordsAtKafka(t *testing.T) {
	t.Parallel()
	files := newDesk(t)
	prod := newOutsideKafka(files, registry.Version{Subject: "far-value", Version: 1, ID: 1, Schema: `{"type":"record","name":"U","fields":[{"name":"id","type":"string"}]}`})
	prod.produces("far", "\x00\x00\x00\x00\x01\x021")
	prod.produces("plain", `{"id":"1","email":"ada@x"}`)
	prod.produces("text", "1,ada@x")
	p := play(t, "--source", "prod="+filepath.Join(files.dir, "prod.yaml"))
	d := newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
	const create = "mirror create --share out --wait 0 --keep id --from prod/"
	d.types("", create+"plain --format registry", 2, "plain JSON: choose the format json")
	d.types("", create+"far --format json", 2, "choose the format registry")
	d.types("", create+"text", 2, "no JSON, and name no schema")
	if shares := d.runs("share list"); strings.Contains(shares, "out") {
		t.Errorf("a refused filter has left a share: %s", shares)
	}
	d.runs(create+"plain", "reads the format json")
	d.runs(create+"far", "reads the format registry")
	d.awaitsWords("consume plain", `{"id":"1"}`)
	d.awaitsWords("consume far", `{"id":"1"}`)
	d.types("", "mirror alter plain --format registry --yes", 2, "choose the format json")
	d.saves("wrong.yaml", strings.ReplaceAll(d.runs("export"), "format: json", "format: registry"))
	d.types("", "apply -f wrong.yaml --widen-filters --yes", 1, "choose the format json")
	d.runs("mirror create --share out --wait 0 --where @key=1 --from prod/text")
}

func TestAFiltersFormatFollowsTheRecordsHere(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.saves("v1.proto", `syntax = "proto3"; message U { int32 id = 1; }`)
	d.types(`{"id":1}`+"\n", "produce plain --create", 0)
	d.runs("topic create typed")
	for _, name := range []string{"plain", "typed"} {
		d.runs("schema add " + name + " v1.proto")
	}
	d.types(`{"id":1}`+"\n", "produce typed --schema latest", 0)
	d.types("1,ada\n", "produce text --create", 0)
	const create = "mirror create --share out --wait 0 --keep id --from "
	d.types("", create+"text", 2, "no JSON, and name no schema")
	d.types("", create+"plain --format registry", 2, "plain JSON")
	d.runs(create+"plain", "reads the format json")

	// Files have no brokers. They rely on the schemas that records have named, or on an agent that may read the topic.
	for name, c := range map[string]struct{ format, why string }{"plain": {"registry", "plain JSON"}, "typed": {"json", "choose the format registry"}} {
		d.saves("wrong.yaml", fmt.Sprintf("topics: [{name: m, share: out, mirror: {from: %s, group: playground, filter: {keep: [id], format: %s}}}]", name, c.format))
		d.types("", "apply -f wrong.yaml --yes", 1, c.why)
	}
}

func TestAPathThatMakesAllRecordsUnreadableIsRefused(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.types(`{"id":1,"tenant":"a","customer":{"id":7}}`+"\nno JSON\n"+`{"id":2,"tenant":"b","customer":{"id":8}}`+"\n", "produce plain --create", 0)
	const create = "mirror create m --share out --wait 0 --from plain --where tenant=new --keep id"
	d.types("", create+",customer", 2, "could read none", "customer is an object")
	d.runs(create)
	d.types("", "mirror alter m --keep id,customer --yes", 2, "could read none", "customer is an object")
	d.runs("mirror alter m --keep id,customer.id --yes")
}

func TestAStarThatCoversAHashBecomesAList(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.types(`{"id":1,"email":"ada@x"}`+"\n", "produce plain --create", 0)
	d.saves("v1.proto", `syntax = "proto3"; message U { int32 id = 1; string email = 2; }`)
	d.saves("v2.proto", `syntax = "proto3"; message U { int32 id = 1; string contact = 2; }`)
	d.runs("topic create typed")
	d.runs("schema add typed v1.proto")
	create := func(source string) {
		d.runs("mirror create *-m --share out --wait 0 --keep * --hash email --from "+source, "keeps id; hashes email")
	}
	create("plain")
	create("typed")
	d.runs("schema add typed v2.proto")
	d.types(`{"id":2,"contact":"bob@x"}`+"\n", "produce plain", 0)
	d.types(`{"id":2,"contact":"bob@x"}`+"\n", "produce typed --schema latest", 0)
	d.saves("star.yaml", strings.ReplaceAll(d.runs("export", "keep: [id]"), "keep: [id]", "keep: ['*']"))
	d.runs("diff -f star.yaml")
	for _, source := range []string{"plain", "typed"} {
		create(source)
		if d.awaitsWords("consume "+source+"-m", `"id":2`); strings.Contains(d.runs("consume --raw "+source+"-m"), "@x") {
			t.Errorf("an address of %s passes", source)
		}
		d.runs("mirror describe "+source+"-m", "don't pass: contact")
	}
}

func TestAFieldLeavesAllMirrorsOfATopic(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.types(`{"id":1,"tenant":"acme","phone":"555"}`+"\n", "produce users --create", 0)
	for name, filter := range map[string]string{"a": "--keep id,phone", "b": "--keep id", "c": "--where tenant=acme"} {
		d.runs("mirror create " + name + " --from users --wait 0 --share out-" + name + " " + filter)
	}
	d.runs("mirror describe c", "pass: id, phone, tenant")
	d.runs("mirror describe b -o json", `"other_fields":{"withheld":["phone","tenant"]}`)
	d.types("", "mirror alter --from users --drop phnoe", 2, "phnoe")
	d.types("", "mirror alter --from user --drop phone", 1, "no mirror of user")
	d.types("", "mirror alter a --from users --drop phone", 2, "either")
	d.runs("mirror alter --from users --drop phone --yes", "altered mirror a", "mirror b needs no change", "altered mirror c", "read the source itself")
	for _, name := range []string{"a", "b", "c"} {
		if d.awaitsWords("consume "+name, `"id":1`); strings.Contains(d.runs("consume "+name), "555") {
			t.Errorf("%s has the phone", name)
		}
	}
	d.runs("mirror alter b --where id=2 --yes")
	d.runs("mirror describe b --wait 1m")
	d.runs("consume b", "a filter has withheld them")
}

func TestAConditionTakesALongListFromAFile(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	id := func(n int) string { return fmt.Sprintf("%08d-0000-4000-8000-000000000000", n) }
	saveIDs := func(n int) {
		var text strings.Builder
		for i := range n {
			text.WriteString(id(i) + "\r\n")
		}
		d.saves("ids.txt", "\ufeff"+text.String()+"\r\n")
	}
	d.types(fmt.Sprintf(`{"id":%q,"n":1}`+"\n"+`{"id":%q,"n":2}`+"\n"+`{"id":%q,"n":3}`+"\n", id(100_000), id(99_999), id(0)), "produce orders --create", 0)
	withFile := func(line string, code int, words string) string {
		t.Helper()
		p := d.begin(nil, "", append(strings.Fields(line), "--where", "id in file ids.txt")...)
		got := p.wait()
		said := p.stdout.String() + p.stderr.String()
		if got != code || !strings.Contains(said, words) {
			t.Fatalf("%s: exit code %d: %.2000s", line, got, said)
		}
		return said
	}
	const create = "mirror create m --from orders --share out --keep n --wait 0"
	saveIDs(100_001)
	withFile(create, 2, "more than 100000 values")
	saveIDs(100_000)
	said := withFile(create, 0, "(100,000 values)") + withFile(create, 0, "(100,000 values)")
	d.awaitsWords("consume m", `"n":2`)
	d.awaitsWords("consume m", `"n":3`)
	d.runs("mirror alter m --freshness 2s")
	d.runs("mirror alter m --dry-run", "2 passed, 1 failed")
	for _, line := range []string{"mirror describe m -o json", "mirror list", "audit", "access orders", "status -o json", "access review --share default"} {
		said += d.runs(line)
	}
	if strings.Contains(said, "-4000-") {
		t.Errorf("the values are printed: %.2000s", said)
	}

	// A shorter list needs no consent, and a longer one does.
	export := d.begin(nil, "", "export") // which runs would log
	export.wait()
	exported := export.stdout.String()
	d.saves("all.yaml", exported)
	d.runs("diff -f all.yaml")
	saveIDs(99_999)
	withFile("mirror alter m", 0, "(99,999 values)")
	if d.awaitsWords("consume m", `"n":3`); strings.Contains(d.runs("consume m"), `"n":2`) {
		t.Error("a removed id stays")
	}
	d.types("", "apply -f all.yaml --yes", 1, "--widen-filters")
	if said := d.runs("apply -f all.yaml --yes --widen-filters", "(100,000 values)"); len(said) > 2000 {
		t.Errorf("%.2000s", said)
	}
	named := regexp.MustCompile(`in list \w+ \(.*? values\)']`)
	d.saves("file.yaml", named.ReplaceAllString(exported, "in file ids.txt']"))
	d.runs("apply -f file.yaml --yes --widen-filters", "(99,999 values)")
	d.runs("diff -f file.yaml")
	d.saves("outside.yaml", named.ReplaceAllString(exported, "in file ../ids.txt']"))
	d.types("", "apply -f outside.yaml --yes", 2, "beside this file or below it")

	withFile("grant create --group lab --access read --topic orders --keep n --yes", 0, "(99,999 values)")
	saveIDs(10)
	if said := withFile("grant create --group lab --access read --topic orders --keep n --yes", 0, "(10 values)"); len(said) > 2000 {
		t.Errorf("%.2000s", said)
	}
}
