package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// desk is a person of an account, with their own contexts and files.
type desk struct {
	*account
	dir string
}

func (p *proof) newDesk(a *account, name string) (desk, error) {
	d := desk{a, filepath.Join(p.dir, name)}
	return d, os.MkdirAll(d.dir, 0o700)
}

// command returns a command of a person.
func (p *proof) command(ctx context.Context, d desk, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.binary, args...)
	cmd.Dir, cmd.Env = d.dir, append(environment(), "AWS_PROFILE="+d.profile, "AWS_REGION="+p.region, "XDG_CONFIG_HOME="+d.dir)
	return cmd
}

// environment has neither the user's settings for isthmus and Terraform, nor a profile, nor keys that would come before a profile.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return strings.HasPrefix(name, "ISTHMUS_") || strings.HasPrefix(name, "TF_VAR_") || strings.HasPrefix(name, "TF_CLI_ARGS") ||
			slices.Contains([]string{"TF_WORKSPACE", "TF_DATA_DIR", "AWS_PROFILE", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}, name)
	})
}

// types runs a command with some input, and returns its standard output.
func (p *proof) types(ctx context.Context, d desk, input string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*p.timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := p.command(ctx, d, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("isthmus %s: %w\n%s%s", strings.Join(args, " "), err, &stdout, &stderr)
	}
	return stdout.String(), nil
}

// runs runs commands, whose arguments have no spaces, until one fails. It returns the output of the last one.
func (p *proof) runs(ctx context.Context, d desk, lines ...string) (stdout string, err error) {
	for i := 0; err == nil && i < len(lines); i++ {
		stdout, err = p.types(ctx, d, "", strings.Fields(lines[i])...)
	}
	return stdout, err
}

// start starts a server, and waits until it is ready. It starts the server again if that ends, as it does while its role is too new.
func (p *proof) start(ctx context.Context, d desk, line string) error {
	web, err := freeport.Address()
	if err != nil {
		return err
	}
	args := append(strings.Fields(line), "--http", web)
	s, started := &proc.Process{Name: "isthmus " + args[0], Log: filepath.Join(d.dir, args[0]+".log")}, false
	p.servers = append(p.servers, s)
	err = p.await(ctx, func() error {
		if !started || s.Exited() { // its log says why it has ended
			if err := s.Start(p.command(context.WithoutCancel(ctx), d, args...)); err != nil {
				return err
			}
			started = true
		}
		return proc.Probe(ctx, web)
	})
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", s.Name, err, lastLines(s.Tail(1<<20), 8))
	}
	return nil
}

// startAgent starts an agent, and returns the address for clients.
func (p *proof) startAgent(ctx context.Context, d desk, options string) (kafka string, err error) {
	free, err := freeport.Addresses(2)
	if err != nil {
		return "", err
	}
	return free[0], p.start(ctx, d, "agent --kafka "+free[0]+" --gossip "+free[1]+" "+options)
}

// stop kills all servers. Their data is about to be deleted, so they need no time to finish.
func (p *proof) stop() {
	for _, s := range p.servers {
		s.Kill()
	}
}

// await repeats a step until it works. Changes of roles and policies take some time at AWS.
func (p *proof) await(ctx context.Context, try func() error) error {
	return p.awaitFor(ctx, p.timeout, try)
}

func (p *proof) awaitFor(ctx context.Context, timeout time.Duration, try func() error) error {
	end := time.Now().Add(timeout)
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		err := try()
		if err == nil || time.Now().After(end) {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-time.After(pause):
		}
	}
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(len(lines)-n, 0):], "\n")
}
