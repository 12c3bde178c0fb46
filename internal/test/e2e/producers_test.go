//go:build e2e

package e2e

import (
	"encoding/hex"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// TestProducersContinue checks that a running idempotent producer continues after its topic was deleted and created again,
// and after a new cluster replaced its cluster at the same address. The producer keeps its producer id and sequence
// numbers, which are unknown to the new topic or cluster. sarama loses a batch that is refused four times, and
// librdkafka stops after some errors.
func TestProducersContinue(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	for _, name := range []string{"confluent-kafka", "sarama"} {
		t.Run(name+", new topic", func(t *testing.T) {
			topic := "again-" + name
			c.isthmus("topic", "create", topic)
			first := true
			continuesAfter(t, openDriver(t, name), brokers(c.prod), topic, func() {
				c.isthmus("topic", "delete", topic)
				created := c.isthmus("topic", "create", topic, "--output", "json")
				// After a refusal, sarama starts its next batch with one retry used up. So only the first time has retries to spare for
				// agents that still know the old topic.
				if !first {
					awaitTopic(t, c.prod, topic, created)
				}
				first = false
			})
		})
		t.Run(name+", new cluster", func(t *testing.T) {
			kafka, http := freeport.Of(t), freeport.Of(t)
			p := start(t, nil, c.bin, "playground", "--kafka", kafka, "--http", http)
			up := func() { eventually.Succeeds(t, "the playground listens", func() error { return dial(kafka) }) }
			up()
			continuesAfter(t, openDriver(t, name), kafka, "replaced", func() {
				p.Kill()
				p.start()
				up()
			})
		})
	}
}

// awaitTopic waits until agents know a topic by the id that is in the output of topic create.
func awaitTopic(t *testing.T, agents []*agent, name, created string) {
	t.Helper()
	for _, a := range agents {
		conn := mustDialDirect(t, a.kafka)
		eventually.True(t, a.kafka+" knows the new topic", func() bool {
			id := mustAsk[*kmsg.MetadataResponse](t, conn, 12, metadataOf(name)).Topics[0].TopicID
			return strings.Contains(created, hex.EncodeToString(id[:]))
		})
	}
}

// continuesAfter checks that a producer can send records before and after a change, three times. The long linger makes one batch of each
// round, because sarama also counts retries for the records that wait behind a refused batch.
func continuesAfter(t *testing.T, d driver, bootstrap, topic string, happens func()) {
	t.Helper()
	const rounds, records = 4, 20
	said := d.start(t, "produce", "--bootstrap", bootstrap, "--topic", topic, "--tag", "go-on", "--partition", "0",
		"--count", fmt.Sprint(records), "--rounds", fmt.Sprint(rounds), "--linger", "300")
	for round := 1; ; round++ {
		eventually.Succeeds(t, fmt.Sprintf("round %d is over", round), func() error {
			if n := len(events(said.said(), "done")); n < round {
				return fmt.Errorf("%d rounds are over", n)
			}
			return nil
		})
		if done := events(said.said(), "done")[round-1]; done.Acked != records || done.Failed != 0 {
			t.Fatalf("round %d: %d of %d records are acknowledged: %v", round, done.Acked, records, events(said.said(), "error"))
		}
		if round == rounds {
			break
		}
		happens()
		if _, err := fmt.Fprintln(said.in); err != nil {
			t.Fatal(err)
		}
	}
	said.wait()
}
