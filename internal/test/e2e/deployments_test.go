//go:build e2e

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// deploymentStep changes both groups at once.
type deploymentStep struct {
	name   string
	agents int // in each group before the step
	run    func(*deployment, *testing.T)
}

// deploymentVariant is a cluster whose applications run through several steps.
type deploymentVariant struct {
	name       string
	steps      []deploymentStep
	libraries  string
	oneAddress bool // the fetch group is behind a balancer
	onlyReport bool // applications may fail or get stuck
}

// TestAgentsComeAndGo changes the agents of a produce group and a fetch group under clients with default settings. As in a
// cloud, clients start from a DNS name, and the address of an agent that has exited drops packets. Subtests are VARIANT/STEP.
// make deployments runs them all.
//
//	ISTHMUS_LIBRARIES=flink,java   only these drivers
//	ISTHMUS_LOGS=/folder           keeps the logs of agents and clients
//	ISTHMUS_CLIENT_DEBUG=yes       turns on the clients' debug logs
//	ISTHMUS_PATIENCE=60s           how long applications get to recover after a step
func TestAgentsComeAndGo(t *testing.T) {
	if os.Getenv(isolatedVariable) == "" {
		runIsolated(t)
		return
	}
	var (
		steady  = deploymentStep{"steady", 1, (*deployment).rest}
		up      = deploymentStep{"scale-up", 1, (*deployment).scaleUp}
		down    = deploymentStep{"scale-down", 4, (*deployment).scaleDown}
		replace = deploymentStep{"replace", groupSize, (*deployment).replace}
		restart = deploymentStep{"restart", groupSize, (*deployment).restart}
		cutOff  = deploymentStep{"cut-off", groupSize, (*deployment).cutOff}
		killOne = deploymentStep{"kill-one", groupSize, (*deployment).killOne}
		killAll = deploymentStep{"kill-all", groupSize, (*deployment).killAll}
	)
	const usual = "flink,java,java-3.4,confluent-kafka,franz-go,sarama"
	variants := []deploymentVariant{
		{name: "direct", libraries: usual, steps: []deploymentStep{steady, up, down, replace, restart}},
		{name: "one-address", libraries: usual + ",confluent-kafka-2.0", oneAddress: true, steps: []deploymentStep{up, down, replace, restart, cutOff, killOne}},
		{name: "killed", libraries: usual + ",kafkajs", onlyReport: true, steps: []deploymentStep{killAll}},
		{name: "kafkajs", libraries: "kafkajs", steps: []deploymentStep{up, restart}},
	}
	if testing.Short() {
		variants = []deploymentVariant{{name: "direct", libraries: usual, steps: []deploymentStep{replace}}}
	}
	names := startNameServer(t)
	for i, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			t.Parallel()
			d := newDeployment(t, v, names, i+1)
			for _, step := range v.steps {
				t.Run(step.name, func(t *testing.T) { d.take(t, step) })
			}
		})
	}
}

// deployment is a running variant. Its cluster has one agent that stays, through which the test writes and reads. So a pause
// of the produce group doesn't show as one of the consumers.
type deployment struct {
	deploymentVariant
	c              *cluster
	names          *nameServer
	logs           string
	produce, fetch *service
	apps           *applications
}

// service is a group of agents with a bootstrap name.
type service struct {
	role, host, subnet string
	balancer           *balancer // or nil
	tasks              []*task   // the oldest first, without those that were told to stop
	started            int
}

// task is an agent with an IP address of its own.
type task struct {
	*agent
	ip      string
	control *faultnet.Link
}

func newDeployment(t *testing.T, v deploymentVariant, names *nameServer, number int) *deployment {
	d := &deployment{
		deploymentVariant: v, names: names, logs: filepath.Join(cmp.Or(os.Getenv("ISTHMUS_LOGS"), t.TempDir()), v.name),
		c:       startClusterOf(t, 0, "file://"+filepath.Join(t.TempDir(), "bucket")),
		produce: &service{role: "produce", host: "produce." + v.name + ".test", subnet: fmt.Sprintf("127.%d.1.", number)},
		fetch:   &service{role: "fetch", host: "fetch." + v.name + ".test", subnet: fmt.Sprintf("127.%d.2.", number)},
	}
	if err := os.MkdirAll(d.logs, 0o700); err != nil {
		t.Fatal(err)
	}
	witness := d.c.startAgent("witness", "produce,fetch")
	ready(t, "agent", witness.http)
	d.c.prod, d.c.analytics = []*agent{witness}, []*agent{witness}
	if v.oneAddress {
		d.fetch.balancer = startBalancer(t, d.fetch.subnet+"250:9092")
		names.set(d.fetch.host, d.fetch.subnet+"250")
	}
	return d
}

// take runs a step and checks the applications. It first starts what is missing, so that each step can run alone.
func (d *deployment) take(t *testing.T, step deploymentStep) {
	d.add(t, step.agents-len(d.fetch.tasks))
	for _, s := range d.services() {
		for _, a := range s.tasks {
			eventually.True(t, a.Name+" knows its group", func() bool { return metric(t, a.http, "isthmus_agentgroup_members") >= float64(len(s.tasks)) })
		}
	}
	if d.apps == nil {
		d.apps = startApplications(t, d)
	}
	step.run(d, t)
	d.apps.settle(t)
	d.apps.report(t, d.onlyReport)
}

func (d *deployment) services() []*service { return []*service{d.produce, d.fetch} }

