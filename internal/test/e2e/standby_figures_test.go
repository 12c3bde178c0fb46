//go:build e2e

package e2e

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestFlinkAcrossASwitch switches under a running job with an exactly-once sink. It then kills the job between a checkpoint and its commit,
// and switches back. The restarted job must commit what it had prepared in the other region.
func TestFlinkAcrossASwitch(t *testing.T) {
	t.Parallel()
	flink, p := openDriver(t, "flink"), startPaired(t)
	p.isthmus("topic", "create", "clicks", "--partitions", "2")
	p.isthmus("topic", "create", "totals", "--partitions", "1")
	state := t.TempDir()
	args := []string{"RunningCount", brokers(p.prod), brokers(p.prod), "INCREMENTING", "file://" + state}
	feeder, job := feed(t, p.prod, "clicks"), flink.job(t, args...)
	commits := func() {
		t.Helper()
		from := stableEnd(t, p.prod, "totals")
		eventually.True(t, "Flink commits", func() bool { return stableEnd(t, p.prod, "totals") >= from+100 })
	}
	commits()
	p.switchTo(p.us)
	p.allReady(p.nodes[1])
	commits()

	die := filepath.Join(state, "die")
	appendTo(t, die, nil)
	if err := job.wait(); err == nil {
		t.Fatal("the job ended before it died")
	}
	sent := feeder.stop()
	checkpoint, err := newestCheckpoint(state)
	succeeds(t, errors.Join(err, os.Remove(die)))
	p.switchTo(p.eu)
	p.allReady(p.nodes[0])
	job = flink.job(t, append(args, "file://"+checkpoint)...)
	eventually.True(t, "Flink has committed the end of what it read", func() bool { return p.committed(t, "flink-counts", "clicks") == int64(sum(sent)) })
	stopWithSavepoint(job)
	totals := readCommitted(t, p.cluster, "totals")
	rewinds(t, totals, 0)
	if got := lastCounts(t, totals); !maps.Equal(got, sent) || len(totals) != sum(sent) {
		t.Errorf("%d records count %v, want %v", len(totals), got, sent)
	}
}

func (p *pairedCluster) allReady(n *controlNode) {
	p.t.Helper()
	ready(p.t, "the control node", n.http)
	for _, a := range p.prod {
		ready(p.t, "agent", a.http)
	}
}

// TestHowFarTheStandbyLags prints the figures of docs/architecture/standby.md. It checks only that the copy has every record in the end.
func TestHowFarTheStandbyLags(t *testing.T) {
	const recordBytes, perSecond, seconds = 16 << 10, 640, 90 // 10 MiB/s, for long enough that workers merge
	p := startUnpaired(t, "?latency=s3-standard", "?latency=s3-standard&distance=80ms")
	p.isthmus("topic", "create", "events", "--partitions", "4")
	producer, acked := newClient(t, p.prod, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression())), 0
	value := make([]byte, recordBytes)
	_, _ = rand.Read(value) // never fails
	load := func(seconds int, tenTimesASecond func()) (waits []time.Duration) {
		var mu sync.Mutex
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for range 10 * seconds {
			<-tick.C
			sent := time.Now()
			for range perSecond / 10 {
				producer.Produce(t.Context(), &kgo.Record{Topic: "events", Value: value}, func(_ *kgo.Record, err error) {
					mu.Lock()
					defer mu.Unlock()
					if waits = append(waits, time.Since(sent)); err != nil {
						t.Error(err)
					}
				})
			}
			tenTimesASecond()
		}
		succeeds(t, producer.Flush(t.Context()))
		mu.Lock()
		defer mu.Unlock()
		acked += len(waits)
		return waits
	}
	show := func(what string, all []time.Duration) {
		slices.Sort(all)
		at := func(percent int) time.Duration { return all[(len(all)-1)*percent/100].Round(time.Millisecond) }
		t.Logf("%s: median %s, p99 %s, most %s", what, at(50), at(99), at(100))
	}
	show("produce without a standby", load(seconds/3, func() {}))
	p.pair()
	p.awaitCopy()
	var lags []time.Duration
	began := p.copying.cpu()
	show("produce with a standby", load(seconds, func() {
		lags = append(lags, time.Duration(metric(t, p.copyingHTTP, "isthmus_standby_lag_seconds")*float64(time.Second)))
	}))
	show("a failover would lose", lags)
	t.Logf("standby run: %.2f cores, at most %d MiB", (p.copying.cpu()-began).Seconds()/seconds, p.copying.memory("VmHWM")>>20)

	p.awaitCopy()
	p.copying.Kill()
	p.nodes[0].Kill()
	if _, err := p.move("failover", p.us, "--without-old-bucket", "--yes"); err != nil {
		t.Fatal(err)
	}
	p.allReady(p.nodes[1])
	ctx, cancel := context.WithTimeout(t.Context(), 3*timeout)
	defer cancel()
	reader, read := newClient(t, p.prod, kgo.ConsumeTopics("events")), 0
	for read < acked && ctx.Err() == nil {
		read += reader.PollFetches(ctx).NumRecords()
	}
	if read != acked {
		t.Errorf("the second region has %d of %d records", read, acked)
	}
}
