package soak

import (
	"context"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// timeout limits every wait for a process. No verdict depends on it.
const timeout = 90 * time.Second

// process is one process of the cluster, across all its restarts.
type process struct {
	proc.Process
	binary string
	args   []string
	env    []string

	exitExpected atomic.Bool // any other exit fails the run
	lives        int
}

func (p *process) start() error {
	cmd := proc.Command(p.env, p.binary, p.args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // an interrupt at the terminal is for the soak, which stops its processes itself
	p.exitExpected.Store(false)
	if err := p.Start(cmd); err != nil {
		return err
	}
	p.lives++
	return nil
}

// kill ends the process as kill -9 does.
func (p *process) kill() {
	p.exitExpected.Store(true)
	p.Kill()
}

// stop asks the process to stop and returns its exit status.
func (p *process) stop() error {
	p.exitExpected.Store(true)
	return p.Stop(timeout)
}

// ready waits until the process reports that it is ready.
func (p *process) ready(ctx context.Context) error { return p.Ready(ctx, timeout) }

// pause sleeps, and reports whether it finished without being cancelled.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}
