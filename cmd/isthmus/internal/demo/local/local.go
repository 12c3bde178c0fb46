// Package local runs a control plane and agents in one process, connected by sockets on loopback. The demo and the playground use it.
package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// Cluster is a running cluster. Its methods are safe for concurrent use.
type Cluster struct {
	log     *slog.Logger
	version string
	control node.Ready
	observe func(objstore.Store) objstore.Store

	mu     sync.Mutex
	agents []*member // in the order in which they were added
}

// running is an agent.Agent. With the type itself in a Cluster, every package that uses one would compile the agent's caches again.
type running interface {
	KafkaAddress() string
	Session() (*client.Client, uint64)
	Kill()
	Stop(context.Context) error
}

// member is an agent, running or killed. It keeps its Kafka address across restarts.
type member struct {
	name   string
	config agent.Config
	agent  running // nil: killed
}

// AgentState says where an agent serves Kafka clients, and whether it is running.
type AgentState struct {
	Name, Group, Kafka string
	Up                 bool
}

// Options configure a cluster.
type Options struct {
	Dir     string // the control plane keeps its data in DataDir(Dir), and its secrets key beside that
	Bucket  string // URL
	Version string // of the program
	Log     *slog.Logger
	Control func(*node.Config, *node.Deps)      // adjusts the control node
	Observe func(objstore.Store) objstore.Store // wraps the buckets of agents; may be nil
}

// DataDir returns the data directory of the control plane of a cluster in dir.
func DataDir(dir string) string { return filepath.Join(dir, "control") }

// Start starts a control plane without agents, and waits until it is ready.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	config, deps := node.Default(), node.Deps{Log: o.Log.With("part", "control"), Registry: obs.NewRegistry()}
	config.Raft.Dir, config.BucketURL, config.Version = DataDir(o.Dir), o.Bucket, o.Version
	config.Listen, config.HTTP = "127.0.0.1:0", ""
	config.SecretsKey = filepath.Join(o.Dir, "secrets.key") // the node creates it
	o.Control(&config, &deps)
	control, err := node.StartReady(ctx, config, deps)
	if err != nil {
		return nil, err
	}
	return &Cluster{log: o.Log, version: o.Version, control: control, observe: o.Observe}, nil
}

// Control returns the control node.
func (c *Cluster) Control() node.Ready { return c.control }

// ControlAddress returns the address of the control plane on loopback.
func (c *Cluster) ControlAddress() string { return c.Control().Addr().String() }

// AgentConfig returns the configuration of a small agent on free ports.
func AgentConfig(group string, roles ...string) agent.Config {
	config := agent.Default()
	config.Group, config.Roles = group, roles
	config.Kafka, config.Gossip, config.HTTP = "127.0.0.1:0", "127.0.0.1:0", ""
	config.Memory, config.Cache = 512*units.MiB, 128*units.MiB
	return config
}

// Add starts an agent under a name.
func (c *Cluster) Add(ctx context.Context, name string, config agent.Config) error {
	config.Login.Addresses = []string{c.ControlAddress()}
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
	c.agents = append(c.agents, &member{name: name, config: config, agent: a})
	return nil
}

func (c *Cluster) startAgent(ctx context.Context, name string, config agent.Config) (running, error) {
	return agent.Start(ctx, config, agent.Deps{Log: c.log.With("agent", name), Registry: obs.NewRegistry(), Open: c.open, Version: c.version})
}

func (c *Cluster) open(ctx context.Context, url string, by open.Access) (objstore.Store, error) {
	store, err := open.With(ctx, url, by)
	if err != nil || c.observe == nil {
		return store, err
	}
	return c.observe(store), nil
}

// named returns an agent, or nil. The caller holds the lock.
func (c *Cluster) named(name string) *member {
	for _, m := range c.agents {
		if m.name == name {
			return m
		}
	}
	return nil
}

// Kill stops an agent as kill -9 would.
func (c *Cluster) Kill(name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.named(name)
	if m == nil || m.agent == nil {
		return fmt.Errorf("no agent %s is running", name)
	}
	m.agent.Kill()
	m.agent = nil
	return nil
}

// Remove stops an agent gracefully and forgets it, if there is one with that name.
func (c *Cluster) Remove(ctx context.Context, name string) error {
	c.mu.Lock()
	m := c.named(name)
	c.agents = slices.DeleteFunc(c.agents, func(other *member) bool { return other == m })
	c.mu.Unlock()
	if m == nil || m.agent == nil {
		return nil
	}
	return m.agent.Stop(ctx)
}

// Restart starts a killed agent again, at the same Kafka address.
func (c *Cluster) Restart(ctx context.Context, name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.named(name)
	if m == nil || m.agent != nil {
		return fmt.Errorf("agent %s was not killed", name)
	}
	started, err := c.startAgent(ctx, name, m.config)
	if err != nil {
		return fmt.Errorf("restart agent %s: %w", name, err)
	}
	m.agent = started
	return nil
}

// States lists all agents in the order in which they were added.
func (c *Cluster) States() []AgentState {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]AgentState, len(c.agents))
	for i, m := range c.agents {
		all[i] = AgentState{Name: m.name, Group: m.config.Group, Kafka: m.config.Kafka, Up: m.agent != nil}
	}
	return all
}

// Session returns the connection and the session of a running agent of a group, or nil if there is none.
func (c *Cluster) Session(group string) (*client.Client, uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.agents {
		if m.config.Group == group && m.agent != nil {
			return m.agent.Session()
		}
	}
	return nil, 0
}

// Stop stops the agents gracefully, then the control plane.
func (c *Cluster) Stop(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	faults := make([]error, len(c.agents))
	var stopping sync.WaitGroup
	for i, m := range c.agents {
		if m.agent != nil {
			stopping.Go(func() { faults[i] = m.agent.Stop(ctx) })
		}
	}
	stopping.Wait()
	return errors.Join(errors.Join(faults...), c.control.Stop(ctx))
}
