//go:build e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// usesConsumerProtocol reads with a regular expression, and then asks Kafka's tool and our own about the group.
func usesConsumerProtocol(t *testing.T, k *tools) string {
	k.isthmus("topic", "create", "protocol-1", "--partitions", "1")
	write(t, k.prod, &kgo.Record{Topic: "protocol-1", Value: []byte("hello")})
	heard := k.run(t, k.analytics, "org.apache.kafka.tools.consumer.ConsoleConsumer", "--include", "protocol-[0-9]", "--group", "modern", "--from-beginning",
		"--max-messages", "1", "--command-property", "group.protocol=consumer")
	wantMatch(t, "the consumer", heard, `^hello\n$`)
	wantMatch(t, "consumer-group describe", k.isthmus("consumer-group", "describe", "modern"), `(?s)state +Empty.*protocol-1 +0 +1 +1 +0`)
	return works
}

func TestLibrdkafkaUsesTheConsumerProtocol(t *testing.T) {
	t.Parallel()
	d := openDriver(t, "confluent-kafka")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "events", "--partitions", "1")
	for n := range 2 { // the second process continues where the first has committed
		value := fmt.Sprint("record-", n)
		write(t, c.prod, &kgo.Record{Topic: "events", Key: []byte(value), Value: []byte(value)})
		said := d.run(t, "consume", "--bootstrap", brokers(c.analytics), "--topic", "events", "--count", "1", "--group", "modern", "--protocol", "consumer")
		wantMatch(t, "the consumer", fmt.Sprint(said), value)
		if errs := events(said, "error"); len(errs) > 0 {
			t.Errorf("errors: %v", errs)
		}
	}
	wantMatch(t, "consumer-group list", c.isthmus("consumer-group", "list"), `modern +Empty +consumer +consumer`)
	record(t, d.library, d.version, "group.protocol=consumer (KIP-848)", works)
}

func TestKafkaStreamsIsToldThatStreamsGroupsAreMissing(t *testing.T) {
	t.Parallel()
	streams := openDriver(t, "streams")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"))
	program := start(t, []string{"GROUP_PROTOCOL=streams"}, streams.path, "UserTotals", brokers(c.analytics), t.TempDir())
	if program.wait() == nil {
		t.Fatal("the program ends without an error")
	}
	program.logs("does not support the STREAMS group protocol", 1)
	record(t, "Kafka Streams", streams.version, "group.protocol=streams (KIP-1071)", "refused: the application stops, and says that the cluster lacks the protocol")
}
