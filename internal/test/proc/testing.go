package proc

import (
	"context"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// Start starts a command that is killed when the test ends. The command's outputs stay as the caller has set them.
func Start(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	return start(t, &Process{Name: cmd.Args[0]}, cmd)
}

// StartLogged is Start with both outputs in a log. If the test fails, it shows the end of the log.
func StartLogged(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	return start(t, &Process{Name: cmd.Args[0], Log: filepath.Join(t.TempDir(), filepath.Base(cmd.Args[0])+".log")}, cmd)
}

func start(t testing.TB, p *Process, cmd *exec.Cmd) *Process {
	t.Helper()
	if err := p.Start(cmd); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() && p.Log != "" {
			t.Logf("log of %s:\n%s", p, p.Tail(12_000)) // scripts/steps.sh tells it from the failure by these words
		}
	})
	return p
}

// AwaitReady waits until the control node or agent at an HTTP address can do its work. what names it.
func AwaitReady(t testing.TB, what, address string) {
	t.Helper()
	eventually.Succeeds(t, what+" at "+address+" is ready", func() error { return Probe(context.Background(), address) })
}
