package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Alias is the value of a flag that sets another flag.
type Alias interface {
	// Sets returns the other flag's name, and the value that it gets.
	Sets(typed string) (name, value string)
}

// keyedFlags are the lists of KEY=VALUE in which a key has one value.
var keyedFlags = []string{"column", "config", "role", "share-bucket", "share-kms-key"}

// WarnOfRepeats prints a warning for each flag of which a command line drops a value. That is no error, because scripts and service units
// repeat a flag to override it. The warning names no value, since one may be a secret.
func WarnOfRepeats(cmd *cobra.Command, args []string) error {
	if cmd.DisableFlagParsing { // a shell asks for completions
		return nil
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlagSet(cmd.Flags())
	last, warned := map[string]string{}, map[string]bool{}
	return flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		what, hint := f.Name, ""
		if alias, ok := f.Value.(Alias); ok {
			what, value = alias.Sets(value)
			f = flags.Lookup(what)
		}
		switch f.Value.(type) {
		case *Roles:
			hint = ": separate several roles by commas"
		case pflag.SliceValue:
			key, _, keyed := strings.Cut(value, "=")
			if !keyed || !slices.Contains(keyedFlags, f.Name) {
				return nil
			}
			what += " " + printable.Line(strings.TrimSpace(key))
		}
		if before, given := last[what]; given && before != value && !warned[what] {
			warned[what] = true
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: --%s is given more than once, and only the last counts%s\n", what, hint)
		}
		last[what] = value
		return nil
	})
}
