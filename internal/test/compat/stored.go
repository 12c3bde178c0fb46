package compat

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// readings are the commands whose answers about a stored cluster must stay the same.
var readings = []string{
	"topic describe events", "topic describe orders", "topic describe stamped", "topic list",
	"consumer-group describe readers", "consumer-group describe shop",
	"group list", "share list", "grant list",
}

// volatile are fields whose values depend on when or where a command runs.
var volatile = []string{"lag_seconds", "agents", "since", "sessions"}

// load creates a topic with records and a consumer group.
func (c *cluster) load(ctx context.Context) error {
	for _, line := range []string{
		"topic create events --partitions 4",
		"grant create fills --group " + producing + " --access produce --topic events",
		"grant create reads --group " + consuming + " --access fetch --topic events",
	} {
		if _, err := c.operator(ctx, line); err != nil {
			return err
		}
	}
	if err := c.fill(ctx, "events", 500, kgo.NoCompression()); err != nil {
		return err
	}
	if _, err := c.records(ctx, "events"); err != nil {
		return err
	}
	return c.commit(ctx, "readers", "events", 10)
}

// write fills a cluster with everything that a later version must find again.
func (c *cluster) write(ctx context.Context) error {
	for _, line := range []string{
		"topic create events --partitions 4 --config retention.ms=-1",
		"topic create orders --config retention.ms=-1 --config max.message.bytes=2000000",
		"topic create stamped --partitions 2 --config retention.ms=-1 --config message.timestamp.type=LogAppendTime",
		"topic create gone --partitions 3",
		"topic delete gone",
		"group create partner --roles fetch --note text --bytes-out 1MiB",
		"share create archive --bucket file:///proc/self/cwd/archive",
		"grant create --group " + producing + " --access produce",
		"grant create --group " + consuming + " --access fetch",
		"grant create --group partner --access fetch --share default --topic orders",
		"grant create writers --group partner --access produce --share archive --prefix x- --create-topics --until 2100-01-01T00:00:00Z",
	} {
		if _, err := c.operator(ctx, line); err != nil {
			return err
		}
	}
	if err := errors.Join(
		c.fill(ctx, "events", 2000, kgo.Lz4Compression()),
		c.fill(ctx, "orders", 500, kgo.ZstdCompression()),
		c.fill(ctx, "stamped", 300, kgo.GzipCompression()),
	); err != nil {
		return err
	}
	return errors.Join(c.commit(ctx, "readers", "events", 321), c.commit(ctx, "shop", "orders", 123))
}

// fill produces records with keys, headers and timestamps that depend only on their number.
func (c *cluster) fill(ctx context.Context, topic string, count int, codec kgo.CompressionCodec) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.produce), kgo.ProducerBatchCompression(codec), kgo.ProducerLinger(20*time.Millisecond),
		kgo.DefaultProduceTopic(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	began := time.Now().Truncate(time.Hour)
	records := make([]*kgo.Record, count)
	for i := range records {
		records[i] = &kgo.Record{
			Key:       []byte("key " + strconv.Itoa(i%97)),
			Value:     []byte(strings.Repeat("größe ✓ ", i*7%40) + strconv.Itoa(i)),
			Timestamp: began.Add(time.Duration(i) * time.Millisecond),
			Headers:   []kgo.RecordHeader{{Key: "source", Value: []byte("compat")}, {Key: "empty"}},
		}
		if i%50 == 49 {
			records[i].Value = nil
		}
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return fmt.Errorf("produce to %s: %w", topic, err)
	}
	return nil
}

// commit commits an offset of a topic's first partition, with metadata.
func (c *cluster) commit(ctx context.Context, group, topic string, offset int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.fetch))
	if err != nil {
		return err
	}
	defer client.Close()
	offsets := kadm.Offsets{}
	offsets.Add(kadm.Offset{Topic: topic, Partition: 0, At: offset, LeaderEpoch: -1, Metadata: "as far as " + group + " came"})
	return kadm.NewClient(client).CommitAllOffsets(ctx, group, offsets)
}

