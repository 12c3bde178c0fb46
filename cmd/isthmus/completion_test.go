package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// eachCommand calls f with every command that users see.
func eachCommand(root *cobra.Command, f func(cmd *cobra.Command)) {
	f(root)
	for _, child := range root.Commands() {
		if child.IsAvailableCommand() {
			eachCommand(child, f)
		}
	}
}

// TestEverythingCompletes: each command says what a shell offers for its arguments and for the values of its flags.
func TestEverythingCompletes(t *testing.T) {
	t.Parallel()
	eachCommand(newRoot(), func(cmd *cobra.Command) {
		if cmd.HasParent() && !cmd.HasSubCommands() && cmd.ValidArgsFunction == nil {
			t.Errorf("%s: add its arguments %v to argumentValues in completion.go, or set ValidArgsFunction", cmd.CommandPath(), placeholders(cmd))
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if _, known := cmd.GetFlagCompletionFunc(f.Name); !known && !f.Hidden && f.Name != "help" && f.Name != "version" {
				t.Errorf("%s: add --%s to flagValues in completion.go if there is something to offer, and to free otherwise", cmd.CommandPath(), f.Name)
			}
		})
	})
}

// TestCompletionTablesAreUsed: no table has a flag that has gone. Flags of other commands may come first.
func TestCompletionTablesAreUsed(t *testing.T) {
	t.Parallel()
	both := slices.Clone(free)
	for name := range flagValues {
		if slices.Contains(both, name) {
			t.Errorf("--%s is in both flagValues and free", name)
		}
	}
	slices.Sort(both)
	if len(slices.Compact(both)) != len(free) {
		t.Error("free has a flag twice")
	}
}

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
		"topic delete x" + at + " ":                        "",
		"topic create" + at + " ":                          "",
		"topic create x" + at + " --share ":                "archive default",
		"consumer-group describe" + at + " ":               "dash",
		"consumer-group reset" + at + " --topic ":          "orders",
		"group describe" + at + " ":                        "etl playground",
		"session list" + at + " --group ":                  "etl playground",
		"grant delete" + at + " ":                          "g playground-fetch playground-jobs playground-produce",
		"binding create" + at + " --shares archive,":       "archive,default",
		"control remove" + at + " ":                        "1",
		"bench fetch --brokers " + p.kafka + " --topic ":   "orders",
		"topic alter x --config message.timestamp.type=":   "message.timestamp.type=CreateTime message.timestamp.type=LogAppendTime",
		"topic alter x --unset-config retention":           "retention.bytes retention.ms",
		"binding create --roles fetch,":                    "fetch,produce fetch,jobs",
		"grant create --access ":                           "produce fetch jobs offsets",
		"bench produce --compression z":                    "zstd",
		"topic list --login aws":                           "aws-sigv4 aws-oidc",
		"topic list --output ":                             "table json",
		"agent --log-level ":                               "debug info warn error",
		"topic list --control " + faultnet.Closed(t) + " ": "",
	} {
		if got := strings.Join(offers(t, line), " "); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
	if ids := offers(t, "session end"+at+" "); len(ids) != 1 || ids[0] == "" {
		t.Errorf("sessions: %q, want that of the playground's agent", ids)
	}
}

// TestCompletionIsSilentWithoutACluster: there are no names, and no error text beside what somebody types.
func TestCompletionIsSilentWithoutACluster(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"topic delete --control " + faultnet.Closed(t) + " ", "topic delete --control nonsense ", "topic delete --context nosuch ", "bench fetch --brokers " + faultnet.Closed(t) + " --topic "} {
		if got := offers(t, line); len(got) > 0 {
			t.Errorf("%s: %q", line, got)
		}
	}
}
