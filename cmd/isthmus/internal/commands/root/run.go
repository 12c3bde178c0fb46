package root

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Main runs the command line of this process, and returns its exit code. linked is the version that the linker has set.
func Main(linked string) int {
	cli.Version = buildOf(linked).Version
	ctx, stop := interruptible(context.Background())
	defer stop()
	return execute(ctx, os.Args[1:], os.Stdout, os.Stderr)
}

// interruptible returns a context that ends at the first interrupt. The second interrupt exits the process immediately.
func interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-signals
		cancel()
		<-signals
		cli.Temporary.RemoveAll()
		os.Exit(130)
	}()
	return ctx, cancel
}

// execute runs one command line, prints its error, and returns its exit code.
func execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	root := rootFor(args)
	cli.ReadAsTyped(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if err := cli.RefuseEmpty(cmd, args); err != nil {
			return cmd.FlagErrorFunc()(cmd, err) // doctor has its own exit code for a wrong command line
		}
		return errors.Join(cli.WarnOfRepeats(cmd, args), mirrors.CheckStrayWord(cmd.Flags(), cmd.ErrOrStderr(), args), playAccount(cmd))
	}
	allowWholeHelp(root, args)
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := suggestPlaying(ctx, root.ExecuteContext(ctx))
	if err == nil {
		return 0
	}
	if errors.Is(err, cli.ErrAnswered) {
		return 1
	}
	if errors.Is(err, kerr.InvalidGroupID) { // most answers have no room for the reason
		err = fmt.Errorf("%w\nThe name of a consumer group must be UTF-8 of 1 to %d bytes", err, coordinator.MaxGroupName)
	}
	fmt.Fprintln(stderr, cli.Fit(stderr, "isthmus: "+play.Advice(userfile.HideKeys(printable.Error(err).Error()))))
	if ended, ok := errors.AsType[cli.ExitError](err); ok {
		return ended.Code
	}
	if errors.As(err, new(usage.Error)) {
		return 2
	}
	return 1
}

// rootFor returns the command isthmus, with completions only if a shell asks for them.
func rootFor(args []string) *cobra.Command {
	if slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd) {
		return New()
	}
	return newRoot(false)
}