// operator runs a command and returns what it prints as JSON.
func (c *cluster) operator(ctx context.Context, line string) (string, error) {
	a, err := c.run(ctx, c.dir, []string{"ISTHMUS_CONTROL=" + c.address}, append(strings.Fields(line), "--output", "json")...)
	if err == nil && a.code != 0 {
		err = fmt.Errorf("isthmus %s: exit code %d: %s", line, a.code, strings.TrimSpace(a.stderr))
	}
	return a.stdout, err
}

// read returns what users see of the cluster: the answer of every command in readings, and a line for each partition
// with its offsets and the hash of its records.
func (c *cluster) read(ctx context.Context) (map[string]any, error) {
	seen := map[string]any{}
	for _, line := range readings {
		text, err := c.operator(ctx, line)
		if err != nil {
			return nil, err
		}
		var document any
		if err := json.Unmarshal([]byte(text), &document); err != nil {
			return nil, fmt.Errorf("isthmus %s: %w", line, err)
		}
		seen[line] = document
	}
	partitions, err := c.records(ctx, "events", "orders", "stamped")
	seen["records"] = partitions
	return seen, err
}

// records reads topics from their beginning to their end.
func (c *cluster) records(ctx context.Context, topics ...string) (map[string]any, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.fetch), kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topics...)
	if err != nil {
		return nil, err
	}
	missing := int64(0)
	ends.Each(func(o kadm.ListedOffset) { missing += o.Offset })
	texts := map[string]*strings.Builder{}
	count := map[string]int{}
	for missing > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("read the stored records: %d are missing: %w", missing, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			name := fmt.Sprintf("%s/%d", r.Topic, r.Partition)
			if texts[name] == nil {
				texts[name] = &strings.Builder{}
			}
			fmt.Fprintf(texts[name], "%d %d %q %q %t %q\n", r.Offset, r.Timestamp.UnixMilli(), r.Key, r.Value, r.Value == nil, r.Headers)
			count[name]++
			missing--
		})
	}
	seen := map[string]any{}
	for name, text := range texts {
		seen[name] = fmt.Sprintf("%d records, sha256 %x", count[name], sha256.Sum256([]byte(text.String())))
	}
	return seen, nil
}

// lost lists the values of the old answer that are missing or different in the new one. Additional values are allowed.
func lost(old, now any, path string) []string {
	var all []string
	switch old := old.(type) {
	case map[string]any:
		now, _ := now.(map[string]any)
		for key, value := range old {
			if slices.Contains(volatile, key) {
				continue
			}
			if inner, ok := now[key]; ok {
				all = append(all, lost(value, inner, path+"."+key)...)
			} else {
				all = append(all, path+"."+key+" is gone")
			}
		}
	case []any:
		now, _ := now.([]any)
		now = withoutAdded(old, now)
		for i, value := range old {
			if i < len(now) {
				all = append(all, lost(value, now[i], fmt.Sprintf("%s[%d]", path, i))...)
			} else {
				all = append(all, fmt.Sprintf("%s[%d] is gone", path, i))
			}
		}
	default:
		if old != now {
			all = append(all, fmt.Sprintf("%s was %v and is now %v", path, old, now))
		}
	}
	slices.Sort(all)
	return all
}

// withoutAdded leaves out the named entries that the old list lacks, such as the grants that an upgrade has added.
func withoutAdded(old, now []any) []any {
	nameOf := func(entry any) string {
		fields, _ := entry.(map[string]any)
		name, _ := fields["name"].(string)
		return name
	}
	return slices.DeleteFunc(slices.Clone(now), func(entry any) bool {
		isKnown := slices.ContainsFunc(old, func(x any) bool { return nameOf(x) == nameOf(entry) })
		return nameOf(entry) != "" && !isKnown
	})
}

// snapshotFiles match the snapshot of a control node: a folder in 668833f, and a file in later versions.
var snapshotFiles = []string{"control/snapshots/*[0-9]/state.bin", "control/snapshots/*.snapshot"}

// snapshot waits until the control node has written one, which takes ten minutes.
func (c *cluster) snapshot(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Minute)
	defer cancel()
	for {
		for _, files := range snapshotFiles {
			if found, err := filepath.Glob(filepath.Join(c.dir, files)); err != nil || len(found) > 0 {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return errors.New("the control node wrote no snapshot within 20 minutes")
		case <-time.After(time.Second):
		}
	}
}

