package main

import (
	"strings"
	"testing"
)

func TestTopicCommandsExplain(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("table", 1, "cleanup.policy=compact,delete")
	l.create("stream", 1)
	for config, want := range map[string]string{
		"cleanup=compact": `did you mean "cleanup.policy"?`, "Cleanup_Policy=compact": `did you mean "cleanup.policy"?`,
		"retention=7d": `"retention.ms"`, "message.bytes=1000": `"max.message.bytes"`,
	} {
		refusal(t, 1, []string{"topic", "alter", "stream", "--config", config, "--control", l.controlAddr()}, want)
	}
	refusal(t, 2, []string{"topic", "alter", "stream", "--config", "partitions=3", "--control", l.controlAddr()}, "--partitions 3")
	for name, bound := range map[string]bool{"table": true, "stream": false} {
		code, stdout, stderr := command(t, "topic", "describe", name, "--control", l.controlAddr())
		if code != 0 || strings.Contains(stdout, "RECORDS AT MOST") != bound || strings.Contains(stderr, "isthmus consume "+name) != bound {
			t.Errorf("describe %s: exit code %d\n%s%s", name, code, stdout, stderr)
		}
	}
}
