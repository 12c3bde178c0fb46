//go:build e2e

package cluster

import (
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/creack/pty"
)

func TestALongCommandShowsProgressOnATerminal(t *testing.T) {
	t.Parallel()
	l, d := erasingDesk(t)
	l.operate("topic", "create", "orders")
	screen, terminal, err := pty.Open()
	l.must(err)
	defer screen.Close()
	cmd := exec.CommandContext(t.Context(), programPath(), "produce", "orders")
	cmd.Env, cmd.Stdout, cmd.Stderr = slices.Concat(os.Environ(), d.env, []string{"TERM=xterm"}), terminal, terminal
	in, err := cmd.StdinPipe()
	l.must(err)
	l.must(cmd.Start())
	l.must(terminal.Close())
	a := &asking{t: t}
	go io.Copy(&a.shown, screen) // a closed terminal is an error

	_, err = io.WriteString(in, "a\nb\n")
	l.must(err)
	a.shows("s] wrote 2 records")
	l.must(in.Close())
	l.must(cmd.Wait())
	a.shows("to orders\r\n")
	if shown := a.shown.String(); !strings.HasSuffix(shown, "\r\x1b[Kwrote 2 records to orders\r\n") {
		t.Errorf("the result doesn't replace the progress: %q", shown)
	}
}
