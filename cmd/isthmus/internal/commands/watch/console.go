package watch

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/gate"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newConsole(forms console.Runner) *cobra.Command {
	var port int
	var open bool
	cmd := &cobra.Command{
		Use: "console", Short: "Open the console of a cluster in your browser",
		Long: `console serves the console on this machine, until you press Ctrl-C. It logs in like every other command, so you see and change what
your rights allow. It listens only on loopback, and prints a link that works once. Press Enter for another one.

To serve the console to people with single sign-on, see isthmus control --console.`,
		Example: "  isthmus console\n  isthmus console --context prod\n  isthmus console --port 7443 --open=false",
	}
	cmd.Flags().IntVar(&port, "port", 0, "port on 127.0.0.1, for instance to reach it through ssh -L; default: a free one")
	cmd.Flags().BoolVar(&open, "open", true, "open the link in a browser")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if port < 0 || port > 65535 {
			return usage.Error{Err: fmt.Errorf("--port %d: write a number from 1 to 65535", port)}
		}
		log, err := cli.NewLogger(cmd)
		if err != nil {
			return err
		}
		me, err := o.Client.Rights(ctx)
		if err != nil {
			return err
		}
		progress.Stop(ctx)
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			return fmt.Errorf("listen for the console: %w (choose another port with --port)", err)
		}
		entry := gate.NewLocal(l.Addr().(*net.TCPAddr).Port, console.Person{Name: me.Name, Client: o.Client}, console.Config{Run: forms, Log: log})
		link := entry.Link()
		fmt.Fprintf(o.Err, "the console runs for %s; this link works once, and Enter prints another:\n", me.Name)
		if err := printLink(o, link); err != nil {
			return errors.Join(err, l.Close())
		}
		if open && !o.JSON {
			cli.OpenBrowser(link)
		}
		go printLinks(o, cmd.InOrStdin(), entry) // a read can't be interrupted, so it ends with the process
		return play.WhileRunning(o.Life, func(ctx context.Context) error { return gate.Serve(ctx, l, nil, entry, log) })
	})
}

func printLink(o *cli.Operator, link string) error {
	return o.Print(map[string]string{"url": link}, "", [][]any{{link}})
}

// printLinks prints a new link for each line of input.
func printLinks(o *cli.Operator, in io.Reader, entry *gate.Local) {
	signal.Ignore(syscall.SIGTTIN) // in the background, the read fails instead of stopping the process
	for lines := bufio.NewScanner(in); lines.Scan(); {
		if err := printLink(o, entry.Link()); err != nil {
			o.Note("cannot print the link: %v", err)
			return
		}
	}
}
