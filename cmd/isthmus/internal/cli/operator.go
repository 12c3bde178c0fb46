package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/proxydial"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Timeout bounds an operator's command with all its retries.
const Timeout = 30 * time.Second

// operatorNotice is how long a command waits before it reports that it is waiting for the control plane.
const operatorNotice = 2 * time.Second

// interruptGrace is how long an interrupted command waits for the answers to the changes that it has sent.
const interruptGrace = 3 * time.Second

// Operator runs one command against the control plane.
type Operator struct {
	Client *client.Client
	Out    io.Writer
	Err    io.Writer // for notes to the user
	JSON   bool
	// Verbose asks for the details that a short answer leaves out. See AddVerboseFlag.
	Verbose bool
	Life    context.Context // of the command, for work that may take longer than Timeout
	Sees    *Sight          // what Sight returns; nil: not asked yet

	Watcher Watcher // nil for an operator without a connection

	cmd        *cobra.Command
	onTerminal bool        // Err is one
	held       *heldOutput // of an item of RunJob; otherwise nil
}

// Watcher runs a command's work, and then does what follows from it.
type Watcher interface {
	Watch(ctx context.Context, work func(context.Context) error) error
}

// NewWatcher is set by package bucketroles, which needs this package itself.
var NewWatcher func(*Operator) Watcher

func (o *Operator) watching(ctx context.Context, args []string, work func(context.Context, *Operator, []string) error) error {
	return printable.Error(o.awaitingStandby(ctx, func(ctx context.Context) error {
		if NewWatcher == nil { // only in the tests of commands that change no access
			return work(ctx, o, args)
		}
		o.Watcher = NewWatcher(o)
		return o.Watcher.Watch(ctx, func(ctx context.Context) error { return work(ctx, o, args) })
	}))
}

// OperatorOf returns an operator without a connection. Much of what it prints was chosen by agents and clients of other accounts, so
// it escapes all terminal control sequences.
func OperatorOf(cmd *cobra.Command, asJSON bool) *Operator {
	verbose := cmd.Flags().Lookup("verbose")
	return &Operator{
		Out: printable.Writer{To: cmd.OutOrStdout(), JSON: asJSON}, Err: play.Advising(printable.Writer{To: cmd.ErrOrStderr()}), JSON: asJSON, Life: cmd.Context(), cmd: cmd,
		Verbose: verbose != nil && verbose.Value.String() == "true", onTerminal: IsTerminal(cmd.ErrOrStderr()),
	}
}

// Flags returns the flags of the command.
func (o *Operator) Flags() *pflag.FlagSet { return o.cmd.Flags() }

// In returns the command's standard input.
func (o *Operator) In() io.Reader {
	if o.held != nil { // nobody can answer a question that is held back
		o.held.release()
	}
	return o.cmd.InOrStdin()
}

// CanAsk reports whether a person sees the command's questions, and types the answers.
func (o *Operator) CanAsk() bool { return CanAsk(o.cmd) }

// Within runs a call with a time limit of its own, because a question or many steps may have come before it.
func (o *Operator) Within(call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(o.Life, Timeout)
	defer cancel()
	return call(ctx)
}

// AsOperator adds the connection flags and --output to a command, which runs work with that connection.
func AsOperator(cmd *cobra.Command, work func(ctx context.Context, o *Operator, args []string) error) *cobra.Command {
	timeout := Timeout
	return AsOperatorWithin(cmd, &timeout, work)
}

// AsOperatorWithin is AsOperator with a custom timeout, which may come from a flag.
func AsOperatorWithin(cmd *cobra.Command, timeout *time.Duration, work func(ctx context.Context, o *Operator, args []string) error) *cobra.Command {
	login := login.Default()
	out := AddOutputFlag(cmd)
	AddLoginFlags(cmd.Flags(), &login)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if ConsoleClient(cmd.Context()) != nil {
			return inConsole(cmd, out.JSON(), args, work)
		}
		return Configured(func(cmd *cobra.Command) error {
			defer ShowProgress(cmd, "working")()
			logger, err := NewLogger(cmd)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), *timeout)
			defer cancel()
			c, err := DialControl(&login, logger)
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
				if err := AwaitAddress(ctx, login.Addresses); err != nil {
					giveUp(err)
				}
			}()
			c.FinishChanges(interruptGrace)
			c.IfFirstCallWaits(operatorNotice, func() {
				fmt.Fprintf(cmd.ErrOrStderr(), "waiting for the control plane at %s, up to %v (%v if it refuses connections)\n",
					strings.Join(login.Addresses, ", "), *timeout, min(*timeout, refusedTimeout))
			})
			o := OperatorOf(cmd, out.JSON())
			o.Client = c
			err = o.watching(ctx, args, work)
			if cause := context.Cause(ctx); err != nil && errors.Is(cause, ErrRefused) {
				return cause
			}
			if why, lacks := c.LacksLeader(); lacks && errors.Is(err, context.DeadlineExceeded) {
				return fmt.Errorf("the control plane has had no leader for %v, so nothing can be produced: %s (start the control nodes that are stopped; "+
					"isthmus health --http ADDR asks one what it waits for; %s)%.0w", *timeout, why, withoutLeader, err)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				err = fmt.Errorf("%w: the control plane at %s did not answer within %v (isthmus health --http ADDR asks a control node what it waits for; %s)",
					err, strings.Join(login.Addresses, ", "), *timeout, withoutLeader)
			}
			return err
		})(cmd, nil)
	}
	return cmd
}

// withoutLeader names the causes for which starting the control nodes doesn't help.
const withoutLeader = "if isthmus standby switch or failover was interrupted, run it again; " +
	"if most control nodes are lost, see docs/operate/recovery.md#lost-quorum"

// Locally adds --output to a command that needs no control plane.
func Locally(cmd *cobra.Command, work func(o *Operator, args []string) error) *cobra.Command {
	out := AddOutputFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return printable.Error(work(OperatorOf(cmd, out.JSON()), args))
	}
	return cmd
}

// ErrRefused means that every address of the control plane refuses connections.
var ErrRefused = errors.New("the connection is refused")

// refusedTimeout is how long a command tries an address that refuses connections, because the control plane may be restarting.
const refusedTimeout = 3 * time.Second

// AwaitAddress returns an error if every address of the control plane refuses connections for refusedTimeout. The client handles
// other errors, and retries for longer.
func AwaitAddress(ctx context.Context, addresses []string) error {
	deadline := time.Now().Add(refusedTimeout)
	for {
		refused := 0
		for _, address := range addresses {
			if proxy, err := proxydial.FromEnvironment(address); err != nil || proxy != nil {
				return err // a proxy may reach an address that refuses this machine
			}
			conn, err := (&net.Dialer{Timeout: refusedTimeout}).DialContext(ctx, "tcp", address)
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
			return fmt.Errorf("no control plane at %s: %w (is it running? name another address with --control)", strings.Join(addresses, ", "), ErrRefused)
		}
		if !sched.Pause(ctx, refusedTimeout/10) {
			return ctx.Err()
		}
	}
}

// TransferTimeout bounds commands that send or compare the whole state.
const TransferTimeout = 6 * time.Hour

// AWSTimeout bounds a single step at AWS.
const AWSTimeout = 30 * time.Second
