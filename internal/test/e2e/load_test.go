//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// underLoad runs idempotent producers and a reader during faults. No acknowledged record may be lost, duplicated or
// reordered, and in the end all records must be acknowledged. The load lasts for span.
func underLoad(t *testing.T, c *cluster, span time.Duration, faults func(), changes ...func(*bench.Config)) {
	t.Helper()
	config := bench.Default()
	config.Brokers, config.ConsumeBrokers = bootstrap(c.prod), bootstrap(c.analytics)
	config.Partitions, config.Clients = 32, 2 // with so many, the hash gives each agent some
	config.Rate, config.RecordSize = 1000, 512*units.Byte
	config.Warmup, config.For = time.Second, span
	for _, change := range changes {
		change(&config)
	}
	type outcome struct {
		result bench.Result
		err    error
	}
	done := make(chan outcome, 1)
	go func() {
		result, err := bench.EndToEnd(context.Background(), config, slog.New(slog.DiscardHandler), nil)
		done <- outcome{result, err}
	}()
	faults()
	got := <-done
	if got.err != nil {
		t.Fatal(got.err)
	}
	r := got.result
	t.Logf("acknowledged %d, lost %d, duplicated %d, reordered %d, errors %d; produce p99 %.0f ms, end to end p99 %.0f ms",
		r.Acked, r.Lost, r.Duplicated, r.Reordered, r.Errors, r.Produce.P99, r.EndToEnd.P99)
	if !r.Sound() {
		t.Errorf("acknowledged %d: lost %d, duplicated %d, reordered %d, errors %d (%s)", r.Acked, r.Lost, r.Duplicated, r.Reordered, r.Errors, r.FirstError)
	}
	if r.Acked == 0 {
		t.Error("nothing was acknowledged")
	}
}

// pause gives the load some time between two faults. The exact time doesn't matter.
func pause() { time.Sleep(4 * time.Second) }

// logs waits until a process has written text to its log, as many times as given.
func (p *process) logs(text string, times int) {
	p.t.Helper()
	eventually.Succeeds(p.t, fmt.Sprintf("%s says %q", p.name, text), func() error {
		if n := strings.Count(p.output(), text); n < times {
			return fmt.Errorf("%d of %d times yet", n, times)
		}
		return nil
	})
}
