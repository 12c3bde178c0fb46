//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func filterDesk(t *testing.T) *desk {
	p := play(t)
	return newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
}

func (d *desk) saves(name, text string) {
	d.t.Helper()
	if err := os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// awaitsWords runs a command until it prints some words. Its exit code may be any.
func (d *desk) awaitsWords(line, words string) {
	d.t.Helper()
	eventually.True(d.t, line+" says "+words, func() bool {
		p := d.begin(nil, "", strings.Fields(line)...)
		p.wait()
		return strings.Contains(strings.Join(strings.Fields(p.stdout.String()), " "), words)
	})
}

func TestStatusSaysWhatAFilterMisses(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.types(`{"tenant":"acme","email":"a"}`+"\n"+`{"tenant":"globex"}`+"\n", "produce orders --create", 0)
	d.types(strings.Repeat(`{"customer":"acme"}`+"\n", 3)+`{"tenant":`+"\n", "produce orders", 0)
	d.runs("mirror create m --from orders --share out --where tenant=acme --keep * --hash email --wait 0")
	d.awaitsWords("mirror describe m", "1 passed, 1 failed a condition, 3 lacked its field")
	d.runs("mirror describe m", "tenant, the field of a condition, is missing")
	d.runs("mirror list -o json", `"counts":{"passed":1,"failed_a_condition":1,"lacked_a_field":3,"withheld_tombstones":0}`)
	d.runs("status", "may be out of date")

	// The counts are those of the present filter.
	d.runs("mirror alter m --remove-filter --keep email --hash emial --trim --yes")
	d.runs("mirror describe m", "not counted yet")
	d.types(`{"email":"a"}`+"\n", "produce orders", 0)
	d.awaitsWords("mirror describe m", "1 passed, 0 failed")
	d.types("", "status", 1, "has a problem", "emial")
}

func TestChangesFromDebezium(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.types(`{"op":"c","before":null,"after":{"id":1,"tenant":"acme"}}
{"op":"u","before":{"id":1,"tenant":"acme"},"after":{"id":1,"tenant":"globex"}}
{"op":"d","before":{"id":1,"tenant":"globex"},"after":null}
`, "produce cdc --create", 0)
	const create = "mirror create m --from cdc --share out --envelope Debezium-Full --where tenant=acme --keep id"
	d.runs(create+" --dry-run", "2 passed, 1 failed a condition", "it doesn't meet tenant=acme")
	d.runs(create+",absent --dry-run", "--keep absent matches nothing")
	d.runs(create, "changes of rows where tenant=acme; relies on REPLICA IDENTITY FULL; keeps id")
	d.awaitsWords("consume m", `{"op":"c","before":null,"after":{"id":1}} {"op":"d","before":{"id":1},"after":null}`)
	d.saves("all.yaml", d.runs("export", "envelope: debezium"))
	d.runs("diff -f all.yaml")
	d.types("", "mirror alter m --envelope none", 1, "another envelope", "--yes")
	d.types("", "mirror create m --from cdc --share out --where tenant=acme --keep id", 1, "another filter")

	d.types(`{"op":"u","before":null,"after":{"id":2,"tenant":"globex"}}`+"\n", "produce cdc", 0)
	d.awaitsWords("status", "✗ REPLICA IDENTITY FULL")
	d.types("", "status", 1, "isthmus mirror describe m")
}

func TestDeletesWithoutASchemaAndAKeyNeedTheOwnersWord(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.types(`{"op":"d","before":{"id":3,"tenant":"","n":0,"plan":"free"},"after":null}`+"\n", "produce cdc --create", 0)
	d.runs("mirror create m --from cdc --share out --envelope debezium --where plan=free --keep id --wait 0")
	d.awaitsWords("status", "has a problem: a delete was withheld")
	d.types("not JSON\n", "produce cdc", 0)
	d.awaitsWords("mirror describe m", "2 unreadable records")
	d.types("", "status", 1, "a delete was withheld earlier")
	d.types("", "mirror alter m --envelope debezium-full", 1, "whole old rows", "--yes")
	d.runs("mirror alter m --envelope debezium-full --trim --yes") // or else it would copy the made-up row, since nothing has passed
	d.types(`{"op":"d","before":{"id":4,"tenant":"a","n":1,"plan":"free"},"after":null}`+"\n", "produce cdc", 0)
	d.awaitsWords("consume m", `"id":4`)
	if got := d.runs("consume m"); strings.Contains(got, `"id":3`) {
		t.Errorf("the made-up row passes: %s", got)
	}
	d.runs("status")
}

func TestAFilterIsComparedWithItsSourcesSchema(t *testing.T) {
	t.Parallel()
	d := filterDesk(t)
	d.runs("topic create users")
	d.saves("v1.proto", `syntax = "proto3"; message U { int32 id = 1; string email = 2; }`)
	d.runs("schema add users v1.proto")
	const create = "mirror create --from users --share out --wait 0 "
	d.types("", create+"--keep * --hash emial", 2, "no field emial", "whether you meant email")
	d.types("", create+"--hash id", 2, "id has the type int32")
	d.types("", create+"--keep * --hash email phone", 2, `"phone" follows --hash`, "--hash email,phone")
	d.types("", "grant create --group g --access read --topic users --keep * --hash=email phone", 2, `"phone" follows --hash`)
	d.runs(create+"--keep id copy", `warning: "copy" follows --keep`)
	d.runs(create + "m --keep * --hash email")
	d.saves("typo.yaml", strings.NewReplacer("email", "emial", "keep: [id]", "keep: ['*']").Replace(d.runs("export")))
	d.types("", "apply -f typo.yaml --widen-filters --yes", 1, "no field emial")
}
