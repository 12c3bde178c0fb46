//go:build e2e

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// offers returns what a shell offers at the end of a command line.
func offers(t *testing.T, line string) []string {
	t.Helper()
	args := strings.Split(line, " ")
	code, stdout, stderr := command(t, append([]string{"__complete"}, args...)...)
	found := strings.Split(strings.TrimSpace(stdout), "\n")
	if code != 0 || strings.Contains(stderr, "rror") {
		t.Errorf("%s: code %d, %s", line, code, stderr)
	}
	found = found[:len(found)-1] // the last line is for the shell
	for i := range found {
		found[i], _, _ = strings.Cut(found[i], "\t")
	}
	return slices.DeleteFunc(found, func(offer string) bool { return !strings.HasPrefix(offer, args[len(args)-1]) }) // as shells do
}

// TestCompletionKnowsTheCluster: shells offer the names of a cluster, and the words that flags take.
func TestCompletionKnowsTheCluster(t *testing.T) {
	t.Parallel()
	p := play(t)
	at := " --control " + p.control
	for _, line := range []string{
		"topic create orders", "topic create gone", "topic delete gone", "group create etl", "share create archive --bucket file:///tmp/archive",
		"grant create g --group etl --access fetch", "consumer-group reset dash --topic orders --to earliest",
	} {
		if code, _, stderr := command(t, strings.Fields(line+at)...); code != 0 {
			t.Fatalf("isthmus %s: %s", line, stderr)
		}
	}
	for line, want := range map[string]string{
		"topic delete" + at + " ":                          "orders",
		"topic undelete" + at + " ":                        "gone",
		"topic describe x" + at + " ":                      "",
		"topic create" + at + " ":                          "",
		"topic create x" + at + " --share ":                "archive default",
		"consumer-group describe" + at + " ":               "dash",
		"consumer-group reset" + at + " --topic ":          "orders",
		"group describe" + at + " ":                        "etl playground",
		"session list" + at + " --group ":                  "etl playground",
		"grant delete" + at + " playground-f":              "playground-fetch playground-fetch@archive playground-fetch@default",
		"grant delete" + at + " g":                         "g",
		"binding create" + at + " --shares archive,":       "archive,default",
		"control remove" + at + " ":                        "1",
		"bench fetch --brokers " + p.kafka + " --topic ":   "orders",
		"topic alter x --config message.timestamp.type=":   "message.timestamp.type=CreateTime message.timestamp.type=LogAppendTime",
		"topic alter x --unset-config retention":           "retention.bytes retention.ms",
		"binding create --roles fetch,":                    "fetch,produce fetch,jobs fetch,mirror",
		"grant create --access ":                           "write read jobs offsets table",
		"share role --access ":                             "write read jobs table",
		"invite create --access ":                          "read write table",
		"bench produce --compression z":                    "zstd",
		"topic list --login aws":                           "aws-sigv4 aws-oidc",
		"topic list --output ":                             "table json",
		"agent --log-level ":                               "debug info warn error",
		"topic list --control " + faultnet.Closed(t) + " ": "",
	} {
		eventually.Succeeds(t, line, func() error { // completion offers nothing if the cluster is slow to answer
			if got := strings.Join(offers(t, line), " "); got != want {
				return fmt.Errorf("%q, want %q", got, want)
			}
			return nil
		})
	}
	eventually.True(t, "the session of the playground's agent is offered", func() bool {
		ids := offers(t, "session end"+at+" ")
		return len(ids) == 1 && ids[0] != ""
	})
}
