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

// TestCompletionIsSilentWithoutACluster: there are no names, and no error text beside what somebody types.
func TestCompletionIsSilentWithoutACluster(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"topic delete --control " + faultnet.Closed(t) + " ", "topic delete --control nonsense ", "topic delete --context nosuch ", "bench fetch --brokers " + faultnet.Closed(t) + " --topic "} {
		if got := offers(t, line); len(got) > 0 {
			t.Errorf("%s: %q", line, got)
		}
	}
}
