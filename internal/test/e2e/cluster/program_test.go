//go:build e2e

package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// process is a running command.
type process struct {
	*proc.Process
	t              *testing.T
	stdout, stderr lockedBuffer
}

// isthmus returns a command line of the program, with further environment variables.
func isthmus(variables []string, args ...string) *exec.Cmd {
	return proc.Command(variables, programPath(), args...)
}

// start starts a command. If it is still running at the end of the test, it is killed.
func start(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{t: t}
	if cmd.Stdout == nil {
		cmd.Stdout = &p.stdout
	}
	cmd.Stderr = &p.stderr
	p.Process = proc.Start(t, cmd)
	return p
}

// startProcess starts a command that runs until it is interrupted. If the test fails, it shows the command's log.
func startProcess(t *testing.T, args ...string) *process {
	t.Helper()
	return startProcessWith(t, nil, args...)
}

// startProcessWith does the same with further environment variables.
func startProcessWith(t *testing.T, variables []string, args ...string) *process {
	t.Helper()
	p := start(t, isthmus(variables, args...))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("isthmus %s\n%s", strings.Join(args, " "), p.stderr.String())
		}
	})
	return p
}

// wait waits until the process exits, and returns its exit code.
func (p *process) wait() int {
	p.t.Helper()
	if errors.Is(p.WaitFor(2*timeout), proc.ErrStillRunning) {
		p.t.Fatalf("%s does not exit:\n%s", p, p.stderr.String())
	}
	return p.ExitCode()
}

// interrupt does what Ctrl-C does.
func (p *process) interrupt() {
	p.t.Helper()
	if err := p.Signal(os.Interrupt); err != nil {
		p.t.Errorf("interrupt %s: %v", p, err)
	}
}

// stops interrupts the process, and expects exit code 0.
func (p *process) stops() {
	p.t.Helper()
	p.interrupt()
	if code := p.wait(); code != 0 {
		p.t.Errorf("an interrupted process exits with code %d:\n%s", code, p.stderr.String())
	}
}

// logs reports whether the process has written a text to standard error.
func (p *process) logs(text string) bool { return strings.Contains(p.stderr.String(), text) }

// serves waits until an agent serves.
func (p *process) serves() {
	p.t.Helper()
	eventually.True(p.t, "the agent serves", func() bool { return p.logs("agent serves") })
}

// command runs a command line to its end.
func command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	p := start(t, isthmus(nil, args...))
	code = p.wait()
	return code, p.stdout.String(), p.stderr.String()
}

// succeeds runs a command that must succeed.
func succeeds(t *testing.T, args ...string) (stdout string) {
	t.Helper()
	code, stdout, stderr := command(t, args...)
	if code != 0 {
		t.Fatalf("isthmus %s: exit code %d\n%s%s", strings.Join(args, " "), code, stdout, stderr)
	}
	return stdout
}

// decode parses the JSON that a command has printed.
func decode[T any](t *testing.T, stdout string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(stdout), &v); err != nil {
		t.Fatalf("%v: %s", err, stdout)
	}
	return v
}

// refusal runs a command that must fail with an exit code, and checks that its error contains all of the words.
func refusal(t *testing.T, wantCode int, args []string, words ...string) {
	t.Helper()
	code, stdout, stderr := command(t, args...)
	line := "isthmus " + strings.Join(args, " ")
	if code != wantCode {
		t.Errorf("%s: exit code %d, want %d\n%s", line, code, wantCode, stderr)
	}
	if stdout != "" {
		t.Errorf("%s: an error belongs on standard error, standard output has:\n%s", line, stdout)
	}
	for _, word := range words {
		if !strings.Contains(stderr, word) {
			t.Errorf("%s: the error lacks %q:\n%s", line, word, stderr)
		}
	}
}

// lockedBuffer is a buffer that several goroutines write to.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// get requests a page of a process. The status is 0 while the process does not listen.
func get(address, path string) (status int, body string) {
	response, err := http.Get("http://" + address + path)
	if err != nil {
		return 0, ""
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, ""
	}
	return response.StatusCode, string(text)
}
