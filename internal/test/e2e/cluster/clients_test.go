//go:build e2e

package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// client returns a franz-go client of a group. It retries fast, and long enough for every fault in these tests.
func (l *testCluster) client(group string, options ...kgo.Opt) *kgo.Client {
	l.t.Helper()
	all := append([]kgo.Opt{
		kgo.SeedBrokers(l.bootstraps(group)...), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }), kgo.ProducerLinger(0),
	}, options...)
	client, err := kgo.NewClient(all...)
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(client.Close)
	return client
}

// admin returns a franz-go admin client of a group.
func (l *testCluster) admin(group string) *kadm.Client { return kadm.NewClient(l.client(group)) }

// create creates a topic through an agent of prod. Settings are KEY=VALUE.
func (l *testCluster) create(name string, partitions int32, settings ...string) {
	l.t.Helper()
	configs := map[string]*string{}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		configs[key] = kadm.StringPtr(value)
	}
	if answer, err := l.admin("prod").CreateTopic(l.ctx, partitions, -1, configs, name); err != nil || answer.Err != nil {
		l.t.Fatalf("create topic %s: %v, %v %s", name, err, answer.Err, answer.ErrMessage)
	}
}

// produce sends records in order and waits until all are acknowledged.
func (l *testCluster) produce(client *kgo.Client, records ...*kgo.Record) {
	l.t.Helper()
	if err := client.ProduceSync(l.ctx, records...).FirstErr(); err != nil {
		l.t.Fatalf("produce: %v", err)
	}
}

// texts returns records with these values for partition 0 of a topic.
func texts(topic string, values ...string) []*kgo.Record {
	records := make([]*kgo.Record, len(values))
	for i, v := range values {
		records[i] = &kgo.Record{Topic: topic, Value: []byte(v)}
	}
	return records
}

// read consumes n records of a topic from its beginning, at group analytics.
func (l *testCluster) read(topic string, n int) []*kgo.Record {
	l.t.Helper()
	return l.poll(l.client("analytics", kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())), n)
}

// poll consumes n records with a client.
func (l *testCluster) poll(client *kgo.Client, n int) []*kgo.Record {
	l.t.Helper()
	var records []*kgo.Record
	for len(records) < n {
		fetches := client.PollRecords(l.ctx, n-len(records))
		if err := fetches.Err0(); err != nil {
			l.t.Fatalf("consume: %v after %d of %d records", err, len(records), n)
		}
		fetches.EachError(func(topic string, partition int32, err error) {
			l.t.Fatalf("consume %s/%d: %v after %d of %d records", topic, partition, err, len(records), n)
		})
		records = append(records, fetches.Records()...)
	}
	return records
}

// values returns the values of records.
func values(records []*kgo.Record) []string {
	all := make([]string, len(records))
	for i, r := range records {
		all[i] = string(r.Value)
	}
	return all
}

// numbered returns n different values.
func numbered(prefix string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("%s-%06d", prefix, i)
	}
	return all
}
