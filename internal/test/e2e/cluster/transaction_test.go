//go:build e2e

package cluster

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestAnOperatorAbortsATransaction: consumers of committed records wait for an open transaction. Once an operator has aborted it, they
// continue without its records, and its producer can't commit it.
func TestAnOperatorAbortsATransaction(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("orders", 1)
	begin := func(records ...*kgo.Record) *kgo.Client {
		t.Helper()
		client := l.client("prod", kgo.TransactionalID("prod-etl-1"))
		l.must(client.BeginTransaction())
		l.produce(client, records...)
		return client
	}
	stuck := begin(texts("orders", "never-1", "never-2")...)
	type row struct {
		ID         string `json:"transactional_id"`
		State      string
		Partitions int
	}
	list := func(flags ...string) (rows []row) {
		t.Helper()
		l.must(json.Unmarshal([]byte(l.operate(append([]string{"transaction", "list", "-o", "json"}, flags...)...)), &rows))
		return rows
	}
	open := []row{{"prod-etl-1", "Ongoing", 1}}
	for _, flags := range []string{"", "--state ongoing", "--pattern prod-.*"} {
		if got := list(strings.Fields(flags)...); !slices.Equal(got, open) {
			t.Errorf("list %s: %+v, wanted %+v", flags, got, open)
		}
	}
	eventually.True(t, "the transaction has been open for a while", func() bool { return slices.Equal(list("--longer-than", "1ms"), open) })
	for _, flags := range []string{"--state empty", "--pattern prod", "--longer-than 1h"} {
		if got := list(strings.Fields(flags)...); len(got) > 0 {
			t.Errorf("list %s: %+v, wanted nothing", flags, got)
		}
	}
	if table := l.operate("transaction", "describe", "prod-etl-1"); !strings.Contains(table, "orders-0") || !strings.Contains(table, "open for") {
		t.Errorf("described:\n%s", table)
	}

	if told := l.operate("transaction", "abort", "prod-etl-1"); !strings.Contains(told, "aborted the transaction of prod-etl-1") {
		t.Errorf("abort says %q", told)
	}
	if err := stuck.EndTransaction(l.ctx, kgo.TryCommit); err == nil {
		t.Error("the producer has committed an aborted transaction")
	}
	at := []string{"--control", l.controlAddr()}
	refusal(t, 1, append([]string{"transaction", "abort", "prod-etl-1"}, at...), "no open transaction")
	refusal(t, 1, append([]string{"transaction", "abort", "prod-etl-2"}, at...), "no transactional id prod-etl-2", "did you mean prod-etl-1?")

	l.must(begin(texts("orders", "kept-1", "kept-2")...).EndTransaction(l.ctx, kgo.TryCommit))
	reader := l.client("analytics", kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if got := values(l.poll(reader, 2)); !slices.Equal(got, []string{"kept-1", "kept-2"}) {
		t.Errorf("committed are %v", got)
	}
}

// TestATransactionCommitsOffsetsOfAnotherAccount: a job reads in one account and writes in another. Its transaction commits the offsets of
// its consumer group through the agents that it writes to, once they have a grant for that.
func TestATransactionCommitsOffsetsOfAnotherAccount(t *testing.T) {
	t.Parallel()
	t.Cleanup(func() { memstore.Forget(t.Name()) })
	w := startBoundCluster(t, strings.Replace(accessConfig, "TEST", t.Name(), 1))
	w.produce(w.client("prod", kgo.AllowAutoTopicCreation()), texts("events", numbered("event", 9)...)...)
	if err := w.commitWithOffset("analytics-etl", "events", 7); !errors.Is(err, kerr.GroupAuthorizationFailed) {
		t.Errorf("without a grant: %v", err)
	}
	w.run("grant", "create", "--group", "prod", "--access", "offsets", "--consumer-group", "analytics-etl", "--topic", "events")
	if err := w.commitWithOffset("analytics-other", "events", 7); !errors.Is(err, kerr.GroupAuthorizationFailed) {
		t.Errorf("another consumer group: %v", err)
	}
	w.must(w.commitWithOffset("analytics-etl", "events", 7))
	var d groupDescription
	w.must(json.Unmarshal([]byte(w.run("consumer-group", "describe", "analytics-etl", "-o", "json")), &d))
	if len(d.Partitions) != 1 || d.Partitions[0].Topic != "events" || d.Partitions[0].Committed != 7 {
		t.Errorf("the consumer group has %+v", d.Partitions)
	}
}

// commitWithOffset writes a record at group prod, in a transaction that also commits an offset of a consumer group.
func (w *boundCluster) commitWithOffset(group, topic string, offset int64) error {
	w.t.Helper()
	client := w.client("prod", kgo.TransactionalID("prod-etl-1"), kgo.AllowAutoTopicCreation())
	w.must(client.BeginTransaction())
	w.produce(client, texts("results", "a result")...)
	id, epoch, err := client.ProducerID(w.ctx)
	w.must(err)
	add := kmsg.NewPtrAddOffsetsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = "prod-etl-1", id, epoch, group
	added, err := add.RequestWith(w.ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(added.ErrorCode)
	}
	if err != nil {
		return errors.Join(err, client.EndTransaction(w.ctx, kgo.TryAbort))
	}
	commit := kmsg.NewPtrTxnOffsetCommitRequest()
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group, commit.Generation = "prod-etl-1", id, epoch, group, -1
	at := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	at.Offset = offset
	commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{at}}}
	committed, err := commit.RequestWith(w.ctx, client)
	w.must(err)
	if err := kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode); err != nil {
		return errors.Join(err, client.EndTransaction(w.ctx, kgo.TryAbort))
	}
	return client.EndTransaction(w.ctx, kgo.TryCommit)
}