// launch starts a process that outlives the step.
func (d *deployment) launch(t *testing.T, name string, cmd *exec.Cmd, onExit func(error)) *proc.Process {
	log, err := os.Create(filepath.Join(d.logs, name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stderr = log
	p := &proc.Process{Name: name, OnExit: onExit}
	if err := p.Start(cmd); err != nil {
		t.Fatal(err)
	}
	p.Log = log.Name() // only now, or Start would take the standard output too
	d.c.t.Cleanup(func() {
		if d.c.t.Failed() {
			d.c.t.Logf("%s:\n%s", name, p.Tail(3000))
		}
		p.Kill()
	})
	return p
}

// add starts n agents in each group, and publishes them when they are ready.
func (d *deployment) add(t *testing.T, n int) (added []*task) {
	for range n {
		for _, s := range d.services() {
			added = append(added, d.startTask(t, s))
		}
	}
	for _, a := range added {
		if err := a.Ready(t.Context(), timeout); err != nil {
			t.Fatal(err)
		}
		if d.oneAddress && slices.Contains(d.fetch.tasks, a) {
			d.fetch.balancer.add(d.c.t.Context(), a.agent)
		}
	}
	d.publish()
	return added
}

func (d *deployment) startTask(t *testing.T, s *service) *task {
	link, err := faultnet.Open("127.0.0.1:0", d.c.address)
	if err != nil {
		t.Fatal(err)
	}
	d.c.t.Cleanup(link.Close)
	s.started++
	ip := fmt.Sprint(s.subnet, s.started)
	a := &task{agent: &agent{kafka: ip + ":9092", http: ip + ":7481"}, ip: ip, control: link}
	cmd := exec.Command(d.c.bin, "agent", "--control", link.Address, "--group", s.role, "--roles", s.role, "--kafka", a.kafka, "--gossip", ip+":7946", "--http", a.http)
	if testing.Short() { // other checks run beside it, and the default leaves a rare producer only 5 s to spare
		cmd.Args = append(cmd.Args, "--drain-timeout", "80s")
	}
	if s.balancer != nil {
		cmd.Args = append(cmd.Args, "--advertise", s.host+":9092")
	}
	a.process = &process{t: d.c.t, Process: d.launch(t, s.role+"-"+ip, cmd, func(error) { silence(d.c.t, ip) })}
	a.HTTP = a.http
	s.tasks = append(s.tasks, a)
	return a
}

// publish lets the bootstrap names lead to the current agents.
func (d *deployment) publish() {
	for _, s := range d.services() {
		var ips []string
		for _, a := range s.tasks {
			ips = append(ips, a.ip)
		}
		if s.balancer == nil {
			d.names.set(s.host, ips...)
		}
	}
}

// between returns a range of the agents of each group.
func (d *deployment) between(from, to int) []*task {
	return slices.Concat(d.produce.tasks[from:to], d.fetch.tasks[from:to])
}

// stop takes agents out of the bootstrap names, signals them together, and waits until they have exited.
func (d *deployment) stop(t *testing.T, signal syscall.Signal, tasks ...*task) {
	for _, s := range d.services() {
		s.tasks = slices.DeleteFunc(s.tasks, func(a *task) bool { return slices.Contains(tasks, a) })
	}
	d.publish()
	began, exits := time.Now(), make([]string, len(tasks))
	var all sync.WaitGroup
	for i, a := range tasks {
		a.signal(signal)
		all.Go(func() {
			if err := a.WaitFor(2 * timeout); err != nil && signal == syscall.SIGTERM {
				t.Errorf("%v\n%s", err, a.Tail(4000))
			}
			exits[i] = fmt.Sprintf("%s exited after %.1f s", a.Name, time.Since(began).Seconds())
		})
	}
	all.Wait()
	t.Logf("%v at %s:\n%s", signal, began.Format("15:04:05.000"), strings.Join(exits, "\n"))
}

// rest changes nothing. Its table shows the pauses that clients have anyway.
func (*deployment) rest(*testing.T) {}

func (d *deployment) scaleUp(t *testing.T) {
	added := d.add(t, 3)
	d.apps.awaitMoves(t, added, func(a *application) bool {
		// A balancer may choose the old agent again, and moving kafkajs would risk its records.
		return !(d.oneAddress && a.is("consumer")) && !a.is("kafkajs")
	})
}

func (d *deployment) scaleDown(t *testing.T) { d.stop(t, syscall.SIGTERM, d.between(1, 4)...) }

func (d *deployment) replace(t *testing.T) {
	old := d.between(0, len(d.fetch.tasks))
	d.add(t, groupSize)
	d.stop(t, syscall.SIGTERM, old...)
}

func (d *deployment) restart(t *testing.T) {
	for range len(d.fetch.tasks) {
		d.stop(t, syscall.SIGTERM, d.between(0, 1)...)
		d.add(t, 1)
	}
}

// busiest returns the fetch agent with the most connections.
func (d *deployment) busiest(t *testing.T) *task {
	return slices.MaxFunc(d.fetch.tasks, func(a, b *task) int {
		return cmp.Compare(metric(t, a.http, "isthmus_wire_connections"), metric(t, b.http, "isthmus_wire_connections"))
	})
}

func (d *deployment) cutOff(t *testing.T) {
	a := d.busiest(t)
	t.Logf("%s is cut off at %s", a.Name, time.Now().Format("15:04:05.000"))
	a.control.Mute()
	t.Cleanup(func() { // applications must recover while the cut lasts
		a.control.Heal()
		ready(t, a.Name, a.http)
	})
}

func (d *deployment) killOne(t *testing.T) { d.stop(t, syscall.SIGKILL, d.busiest(t)) }

func (d *deployment) killAll(t *testing.T) {
	d.stop(t, syscall.SIGKILL, d.between(0, groupSize)...)
	d.add(t, groupSize)
}
