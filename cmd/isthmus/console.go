package main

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

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/gate"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newConsole() *cobra.Command {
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
	return asOperator(cmd, func(ctx context.Context, o *operator, _ []string) error {
		if port < 0 || port > 65535 {
			return usage.Error{Err: fmt.Errorf("--port %d: write a number from 1 to 65535", port)}
		}
		log, err := newLogger(cmd)
		if err != nil {
			return err
		}
		me, err := o.rights(ctx)
		if err != nil {
			return err
		}
		o.answered()
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			return fmt.Errorf("listen for the console: %w (choose another port with --port)", err)
		}
		entry := gate.NewLocal(l.Addr().(*net.TCPAddr).Port, console.Person{Name: me.Name, Client: o.client}, console.Config{Run: runForConsole, Log: log})
		link := entry.Link()
		fmt.Fprintf(o.err, "the console runs for %s; this link works once, and Enter prints another:\n", me.Name)
		if err := o.printLink(link); err != nil {
			return errors.Join(err, l.Close())
		}
		if open && !o.json {
			openBrowser(link)
		}
		go o.printLinks(cmd.InOrStdin(), entry) // a read can't be interrupted, so it ends with the process
		return gate.Serve(o.life, l, nil, entry, log)
	})
}

func (o *operator) printLink(link string) error {
	return o.print(map[string]string{"url": link}, "", [][]any{{link}})
}

// printLinks prints a new link for each line of input.
func (o *operator) printLinks(in io.Reader, entry *gate.Local) {
	signal.Ignore(syscall.SIGTTIN) // in the background, the read fails instead of stopping the process
	for lines := bufio.NewScanner(in); lines.Scan(); {
		if err := o.printLink(entry.Link()); err != nil {
			o.note("cannot print the link: %v", err)
			return
		}
	}
}
