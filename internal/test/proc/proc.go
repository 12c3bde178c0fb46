// Package proc runs the programs of tests and benchmarks: it starts a process, waits until the process is ready, signals
// and stops it, and keeps its log. It imports nothing of the roles, so it can run any release of isthmus.
package proc

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"
)

// ErrStillRunning means that a process should have exited, but has not.
var ErrStillRunning = errors.New("did not end")

// Process is a program across its restarts. Its methods concern the latest start, and any goroutine may call them.
// Only Kill and Stop may come before the first start.
type Process struct {
	Name   string      // for messages
	Log    string      // file that both outputs are appended to; if empty, the command's own outputs stay
	HTTP   string      // address of its health and metrics, for Ready
	OnExit func(error) // if set, it gets the result of each exit before Wait does

	latest atomic.Pointer[run]
}

// run is one start of a process.
type run struct {
	cmd  *exec.Cmd
	done chan struct{} // closed when err is set
	err  error
}

// Command returns a command with this process's environment and further variables.
func Command(variables []string, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), variables...)
	return cmd
}

// TrustAgents is the variable with which a control node gives grants and admin to agents without a binding. Unlike the flag, it doesn't
// stop an earlier release.
const TrustAgents = "ISTHMUS_TRUST_AGENTS=true"

// Start starts a command. The command of an earlier start must have exited.
func (p *Process) Start(cmd *exec.Cmd) error {
	if p.Log != "" {
		log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return fmt.Errorf("start %s: %w", p.Name, err)
		}
		defer log.Close()
		cmd.Stdout, cmd.Stderr = log, log
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", p.Name, err)
	}
	r := &run{cmd: cmd, done: make(chan struct{})}
	p.latest.Store(r)
	go func() {
		defer close(r.done)
		r.err = cmd.Wait()
		if p.OnExit != nil {
			p.OnExit(r.err)
		}
	}()
	return nil
}

// String returns the command line.
func (p *Process) String() string { return p.latest.Load().cmd.String() }

// Pid returns the process's id.
func (p *Process) Pid() int { return p.latest.Load().cmd.Process.Pid }

// Signal sends a signal. After the exit, it fails with os.ErrProcessDone.
func (p *Process) Signal(s os.Signal) error {
	if err := p.latest.Load().cmd.Process.Signal(s); err != nil {
		return fmt.Errorf("send %v to %s: %w", s, p.Name, err)
	}
	return nil
}

// Kill ends the process as kill -9 does, and waits for the exit.
func (p *Process) Kill() {
	if r := p.latest.Load(); r != nil {
		_ = r.cmd.Process.Kill() // fails only if the process has exited
		<-r.done
	}
}

// Stop sends SIGTERM and returns the result of WaitFor. It kills a process that outlasts the limit.
func (p *Process) Stop(limit time.Duration) error {
	if p.latest.Load() == nil {
		return nil
	}
	defer p.Kill()
	if err := p.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return p.WaitFor(limit)
}

// Wait waits for the exit, and returns nil for exit code 0. Every call returns the same.
func (p *Process) Wait() error {
	r := p.latest.Load()
	<-r.done
	return r.err
}

// WaitFor is Wait with a limit, after which it returns ErrStillRunning. Its errors name the process.
func (p *Process) WaitFor(limit time.Duration) error {
	r := p.latest.Load()
	select {
	case <-r.done:
	case <-time.After(limit):
		return fmt.Errorf("%s: %w within %v", p.Name, ErrStillRunning, limit)
	}
	if r.err != nil {
		return fmt.Errorf("%s: %w", p.Name, r.err)
	}
	return nil
}

// ExitCode waits for the exit and returns its code, or -1 if a signal ended the process.
func (p *Process) ExitCode() int {
	r := p.latest.Load()
	<-r.done
	return r.cmd.ProcessState.ExitCode()
}

// Exited reports whether the process has exited.
func (p *Process) Exited() bool {
	select {
	case <-p.latest.Load().done:
		return true
	default:
		return false
	}
}

// Tail returns the last n bytes of the log for a message, or why the log can't be read.
func (p *Process) Tail(n int) string {
	text, err := os.ReadFile(p.Log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-n):])
}
