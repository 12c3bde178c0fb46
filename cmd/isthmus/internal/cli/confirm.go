package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// ClusterOf names the cluster of a command for a question.
func ClusterOf(flags *pflag.FlagSet) string {
	control := flags.Lookup("control")
	if control == nil {
		return ""
	}
	if by := control.Annotations[FromContext]; by != nil {
		return fmt.Sprintf(" in context %s (%s)", by[0], FlagValue(control))
	}
	return " at " + FlagValue(control)
}

// Confirm returns an error unless the answer to a question is yes.
func Confirm(ctx context.Context, in io.Reader, out io.Writer, what string) error {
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

// ConfirmOnTerminal asks a question, unless a flag has answered it or nobody is there to answer.
func (o *Operator) ConfirmOnTerminal(yes bool, what string) error {
	if yes || !o.CanAsk() {
		return nil
	}
	return Confirm(o.Life, o.In(), o.Err, what+ClusterOf(o.Flags()))
}

// NeedYes guards every step that destroys records: without a terminal, only --yes allows it. The caller asks on a terminal, and in the console
// the form has asked. The reason is a clause, such as "a trim can't be undone".
func (o *Operator) NeedYes(reason string) error {
	yes := o.Flags().Lookup("yes")
	given := yes != nil && yes.Changed && yes.Value.String() == "true" // some commands set its variable to skip other questions
	if given || o.CanAsk() || ConsoleClient(o.Life) != nil {
		return nil
	}
	return fmt.Errorf("nothing was changed: %s, and there is no terminal to ask on: add --yes", reason)
}

// AcceptYes lets scripts for version 0.6 give --yes to a command that no longer asks.
func AcceptYes(cmd *cobra.Command) {
	AddYesFlag(cmd)
	cmd.Flags().Lookup("yes").Hidden = true
}

// YesToLoss describes the --yes of a command that calls NeedYes.
const YesToLoss = "do not ask for confirmation; without a terminal, needed to destroy records"

// AddYesFlag adds --yes to a command that asks only when something looks wrong.
func AddYesFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().BoolP("yes", "y", false, "go on after a warning without asking, as when there is no terminal")
}
