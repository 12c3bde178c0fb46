//go:build e2e

package cluster

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// Idempotent producers keep their id and their sequence numbers, whatever becomes of the cluster that they write to. These tests
// let them meet a cluster that knows nothing of them.

// withoutTopicIDs has franz-go name topics as Kafka's other clients do. With ids it stops writing to a topic that was created again until
// the application purges it, whichever broker it talks to.
var withoutTopicIDs = kgo.MaxVersions(kversion.V2_7_0())

// TestAProducerOutlivesItsCluster replaces a playground by a new one at the same address.
func TestAProducerOutlivesItsCluster(t *testing.T) {
	t.Parallel()
	address := freeport.Of(t)
	p := play(t, "--kafka", address)
	client := p.client(withoutTopicIDs, kgo.AllowAutoTopicCreation(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(50*time.Millisecond))
	produce := func(values ...string) {
		t.Helper()
		for _, r := range texts("replaced", values...) { // one by one: each is a batch with sequences of its own
			if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
				t.Fatalf("produce %s: %v", r.Value, err)
			}
		}
	}
	produce(numbered("before", 5)...)
	p.stops()
	next := play(t, "--kafka", address)
	produce(numbered("after", 5)...)
	reader := next.client(kgo.ConsumeTopics("replaced"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	var got []*kgo.Record
	for len(got) < 5 {
		fetches := reader.PollFetches(t.Context())
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		got = append(got, fetches.Records()...)
	}
	if !slices.Equal(values(got), numbered("after", 5)) {
		t.Errorf("the new cluster has %v", values(got))
	}
	next.stops()
}

// TestAProducerOutlivesItsTopic deletes a topic and creates it again between the records of a producer.
func TestAProducerOutlivesItsTopic(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	client := l.client("prod", withoutTopicIDs)
	for _, life := range []string{"first", "second", "third"} {
		l.create("again", 1)
		for _, r := range texts("again", numbered(life, 5)...) {
			l.produce(client, r)
		}
		if got := values(l.read("again", 5)); !slices.Equal(got, numbered(life, 5)) {
			t.Errorf("the %s topic has %v", life, got)
		}
		if answer, err := l.admin("prod").DeleteTopic(l.ctx, "again"); err != nil || answer.Err != nil {
			t.Fatalf("delete: %v, %v", err, answer.Err)
		}
	}
}

// TestAProducerOutlivesItsExpiration leaves a producer idle until the control plane has forgotten it.
func TestAProducerOutlivesItsExpiration(t *testing.T) {
	t.Parallel()
	http := freeport.Of(t)
	l := startControl(t, func(c *controlConfig) {
		c.Raft.Limits.ProducerExpiration, c.Raft.Limits.ProducerIdle = time.Second, time.Second
		c.HTTP = http
	})
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.create("idle", 1)
	client := l.client("prod")
	all := numbered("idle", 9)
	for at := 0; at < len(all); at += 3 {
		for _, r := range texts("idle", all[at:at+3]...) {
			l.produce(client, r)
		}
		eventually.True(t, "the producer is forgotten", func() bool {
			_, metrics := get(http, "/metrics")
			return regexp.MustCompile(`(?m)^isthmus_control_producers 0$`).MatchString(metrics)
		})
	}
	if got := values(l.read("idle", len(all))); !slices.Equal(got, all) {
		t.Errorf("the topic has %v", got)
	}
}
