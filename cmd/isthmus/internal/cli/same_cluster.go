package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/client/login"
)

// Commands that speak only Kafka have no --control. But whoever has named a control plane in a context or a variable means that cluster.
// The addresses that its agents announce can't stand in for --brokers: an agent may be a partner's, who would get the records and the login.

// identifyTimeout is how long a Kafka command waits for a control plane to name its cluster.
const identifyTimeout = 5 * time.Second

// CheckBrokers refuses brokers that aren't those of the control plane which the user has named. The command's options must be resolved.
func CheckBrokers(cmd *cobra.Command, at brokers.Config) error {
	l, where, err := namedControl(cmd)
	if l == nil {
		return err
	}
	want, err := clusterAt(cmd.Context(), l)
	named := cmd.Flags().Changed("brokers")
	if err != nil && named { // the user has chosen them, and a client needs no way to the control plane
		fmt.Fprintf(cmd.ErrOrStderr(), "note: it is unknown whether the brokers belong to the cluster%s: %v\n", where, err)
		return nil
	}
	var got string
	if err == nil {
		got, err = brokers.ClusterID(cmd.Context(), at)
	}
	if err == nil && got != want {
		err = fmt.Errorf("the brokers at %s belong to another cluster than the control plane%s", strings.Join(at.Addresses, ", "), where)
	}
	if err == nil || named {
		return err
	}
	return NeedBrokers(where, err)
}

// NeedBrokers explains an error of the default brokers. where is from ClusterOf.
func NeedBrokers(where string, err error) error {
	return fmt.Errorf("no brokers are named for the cluster%s, and the default won't do: %w\n"+
		"Name its agents with --brokers, or keep them with isthmus context alter NAME --brokers HOST:PORT (isthmus session list shows them)", where, err)
}

// namedControl returns the control plane that an operator's command would use in place of a Kafka command, and words for it. It returns nil
// if none is named, or if the command line names brokers in its place.
func namedControl(cmd *cobra.Command) (_ *login.Config, where string, _ error) {
	own := cmd.Flags()
	overrides := own.Changed("brokers") && (Typed(own, "brokers") || Typed(own, "config")) && !Typed(own, ContextFlag)
	if overrides || play.Current() != nil {
		return nil, "", nil
	}
	l, operator := login.Default(), &cobra.Command{}
	operator.SetErr(io.Discard)
	flags := operator.Flags()
	AddLoginFlags(flags, &l)
	new(brokers.Default()).AddFlags(flags) // with ISTHMUS_BROKERS, the context in use doesn't apply
	flags.String(ContextFlag, "", "")
	if Typed(own, ContextFlag) {
		if err := flags.Set(ContextFlag, own.Lookup(ContextFlag).Value.String()); err != nil {
			return nil, "", err
		}
	}
	if _, err := Resolve(operator); err != nil || !flags.Changed("control") {
		return nil, "", err
	}
	return &l, ClusterOf(flags), nil
}

// lacksBrokers reports whether the default brokers may be those of another cluster than the user means.
func lacksBrokers(cmd *cobra.Command) bool {
	l, _, err := namedControl(cmd)
	return !cmd.Flags().Changed("brokers") && (l != nil || err != nil)
}

func clusterAt(ctx context.Context, l *login.Config) (_ string, err error) {
	c, err := DialControl(l, slog.New(slog.DiscardHandler))
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	ctx, cancel := context.WithTimeoutCause(ctx, identifyTimeout, fmt.Errorf("the control plane has not answered for %v", identifyTimeout))
	defer cancel()
	return c.ClusterID(ctx)
}
