//go:build e2e

package e2e

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// write produces records through a group with the role produce, to the partitions in turn. It returns when all are
// acknowledged.
func write(t *testing.T, agents []*agent, records ...*kgo.Record) {
	t.Helper()
	client := newClient(t, agents, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatalf("produce %d records: %v", len(records), err)
	}
}

// transact produces records in one transaction.
func transact(t *testing.T, agents []*agent, end kgo.TransactionEndTry, records ...*kgo.Record) {
	t.Helper()
	client := newClient(t, agents, kgo.TransactionalID(t.Name()), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatalf("produce %d records in a transaction: %v", len(records), err)
	}
	if err := client.EndTransaction(ctx, end); err != nil {
		t.Fatalf("end a transaction: %v", err)
	}
}

// askAgain repeats a question while agents log in, as they do one by one after a restore. An error that clients don't retry fails the test.
func askAgain(t *testing.T, what string, ask func() error) {
	t.Helper()
	eventually.Succeeds(t, what, func() error {
		err := ask()
		if code := (*kerr.Error)(nil); errors.As(err, &code) && !code.Retriable {
			t.Fatalf("%s: %v", what, err)
		}
		return err
	})
}

// listEnds asks once where a topic's partitions end.
func listEnds(ctx context.Context, client *kgo.Client, topic string) (kadm.ListedOffsets, error) {
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	return ends, ends.Error()
}

// readAll reads a topic from its beginning to its current end, through a group with the role fetch. It also returns records
// of open and aborted transactions.
func readAll(t *testing.T, agents []*agent, topic string) []*kgo.Record {
	t.Helper()
	client := newClient(t, agents, kgo.ConsumeTopics(topic), kgo.KeepControlRecords()) // the end of a transaction has an offset too
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var ends kadm.ListedOffsets
	eventually.Succeeds(t, "the end of "+topic+" is known", func() (err error) { // an agent may have been killed before
		ends, err = listEnds(ctx, client, topic)
		return err
	})
	left := int64(0)
	ends.Each(func(end kadm.ListedOffset) { left += end.Offset })
	var all []*kgo.Record
	for left > 0 {
		fetches := client.PollFetches(ctx)
		for _, failed := range fetches.Errors() {
			t.Fatalf("read %s/%d: %v, with %d records to come", failed.Topic, failed.Partition, failed.Err, left)
		}
		for _, record := range fetches.Records() {
			end, ok := ends.Lookup(topic, record.Partition)
			if !ok || record.Offset >= end.Offset {
				continue
			}
			left--
			if !record.Attrs.IsControl() {
				all = append(all, record)
			}
		}
	}
	return all
}

// readCommitted reads what is committed in a topic, without the records of aborted transactions. It fails if a transaction
// stays open: it first adds a record to each partition, and reads until it gets them.
func readCommitted(t *testing.T, c *cluster, topic string) []*kgo.Record {
	t.Helper()
	const last = "last of readCommitted"
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	client := newClient(t, c.analytics, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	var ends kadm.ListedOffsets
	askAgain(t, "the end of "+topic+" is known", func() (err error) { ends, err = listEnds(ctx, client, topic); return err })
	open := len(ends[topic])
	var marks []*kgo.Record
	for partition := range ends[topic] {
		marks = append(marks, &kgo.Record{Topic: topic, Partition: partition, Key: []byte(last)})
	}
	writer := newClient(t, c.prod, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer writer.Close()
	if err := writer.ProduceSync(ctx, marks...).FirstErr(); err != nil {
		t.Fatalf("produce to %s: %v", topic, err)
	}
	var all []*kgo.Record
	for open > 0 {
		fetches := client.PollFetches(ctx)
		for _, failed := range fetches.Errors() {
			t.Fatalf("read %s/%d: %v, after %d records, %d partitions are not at their end", failed.Topic, failed.Partition, failed.Err, len(all), open)
		}
		for _, record := range fetches.Records() {
			if string(record.Key) == last {
				open--
				continue
			}
			all = append(all, record)
		}
	}
	return all
}

// stableEnd returns the sum of a topic's last stable offsets: up to these, no transaction is open.
func stableEnd(t *testing.T, agents []*agent, topic string) (end int64) {
	t.Helper()
	client := newClient(t, agents)
	defer client.Close()
	ends, err := kadm.NewClient(client).ListCommittedOffsets(t.Context(), topic)
	if err == nil {
		err = ends.Error()
	}
	if err != nil {
		t.Fatalf("ask for the last stable offsets of %s: %v", topic, err)
	}
	ends.Each(func(partition kadm.ListedOffset) { end += partition.Offset })
	return end
}

func newClient(t *testing.T, agents []*agent, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(bootstrap(agents)...))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
