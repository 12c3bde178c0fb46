//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// timeout limits every wait. It is long because the machine may be busy. No test checks how long things take.
const timeout = 90 * time.Second

// need returns an environment variable that scripts/e2e.sh sets.
func need(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Fatalf("%s is not set: run make e2e", name)
	}
	return value
}

// needProgram returns the path of a program that scripts/e2e.sh installs.
func needProgram(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		if path, err = exec.LookPath("/usr/sbin/" + name); err != nil {
			t.Fatalf("%s is not installed: run make e2e", name)
		}
	}
	return path
}

// process is a program that a test started. It is killed when the test ends. If the test failed, its log is shown.
type process struct {
	*proc.Process
	t    *testing.T
	name string // the program and arguments of the next start
	args []string
	env  []string
}

func start(t *testing.T, env []string, name string, args ...string) *process {
	t.Helper()
	if len(args) > 0 && args[0] == "control" {
		env = append(slices.Clone(env), proc.TrustAgents)
	}
	return &process{Process: proc.StartLogged(t, proc.Command(env, name, args...)), t: t, name: name, args: args, env: env}
}

// start starts the process again.
func (p *process) start() {
	p.t.Helper()
	if err := p.Start(proc.Command(p.env, p.name, p.args...)); err != nil {
		p.t.Fatal(err)
	}
}

// signal sends a signal. A process may have exited by itself before: Wait tells how.
func (p *process) signal(s os.Signal) {
	p.t.Helper()
	if err := p.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.t.Fatal(err)
	}
}

// terminate stops a process with SIGTERM, and expects exit code 0.
func (p *process) terminate() {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	if err := p.Wait(); err != nil {
		p.t.Errorf("%s after SIGTERM: %v", p, err)
	}
}

// ends waits until a process ends by itself, with exit code 0.
func (p *process) ends() {
	p.t.Helper()
	if err := p.wait(); err != nil {
		p.t.Fatalf("%s: %v", p, err)
	}
}

// wait waits until a process ends by itself.
func (p *process) wait() error {
	p.t.Helper()
	if errors.Is(p.WaitFor(3*timeout), proc.ErrStillRunning) {
		p.t.Fatalf("%s has not ended", p)
	}
	return p.Wait()
}

// output returns what the process has written so far.
func (p *process) output() string {
	p.t.Helper()
	text, err := os.ReadFile(p.Log)
	if err != nil {
		p.t.Fatal(err)
	}
	return string(text)
}

// agent is an agent's process and its addresses.
type agent struct {
	*process
	kafka, http string
}

// cluster is a control plane and the agents of two groups. Each is its own process.
type cluster struct {
	operatorEnv []string // of commands

	t                *testing.T
	bin, dir, bucket string
	env              []string
	address          string // of the control plane
	controlHTTP      string
	control          *process
	prod, analytics  []*agent
}

// groupSize is the number of agents in a group that real programs use. Some faults show only if clients have several to choose from.
const groupSize = 3

// startCluster starts a control plane, a group of produce-only agents and a group of fetch-only agents.
func startCluster(t *testing.T, bucket string, env ...string) *cluster {
	t.Helper()
	return startClusterOf(t, groupSize, bucket, env...)
}

// startPairs is startCluster with two agents in each group, for tests that harm an agent and need it to have clients.
func startPairs(t *testing.T, bucket string, env ...string) *cluster {
	t.Helper()
	return startClusterOf(t, 2, bucket, env...)
}

func startClusterOf(t *testing.T, agents int, bucket string, env ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), bucket: bucket, env: env, address: freeport.Of(t), controlHTTP: freeport.Of(t)}
	c.control = start(t, env, c.bin, "control", "--data-dir", filepath.Join(c.dir, "control"), "--bucket", bucket,
		"--listen", c.address, "--http", c.controlHTTP)
	ready(t, "control plane", c.controlHTTP)
	for range agents {
		c.prod = append(c.prod, c.startAgent("prod", "produce"))
		c.analytics = append(c.analytics, c.startAgent("analytics", "fetch"))
	}
	for _, a := range append(c.prod, c.analytics...) {
		ready(t, "agent", a.http)
	}
	c.meet()
	return c
}

// meet waits until the agents of each group know each other. A client that connects earlier may use only one of them
// until it asks for metadata again, which takes minutes.
func (c *cluster) meet() {
	c.t.Helper()
	for _, group := range [][]*agent{c.prod, c.analytics} {
		for _, a := range group {
			eventually.True(c.t, a.kafka+" knows all agents of its group", func() bool {
				return metric(c.t, a.http, "isthmus_agentgroup_members") == float64(len(group))
			})
		}
	}
}

func (c *cluster) startAgent(group, roles string, more ...string) *agent {
	c.t.Helper()
	a := &agent{kafka: freeport.Of(c.t), http: freeport.Of(c.t)}
	a.process = start(c.t, c.env, c.bin, append([]string{"agent", "--control", c.address, "--group", group, "--roles", roles,
		"--kafka", a.kafka, "--gossip", freeport.Of(c.t), "--http", a.http}, more...)...)
	return a
}

// startGroup starts a further group whose agents produce and fetch, and waits until they know each other.
func (c *cluster) startGroup(name string) (group []*agent) {
	c.t.Helper()
	for range groupSize {
		group = append(group, c.startAgent(name, "produce,fetch"))
	}
	allKnown(c.t, group)
	return group
}

// ready waits until a process reports that it can do its work.
var ready = proc.AwaitReady

// isthmus runs a command of isthmus and returns its standard output.
func (c *cluster) isthmus(args ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.bin, append(args, "--control", c.address)...)
	// A command that sets roles must not reach the real AWS.
	cmd.Env, cmd.Stdout, cmd.Stderr = slices.Concat([]string{"AWS_ENDPOINT_URL=http://127.0.0.1:1"}, os.Environ(), c.operatorEnv), &stdout, &stderr
	if err := cmd.Run(); err != nil {
		c.t.Fatalf("isthmus %s: %v\n%s%s", strings.Join(args, " "), err, stdout.String(), stderr.String())
	}
	return stdout.String()
}

func bootstrap(agents []*agent) []string {
	var all []string
	for _, a := range agents {
		all = append(all, a.kafka)
	}
	return all
}
