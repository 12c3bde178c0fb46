//go:build e2e

package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"
)

// benchTooShort is in the error of a benchmark that has ended before it could measure anything.
const benchTooShort = "give it more time with --for"

// benchmark runs isthmus bench for a second. On a busy machine that may be too short, so it doubles the time until the benchmark has
// measured something, which includes the given fields of its JSON. Any other failure is returned at once.
func benchmark(t *testing.T, args []string, fields ...string) (code int, stdout, stderr string) {
	t.Helper()
	for duration := time.Second; ; duration *= 2 {
		code, stdout, stderr = command(t, slices.Concat([]string{"bench"}, args, []string{"--for", duration.String()})...)
		tooShort := strings.Contains(stderr, benchTooShort)
		if code == 0 && len(fields) > 0 {
			result := decode[map[string]any](t, stdout)
			tooShort = slices.ContainsFunc(fields, func(field string) bool { return result[field] == 0.0 })
		}
		if !tooShort || duration > timeout/2 {
			return code, stdout, stderr
		}
	}
}

// TestBenchmarksMeasureAndCheck runs all benchmarks.
func TestBenchmarksMeasureAndCheck(t *testing.T) {
	t.Parallel()
	l := startSmallCluster(t)
	prod, analytics := l.bootstrap("prod"), l.bootstrap("analytics")
	common := []string{"--topic", "bench", "--partitions", "4", "--output", "json"}
	load := []string{"--warmup", "0s", "--record-size", "200B", "--rate", "2000", "--compression", "lz4", "--clients", "2"}
	for _, q := range []struct {
		args   []string
		fields []string
	}{
		{slices.Concat([]string{"produce", "--brokers", prod}, load), []string{"produced_records", "produced_records_per_second", "produced_mb_per_second", "acked"}},
		{[]string{"fetch", "--brokers", analytics}, []string{"consumed_records", "consumed_records_per_second", "consumed_mb_per_second"}},
		{slices.Concat([]string{"e2e", "--brokers", prod, "--consume-brokers", analytics}, load), []string{"produced_records", "consumed_records", "acked"}},
		{slices.Concat([]string{"e2e", "--brokers", prod, "--consume-brokers", analytics, "--idempotent=false"}, load), []string{"acked"}},
	} {
		code, stdout, stderr := benchmark(t, slices.Concat(q.args, common), q.fields...)
		var result map[string]any
		if err := json.Unmarshal([]byte(stdout), &result); err != nil || code != 0 {
			t.Fatalf("bench %v: code %d, %v\n%s%s", q.args, code, err, stdout, stderr)
		}
		for _, field := range q.fields {
			if n, ok := result[field].(float64); !ok || n <= 0 {
				t.Errorf("bench %s: %s is %v, want more than 0", q.args[0], field, result[field])
			}
		}
		for _, field := range []string{"errors", "lost", "duplicated", "reordered"} {
			if n, ok := result[field].(float64); !ok || n != 0 {
				t.Errorf("bench %s: %s is %v, want 0", q.args[0], field, result[field])
			}
		}
		for _, field := range []string{"produce_ms", "e2e_ms"} {
			if p, ok := result[field].(map[string]any); !ok || len(p) < 4 {
				t.Errorf("bench %s: %s holds no percentiles: %v", q.args[0], field, result[field])
			}
		}
		if strings.Contains(stderr, "produced ") {
			t.Errorf("bench %s shows progress beside JSON: %s", q.args[0], stderr)
		}
	}
	l.create("narrow", 2)
	refusal(t, 1, []string{"bench", "produce", "--brokers", prod, "--topic", "narrow"}, "topic narrow", "add --partitions 2")
	if code, stdout, _ := benchmark(t, []string{"produce", "--brokers", prod, "--warmup", "0s", "--rate", "100", "--topic", "bench-table"}); code != 0 || !strings.Contains(stdout, "p99.9") {
		t.Errorf("the table: code %d\n%s", code, stdout)
	}
	refusal(t, 1, []string{"bench", "fetch", "--brokers", analytics, "--topic", "never-filled"}, "never-filled", "run the produce benchmark first")
	refusal(t, 1, []string{"bench", "fetch", "--brokers", analytics, "--for", "1s"}, "agents that produce", "--keep-topic")
}

// TestBenchStopsAndCleansUp: a benchmark stops at an error that cannot go away, says which option helps, and deletes its topics.
func TestBenchStopsAndCleansUp(t *testing.T) {
	t.Parallel()
	p := play(t)
	bench := func(line string) (int, string) {
		code, stdout, stderr := benchmark(t, append(strings.Fields(line), "--brokers", p.kafka))
		return code, stdout + stderr
	}
	code, _, stderr := command(t, "bench", "produce", "--for", "1h", "--record-size", "2MiB", "--batch-size", "4MiB", "--brokers", p.kafka)
	if code != 1 || !strings.Contains(stderr, "--record-size") {
		t.Errorf("records that are too large: code %d\n%s", code, stderr)
	}
	if code, told := bench("fetch"); code != 0 || !strings.Contains(told, "writing records first") {
		t.Errorf("nothing to read: code %d\n%s", code, told)
	}
	if code, told := bench("e2e --warmup 0s --rate 100 --topic mine"); code != 0 {
		t.Errorf("end to end: code %d\n%s", code, told)
	}
	if _, stdout, _ := command(t, "topic", "list", "--output", "json", "--control", p.control); strings.TrimSpace(stdout) != "[]" {
		t.Errorf("topics are left: %s", stdout)
	}
	for _, line := range []string{"produce --topic read-later", "e2e --topic kept --keep-topic"} {
		if code, told := bench(line + " --warmup 0s --rate 100"); code != 0 {
			t.Errorf("bench %s: code %d\n%s", line, code, told)
		}
	}
	if _, stdout, _ := command(t, "topic", "list", "--control", p.control); !strings.Contains(stdout, "read-later") || !strings.Contains(stdout, "kept") {
		t.Errorf("topics that were to stay are gone:\n%s", stdout)
	}
}
