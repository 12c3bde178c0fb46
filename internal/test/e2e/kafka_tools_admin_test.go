//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// adminTools runs tools in one JVM, which saves a second for each.
type adminTools struct {
	*tools
	in  io.Writer
	out *bufio.Scanner
}

// TestKafkaAdminTools runs the tools with which operators manage Apache Kafka's brokers.
func TestKafkaAdminTools(t *testing.T) {
	t.Parallel()
	java := openDriver(t, "java")
	c := startCluster(t, "file://"+filepath.Join(t.TempDir(), "bucket"), "ISTHMUS_SECRETS_KEY="+filepath.Join(t.TempDir(), "secrets.key"))
	k := &adminTools{tools: &tools{cluster: c, home: filepath.Dir(java.path)}}
	ctx, cancel := context.WithTimeout(t.Context(), 5*timeout)
	defer cancel()
	jvm := exec.CommandContext(ctx, "java", k.java("clients/tools/Tools.java")...)
	jvm.Stderr = t.Output()
	in, err := jvm.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := jvm.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := jvm.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { jvm.Wait() })
	k.in, k.out = in, bufio.NewScanner(out)
	k.isthmus("topic", "create", "moved", "--partitions", "2")
	for _, f := range []struct {
		name string
		ask  func(*testing.T, *adminTools) string
	}{
		{"kafka-features: describe, upgrade, disable", managesFeatures},
		{"kafka-reassign-partitions: generate, execute with a throttle, list, verify", reassigns},
		{"kafka-leader-election", elects},
		{"kafka-metadata-quorum: describe", describesQuorum},
		{"kafka-configs: describe, alter, delete a broker's", configuresBrokers},
		{"kafka-configs: describe, alter, delete a group's", configuresGroups},
		{"kafka-client-metrics, and a producer that pushes its metrics", subscribesToMetrics},
	} {
		t.Run(f.name, func(t *testing.T) { record(t, "Apache Kafka's tools", java.version, f.name, f.ask(t, k)) })
	}
}

// ends runs a tool at the group prod, and checks its exit code. args are separated by spaces.
func (k *adminTools) ends(t *testing.T, code int, class, args string) string {
	t.Helper()
	if !strings.Contains(class, ".") {
		class = "org.apache.kafka.tools." + class
	}
	fmt.Fprintln(k.in, strings.Join(append([]string{class, "--bootstrap-server", brokers(k.prod)}, strings.Fields(args)...), "\t"))
	var printed strings.Builder
	for k.out.Scan() && !strings.HasPrefix(k.out.Text(), "exit ") {
		fmt.Fprintln(&printed, k.out.Text())
	}
	if k.out.Text() != fmt.Sprint("exit ", code) || (code == 0 && complaint.MatchString(printed.String())) {
		t.Fatalf("%s %s ended with %q (%v), and printed:\n%s", class, args, k.out.Text(), k.out.Err(), printed.String())
	}
	return printed.String()
}

// says runs a tool that must succeed, and checks that it prints a match of each pattern.
func (k *adminTools) says(t *testing.T, class, args string, patterns ...string) string {
	t.Helper()
	printed := k.ends(t, 0, class, args)
	for _, pattern := range patterns {
		wantMatch(t, args, printed, pattern)
	}
	return printed
}

// brokerIDs returns the node ids of the group prod.
func (k *adminTools) brokerIDs(t *testing.T) (ids []string) {
	for _, m := range regexp.MustCompile(`configs for broker (\d+) are`).FindAllStringSubmatch(k.says(t, configCommand, "--describe --entity-type brokers"), -1) {
		ids = append(ids, m[1])
	}
	if len(ids) != len(k.prod) {
		t.Fatalf("kafka-configs lists the brokers %v", ids)
	}
	return ids
}

const configCommand = "kafka.admin.ConfigCommand"

func managesFeatures(t *testing.T, k *adminTools) string {
	k.says(t, "FeatureCommand", "describe", `^Feature: group\.version\s.*FinalizedVersionLevel: 1\s`, `^Feature: share\.version\s.*FinalizedVersionLevel: 1\s`,
		`^Feature: metadata\.version\s.*FinalizedVersionLevel: 4\.0-IV3\s`)
	k.says(t, "FeatureCommand", "upgrade --feature share.version=1", `share\.version was upgraded to 1`)
	wantMatch(t, "disable", k.ends(t, 1, "FeatureCommand", "disable --feature group.version"), "only an upgrade of isthmus changes that")
	return "works; a change of a level is refused"
}

