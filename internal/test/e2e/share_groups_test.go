//go:build e2e

package e2e

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// shareConsumer is a share consumer of confluent-kafka. It releases each record once, and prints its second delivery.
const shareConsumer = `
import sys
from confluent_kafka import AcknowledgeType, ShareConsumer
with ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": "python", "share.acknowledgement.mode": "explicit"}) as consumer:
    consumer.subscribe(["jobs"])
    left = 3
    while left:
        for message in consumer.poll(1):
            if message.error():
                sys.exit(str(message.error()))
            again = message.delivery_count() > 1
            consumer.acknowledge(message, AcknowledgeType.ACCEPT if again else AcknowledgeType.RELEASE)
            if again:
                print(message.value().decode(), message.delivery_count())
                left -= 1
        for error in consumer.commit_sync().values():
            if error:
                sys.exit(str(error))
`

// TestShareConsumers reads a topic as a queue through agents that may only fetch, with Kafka's tools and with librdkafka.
func TestShareConsumers(t *testing.T) {
	t.Parallel()
	java, python := openDriver(t, "java"), openDriver(t, "confluent-kafka")
	k := &tools{cluster: startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket")), home: filepath.Dir(java.path), version: java.version}
	k.isthmus("topic", "create", "jobs", "--partitions", "1")
	const jobs = "wash\ndry\nfold\n"
	if _, err := k.attempt(jobs, k.prod, "org.apache.kafka.tools.ConsoleProducer", "--topic", "jobs"); err != nil {
		t.Fatal(err)
	}
	shareGroups := func(t *testing.T, args ...string) string {
		t.Helper()
		return k.run(t, k.analytics, "org.apache.kafka.tools.consumer.group.ShareGroupCommand", args...)
	}
	rewind := func(t *testing.T, group string) {
		t.Helper()
		k.run(t, k.analytics, "kafka.admin.ConfigCommand", "--alter", "--entity-type", "groups", "--entity-name", group, "--add-config", "share.auto.offset.reset=earliest")
	}
	t.Run("kafka-console-share-consumer, kafka-share-groups", func(t *testing.T) {
		rewind(t, "java")
		if got := k.run(t, k.analytics, "org.apache.kafka.tools.consumer.ConsoleShareConsumer", "--topic", "jobs", "--group", "java", "--max-messages", "3"); got != jobs {
			t.Errorf("the consumer printed %q, want %q", got, jobs)
		}
		wantMatch(t, "describe", shareGroups(t, "--describe", "--group", "java"), `^java +jobs +0 +3 +0`)
		wantMatch(t, "reset", shareGroups(t, "--reset-offsets", "--group", "java", "--topic", "jobs", "--to-earliest", "--execute"), `^java +jobs +0 +0`)
		wantMatch(t, "isthmus", k.isthmus("consumer-group", "describe", "java"), `^jobs +0 +0 +3 +3 `)
		wantMatch(t, "list", shareGroups(t, "--list", "--state"), `^java +Empty`)
		wantMatch(t, "delete", shareGroups(t, "--delete", "--group", "java"), `successful`)
		record(t, "Apache Kafka's tools", k.version, "kafka-console-share-consumer, and kafka-share-groups: list, describe, reset, delete", works)
	})
	t.Run("librdkafka", func(t *testing.T) {
		rewind(t, "python")
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		var stderr strings.Builder
		cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(python.path), "venv", "bin", "python"), "-c", shareConsumer, brokers(k.analytics))
		cmd.Stderr = &stderr
		if got, err := cmd.Output(); err != nil || string(got) != strings.ReplaceAll(jobs, "\n", " 2\n") {
			t.Errorf("the consumer printed %q: %v\n%s", got, err, stderr.String())
		}
		wantMatch(t, "isthmus", k.isthmus("consumer-group", "describe", "python"), `^jobs +0 +3 +3 +0 `)
		record(t, python.library, python.version, "share consumer (KIP-932): release, accept", works)
	})
}
