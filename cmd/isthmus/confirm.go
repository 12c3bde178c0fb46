package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// destructive are the verbs of commands that destroy something, or can't be undone.
var destructive = []string{"abort", "delete", "enforce", "remove", "reset", "revoke", "trim"}

// askFirst makes all commands with destructive verbs ask for confirmation, and adds --yes to skip it. They ask only on a terminal, so
// scripts continue without an answer.
func askFirst(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		askFirst(child)
	}
	if !slices.Contains(destructive, cmd.Name()) || cmd.HasSubCommands() {
		return
	}
	var yes bool
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation, as when there is no terminal")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		what := question(cmd, args)
		if what == "" || yes || !isTerminal(cmd.InOrStdin()) || !isTerminal(cmd.ErrOrStderr()) {
			return run(cmd, args)
		}
		if _, err := resolve(cmd.Flags()); err != nil {
			return err
		}
		if err := confirm(cmd.Context(), cmd.InOrStdin(), cmd.ErrOrStderr(), what+clusterOf(cmd)); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// question describes what a command would do, such as "delete topic orders", or returns "" if it would change nothing.
func question(cmd *cobra.Command, args []string) string {
	given := func(flag string) bool { return cmd.Flags().Changed(flag) }
	if given("print-config") || given("dry-run") || cmd.Name() == "reset" && !given("to") {
		return ""
	}
	if cmd.Name() == "revoke" {
		if !given("apply") || given("restore") || !given("group") {
			return ""
		}
		return "revoke the access of group " + valueOf(cmd.Flags().Lookup("group"))
	}
	if cmd.Name() == "enforce" {
		return "enforce grants permanently"
	}
	what := cmd.Parent().Name()
	if what == "control" {
		what = "control node"
	}
	text := cmd.Name() + " " + strings.ReplaceAll(what, "-", " ") + " " + strings.Join(args, " ")
	if given("now") {
		text += " and its records permanently"
	}
	return text
}

// clusterOf names the cluster of a command for a question.
func clusterOf(cmd *cobra.Command) string {
	control := cmd.Flags().Lookup("control")
	if control == nil {
		return ""
	}
	if by := control.Annotations[fromContext]; by != nil {
		return fmt.Sprintf(" in context %s (%s)", by[0], valueOf(control))
	}
	return " at " + valueOf(control)
}

// confirm returns an error unless the answer to a question is yes.
func confirm(ctx context.Context, in io.Reader, out io.Writer, what string) error {
	fmt.Fprintf(out, "%s? [y/N] ", what)
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(in).ReadString('\n') // end of input counts as no
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer := <-answers:
		if answer == "y" || answer == "yes" {
			return nil
		}
	case <-ctx.Done():
		fmt.Fprintln(out)
	}
	return errors.New("nothing was changed")
}
