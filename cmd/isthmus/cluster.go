package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/units"
	"github.com/isthmusdata/isthmus/internal/usage"
)

// localCluster is a control plane and agents in one process, which speak over sockets on loopback. The demo, the playground and
// the tests run one.
type localCluster struct {
	log     *slog.Logger
	bucket  string
	control *controlNode
	poison  bool                                // for agents started later: see wire.Deps and fetch.Deps
	observe func(objstore.Store) objstore.Store // wraps the bucket of agents started later; nil: does nothing

	mu     sync.Mutex
	agents map[string]*localAgent
	names  []string // in the order in which they were added
}

// localAgent is an agent, running or killed. It keeps its Kafka address when it starts again.
type localAgent struct {
	config agent.Config
	agent  *agent.Agent // nil: killed
}

// agentState is where an agent serves Kafka clients, and whether it runs.
type agentState struct {
	Name, Group, Kafka string
	Up                 bool
}

// startCluster starts a control plane that keeps its data in dir, and waits until it is ready.
func startCluster(ctx context.Context, dir, bucket string, log *slog.Logger, changes ...func(*controlConfig)) (*localCluster, error) {
	c := &localCluster{log: log, bucket: bucket, agents: map[string]*localAgent{}}
	config := defaultControlConfig()
	config.Raft.Dir, config.BucketURL, config.Listen, config.HTTP = filepath.Join(dir, "control"), bucket, "127.0.0.1:0", ""
	for _, change := range changes {
		change(&config)
	}
	var err error
	if c.control, err = startControl(ctx, config, log.With("part", "control"), obs.NewRegistry(), openBucket); err != nil {
		return nil, err
	}
	if err := c.control.node.WaitReady(ctx); err != nil {
		return nil, errors.Join(err, c.control.stop(ctx))
	}
	return c, nil
}

// loopbackAgent returns the configuration of an agent in a local cluster.
func loopbackAgent(group string, has roles) agent.Config {
	config := agent.Default()
	config.Group, config.Roles = group, has
	config.Kafka, config.Gossip, config.HTTP = "127.0.0.1:0", "127.0.0.1:0", ""
	config.Memory, config.Cache = 512*units.MiB, 128*units.MiB
	return config
}

func (c *localCluster) controlAddr() string { return c.control.node.Addr().String() }

// add starts an agent under a name.
func (c *localCluster) add(ctx context.Context, name string, config agent.Config) error {
	config.Login.Addresses = []string{c.controlAddr()}
	if err := config.Validate(); err != nil {
		return usage.Error{Err: err}
	}
	a, err := c.startAgent(ctx, name, config)
	if err != nil {
		return fmt.Errorf("start agent %s: %w", name, err)
	}
	config.Kafka = a.KafkaAddress() // where a restart listens again
	c.mu.Lock()
	defer c.mu.Unlock()
	c.agents[name] = &localAgent{config: config, agent: a}
	c.names = append(c.names, name)
	return nil
}

func (c *localCluster) startAgent(ctx context.Context, name string, config agent.Config) (*agent.Agent, error) {
	return agent.Start(ctx, config, agent.Deps{Log: c.log.With("agent", name), Registry: obs.NewRegistry(), Open: c.open, Version: version, Poison: c.poison})
}

// kill ends an agent as kill -9 would.
func (c *localCluster) kill(name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, ok := c.agents[name]
	if !ok || a.agent == nil {
		return fmt.Errorf("no agent %s is running", name)
	}
	a.agent.Kill()
	a.agent = nil
	return nil
}

// restart starts a killed agent again, at the same Kafka address.
func (c *localCluster) restart(ctx context.Context, name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, ok := c.agents[name]
	if !ok || a.agent != nil {
		return fmt.Errorf("agent %s was not killed", name)
	}
	started, err := c.startAgent(ctx, name, a.config)
	if err != nil {
		return fmt.Errorf("restart agent %s: %w", name, err)
	}
	a.agent = started
	return nil
}

// states lists all agents in the order in which they were added.
func (c *localCluster) states() []agentState {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]agentState, len(c.names))
	for i, name := range c.names {
		a := c.agents[name]
		all[i] = agentState{Name: name, Group: a.config.Group, Kafka: a.config.Kafka, Up: a.agent != nil}
	}
	return all
}

// bootstraps lists the Kafka addresses of a group's agents.
func (c *localCluster) bootstraps(group string) []string {
	var all []string
	for _, a := range c.states() {
		if a.Group == group {
			all = append(all, a.Kafka)
		}
	}
	return all
}

func (c *localCluster) bootstrap(group string) string { return strings.Join(c.bootstraps(group), ",") }

// stop stops the agents, then the control plane.
func (c *localCluster) stop(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	faults := make([]error, len(c.names)+1)
	var stopping sync.WaitGroup
	for i, name := range c.names {
		if a := c.agents[name].agent; a != nil {
			stopping.Go(func() { faults[i] = a.Stop(ctx) })
		}
	}
	stopping.Wait()
	faults[len(c.names)] = c.control.stop(ctx)
	return errors.Join(faults...)
}

func (c *localCluster) open(ctx context.Context, url string, by open.Access) (objstore.Store, error) {
	store, err := openBucket(ctx, url, by)
	if err != nil || c.observe == nil {
		return store, err
	}
	return c.observe(store), nil
}
