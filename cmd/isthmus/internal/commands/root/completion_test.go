package root

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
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
	eachCommand(New(), func(cmd *cobra.Command) {
		if cmd.HasParent() && !cmd.HasSubCommands() && cmd.ValidArgsFunction == nil {
			t.Errorf("%s: add its arguments %v to Arguments in its family's completion.go, or set ValidArgsFunction", cmd.CommandPath(), cli.Placeholders(cmd))
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if _, known := cmd.GetFlagCompletionFunc(f.Name); !known && !f.Hidden && f.Name != "help" && f.Name != "version" {
				t.Errorf("%s: add --%s to Flags in its family's completion.go if there is something to offer, and to Free otherwise", cmd.CommandPath(), f.Name)
			}
		})
	})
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

// TestCompletionTablesDoNotOverlap: a flag has one entry, in the common table or in that of its family.
func TestCompletionTablesDoNotOverlap(t *testing.T) {
	t.Parallel()
	for _, f := range families() {
		seen := map[string]bool{}
		for _, c := range []cli.Completions{commonCompletions, f.completions} {
			for _, name := range slices.AppendSeq(slices.Clone(c.Free), maps.Keys(c.Flags)) {
				if seen[name] {
					t.Errorf("the family of isthmus %s has two entries for --%s", f.commands[0].Name(), name)
				}
				seen[name] = true
			}
		}
	}
}

func TestCompletionOffersEachEnvelope(t *testing.T) {
	if got := offers(t, "mirror create --envelope deb"); !slices.Equal(got, []string{"debezium", "debezium-full"}) {
		t.Errorf("a shell offers %q", got)
	}
}
