//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestKadm deletes records and reads sizes with franz-go's package kadm, at isthmus and at Apache Kafka. The results
// must be equal. Kafka is also there for copies.
func TestKadm(t *testing.T) {
	t.Parallel()
	version, err := exec.Command("go", "list", "-m", "-f", "{{.Version}}", "github.com/twmb/franz-go/pkg/kadm").Output()
	if err != nil {
		t.Fatalf("version of kadm: %v", err)
	}
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	kafka := bootstrap(startKafka(t))
	got, want := administer(t, bootstrap(c.prod)), administer(t, kafka)
	if !slices.Equal(got, want) {
		t.Errorf("isthmus:\n%s\nApache Kafka:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	t.Log(strings.Join(got, "\n"))
	copyThereAndBack(t, c, kafka)
	record(t, "franz-go's kadm", strings.TrimPrefix(strings.TrimSpace(string(version)), "v"), "DeleteRecords, DescribeAllLogDirs", works)
}

// administer stores records, and returns what kadm says about their sizes and their deletion.
func administer(t *testing.T, brokers []string) (said []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	must := func(what string, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s at %v: %v", what, brokers, err)
		}
	}
	_, err = admin.CreateTopic(ctx, 3, 1, nil, "orders")
	must("create orders", err)
	_, err = admin.CreateTopic(ctx, 1, 1, map[string]*string{"cleanup.policy": kadm.StringPtr("compact")}, "table")
	must("create table", err)
	for i := range 6 {
		for _, name := range []string{"orders", "table"} {
			r := &kgo.Record{Topic: name, Partition: int32(i % 2), Key: []byte("k"), Value: make([]byte, 50*i)}
			if name == "table" {
				r.Partition = 0
			}
			must("produce to "+name, client.ProduceSync(ctx, r).FirstErr())
		}
	}

	// Each agent reports the partitions that it leads, and those of a new group disagree about that for a moment.
	eventually.True(t, "each partition is reported once", func() bool {
		said = nil
		all, err := admin.DescribeAllLogDirs(ctx, kadm.TopicsSet{"orders": {0: {}, 1: {}, 2: {}}, "table": {0: {}}})
		must("describe log directories", err)
		all.Each(func(dir kadm.DescribedLogDir) {
			must("describe a log directory", dir.Err)
			dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
				said = append(said, fmt.Sprintf("%s/%d has %d bytes, lag %d, future %t", p.Topic, p.Partition, p.Size, p.OffsetLag, p.IsFuture))
			})
		})
		slices.Sort(said)
		return len(said) == 4 && len(slices.Compact(slices.Clone(said))) == 4
	})
	for _, offsets := range []map[string]map[int32]int64{
		{"orders": {0: 2, 1: -1, 2: 0}, "table": {0: 1}},
		{"orders": {0: 1, 1: 4, 2: 1}},
	} {
		var remove kadm.Offsets
		for name, partitions := range offsets {
			for p, offset := range partitions {
				remove.AddOffset(name, p, offset, -1)
			}
		}
		deleted, err := admin.DeleteRecords(ctx, remove)
		must("delete records", err)
		deleted.Each(func(d kadm.DeleteRecordsResponse) {
			said = append(said, fmt.Sprintf("delete %s/%d before %d: low watermark %d, error %v", d.Topic, d.Partition, offsets[d.Topic][d.Partition], d.LowWatermark, d.Err))
		})
	}
	starts, err := admin.ListStartOffsets(ctx, "orders", "table")
	must("list start offsets", err)
	starts.Each(func(o kadm.ListedOffset) {
		said = append(said, fmt.Sprintf("%s/%d begins at %d, error %v", o.Topic, o.Partition, o.Offset, o.Err))
	})
	slices.Sort(said)
	return said
}
