package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// AsOperatorForEach is AsOperator for a command with one name, and lets it take several. work gets them one by one, until one fails.
func AsOperatorForEach(cmd *cobra.Command, work func(ctx context.Context, o *Operator, args []string) error) *cobra.Command {
	cmd.Use += " [" + Placeholders(cmd)[0] + "]..."
	cmd.Args = cobra.MinimumNArgs(1)
	return AsOperator(cmd, func(ctx context.Context, o *Operator, args []string) error {
		var names []string
		for _, name := range args {
			if len(args) > 1 && isValue(name) {
				return usage.Error{Err: fmt.Errorf("%q looks like the value of a flag: write --FLAG=%[1]s, or give it alone if it is a name (try: %s --help)", name, cmd.CommandPath())}
			}
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		err := work(ctx, o, names[:1])
		for names = names[1:]; err == nil && len(names) > 0; names = names[1:] {
			o.Answered()
			ctx, cancel := context.WithTimeout(o.Life, Timeout)
			err = work(ctx, o, names[:1])
			cancel()
		}
		if len(names) > 0 {
			return fmt.Errorf("%w; not tried: %s", err, strings.Join(names, ", "))
		}
		return err
	})
}

// isValue recognises the last word of "topic create events 12" and of "topic delete events --now false".
func isValue(word string) bool {
	return strings.Trim(word, "0123456789") == "" || strings.Contains(word, "=") ||
		slices.Contains([]string{"true", "false", "yes", "no", "on", "off"}, strings.ToLower(word))
}
