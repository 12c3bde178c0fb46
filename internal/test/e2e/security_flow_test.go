//go:build e2e && linux

package e2e

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// flow is a continuous flow of records from producers in VPC A to consumers in VPC B. Records are numbered within
// their partition, so that losses, duplicates and changes of order can be detected.
type flow struct {
	t          *testing.T
	topic      string
	stop       context.CancelFunc
	produced   chan struct{}
	consumed   chan struct{}
	consumer   *kgo.Client
	stopReader context.CancelFunc

	mu       sync.Mutex
	acked    map[int32]int64 // records by partition
	read     map[int32]int64
	anew     map[int32]bool // partitions that the reader got again and has not read since
	reread   int64          // records that were read again after that, because consumers commit after reading
	faults   []string       // errors that must never happen
	failures []error        // that the consumer got
	lastAck  time.Time
	lastRead time.Time
	slowest  time.Duration // longest time from sending a record to its acknowledgement
}

const (
	flowPartitions = 3
	flowEvery      = 10 * time.Millisecond
)

// startFlow starts a flow of records through an existing topic, from agents in A to a consumer group at agents in B.
func (w *twoAccounts) startFlow(topic, group string, writers, readers []*agent) *flow {
	t := w.t
	t.Helper()
	f := &flow{t: t, topic: topic, produced: make(chan struct{}), consumed: make(chan struct{}), acked: map[int32]int64{}, read: map[int32]int64{}, anew: map[int32]bool{}}
	var producing, reading context.Context
	producing, f.stop = context.WithCancel(context.Background())
	reading, f.stopReader = context.WithCancel(context.Background())
	t.Cleanup(f.stop)
	t.Cleanup(f.stopReader)

	producer := w.kafka(w.net.A, writers, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(5*time.Millisecond),
		kgo.DefaultProduceTopic(topic))
	f.consumer = w.kafka(w.net.B, readers, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.AutoCommitInterval(500*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, got map[string][]int32) { f.assigned(got[topic]) }))
	go f.produce(producing, producer)
	go f.consume(reading)
	return f
}

func (f *flow) produce(ctx context.Context, client *kgo.Client) {
	defer close(f.produced)
	tick := time.NewTicker(flowEvery)
	defer tick.Stop()
	next := map[int32]int64{}
	for i := int32(0); ctx.Err() == nil; i = (i + 1) % flowPartitions {
		sent := time.Now()
		record := &kgo.Record{Partition: i, Value: strconv.AppendInt(nil, next[i], 10)}
		next[i]++
		client.Produce(context.Background(), record, func(r *kgo.Record, err error) { f.ack(r, err, sent) })
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	flushing, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := client.Flush(flushing); err != nil {
		f.fault("production did not end: %v", err)
	}
}

func (f *flow) ack(r *kgo.Record, err error, sent time.Time) {
	if err != nil {
		f.fault("record %s of partition %d was refused: %v", r.Value, r.Partition, err)
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.acked[r.Partition]++
	f.lastAck = time.Now()
	f.slowest = max(f.slowest, f.lastAck.Sub(sent))
}

func (f *flow) consume(ctx context.Context) {
	defer close(f.consumed)
	for ctx.Err() == nil {
		fetches := f.consumer.PollFetches(ctx)
		fetches.EachRecord(f.take)
		fetches.EachError(func(_ string, _ int32, err error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.failures = append(f.failures, err)
		})
	}
}

// fetchErrors returns the errors that the consumer has got. Some faults cause them.
func (f *flow) fetchErrors() []error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.failures)
}

func (f *flow) assigned(partitions []int32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range partitions {
		f.anew[p] = true
	}
}

// take checks one record. It must be the next one of its partition, or an earlier one if the reader has just got the
// partition again.
func (f *flow) take(r *kgo.Record) {
	number, err := strconv.ParseInt(string(r.Value), 10, 64)
	f.mu.Lock()
	defer f.mu.Unlock()
	want := f.read[r.Partition]
	if err == nil && number < want && f.anew[r.Partition] {
		f.reread++
		return
	}
	f.anew[r.Partition] = false
	if err != nil || number != want {
		f.faults = append(f.faults, fmt.Sprintf("offset %d of partition %d holds %q, want %d", r.Offset, r.Partition, r.Value, want))
	}
	f.read[r.Partition] = max(want, number+1)
	f.lastRead = time.Now()
}

func (f *flow) fault(format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults = append(f.faults, fmt.Sprintf(format, args...))
}

// flowed is the progress of both sides.
type flowed struct {
	acked, read       int64
	lastAck, lastRead time.Time
}

func (f *flow) so() flowed {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := flowed{lastAck: f.lastAck, lastRead: f.lastRead}
	for i := range int32(flowPartitions) {
		s.acked += f.acked[i]
		s.read += f.read[i]
	}
	return s
}

// advances waits until this many more records are acknowledged and read.
func (f *flow) advances(what string, records int64) {
	f.t.Helper()
	f.produces(what, records)
	f.reads(what, records)
}

func (f *flow) produces(what string, records int64) {
	f.t.Helper()
	began := f.so()
	eventually.Succeeds(f.t, "production goes on "+what, func() error {
		if now := f.so(); now.acked < began.acked+records {
			return fmt.Errorf("%d records acknowledged, want %d more than %d", now.acked, records, began.acked)
		}
		return nil
	})
}

func (f *flow) reads(what string, records int64) {
	f.t.Helper()
	began := f.so()
	eventually.Succeeds(f.t, "analytics go on "+what, func() error {
		if now := f.so(); now.read < began.read+records {
			return fmt.Errorf("%d records read, want %d more than %d", now.read, records, began.read)
		}
		return nil
	})
}

// stalls waits until no more records are acknowledged or read.
func (f *flow) stalls(what string) {
	f.t.Helper()
	last := f.so()
	eventually.Succeeds(f.t, "nothing is stored or read "+what, func() error {
		time.Sleep(4 * time.Second)
		now := f.so()
		moved := now.acked - last.acked + now.read - last.read
		last = now
		if moved > 0 {
			return fmt.Errorf("%d records moved in 4 s", moved)
		}
		return nil
	})
}

// end stops the producers, waits until all records are read, and reports all errors of the whole time.
func (f *flow) end() {
	f.t.Helper()
	f.stop()
	<-f.produced
	eventually.Succeeds(f.t, "analytics read all of "+f.topic, func() error {
		if now := f.so(); now.read != now.acked {
			return fmt.Errorf("%d of %d records read", now.read, now.acked)
		}
		return nil
	})
	f.stopReader()
	<-f.consumed
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, fault := range f.faults {
		if f.t.Error(fault); i == 20 {
			f.t.Errorf("and %d faults more", len(f.faults)-i)
			break
		}
	}
	total := int64(0)
	for _, n := range f.acked {
		total += n
	}
	f.t.Logf("%s: %d records acknowledged and read in order; the slowest took %.1f s to be acknowledged", f.topic, total, f.slowest.Seconds())
}

// kafka returns a Kafka client in a VPC.
func (w *twoAccounts) kafka(in security.VPC, agents []*agent, options ...kgo.Opt) *kgo.Client {
	w.t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(bootstrap(agents)...),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return w.dialTLS(ctx, in, network, address)
		}))...)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(client.Close)
	return client
}
