package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// UsageError marks an error as a usage error; nil stays nil.
func UsageError(err error) error {
	if err == nil {
		return nil
	}
	return usage.Error{Err: err}
}

// CheckOneOf returns an error if a name is unknown. The error lists the known names and suggests a similar one.
func CheckOneOf(known []string, name string) error {
	if slices.Contains(known, name) {
		return nil
	}
	last := len(known) - 1
	fault := fmt.Errorf("%q: use %s or %s", name, strings.Join(known[:last], ", "), known[last])
	if near := units.Nearest(name, known); near != "" {
		fault = fmt.Errorf("%w (did you mean %q?)", fault, near)
	}
	return fault
}

// UnlessInterrupted returns the error of a server that could not start. A start that was interrupted is not a failure.
func UnlessInterrupted(ctx context.Context, err error, log *slog.Logger) error {
	if ctx.Err() == nil {
		return err
	}
	log.Info("interrupted while starting", "waited_for", err)
	return nil
}

// ErrAnswered ends a command with exit code 1 and no message, because its output has said what is wrong.
var ErrAnswered = errors.New("the answer is not yes")

// ExitError ends the process with a specific exit code.
type ExitError struct {
	Code int
	Err  error
}

func (e ExitError) Error() string { return e.Err.Error() }
func (e ExitError) Unwrap() error { return e.Err }

// FlagFault turns an error about a flag into a usage error, and suggests a similar flag for an unknown one.
func FlagFault(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); cmd.DisableFlagsInUseLine && len(words) > 0 {
		return cmd.RunE(cmd, words) // the fault is the unknown command before the flag
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
		if near := units.Nearest(unknown.GetSpecifiedName(), known); near != "" {
			err = fmt.Errorf("%w: did you mean --%s?", err, near)
		}
	}
	return usage.Error{Err: fmt.Errorf("%w (try: %s --help)", err, cmd.CommandPath())}
}
