//go:build e2e

package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func TestANarrowerFilterReachesOldRecordsTablesAndMirrors(t *testing.T) {
	t.Parallel()
	shop, acme, _ := afterJoining(t, "--keep id,total")
	shop.runs("table create orders-for-acme --format json --freshness 1s")
	shop.runs("mirror create second --from orders-for-acme --share second --group shop --wait 1m --yes")
	acme.gets("consume orders-for-acme --group acme-app", `{"id":1,"total":30}`)
	shop.awaitsWords("table describe orders-for-acme -o json", "total")

	shop.runs("mirror alter orders-for-acme --keep id", "copied again", "Readers keep their offsets")
	shop.types(`{"id":2,"total":5}`+"\n", "produce orders", 0)
	shop.runs("mirror describe orders-for-acme --wait 1m")
	shop.runs("mirror describe second --wait 1m")
	for name, reader := range map[string]*desk{"orders-for-acme": acme, "second": shop} {
		if got := reader.runs("consume " + name); got != `{"id":1}`+"\n"+`{"id":2}`+"\n" {
			t.Errorf("%s has %s", name, got)
		}
	}
	if got := acme.runs("consume orders-for-acme --group acme-app"); got != `{"id":2}`+"\n" {
		t.Errorf("the consumer group goes on with %s", got)
	}
	eventually.True(t, "the table is rebuilt", func() bool {
		got := shop.runs("table describe orders-for-acme -o json")
		return strings.Contains(got, `"rows":2`) && !strings.Contains(got, "total")
	})

	shop.runs("mirror alter orders-for-acme --keep id,total --yes", "applies from now on")
	shop.types("", "mirror alter orders-for-acme --keep total", 1, "was widened after some were copied", "old records may then show more", "--yes")
	shop.types("", "topic alter orders --config cleanup.policy=compact --yes", 1, "drops the key", "add @key to the paths")
	shop.runs("mirror alter orders-for-acme --history --yes")
	acme.gets("consume orders-for-acme", `{"id":1,"total":30}`)
}

func TestAFileNarrowsAFilterWithoutDeletingRecords(t *testing.T) {
	t.Parallel()
	p := play(t)
	d := newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
	d.types(`{"id":1,"total":30,"mail":"a"}`+"\n", "produce orders --create", 0)
	d.runs("mirror create copy --from orders --share out --keep id,mail --wait 1m")
	file := d.runs("export --partners=false")
	keeps := func(fields string) {
		d.saves("all.yaml", strings.Replace(file, "[id, mail]", fields, 1))
	}
	keeps("[id]")
	d.runs("apply -f all.yaml --adopt --yes", "copied again")
	d.awaitsWords("consume copy", `{"id":1}`)
	keeps("[id, mail, total]")
	d.runs("apply -f all.yaml --yes --widen-filters")
	keeps("[id, total]")
	d.types("", "apply -f all.yaml --yes", 1, "old records may show more", "--widen-filters")
	d.runs("apply -f all.yaml --yes --widen-filters")
	d.awaitsWords("consume copy", `{"id":1,"total":30}`)
}

func TestAPartnersNewTopicsInheritItsStart(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	shop, acme := d.playing("shop"), d.playing("acme")
	for _, name := range []string{"orders", "refunds", "prices"} {
		shop.runs("topic create " + name)
		var records []*kgo.Record
		for day := 1; day <= 4; day++ { // in one batch, so that only its records tell the offset
			records = append(records, &kgo.Record{Topic: name, Value: fmt.Appendf(nil, `{"day":%d}`, day), Timestamp: time.Date(2026, 3, day, 12, 0, 0, 0, time.UTC)})
		}
		if err := d.client("shop").ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	has := func(source string, first int) {
		t.Helper()
		shop.runs("mirror describe " + source + "-for-acme --wait 1m")
		want := ""
		for day := first; day <= 4; day++ {
			want += fmt.Sprintf(`{"day":%d}`+"\n", day)
		}
		acme.gets("consume "+source+"-for-acme", `{"day":4}`)
		if got := acme.runs("consume " + source + "-for-acme"); got != want {
			t.Errorf("of %s, the partner gets %s", source, got)
		}
	}
	acme.joins(shop.runs("invite create acme --account acme --topic orders --mirror-start 2026-03-02 --yes", "2026-03-02"))
	has("orders", 2)
	shop.runs("invite create acme --topic refunds --yes", "like its other topics")
	has("refunds", 2)
	shop.runs("invite create acme --topic prices --mirror-start beginning --yes")
	has("prices", 1)
	shop.runs("access orders", "from 2 Mar 2026 on")
	shop.runs("mirror describe orders-for-acme", "2026-03-02T00:00:00Z")

	shop.refuses("invite create acme --topic orders --mirror-start 2026-03-01 --yes", "needs a new mirror")
	shop.refuses("invite create acme --topic orders --mirror-start 2026-03-03 --yes", "--delete-records")
	shop.runs("invite create acme --topic orders --mirror-start 2026-03-03 --yes --delete-records")
	has("orders", 3)

	file := shop.runs("export", "2026-03-03", "start: beginning")
	shop.saves("all.yaml", file)
	shop.runs("diff -f all.yaml")
	shop.saves("all.yaml", strings.Replace(file, "2026-03-03", "2026-03-04", 1))
	shop.types("", "apply -f all.yaml --adopt --yes", 1, "--delete-records")
	shop.runs("apply -f all.yaml --adopt --yes --delete-records")
	has("orders", 4)
}
