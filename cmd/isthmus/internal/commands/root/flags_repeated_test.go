package root

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// TestNoRepeatedFlagIsDroppedSilently: each flag of each command keeps both values, or causes a warning.
func TestNoRepeatedFlagIsDroppedSilently(t *testing.T) {
	t.Parallel()
	root, seen := New(), 0
	cli.ReadAsTyped(root)
	eachCommand(root, func(cmd *cobra.Command) {
		cmd.InheritedFlags() // adds them to Flags
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			seen++
			first, second, target := "17", "18", f
			if f.Value.Type() == cli.ListenerType {
				first, second = "name=a17,address=a:1", "name=a18,address=a:2"
			}
			if alias, ok := f.Value.(cli.Alias); ok {
				name, _ := alias.Sets(first)
				target = cmd.Flag(name)
			}
			var said strings.Builder
			cmd.SetErr(&said)
			args := []string{"--" + f.Name + "=" + first, "--" + target.Name + "=" + second}
			if err := cli.WarnOfRepeats(cmd, args); err != nil {
				t.Fatal(err)
			}
			if strings.Contains(said.String(), "--"+target.Name+" is given more than once") {
				return
			}
			err := cmd.ParseFlags(args)
			if kept := cli.FlagValue(target); err != nil || !strings.Contains(kept, "17") || !strings.Contains(kept, "18") {
				t.Errorf("%s %v keeps %q without a warning: %v", cmd.CommandPath(), args, kept, err)
			}
		})
	})
	if seen < 1000 {
		t.Errorf("only %d flags were tried", seen)
	}
}

func TestARepeatedFlagStillOverrides(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ line, value, warning string }{
		{"agent --roles READ,write --group a --group b --group c", "group: c", "--group is"},
		{"agent --roles read --group a --group a", "roles: fetch", ""},
		{"agent --group a --roles fetch --roles write", "roles: produce", "by commas"},
		{"topic create t -p 1 --partitions 2", "partitions: 2", "--partitions is"},
		{"topic create t -c a=1 -c b=2", "", ""},
		{"topic create t -c a=1 -c a=2", "", "--config a is"},
	} {
		code, stdout, stderr := command(t, append(strings.Fields(c.line), "--print-config")...)
		if code != 0 || !strings.Contains(stdout, c.value) || !strings.Contains(stderr, c.warning) || strings.Count(stderr, "\n") != min(len(c.warning), 1) {
			t.Errorf("%+v: code %d\n%s%s", c, code, stdout, stderr)
		}
	}
}
