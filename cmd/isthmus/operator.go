package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/controlkafka"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/proxydial"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// operatorTimeout bounds an operator's command with all its retries.
const operatorTimeout = 30 * time.Second

// operatorNotice is how long a command waits before it reports that it is waiting for the control plane.
const operatorNotice = 2 * time.Second

// operator runs one command against the control plane.
type operator struct {
	client *client.Client
	out    io.Writer
	err    io.Writer // for notes to the user
	json   bool
	life   context.Context // of the command, for work that may take longer than operatorTimeout
	sees   *sight          // nil: not asked yet

	answered func() // called on the first response, to cancel the note about waiting
}

// operatorOf returns an operator without a connection. Much of what it prints was chosen by agents and clients of other accounts, so
// it escapes all terminal control sequences.
func operatorOf(cmd *cobra.Command, asJSON bool) *operator {
	return &operator{out: printable.Writer{To: cmd.OutOrStdout(), JSON: asJSON}, err: printable.Writer{To: cmd.ErrOrStderr()}, json: asJSON, life: cmd.Context()}
}

// asOperator adds the connection flags and --output to a command, which runs work with that connection.
func asOperator(cmd *cobra.Command, work func(ctx context.Context, o *operator, args []string) error) *cobra.Command {
	patience := operatorTimeout
	return asOperatorWithin(cmd, &patience, work)
}

// asOperatorWithin is asOperator with a custom timeout, which may come from a flag.
func asOperatorWithin(cmd *cobra.Command, patience *time.Duration, work func(ctx context.Context, o *operator, args []string) error) *cobra.Command {
	login := login.Default()
	out := addOutputFlag(cmd)
	addLoginFlags(cmd.Flags(), &login)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if consoleClient(cmd.Context()) != nil {
			return inConsole(cmd, out.json(), args, work)
		}
		return configured(func(cmd *cobra.Command) error {
			logger, err := newLogger(cmd)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), *patience)
			defer cancel()
			c, err := dialControl(&login, logger)
			if err != nil {
				return inContext(cmd, err)
			}
			defer func() {
				if err := c.Close(); err != nil {
					logger.Warn("close the connection to the control plane", "error", err)
				}
			}()
			// This runs concurrently with the work, which may reject its arguments without making a request.
			ctx, giveUp := context.WithCancelCause(ctx)
			defer giveUp(nil)
			go func() {
				if err := awaitAddress(ctx, login.Addresses); err != nil {
					giveUp(err)
				}
			}()
			notice := time.AfterFunc(operatorNotice, func() {
				fmt.Fprintf(cmd.ErrOrStderr(), "waiting for the control plane at %s, up to %v\n", strings.Join(login.Addresses, ", "), *patience)
			})
			defer notice.Stop()
			o := operatorOf(cmd, out.json())
			o.client, o.answered = c, func() { notice.Stop() }
			err = printable.Error(work(ctx, o, args))
			if cause := context.Cause(ctx); err != nil && errors.Is(cause, errRefused) {
				return cause
			}
			if errors.Is(err, context.DeadlineExceeded) {
				err = fmt.Errorf("%w: the control plane at %s did not answer within %v (isthmus health --http ADDR asks a control node what it waits for; if most of them are lost, see docs/operate/recovery.md#lost-quorum)", err, strings.Join(login.Addresses, ", "), *patience)
			}
			return err
		})(cmd, nil)
	}
	return cmd
}

// locally adds --output to a command that needs no control plane.
func locally(cmd *cobra.Command, work func(o *operator, args []string) error) *cobra.Command {
	out := addOutputFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return printable.Error(work(operatorOf(cmd, out.json()), args))
	}
	return cmd
}

var errRefused = errors.New("the connection is refused")

// refusedPatience is how long a command tries an address that refuses connections, because the control plane may be restarting.
const refusedPatience = 3 * time.Second

// awaitAddress returns an error if every address of the control plane refuses connections for refusedPatience. The client handles
// other errors, and retries for longer.
func awaitAddress(ctx context.Context, addresses []string) error {
	deadline := time.Now().Add(refusedPatience)
	for {
		refused := 0
		for _, address := range addresses {
			if proxy, err := proxydial.FromEnvironment(address); err != nil || proxy != nil {
				return err // a proxy may reach an address that refuses this machine
			}
			conn, err := (&net.Dialer{Timeout: refusedPatience}).DialContext(ctx, "tcp", address)
			if err == nil {
				return conn.Close()
			}
			if errors.Is(err, syscall.ECONNREFUSED) {
				refused++
			}
		}
		switch {
		case refused < len(addresses):
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("no control plane at %s: %w (is it running? name another address with --control)", strings.Join(addresses, ", "), errRefused)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(refusedPatience / 10):
		}
	}
}

// ask sends one Kafka request to the control plane.
func ask[R kmsg.Response](ctx context.Context, o *operator, version int16, request kmsg.Request) (R, error) {
	return controlkafka.Ask[R](ctx, o.client, version, request)
}

// refused returns an error for a Kafka error code and its message, or nil for code 0.
func refused(what string, code int16, text *string) error {
	err := kerr.ErrorForCode(code)
	switch {
	case err == nil:
		return nil
	case text != nil && *text != "":
		return fmt.Errorf("%s: %s (%w)", what, printable.Line(*text), codeName{err})
	}
	return fmt.Errorf("%s: %w", what, err)
}

// codeName returns the name of a Kafka error without its generic description, for use after a more specific one.
type codeName struct{ error }

func (n codeName) Unwrap() error { return n.error }

func (n codeName) Error() string {
	name, _, _ := strings.Cut(n.error.Error(), ":")
	return name
}

// print prints data as JSON, or rows as a table with a heading. A cell's content can't break the layout.
func (o *operator) print(data any, heading string, rows [][]any) error {
	if o.json {
		return json.NewEncoder(o.out).Encode(data)
	}
	t := tabwriter.NewWriter(o.out, 0, 0, 3, ' ', 0)
	if heading != "" {
		fmt.Fprintln(t, heading)
	}
	for _, row := range rows {
		for i, cell := range row {
			if i > 0 {
				fmt.Fprint(t, "\t")
			}
			fmt.Fprint(t, printable.Line(fmt.Sprint(cell)))
		}
		fmt.Fprintln(t)
	}
	return t.Flush()
}