// storeCluster has the program write a cluster with a data directory into the folder of a record.
func (p program) storeCluster(ctx context.Context, record string) error {
	return p.store(ctx, filepath.Join(record, clusterFile), onDisk, []string{"control"}, func(c *cluster) error {
		if err := c.snapshot(ctx); err != nil {
			return err
		}
		return c.fill(ctx, "events", 100, kgo.SnappyCompression()) // so that a later version reads a snapshot and a log
	}, (*cluster).stop)
}

// store has the program write a cluster, and archives its bucket, what its users saw, and more files. It calls then after the
// usual writes, and end to stop the cluster.
func (p program) store(ctx context.Context, archive string, storage, files []string, then, end func(*cluster) error) (err error) {
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.WriteFile(filepath.Join(dir, keyFile), []byte(strings.Repeat("no secret ", 5)), 0o600); err != nil {
		return err
	}
	c, err := startCluster(ctx, p, dir, storage)
	if err != nil {
		return err
	}
	err = c.write(ctx)
	if err == nil {
		err = then(c)
	}
	var seen map[string]any
	if err == nil {
		seen, err = c.read(ctx)
	}
	if err := errors.Join(err, end(c)); err != nil {
		return err
	}
	text, err := json.MarshalIndent(seen, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "seen.json"), text, 0o644); err != nil {
		return err
	}
	return pack(archive, dir, append(files, "bucket", "seen.json")...)
}

// opening is a way to continue with an archived cluster.
type opening struct {
	name    string
	archive string
	storage []string // options of the control node
	restore []string // arguments of control restore besides the bucket and storage. If nil, nothing is restored
}

// open has the program open an archived cluster, compares all that its users see, writes to it, and reads again after
// a restart.
func (p program) open(ctx context.Context, archive string, o opening) (breaks []Break, err error) {
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := unpack(archive, dir); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(filepath.Join(dir, "seen.json"))
	if err != nil {
		return nil, err
	}
	var old map[string]any
	if err := json.Unmarshal(text, &old); err != nil {
		return nil, fmt.Errorf("%s: seen.json: %w", archive, err)
	}
	var suspended []string
	if o.restore != nil {
		if suspended, err = p.restore(ctx, dir, o); err != nil {
			return []Break{{Line: o.name, Found: "can't be restored: " + err.Error()}}, nil
		}
	}
	for _, round := range []string{"", " after a write and a restart"} {
		c, err := startCluster(ctx, p, dir, o.storage, suspended...)
		suspended = nil
		if err != nil {
			return append(breaks, Break{Line: o.name, Found: "doesn't open" + round + ": " + err.Error()}), nil
		}
		found, err := c.compare(ctx, old, round == "")
		for _, line := range found {
			line = o.name + " " + line
			if !slices.ContainsFunc(breaks, func(b Break) bool { return b.Line == line }) {
				breaks = append(breaks, Break{Line: line, Found: "differs" + round})
			}
		}
		if err := errors.Join(err, c.stop()); err != nil {
			return append(breaks, Break{Line: o.name, Found: "can't be used" + round + ": " + err.Error()}), nil
		}
	}
	return breaks, nil
}

// compare lists the differences from what was seen before. If write is set, it produces to a new topic and adds
// those records to what was seen.
func (c *cluster) compare(ctx context.Context, old map[string]any, write bool) ([]string, error) {
	now, err := c.read(ctx)
	if err != nil {
		return nil, err
	}
	records := old["records"].(map[string]any)
	if !write {
		added, err := c.records(ctx, "written")
		if err != nil {
			return nil, err
		}
		maps.Copy(now["records"].(map[string]any), added)
	}
	differences := lost(old, now, "")
	if write {
		if _, err := c.operator(ctx, "topic create written"); err != nil {
			return nil, err
		}
		if err := c.fill(ctx, "written", 10, kgo.NoCompression()); err != nil {
			return nil, err
		}
		added, err := c.records(ctx, "written")
		if err != nil {
			return nil, err
		}
		maps.Copy(records, added)
	}
	return differences, nil
}
