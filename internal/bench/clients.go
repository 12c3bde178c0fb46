package bench

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// write is one producer. It sends a record whenever one is due, to all partitions in turn.
func (r *run) write(ctx context.Context, index int) error {
	client := r.producers[index]
	defer client.Close()
	if r.config.Burst > 0 {
		return r.writeBursts(ctx, client, index)
	}
	streams := r.streams(index)
	values := fillers(int(r.config.RecordSize), uint64(index))
	interval := time.Duration(0)
	if r.config.Rate > 0 {
		interval = time.Duration(float64(time.Second) * float64(r.config.Clients) / r.config.Rate)
	}
	due := time.Now()
	for n := 0; !r.over() && ctx.Err() == nil; n++ {
		if interval > 0 {
			due = due.Add(interval)
			if wait := time.Until(due); wait > 0 && !sched.Pause(ctx, wait) {
				break
			}
		} else {
			due = time.Now()
		}
		r.send(ctx, client, &streams[n%len(streams)], values[n%len(values)], due)
	}
	return r.flush(ctx, client, index)
}

// flush waits for unacknowledged records while the cluster makes progress. An idempotent client never gives up by
// itself, and a result must report a cluster that doesn't answer.
func (r *run) flush(ctx context.Context, client *kgo.Client, index int) error {
	err := drain(ctx, client.BufferedProduceRecords, client.Flush)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("flush producer %d: %w", index, err)
	}
	r.fail(fmt.Errorf("producer %d: %d records were not acknowledged, and no answer came for %v", index, client.BufferedProduceRecords(), catchUp))
	return nil // closing the client counts each of them as an error
}

// recordStream is a stream of records from one producer to one partition.
type recordStream struct {
	topic     string
	partition int32
	stream    uint32
	next      uint64
}

func (r *run) streams(index int) []recordStream {
	var all []recordStream
	for t, topic := range r.config.topics() {
		for p := range r.config.Partitions {
			stream := (index*r.config.Topics+t)*r.config.Partitions + p
			all = append(all, recordStream{topic: topic, partition: int32(p), stream: uint32(stream)})
		}
	}
	return all
}

func (r *run) send(ctx context.Context, client *kgo.Client, l *recordStream, filler []byte, due time.Time) {
	stamp := Stamp{Stream: l.stream, Sequence: l.next, Due: due}
	l.next++
	value := append(stamp.Append(make([]byte, 0, len(filler))), filler[StampSize:]...)
	record := &kgo.Record{Topic: l.topic, Partition: l.partition, Value: value}
	r.config.Watch.Sent(stamp)
	client.Produce(ctx, record, func(_ *kgo.Record, err error) {
		if err != nil {
			r.fail(err)
			r.config.Watch.Refused(stamp, err)
			return
		}
		r.acked(stamp)
		r.config.Watch.Acked(stamp)
		r.note(producing, time.Now(), len(value), r.produce, due)
	})
}

func (r *run) producerOptions(index int) []kgo.Opt {
	c := r.config
	options := c.connect(c.Brokers,
		kgo.ClientID(fmt.Sprintf("isthmus-bench-producer-%d", index)),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(c.Linger),
		kgo.ProducerBatchMaxBytes(int32(c.BatchSize)), kgo.ProducerBatchCompression(codec(c.Compression)),
		kgo.MaxBufferedRecords(int(max(10_000, 64<<20/int64(c.RecordSize)))))
	if !c.Idempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	if c.Transactional {
		options = append(options, kgo.TransactionalID(fmt.Sprintf("isthmus-bench-%s-%d", c.Topic, index)))
	}
	return append(options, c.metadata()...)
}

// metadata sets how often a client refreshes its metadata without an error.
func (c *Config) metadata() []kgo.Opt {
	if c.MetadataAge == 0 {
		return nil
	}
	return []kgo.Opt{kgo.MetadataMaxAge(c.MetadataAge)}
}

func codec(name string) kgo.CompressionCodec {
	switch name {
	case "gzip":
		return kgo.GzipCompression()
	case "snappy":
		return kgo.SnappyCompression()
	case "lz4":
		return kgo.Lz4Compression()
	case "zstd":
		return kgo.ZstdCompression()
	}
	return kgo.NoCompression()
}

// A producer repeats this many different values, or as many as fit in variantBytes. That is more than the windows of
// codecs, which could otherwise replace each value by a reference to an earlier one.
const (
	variants     = 251
	variantBytes = 16 << 20
)

func fillers(size int, seed uint64) [][]byte {
	all := make([][]byte, min(variants, max(2, variantBytes/size)))
	for i := range all {
		all[i] = filler(size, seed*variants+uint64(i))
	}
	return all
}

// filler returns text that compresses about as well as JSON events. The same seed gives the same text.
func filler(size int, seed uint64) []byte {
	rng := rand.New(rand.NewPCG(seed, 7))
	var text strings.Builder
	text.WriteString(strings.Repeat(" ", StampSize))
	for text.Len() < size {
		fmt.Fprintf(&text, `{"player":%d,"event":"move","x":%d,"y":%d},`, rng.IntN(1_000_000), rng.IntN(4096), rng.IntN(4096))
	}
	return []byte(text.String()[:size])
}

// read is one reader. It reads its partitions until ctx ends.
func (r *run) read(ctx context.Context, index int, from map[string]map[int32]kgo.Offset, ledger *Ledger) error {
	if len(from) == 0 {
		return nil
	}
	options := r.config.connect(r.config.consumeBrokers(),
		kgo.ClientID(fmt.Sprintf("isthmus-bench-reader-%d", index)),
		kgo.ConsumePartitions(from), kgo.FetchMaxBytes(64<<20), kgo.FetchMaxPartitionBytes(8<<20))
	client, err := kgo.NewClient(append(options, r.config.metadata()...)...)
	if err != nil {
		return fmt.Errorf("start reader %d: %w", index, err)
	}
	defer client.Close()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("reader %d: %w", index, withAdvice(err))
		}
		fetches.EachRecord(func(record *kgo.Record) { r.consumed(record, ledger) })
	}
	return nil
}

func (r *run) consumed(record *kgo.Record, ledger *Ledger) {
	stamp, ok := ReadStamp(record.Value)
	if !ok {
		r.note(consuming, time.Now(), len(record.Value), nil, time.Time{})
		return
	}
	ledger.Consumed(stamp.Stream, stamp.Sequence)
	r.config.Watch.Consumed(stamp)
	r.note(consuming, time.Now(), len(record.Value), r.endToEnd, stamp.Due)
}

// split distributes partitions among n readers.
func split(from map[string]map[int32]kgo.Offset, n int) []map[string]map[int32]kgo.Offset {
	shares := make([]map[string]map[int32]kgo.Offset, n)
	i := 0
	for _, topic := range slices.Sorted(maps.Keys(from)) {
		for _, partition := range slices.Sorted(maps.Keys(from[topic])) {
			share := i % n
			i++
			if shares[share] == nil {
				shares[share] = map[string]map[int32]kgo.Offset{}
			}
			if shares[share][topic] == nil {
				shares[share][topic] = map[int32]kgo.Offset{}
			}
			shares[share][topic][partition] = from[topic][partition]
		}
	}
	return shares
}
