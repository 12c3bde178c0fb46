//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestTransactions: producers of both generations write in transactions, and consumers with read_committed see only what is committed.
func TestTransactions(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	older := kversion.Stable()
	older.SetMaxKeyVersion(int16(kmsg.Produce), 11)
	older.SetMaxKeyVersion(int16(kmsg.EndTxn), 4)
	older.SetMaxKeyVersion(int16(kmsg.TxnOffsetCommit), 4)
	for name, opts := range map[string][]kgo.Opt{"an epoch for each": nil, "one epoch": {kgo.MaxVersions(older)}} {
		t.Run(name, func(t *testing.T) { l.in(t).committedAndAborted(opts) })
		t.Run(name+", fenced", func(t *testing.T) { l.in(t).fenced(opts) })
	}
	t.Run("consume, transform, produce", func(t *testing.T) { l.in(t).exactlyOnce() })
}

// transactional is a producer with a transactional id.
func (l *testCluster) transactional(id string, opts ...kgo.Opt) *kgo.Client {
	return l.client("prod", append([]kgo.Opt{kgo.TransactionalID(id), kgo.TransactionTimeout(time.Minute)}, opts...)...)
}

// transaction writes records in one transaction.
func (l *testCluster) transaction(c *kgo.Client, commit bool, records ...*kgo.Record) {
	l.t.Helper()
	if err := c.BeginTransaction(); err != nil {
		l.t.Fatal(err)
	}
	l.produce(c, records...)
	if err := c.EndTransaction(l.ctx, kgo.TransactionEndTry(commit)); err != nil {
		l.t.Fatalf("end a transaction: %v", err)
	}
}

func (l *testCluster) committedAndAborted(opts []kgo.Opt) {
	topic := fmt.Sprintf("ledger-%d", len(opts))
	l.create(topic, 1)
	c := l.transactional("prod-"+topic, opts...)
	var want []string
	for i := range 6 {
		all := numbered(fmt.Sprint("t", i), 3)
		if i%3 != 1 {
			want = append(want, all...)
		}
		l.transaction(c, i%3 != 1, texts(topic, all...)...)
	}
	read := l.client("analytics", kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if got := values(l.poll(read, len(want))); !slices.Equal(got, want) {
		l.t.Errorf("read %v, want %v", got, want)
	}
	admin := kadm.NewClient(l.client("analytics"))
	ends, err := admin.ListCommittedOffsets(l.ctx, topic)
	if o, _ := ends.Lookup(topic, 0); err != nil || o.Offset != 24 { // 18 records and 6 markers
		l.t.Errorf("the last stable offset is %d: %v", o.Offset, err)
	}
	// An open transaction holds back what comes after it.
	if err := c.BeginTransaction(); err != nil {
		l.t.Fatal(err)
	}
	l.produce(c, texts(topic, "open")...)
	l.produce(l.client("prod"), texts(topic, "after")...)
	ends, err = admin.ListCommittedOffsets(l.ctx, topic)
	if o, _ := ends.Lookup(topic, 0); err != nil || o.Offset != 24 {
		l.t.Errorf("with an open transaction, the last stable offset is %d: %v", o.Offset, err)
	}
	if err := c.EndTransaction(l.ctx, kgo.TryCommit); err != nil {
		l.t.Fatal(err)
	}
	if got := values(l.poll(read, 2)); !slices.Equal(got, []string{"open", "after"}) {
		l.t.Errorf("read %v after the commit", got)
	}
}

func (l *testCluster) fenced(opts []kgo.Opt) {
	topic := fmt.Sprintf("fenced-%d", len(opts))
	l.create(topic, 1)
	old := l.transactional("prod-"+topic, opts...)
	if err := old.BeginTransaction(); err != nil {
		l.t.Fatal(err)
	}
	l.produce(old, texts(topic, "lost")...)
	l.transaction(l.transactional("prod-"+topic, opts...), true, texts(topic, "kept")...)
	err := old.EndTransaction(l.ctx, kgo.TryCommit)
	if !errors.Is(err, kerr.ProducerFenced) && !errors.Is(err, kerr.InvalidProducerEpoch) {
		l.t.Errorf("a fenced producer commits: %v", err)
	}
	read := l.client("analytics", kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if got := values(l.poll(read, 1)); !slices.Equal(got, []string{"kept"}) {
		l.t.Errorf("read %v", got)
	}
}

// exactlyOnce copies a topic with a group whose members leave in the midst of it.
func (l *testCluster) exactlyOnce() {
	l.create("in", 2)
	l.create("out", 2)
	all := numbered("line", 40)
	l.produce(l.client("prod"), texts("in", all...)...)
	l.addAgent("both-1", "both", rolesOf("produce", "fetch"))
	both := []kgo.Opt{kgo.SeedBrokers(l.address("both-1"))}
	for i := range 4 {
		session, err := kgo.NewGroupTransactSession(append(both, kgo.TransactionalID(fmt.Sprint("copy-", i)), kgo.ConsumerGroup("copiers"), kgo.ConsumeTopics("in"),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
		if err != nil {
			l.t.Fatal(err)
		}
		for range 2 {
			fetches := session.PollRecords(l.ctx, 7)
			if err := fetches.Err(); err != nil {
				l.t.Fatal(err)
			}
			if err := session.Begin(); err != nil {
				l.t.Fatal(err)
			}
			fetches.EachRecord(func(r *kgo.Record) { session.Produce(l.ctx, &kgo.Record{Topic: "out", Value: r.Value}, nil) })
			if _, err := session.End(l.ctx, i != 1); err != nil {
				l.t.Fatal(err)
			}
		}
		session.Close()
	}
	read := l.client("analytics", kgo.ConsumeTopics("out"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	var got []string
	eventually.True(l.t, "everything is copied", func() bool {
		got = append(got, values(l.poll(read, 1))...)
		return len(got) >= 40
	})
	slices.Sort(got)
	slices.Sort(all)
	if !slices.Equal(got, all) {
		l.t.Errorf("copied %v", got)
	}
}
