//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestLogCompaction writes many values for a few keys with every codec, and deletes some keys. In the end, consumers find exactly
// the latest record of each key that is left, at its old offset, and a consumer that begins in a gap continues behind it.
func TestLogCompaction(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"), "ISTHMUS_COMPACT_AFTER=1s", "ISTHMUS_COMPACT_AGAIN_AFTER=2s")
	worker := c.startAgent("maintenance", "jobs")
	ready(t, "agent", worker.http)
	c.isthmus("topic", "create", "users", "--partitions", "1", "--config", "cleanup.policy=compact", "--config", "delete.retention.ms=1000", "--config", "min.cleanable.dirty.ratio=0.01")
	latest, at := map[string]string{}, map[string]int64{}
	offset := int64(0)
	for round, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.prod[round%2].kafka), kgo.ProducerBatchCompression(codec), kgo.DefaultProduceTopic("users"))
		if err != nil {
			t.Fatal(err)
		}
		for part := range 3 { // batches of their own
			var records []*kgo.Record
			for i := range 200 {
				key, value := fmt.Sprint("user", (i*7+part)%(250-round)), fmt.Appendf(nil, "%d of round %d, part %d", i, round, part)
				if i%20 == 3 {
					value = nil
				}
				records = append(records, &kgo.Record{Key: []byte(key), Value: value})
				delete(latest, fmt.Sprintf("%s at %d", key, at[key]))
				if delete(at, key); value != nil {
					latest[fmt.Sprintf("%s at %d", key, offset)], at[key] = string(value), offset
				}
				offset++
			}
			if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		client.Close()
	}
	read := func(a *agent, from int64) map[string]string {
		consumer, err := kgo.NewClient(kgo.SeedBrokers(a.kafka), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"users": {0: kgo.NewOffset().At(from)}}))
		if err != nil {
			t.Fatal(err)
		}
		defer consumer.Close()
		got := map[string]string{}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		for ctx.Err() == nil {
			consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got[fmt.Sprintf("%s at %d", r.Key, r.Offset)] = string(r.Value) })
		}
		return got
	}
	done := 0.0
	var fresh *agent // the others know for a minute where the old records are
	eventually.Succeeds(t, "only the latest records are left", func() error {
		n := metric(t, worker.http, "isthmus_jobs_tasks_total", `kind="log_compaction"`, `result="ok"`)
		if n == done {
			return fmt.Errorf("%.0f log compactions", n)
		}
		done = n
		fresh = c.startAgent(fmt.Sprint("later", n), "fetch")
		ready(t, "agent", fresh.http)
		if got := read(fresh, 0); !maps.Equal(got, latest) {
			return fmt.Errorf("%d records after %.0f log compactions, wanted %d", len(got), n, len(latest))
		}
		return nil
	})
	offsets := slices.Sorted(maps.Values(at))
	middle := offsets[len(offsets)/2]
	if got := read(fresh, middle-1); len(got) < len(latest)/2 || len(got) >= len(latest) {
		t.Errorf("%d of %d records from the middle on", len(got), len(latest))
	}
}
