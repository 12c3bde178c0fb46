package root

import (
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// servers run until they are stopped, and have no result. completion prints scripts, and its subcommands choose for whom.
var servers = []string{"isthmus agent", "isthmus catalog", "isthmus control", "isthmus playground", "isthmus standby run"}

// TestEveryResultIsAlsoJSON: each command that ends with a result has --output json.
func TestEveryResultIsAlsoJSON(t *testing.T) {
	t.Parallel()
	eachCommand(New(), func(cmd *cobra.Command) {
		path := cmd.CommandPath()
		for _, server := range servers {
			if path == server {
				return
			}
		}
		if cmd.DisableFlagsInUseLine || !cmd.HasParent() || cmd.Name() == "help" || strings.HasPrefix(path, "isthmus completion") {
			return // shows help or a script
		}
		if f := cmd.Flags().Lookup("output"); f == nil || f.Shorthand != "o" || !strings.Contains(f.Usage, "json") {
			t.Errorf("%s has no --output json", path)
		}
	})
}

// TestQuestionBeforeSomethingIsDestroyed: only a yes continues, and an interrupt ends the question.
func TestQuestionBeforeSomethingIsDestroyed(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]bool{"y\n": true, "Yes\r\n": true, "yes": true, "n\n": false, "\n": false, "": false, "yesterday\n": false} {
		var out strings.Builder
		if err := cli.Confirm(t.Context(), strings.NewReader(answer), &out, "delete topic orders"); (err == nil) != want || out.String() != "delete topic orders? [y/N] " {
			t.Errorf("%q: %v, %q", answer, err, out.String())
		}
	}
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	if err := cli.Confirm(interrupted, silence{t.Context()}, new(strings.Builder), "delete topic orders"); err == nil {
		t.Error("an interrupt is a yes")
	}
	for line, want := range map[string]string{
		"topic delete orders": "delete topic orders", "topic delete orders --now": "delete topic orders and its records permanently",
		"control remove 3": "remove control node 3", "consumer-group reset dash --topic orders --to earliest": "reset consumer group dash",
		"consumer-group reset dash": "",
	} {
		cmd, rest, err := New().Find(strings.Fields(line))
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if err != nil || cmd.Flags().Lookup("yes") == nil || question(cmd, cmd.Flags().Args()) != want {
			t.Errorf("isthmus %s asks %q, want %q (%v)", line, question(cmd, cmd.Flags().Args()), want, err)
		}
	}
}

// silence is an input on which nobody types.
type silence struct{ until context.Context }

func (s silence) Read([]byte) (int, error) {
	<-s.until.Done()
	return 0, s.until.Err()
}

// TestOtherVerbs: verbs of other tools lead to those of isthmus.
func TestOtherVerbs(t *testing.T) {
	t.Parallel()
	refusal(t, 2, strings.Fields("topic drop orders --control 127.0.0.1:1"), "did you mean delete?")
	refusal(t, 2, strings.Fields("group show etl"), "did you mean describe?")
}
