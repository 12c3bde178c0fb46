//go:build e2e

package kafkadiff

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

var (
	update    = flag.Bool("update", false, "write "+page)
	scenarios = flag.String("scenarios", "*", "run only the scenarios whose names fit this pattern")
	running   = flag.String("kafka", "", "HOST:PORT of an Apache Kafka with the settings of startKafka; default: start one")
)

const (
	page    = "../../../docs/evidence/kafka-comparison.md"
	release = "4.3.1"
)

// TestSameAnswersAsApacheKafka is the comparison.
func TestSameAnswersAsApacheKafka(t *testing.T) {
	scripts, err := Read("testdata")
	if err != nil {
		t.Fatal(err)
	}
	if *running == "" {
		*running = startKafka(t)
	}
	kafka, err := Open(*running, true)
	if err != nil {
		t.Fatal(err)
	}
	isthmus, err := Open(startIsthmus(t), false)
	if err != nil {
		t.Fatal(err)
	}
	c := Compare(scripts, kafka, isthmus, *scenarios)
	if faults := c.Faults(); len(faults) > 0 {
		t.Fatalf("%d faults:\n%s", len(faults), strings.Join(faults, "\n"))
	}
	t.Log(c.Summary())
	switch old, _ := os.ReadFile(page); {
	case *scenarios != "*", string(old) == c.Page(release):
	case *update:
		if err := os.WriteFile(page, []byte(c.Page(release)), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Error("docs/evidence/kafka-comparison.md is out of date: run make kafkadiff UPDATE=yes")
	}
}

func command(t *testing.T, env []string, program string, args ...string) string {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// startKafka starts a broker with an authorizer and a receiver of client metrics. Its internal topics have one partition, and its
// bounds for the configs of groups are those of isthmus.
func startKafka(t *testing.T) string {
	const script = "../../../scripts/kafka.sh"
	command(t, nil, script, "install")
	classes, folder := t.TempDir(), filepath.Join(t.TempDir(), "kafka")
	command(t, nil, "javac", "-cp", testcache.Path("kafka", release, "*"), "-d", classes, "testdata/Receiver.java")
	settings := []string{
		"metric.reporters=Receiver", "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
		"share.coordinator.state.topic.num.partitions=1", "log.segment.delete.delay.ms=60000",
	}
	for _, k := range groupconfig.Keys() {
		if k.Broker != "" && !strings.HasPrefix(k.Name, "streams.") {
			settings = append(settings, fmt.Sprint(k.Bound("min"), "=", k.Min), fmt.Sprint(k.Bound("max"), "=", k.Max))
		}
	}
	// The script puts the broker at KAFKA_PORT+1 and its controller ten ports later.
	addresses, err := freeport.Addresses(11)
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := net.SplitHostPort(addresses[0])
	port, _ := strconv.Atoi(text)
	t.Cleanup(func() { command(t, nil, script, "down", folder) })
	command(t, []string{
		fmt.Sprint("KAFKA_PORT=", port-1), "KAFKA_HEAP=1g", "KAFKA_AUTHORIZER=yes", "KAFKA_CLASSES=" + classes, "KAFKA_SETTINGS=" + strings.Join(settings, " "),
	}, script, "up", "1", folder)
	return addresses[0]
}

// startIsthmus starts a control node and an agent. Its authorizer keeps ACLs and denies nothing, as Kafka's does for a super user.
func startIsthmus(t *testing.T) string {
	bin, dir := os.Getenv("ISTHMUS_BIN"), t.TempDir()
	if bin == "" {
		t.Fatal("ISTHMUS_BIN is not set: run make kafkadiff")
	}
	serve := func(args ...string) {
		health := freeport.Of(t)
		cmd := exec.Command(bin, append(args, "--http", health, "--log-level", "error")...)
		cmd.Stderr = t.Output()
		proc.Start(t, cmd)
		proc.AwaitReady(t, args[0], health)
	}
	control, kafka := freeport.Of(t), freeport.Of(t)
	serve("control", "--data-dir", filepath.Join(dir, "control"), "--bucket", "file://"+filepath.Join(dir, "bucket"), "--listen", control,
		"--secrets-key", filepath.Join(dir, "secrets.key"), "--trust-agents")
	command(t, nil, bin, "acl", "mode", "shadow", "--group", "compared", "--control", control)
	serve("agent", "--control", control, "--group", "compared", "--roles", "produce,fetch", "--kafka", kafka, "--gossip", freeport.Of(t))
	return kafka
}
