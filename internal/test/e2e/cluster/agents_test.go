//go:build e2e

package cluster

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// testAgent is an agent of a test cluster. It keeps its addresses across restarts.
type testAgent struct {
	*agent.Agent // nil: killed
	name         string
	config       agent.Config
	registry     *prometheus.Registry
}

// roles are those of an agent.
type roles = []string

func rolesOf(names ...string) roles { return names }

// loopbackAgent returns the configuration of a small agent. It flushes as often as possible, so that tests are fast.
func loopbackAgent(group string, has roles) agent.Config {
	config := agent.Default()
	config.Group, config.Roles = group, has
	config.Kafka, config.Gossip, config.HTTP = "127.0.0.1:0", "127.0.0.1:0", ""
	config.Memory, config.Cache = 512*units.MiB, 128*units.MiB
	config.Produce.FlushInterval = 25 * time.Millisecond
	return config
}

// addAgent starts an agent. Its ports stay reserved when it is killed, so that no agent of another test gets its gossip or clients.
func (l *testCluster) addAgent(name, group string, has roles, changes ...func(*agent.Config)) {
	l.t.Helper()
	config := loopbackAgent(group, has)
	config.Kafka, config.Gossip, config.Peer, config.HTTP = freeport.Of(l.t), freeport.Of(l.t), freeport.Of(l.t), freeport.Of(l.t)
	for _, change := range changes {
		change(&config)
	}
	l.must(l.add(l.ctx, name, config))
}

// add starts an agent with the given configuration.
func (l *testCluster) add(ctx context.Context, name string, config agent.Config) error {
	config.Login.Addresses = []string{l.controlAddr()}
	a := &testAgent{name: name, config: config}
	if err := l.startAgent(ctx, a); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.agents = append(l.agents, a)
	return nil
}

func (l *testCluster) startAgent(ctx context.Context, a *testAgent) (err error) {
	if err := a.config.Validate(); err != nil {
		return err
	}
	a.registry = obs.NewRegistry()
	deps := agent.Deps{Log: l.log.With("agent", a.name), Registry: a.registry, Version: version, Poison: true}
	if l.changeDeps != nil {
		l.changeDeps(a.name, &deps)
	}
	if a.Agent, err = agent.Start(ctx, a.config, deps); err != nil {
		return fmt.Errorf("start agent %s: %w", a.name, err)
	}
	return nil
}

// named returns an agent, running or killed.
func (l *testCluster) named(name string) *testAgent {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range slices.Backward(l.agents) {
		if a.name == name {
			return a
		}
	}
	l.t.Fatalf("there is no agent %s", name)
	return nil
}

// running returns an agent, and fails the test if it was killed.
func (l *testCluster) running(name string) *testAgent {
	l.t.Helper()
	a := l.named(name)
	if a.Agent == nil {
		l.t.Fatalf("agent %s was killed", name)
	}
	return a
}

// kill stops an agent as kill -9 would.
func (l *testCluster) kill(name string) {
	l.t.Helper()
	a := l.running(name)
	a.Kill()
	a.Agent = nil
}

// restart starts a killed agent again.
func (l *testCluster) restart(name string) {
	l.t.Helper()
	a := l.named(name)
	l.must(freeport.Await(a.config.Gossip, a.config.Peer, a.config.HTTP, a.config.Health, a.config.Metrics))
	if !slices.Equal(a.config.Roles, rolesOf("mirror")) { // an agent that only mirrors doesn't listen there
		l.must(freeport.Await(a.config.Kafka))
	}
	for _, listener := range a.config.Listeners {
		l.must(freeport.Await(listener.Address))
	}
	l.must(l.startAgent(l.ctx, a))
}

// address is the address of an agent for Kafka clients.
func (l *testCluster) address(name string) string {
	l.t.Helper()
	return l.running(name).KafkaAddress()
}

// bootstraps lists the Kafka addresses of a group's agents.
func (l *testCluster) bootstraps(group string) (all []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.agents {
		if a.config.Group == group {
			all = append(all, cmp.Or(a.config.Advertise, a.config.Kafka))
		}
	}
	return all
}

func (l *testCluster) bootstrap(group string) string { return strings.Join(l.bootstraps(group), ",") }

// ready returns nil if /readyz reports that the agent is ready, and the reason if it doesn't.
func (a *testAgent) ready() error {
	if status, body := get(a.config.HTTP, "/readyz"); status != http.StatusOK {
		return fmt.Errorf("status %d: %s", status, body)
	}
	return nil
}

// metric returns the sum of an agent's counter or gauge over all series with the given labels, which are pairs of name and value.
func metric(t *testing.T, a *testAgent, name string, labels ...string) (sum float64) {
	t.Helper()
	families, err := a.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		for _, series := range family.GetMetric() {
			matched := 0
			for pair := range slices.Chunk(labels, 2) {
				for _, label := range series.GetLabel() {
					if label.GetName() == pair[0] && label.GetValue() == pair[1] {
						matched++
					}
				}
			}
			if matched == len(labels)/2 {
				sum += series.GetCounter().GetValue() + series.GetGauge().GetValue()
			}
		}
	}
	return sum
}

// control returns the agent's own connection to the control plane.
func (a *testAgent) control() *client.Client {
	c, _ := a.Session()
	return c
}
