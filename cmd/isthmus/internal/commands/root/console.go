package root

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/access"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/data"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/mirror"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/sharing"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/users"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/watch"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/control/client"
)

// runForConsole runs the command of a form in this process, with the client of the person who sent it. Forms and commands thus can't
// differ.
func runForConsole(ctx context.Context, c *client.Client, args []string) (console.Output, error) {
	var out, notes bytes.Buffer
	// New won't do here: forms must not reach most commands, and cobra never frees a command that has completions.
	root := &cobra.Command{Use: "isthmus", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(slices.Concat(data.ForConsole(), mirror.Commands(), access.ForConsole(), sharing.ForConsole(), users.ForConsole(), watch.ForConsole())...)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return cli.RefuseEmpty(cmd, args) }
	root.SetArgs(args)
	root.SetIn(strings.NewReader(""))
	root.SetOut(&out)
	root.SetErr(&notes)
	err := root.ExecuteContext(cli.WithConsoleClient(ctx, c))
	return console.Output{Text: out.String(), Notes: notes.String()}, err
}
