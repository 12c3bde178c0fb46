package proc

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const timeout = 90 * time.Second

func shell(script string) *exec.Cmd { return Command([]string{"WORD=one"}, "sh", "-c", script) }

func TestLogAndExitAcrossRestarts(t *testing.T) {
	p := StartLogged(t, shell("echo $WORD; exit 3"))
	if code := p.ExitCode(); code != 3 || p.Wait() == nil || !p.Exited() {
		t.Errorf("exit code %d, %v", code, p.Wait())
	}
	if err := p.Signal(os.Interrupt); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("a signal after the exit: %v", err)
	}
	exits := 0
	p.OnExit = func(error) { exits++ }
	if err := errors.Join(p.Start(shell("echo two >&2")), p.WaitFor(timeout), p.Stop(timeout)); err != nil || exits != 1 {
		t.Errorf("%v, after %d exits", err, exits)
	}
	if all, end := p.Tail(100), p.Tail(4); all != "one\ntwo\n" || end != "two\n" {
		t.Errorf("the log is %q, and its end %q", all, end)
	}
}

func TestStopKillsAProcessThatIgnoresIt(t *testing.T) {
	p := StartLogged(t, shell("trap '' TERM; echo deaf; exec sleep 600"))
	eventually.True(t, "the process ignores SIGTERM", func() bool { return p.Tail(100) == "deaf\n" })
	if err := p.Stop(time.Millisecond); !errors.Is(err, ErrStillRunning) || !p.Exited() {
		t.Errorf("%v, exited: %v", err, p.Exited())
	}
}

func TestTheEndOfATestKills(t *testing.T) {
	var p *Process
	t.Run("start", func(t *testing.T) { p = Start(t, shell("exec sleep 600")) })
	if !p.Exited() || p.ExitCode() != -1 {
		t.Error("the process was not killed")
	}
}

func TestReady(t *testing.T) {
	var ready atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !ready.Load() || r.URL.Path != "/readyz" {
			http.Error(w, "no leader", http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	running, failed := StartLogged(t, shell("exec sleep 600")), StartLogged(t, shell("echo no bucket; exit 1"))
	running.HTTP, failed.HTTP = server.Listener.Addr().String(), server.Listener.Addr().String()
	if err := running.Ready(t.Context(), time.Millisecond); err == nil || !strings.Contains(err.Error(), "503 no leader") {
		t.Errorf("a process that is not ready: %v", err)
	}
	if err := failed.Ready(t.Context(), timeout); err == nil || !strings.Contains(err.Error(), "exited before it was ready\nno bucket") {
		t.Errorf("a process that has exited: %v", err)
	}
	ready.Store(true)
	if err := running.Ready(t.Context(), timeout); err != nil {
		t.Error(err)
	}
}
