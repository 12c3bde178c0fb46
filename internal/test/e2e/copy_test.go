//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// copyThereAndBack copies the topic orders with isthmus consume and isthmus produce, from Apache Kafka to isthmus and back. Every copy has the
// same records.
func copyThereAndBack(t *testing.T, c *cluster, kafka []string) {
	t.Helper()
	run := func(input string, args ...string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		var stdout, stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, c.bin, args...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
		if err := cmd.Run(); err != nil {
			t.Fatalf("isthmus %s: %v\n%s", strings.Join(args, " "), err, stderr.String())
		}
		return stdout.String()
	}
	lines := func(text string) []string {
		all := strings.Split(text, "\n")
		slices.Sort(all) // partitions are read in any order
		return all
	}
	const layout = `%d %k %v{hex}\n`
	here, there := strings.Join(bootstrap(c.prod), ","), strings.Join(kafka, ",")
	reader := strings.Join(bootstrap(c.analytics), ",")
	want := lines(run("", "consume", "orders", "--brokers", there, "--output", layout))
	if len(want) < 2 {
		t.Fatalf("Apache Kafka has no records: %q", want)
	}
	c.isthmus("topic", "create", "copied", "--partitions", "3")
	run(run("", "consume", "orders", "--brokers", there, "--output", "json"), "produce", "copied", "--brokers", here, "--format", "json")
	if got := lines(run("", "consume", "copied", "--brokers", reader, "--output", layout)); !slices.Equal(got, want) {
		t.Errorf("copied to isthmus: %q, want %q", got, want)
	}
	run(run("", "consume", "copied", "--brokers", reader, "--output", "json"), "produce", "back", "--brokers", there, "--format", "json", "--create", "--partition", "auto")
	if got := lines(run("", "consume", "back", "--brokers", there, "--consumer-group", "g", "--output", layout)); !slices.Equal(got, want) {
		t.Errorf("copied back to Apache Kafka: %q, want %q", got, want)
	}
}
