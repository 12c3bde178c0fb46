package root

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
)

// TestDocsNameCommandsAndFlagsThatExist checks every command line of the docs. TestCommandsOfTheDocs in internal/test/e2e/cluster runs
// those that need only this machine.
func TestDocsNameCommandsAndFlagsThatExist(t *testing.T) {
	t.Parallel()
	repository, root := os.DirFS("../../../../.."), New()
	pages, err := docpage.All(repository)
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		text, err := fs.ReadFile(repository, page)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range docpage.Commands(string(text)) {
			for _, words := range docpage.Programs(c.Text) {
				if words[0] != "isthmus" {
					continue
				}
				if unknown := unknownIn(root, words[1:]); unknown != "" {
					t.Errorf("%s:%d: %s\nisthmus has no %s", page, c.Line, c.Text, unknown)
				}
			}
		}
	}
	for line, want := range map[string]string{"topic list --deleted": "", "topic lst": "lst", "consume t --lats=1": "--lats=1"} {
		if got := unknownIn(root, strings.Fields(line)); got != want {
			t.Errorf("%s: %q is unknown, want %q", line, got, want)
		}
	}
}

// unknownIn returns the command or flag in the arguments that isthmus doesn't have, or "".
func unknownIn(root *cobra.Command, args []string) string {
	cmd, rest, err := root.Find(args)
	if err != nil {
		cmd, rest = root, args
	}
	if cmd.HasSubCommands() && len(cli.Placeholders(cmd)) == 0 && len(rest) > 0 && regexp.MustCompile(`^[a-z]`).MatchString(rest[0]) {
		return rest[0]
	}
	for _, word := range rest {
		name, isFlag := strings.CutPrefix(word, "--")
		if name, _, _ = strings.Cut(name, "="); isFlag && cmd.Flag(name) == nil && !slices.Contains([]string{"", "help", "version"}, name) {
			return word
		}
	}
	return ""
}
