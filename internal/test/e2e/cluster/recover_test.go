//go:build e2e

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestLateRecordsOfKafkaArriveOnce has a second playground in the place of Kafka.
func TestLateRecordsOfKafkaArriveOnce(t *testing.T) {
	t.Parallel()
	prod, file := play(t), filepath.Join(t.TempDir(), "prod.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, "kafka: {brokers: [%q], topics: ['*']}", prod.kafka), 0o600); err != nil {
		t.Fatal(err)
	}
	standby := play(t, "--source", "prod="+file)
	old, d := newDesk(t, "ISTHMUS_CONTROL="+prod.control, "ISTHMUS_BROKERS="+prod.kafka), newDesk(t, "ISTHMUS_CONTROL="+standby.control, "ISTHMUS_BROKERS="+standby.kafka)
	old.runs("topic create orders again totals --partitions 1")
	old.runs("topic create accounts --partitions 1 --config cleanup.policy=compact")
	old.runs("topic alter orders --config max.message.bytes=2000") // so that there are many batches
	d.runs("mirror create --from prod/* --share shop")
	d.runs("mirror failover * --from prod --force --yes")
	d.types("anna:new\n", "produce accounts -K :", 0)

	var orders strings.Builder
	for i := range 400 {
		fmt.Fprintf(&orders, "%0100d\n", i)
	}
	old.types(orders.String(), "produce orders", 0)
	old.runs("topic alter orders --partitions 2")
	old.runs("topic delete again --yes")
	old.runs("topic create again fresh --partitions 1")
	old.types("anna:old\n", "produce accounts -K : -H from=prod", 0)
	for _, to := range []string{"orders -p 1", "again", "fresh", "totals"} {
		old.types("late\n", "produce "+to, 0)
	}
	d.runs("recover", "prod/orders", "401", "accounts-late", "prod/again", "prod/fresh", "--source prod="+file)
	d.types("", "status --verbose", 1, "prod/fresh", "prod/again", "isthmus recover")

	source := " --source prod=" + file
	d.types("", "recover orders", 1, "nothing was appended", source)
	d.types("", "recover ordres"+source, 1, "there is no topic ordres")
	d.types("", "recover orders --brokers "+prod.kafka+source, 1, "another cluster")
	d.types("", "recover totals --discard", 1, "--yes")
	d.runs("recover totals --discard --yes", "discarded")

	killed := d.begin(nil, "", strings.Fields("recover orders"+source)...)
	eventually.True(t, "the first batch is appended", func() bool { return d.runs("consume orders -p 0") != "" || killed.Exited() })
	killed.Kill()
	t.Log("the first run has said:", killed.stdout.String(), killed.stderr.String())
	d.runs("recover *"+source, "accounts is compacted")
	d.runs("recover orders fresh"+source, "orders has no late records")
	for command, want := range map[string]string{
		"orders -p 0": orders.String(), "orders -p 1": "late\n", "again": "late\n", "fresh": "late\n", "totals": "",
		"accounts": "new\n", `accounts-late -f %k:%v,%h{%k=%v}\n`: "anna:old,from=prod\n",
	} {
		if got := d.runs("consume " + command); got != want {
			t.Errorf("%s has %d bytes, want %d: %.200q", command, len(got), len(want), got)
		}
	}
	d.runs("recover", "no late records")
	d.runs("status")

	d.runs("erase --topic accounts --key anna --yes", "accounts-late")
	eventually.True(t, "the late record is erased too", func() bool { return d.runs("consume accounts-late") == "" })
}
