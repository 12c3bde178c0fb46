package cli

import (
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// Parent returns a command that only has subcommands.
func Parent(what, short, example string, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: what, Short: short, Example: example}
	cmd.AddCommand(children...)
	return cmd
}

// HeadingOf is the flag annotation that holds the heading under which help shows the flag.
const HeadingOf = "isthmus_heading"

// AddUnder adds flags that help shows under a heading of their own.
func AddUnder(f *pflag.FlagSet, heading string, add func(f *pflag.FlagSet)) {
	more := pflag.NewFlagSet("", pflag.ContinueOnError)
	add(more)
	more.VisitAll(func(flag *pflag.Flag) { flag.Annotations = map[string][]string{HeadingOf: {heading}} })
	f.AddFlagSet(more)
}

// NewLogger returns a logger for standard error with the level of --log-level.
func NewLogger(cmd *cobra.Command) (*slog.Logger, error) {
	name, err := cmd.Flags().GetString("log-level")
	if err != nil {
		return nil, err
	}
	var level slog.Level
	if err := level.UnmarshalText([]byte(name)); err != nil {
		return nil, usage.Error{Err: fmt.Errorf("--log-level %q: use debug, info, warn or error", name)}
	}
	return obs.NewLogger(cmd.ErrOrStderr(), level), nil
}

// Version is the program's version, which agents and control nodes report too. It is set before any command runs.
var Version = Declared

// Declared is the version of the source, for builds that know no better. It must be a constant, or the linker can't set main.version.
const Declared = "0.7.0-dev"
