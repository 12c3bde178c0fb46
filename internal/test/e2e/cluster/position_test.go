//go:build e2e

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestPlacesInTheLog: consume, consumer-group reset and topic trim read the same places.
func TestPlacesInTheLog(t *testing.T) {
	t.Parallel()
	l := startSmallCluster(t)
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs")) // or trims fail
	l.create("events", 1, "retention.ms=-1")
	for i, value := range []string{"a", "b", "c"} { // one by one, because the control plane knows only the time of each batch
		line := fmt.Sprintf(`{"value":%q,"timestamp":%d}`, value, 1767607100_000+i*100_000)
		if code, _, stderr := l.produceLines("prod", line, "events", "--format", "json"); code != 0 {
			t.Fatal(stderr)
		}
	}
	for place, want := range map[string]string{
		"-1": "c\n", "-10": "a\nb\nc\n", "1": "b\nc\n", "1767607200": "b\nc\n", "1767607200001": "c\n", "@1767607200": "b\nc\n", "9999999999": "",
	} {
		if got := l.consume("events", "--from", place); got != want {
			t.Errorf("consume --from %s: %q, want %q", place, got, want)
		}
		l.operate("consumer-group", "reset", "g", "--topic", "events", "--to", place)
		if got := l.consume("events", "--consumer-group", "g"); got != want {
			t.Errorf("after reset --to %s: %q, want %q", place, got, want)
		}
	}
	for _, c := range []struct{ place, start string }{{"1767607200", `"log_start":1`}, {"-1", `"log_start":2`}} {
		if got := l.operate("topic", "trim", "events", "--to", c.place, "-o", "json"); !strings.Contains(got, c.start) {
			t.Errorf("trim --to %s: %s, want %s", c.place, got, c.start)
		}
	}
}

func TestATimeInsideABatchIsExactOrSaidNotToBe(t *testing.T) {
	t.Parallel()
	l := startSmallCluster(t)
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs")) // or trims fail
	l.create("events", 1, "retention.ms=-1")
	var batch []*kgo.Record
	for i := range int64(3) {
		batch = append(batch, &kgo.Record{Topic: "events", Value: []byte("x"), Timestamp: time.Unix(1767607100+i*100, 0)})
	}
	producer := l.client("prod", kgo.ManualFlushing())
	for _, r := range batch {
		producer.Produce(l.ctx, r, nil)
	}
	l.must(producer.Flush(l.ctx))
	reset := []string{"consumer-group", "reset", "g", "--topic", "events", "--to", "@1767607200", "-o", "json"}
	reads, writes := []string{"--brokers", l.address("analytics-1")}, []string{"--brokers", l.address("prod-1")}
	refusal(t, 1, slices.Concat(reset, writes, []string{"--control", l.controlAddr()}), "role fetch", "TOPIC_AUTHORIZATION_FAILED")
	for _, c := range []struct {
		args []string
		want string
	}{
		{reset, `"offsets":[0],"exact":false`},
		{slices.Concat(reset, reads), `"offsets":[1],"exact":true`},
		{slices.Concat([]string{"topic", "trim", "events", "--to", "@1767607200", "-o", "json"}, reads), `"log_start":1`},
	} {
		if got := l.operate(c.args...); !strings.Contains(got, c.want) {
			t.Errorf("%v: %s, want %s", c.args, got, c.want)
		}
	}
}
