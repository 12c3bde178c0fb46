// Package root joins the families of commands into the command isthmus, and runs a command line. It adds what all commands have: help,
// suggestions, completion, contexts, and the question before something is destroyed.
//
// Each package beside it is a family. Families never import each other: what they share is in cli, and in the other packages of
// cmd/isthmus/internal. In a family, commands.go lists the commands, and completion.go says what a shell offers for them.
package root

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/access"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/cloud"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/data"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/files"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/mirror"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/run"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/sharing"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/table"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/try"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/users"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/watch"
)

// New returns the command isthmus with all its subcommands.
func New() *cobra.Command { return newRoot(true) }

// newRoot leaves out the completions of all commands unless they are asked for, because adding them takes as long as all the rest.
func newRoot(completes bool) *cobra.Command {
	root := &cobra.Command{
		Use:   "isthmus",
		Short: "A Kafka-compatible cluster that shares topics across cloud accounts",
		Long: `isthmus is a Kafka-compatible cluster that spans cloud accounts. Agents in one account produce, agents
in another fetch. The accounts share only a bucket and a control plane.

  isthmus demo              shows how it works
  isthmus playground        runs an empty cluster to try things
  isthmus control           and isthmus agent run a real one`,
		Example: `  isthmus demo
  isthmus topic --help`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.Version = thisBuild().String()
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetFlagErrorFunc(cli.FlagFault)
	root.PersistentFlags().String("log-level", "info", "lowest level to log on standard error: debug, info, warn, error")
	root.Flags().Bool(allFlag, false, "with --help, list all commands")
	root.AddCommand(newCompletion(), newVersion())
	for _, f := range families() {
		root.AddCommand(f.commands...)
		for _, cmd := range f.commands {
			if completes {
				f.completions.Apply(cmd)
			}
		}
	}
	addContexts(root)
	askFirst(root)
	groupCommands(root)
	if completes {
		commonCompletions.Apply(root)
	}
	root.SetHelpFunc(printHelp)
	refuseStrayArguments(root)
	return root
}

// family is a package of commands.
type family struct {
	commands    []*cobra.Command
	completions cli.Completions
}

func families() []family {
	return []family{
		{data.Commands(), data.Completions},
		{mirror.Commands(), mirror.Completions},
		{table.Commands(), table.Completions},
		{access.Commands(), access.Completions},
		{files.Commands(), files.Completions},
		{users.Commands(), users.Completions},
		{sharing.Commands(), sharing.Completions},
		{cloud.Commands(), cloud.Completions},
		{run.Commands(runForConsole), run.Completions},
		{watch.Commands(runForConsole), watch.Completions},
		{try.Commands(runForConsole), try.Completions},
	}
}