func reassigns(t *testing.T, k *adminTools) string {
	const command = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"
	file := func(content string) string {
		name := filepath.Join(t.TempDir(), "plan.json")
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	topics := file(`{"version":1,"topics":[{"topic":"moved"}]}`)
	generate := func() (current, proposed string) {
		generated := k.says(t, command, "--generate --topics-to-move-json-file "+topics+" --broker-list "+strings.Join(k.brokerIDs(t), ","))
		plans := regexp.MustCompile(`(?m)^\{.*\}$`).FindAllString(generated, -1)
		if len(plans) != 2 {
			t.Fatalf("--generate printed:\n%s", generated)
		}
		return " --reassignment-json-file " + file(plans[0]), " --reassignment-json-file " + file(plans[1])
	}
	// Leaders move for a moment when the agents of a new group settle, one after the other.
	eventually.True(t, "a reassignment leaves the replicas as they were", func() bool {
		current, proposed := generate()
		k.says(t, command, "--execute --throttle 1000000"+proposed, "^Successfully started partition reassignments for moved-0,moved-1")
		k.says(t, command, "--list", "^No partition reassignments found")
		verified := k.says(t, command, "--verify"+current, "^Clearing broker-level throttles")
		return strings.Count(verified, " is completed") == 2
	})
	wantNoMatch(t, "describe", k.says(t, configCommand, "--describe --entity-type brokers"), "throttled")
	return "works; nothing moves, and leaders stay as they are"
}

func elects(t *testing.T, k *adminTools) string {
	k.says(t, "LeaderElectionCommand", "--election-type preferred --topic moved --partition 1", "^Valid replica already elected for partitions moved-1")
	k.says(t, "LeaderElectionCommand", "--election-type unclean --all-topic-partitions")
	return works
}

func describesQuorum(t *testing.T, k *adminTools) string {
	k.says(t, "MetadataQuorumCommand", "describe --status", `^LeaderId:\s+1$`, `^HighWatermark:\s+[1-9]`, `^CurrentVoters:\s+\[\{"id": 1[,}]`)
	k.says(t, "MetadataQuorumCommand", "describe --replication", `^1\s.*\sLeader\s*$`)
	return works
}

func configuresBrokers(t *testing.T, k *adminTools) string {
	broker := " --entity-type brokers --entity-name " + k.brokerIDs(t)[0]
	k.says(t, configCommand, "--alter --add-config log.cleaner.threads=3"+broker)
	k.says(t, configCommand, "--describe --all"+broker, `^\s+log\.cleaner\.threads=3 .*DYNAMIC_BROKER_CONFIG`, `^\s+num\.partitions=1 `)
	k.says(t, configCommand, "--alter --delete-config log.cleaner.threads"+broker)
	wantNoMatch(t, "describe", k.says(t, configCommand, "--describe"+broker), "log.cleaner.threads")
	wantMatch(t, "alter", k.ends(t, 1, configCommand, "--alter --add-config log.retention.ms=1"+broker), "set it for each topic")
	return "works; only configs without an effect can be changed"
}

func configuresGroups(t *testing.T, k *adminTools) string {
	const group = " --entity-type groups --entity-name workers"
	k.says(t, configCommand, "--alter --add-config share.auto.offset.reset=earliest,consumer.session.timeout.ms=50000"+group)
	k.says(t, configCommand, "--alter --delete-config consumer.session.timeout.ms"+group)
	described := k.says(t, configCommand, "--describe --entity-type groups", "configs for group workers are", `^\s+share\.auto\.offset\.reset=earliest `)
	wantNoMatch(t, "describe", described, "consumer.session.timeout.ms")
	return works
}

func subscribesToMetrics(t *testing.T, k *adminTools) string {
	const sent = "org.apache.kafka.producer.record.send.total"
	k.says(t, "ClientMetricsCommand", "--alter --name producers --metrics org.apache.kafka.producer.record. --interval 100 --match client_software_name=apache-kafka-java")
	k.says(t, "ClientMetricsCommand", "--list", "^producers$")
	k.says(t, "ClientMetricsCommand", "--describe --name producers", `^\s+interval\.ms=100$`)
	eventually.True(t, "an agent has the producer's counter", func() bool {
		k.says(t, "ProducerPerformance", "--topic moved --num-records 10 --record-size 10 --throughput 10")
		return slices.ContainsFunc(k.prod, func(a *agent) bool { return metric(t, a.http, "isthmus_client_counter_total", sent) > 0 })
	})
	k.says(t, "ClientMetricsCommand", "--delete --name producers")
	wantNoMatch(t, "list", k.says(t, "ClientMetricsCommand", "--list"), "producers")
	return works
}
