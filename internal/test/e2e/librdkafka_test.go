//go:build e2e

package e2e

import (
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

func startRecovering(t *testing.T, args ...string) *driverRun {
	t.Helper()
	python := driver{path: filepath.Join(filepath.Dir(openDriver(t, "confluent-kafka").path), "venv/bin/python")}
	return python.start(t, append([]string{"-B", "clients/python/recoveries.py"}, args...)...)
}

// TestLibrdkafkaJobsOutliveTheirAgents: exactly-once jobs continue when the coordinator of their consumer group leaves Metadata.
func TestLibrdkafkaJobsOutliveTheirAgents(t *testing.T) {
	t.Parallel()
	const count = 8
	c := startClusterOf(t, 0, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "events", "--partitions", "4")
	link, err := faultnet.Open("127.0.0.1:0", c.address)
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	staying, draining := c.startAgent("jobs", "produce,fetch"), c.startAgent("jobs", "produce,fetch", "--drain-timeout", "5s")
	c.address = link.Address
	allKnown(t, []*agent{staying, draining, c.startAgent("jobs", "produce,fetch")})

	jobs := startRecovering(t, "jobs", staying.kafka, "events", strconv.Itoa(count))
	allCommit := func(when string) {
		t.Helper()
		before := len(jobs.said())
		eventually.True(t, "all jobs commit twice "+when, func() bool {
			commits, done := map[string]int{}, 0
			for _, l := range jobs.said()[before:] {
				if commits[l.Name]++; commits[l.Name] == 2 {
					done++
				}
			}
			return done == count
		})
	}
	allCommit("at first")
	draining.terminate()
	allCommit("after a drain")
	link.Refuse()
	eventually.True(t, "an agent is cut off", func() bool { return metric(t, staying.http, "isthmus_agentgroup_cut_off_members") == 1 })
	allCommit("while an agent is cut off")
}

// TestLibrdkafkaCommitsAfterTwoAborts: a transaction doesn't wait for the batches that its producer has dropped with earlier ones.
func TestLibrdkafkaCommitsAfterTwoAborts(t *testing.T) {
	t.Parallel()
	const rounds = 16
	c := startClusterOf(t, 1, "file://"+filepath.Join(t.TempDir(), "bucket"))
	c.isthmus("topic", "create", "events", "--partitions", "1")
	if said := startRecovering(t, "aborts", brokers(c.prod), "events", strconv.Itoa(rounds)).wait(); len(said) != rounds {
		t.Errorf("%d of %d transactions are committed", len(said), rounds)
	}
}

// TestLibrdkafkaRejoinsAfterAnOutage: a consumer that has given up its id in an outage doesn't wait for that id's session. The member of
// another group, which has died meanwhile, shows that the session isn't over.
func TestLibrdkafkaRejoinsAfterAnOutage(t *testing.T) {
	t.Parallel()
	for name, outage := range map[string]struct{ begin, end func(*process) }{
		"restart": {func(p *process) { p.Kill() }, (*process).start},
		"pause":   {func(p *process) { p.signal(syscall.SIGSTOP) }, func(p *process) { p.signal(syscall.SIGCONT) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startClusterOf(t, 1, "file://"+filepath.Join(t.TempDir(), "bucket"))
			c.isthmus("topic", "create", "events", "--partitions", "1")
			says := func(member *driverRun, event string, times int) {
				t.Helper()
				eventually.True(t, "the partitions are "+event, func() bool { return len(events(member.said(), event)) >= times })
			}
			alive, dead := startRecovering(t, "member", brokers(c.analytics), "events", "alive"), startRecovering(t, "member", brokers(c.analytics), "events", "dead")
			says(alive, "assigned", 1)
			says(dead, "assigned", 1)
			outage.begin(c.control)
			if err := dead.cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			says(alive, "lost", 1)
			outage.end(c.control)
			says(alive, "assigned", 2)
			wantMatch(t, "consumer-group list", c.isthmus("consumer-group", "list"), `dead +Stable`)
		})
	}
}
