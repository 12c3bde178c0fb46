package cli

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/client"
)

type consoleClientKey struct{}

// WithConsoleClient returns a context in which commands use the client of a person at the console.
func WithConsoleClient(ctx context.Context, c *client.Client) context.Context {
	return context.WithValue(ctx, consoleClientKey{}, c)
}

// ConsoleClient returns the client with which the console runs a command, or nil on the command line. In the console, a command acts
// for somebody else than the owner of the process. It must not use the process's files, variables or cloud credentials.
func ConsoleClient(ctx context.Context) *client.Client {
	c, _ := ctx.Value(consoleClientKey{}).(*client.Client)
	return c
}

// inConsole runs an operator's command with the console's client.
func inConsole(cmd *cobra.Command, asJSON bool, args []string, work func(ctx context.Context, o *Operator, args []string) error) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), Timeout)
	defer cancel()
	o := OperatorOf(cmd, asJSON)
	o.Client = ConsoleClient(ctx)
	return o.watching(ctx, args, work)
}

type confirmedKey struct{}

// Unconfirmed is the error of a console's command whose plan the person has yet to see. The form shows the text, and then runs the
// command again in the context of WithConfirmed.
type Unconfirmed struct {
	Text  string // for a terminal
	Sum   string // of the plan
	Stale bool   // the person has confirmed another plan
}

func (Unconfirmed) Error() string { return "nothing was changed: the plan needs a confirmation" }

// Confirmed holds the sums of the plans that a person has accepted.
type Confirmed struct {
	Sums    []string
	Matched bool // the command has made one of these plans, and so has begun its steps
}

// WithConfirmed returns a context in which a console's command applies a confirmed plan, and no other.
func WithConfirmed(ctx context.Context, c *Confirmed) context.Context {
	return context.WithValue(ctx, confirmedKey{}, c)
}

// CheckConfirmed returns an Unconfirmed unless the person has confirmed exactly these steps.
func CheckConfirmed(ctx context.Context, text string, steps []string) error {
	c, ok := ctx.Value(confirmedKey{}).(*Confirmed)
	if !ok {
		c = &Confirmed{}
	}
	sum := fmt.Sprintf("%.16x", sha256.Sum256([]byte(strings.Join(steps, "\n"))))
	if c.Matched = slices.Contains(c.Sums, sum); !c.Matched {
		return Unconfirmed{text, sum, len(c.Sums) > 0}
	}
	return nil
}
