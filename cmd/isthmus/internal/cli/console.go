package cli

import (
	"context"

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
	o.Client, o.Answered = ConsoleClient(ctx), func() {}
	return o.watching(ctx, args, work)
}
