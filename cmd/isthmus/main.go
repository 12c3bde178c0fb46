// Command isthmus runs and operates a Kafka-compatible cluster that spans cloud accounts: agents in one account produce, agents in
// another fetch, and all of them store records in buckets.
//
// Exit codes: 0 success; 1 the command failed, or a check found a fault; 2 the command line or the configuration is wrong;
// 130 a second interrupt ended a graceful stop. isthmus doctor has its own.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func main() {
	ctx, stop := interruptible(context.Background())
	code := run(ctx, calledAs(os.Args), os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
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
		temporary.removeAll()
		os.Exit(130)
	}()
	return ctx, cancel
}

// unlessInterrupted returns the error of a server that could not start. A start that was interrupted is not a failure.
func unlessInterrupted(ctx context.Context, err error, log *slog.Logger) error {
	if ctx.Err() == nil {
		return err
	}
	log.Info("interrupted while starting", "waited_for", err)
	return nil
}

// run runs one command line, prints its error, and returns its exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	root := newRoot()
	readAsTyped(root)
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	fmt.Fprintf(stderr, "isthmus: %v\n", printable.Error(err))
	var ended exitError
	if errors.As(err, &ended) {
		return ended.code
	}
	var wrong usage.Error
	if errors.As(err, &wrong) {
		return 2
	}
	return 1
}

// exitError ends the process with a specific exit code.
type exitError struct {
	code int
	err  error
}

func (e exitError) Error() string { return e.err.Error() }
func (e exitError) Unwrap() error { return e.err }
