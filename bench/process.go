package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// waitLimit limits how long we wait for a process.
const waitLimit = 90 * time.Second

// process is a program that this run started.
type process struct {
	name string
	cmd  *exec.Cmd
	log  string        // file
	http string        // address of its metrics and profiles
	done chan struct{} // closed when it has ended
}

// start runs a program until stop is called. environ has more environment variables. The log is in dir.
func start(dir, name string, environ []string, program string, args ...string) (*process, error) {
	p := &process{name: name, log: filepath.Join(dir, name+".log"), done: make(chan struct{})}
	file, err := os.Create(p.log)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	p.cmd = exec.Command(program, args...)
	p.cmd.Stdout, p.cmd.Stderr = file, file
	p.cmd.Env = append(os.Environ(), environ...)
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	go func() {
		defer close(p.done)
		_ = p.cmd.Wait() // the log shows how it exited
	}()
	return p, nil
}

func (p *process) pid() int { return p.cmd.Process.Pid }

// stop kills the process, because its data is no longer needed.
func (p *process) stop() {
	_ = p.cmd.Process.Kill() // fails only if it has already exited
	<-p.done
}

// ready waits until the process reports that it can do its work.
func (p *process) ready(ctx context.Context) error {
	var last error
	for deadline := time.Now().Add(waitLimit); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		select {
		case <-p.done:
			return fmt.Errorf("%s ended: %s", p.name, logEnd(p.log))
		default:
		}
		response, err := http.Get("http://" + p.http + "/readyz")
		if err != nil {
			last = err
			continue
		}
		text, _ := io.ReadAll(response.Body) // only for the error message
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return nil
		}
		last = fmt.Errorf("%s: %.300s", response.Status, text)
	}
	return fmt.Errorf("%s is not ready: %w: %s", p.name, last, logEnd(p.log))
}

// logEnd returns the end of a log for an error message.
func logEnd(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-2000):])
}
