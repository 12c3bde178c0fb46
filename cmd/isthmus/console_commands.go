package main

import (
	"bytes"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

type consoleClientKey struct{}

// runForConsole runs the command of a form in this process, with the client of the person who sent it. Forms and commands thus can't
// differ.
func runForConsole(ctx context.Context, c *client.Client, args []string) (console.Output, error) {
	var out, notes bytes.Buffer
	// Not newRoot: cobra never frees a command that has completions, and most commands must stay out of reach.
	root := &cobra.Command{Use: "isthmus", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(newTopic(), newConsumerGroup(), newGrant(), newRequest(), newInvite(), withReview(newAccess()), newCost())
	root.SetArgs(args)
	root.SetIn(strings.NewReader(""))
	root.SetOut(&out)
	root.SetErr(&notes)
	err := root.ExecuteContext(context.WithValue(ctx, consoleClientKey{}, c))
	return console.Output{Text: out.String(), Notes: notes.String()}, err
}

// consoleClient returns the client with which the console runs a command, or nil on the command line. In the console, a command acts
// for somebody else than the owner of the process. It must not use the process's files, variables or cloud credentials.
func consoleClient(ctx context.Context) *client.Client {
	c, _ := ctx.Value(consoleClientKey{}).(*client.Client)
	return c
}

// inConsole runs an operator's command with the console's client.
func inConsole(cmd *cobra.Command, asJSON bool, args []string, work func(ctx context.Context, o *operator, args []string) error) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), operatorTimeout)
	defer cancel()
	o := operatorOf(cmd, asJSON)
	o.client, o.answered = consoleClient(ctx), func() {}
	return printable.Error(work(ctx, o, args))
}

// Console implements demo.Cluster.
func (c *demoCluster) Console() console.Config { return console.Config{Run: runForConsole, Log: c.log} }
