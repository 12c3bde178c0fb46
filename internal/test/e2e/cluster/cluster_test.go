//go:build e2e

package cluster

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// testCluster is a control node and agents in the test's process.
type testCluster struct {
	*parts
	t   *testing.T
	ctx context.Context // ends after lifetime
}

// parts is what a test and its subtests share of a cluster.
type parts struct {
	dir    string // holds control/ and bucket/
	bucket string // URL
	log    *slog.Logger
	config controlConfig // of the control node's first start
	node   *node.Node

	changeDeps func(name string, deps *agent.Deps) // applies to agents that are started later; may be nil

	mu     sync.Mutex
	agents []*testAgent
}

// controlConfig is what a test can change of a control node.
type controlConfig struct {
	node.Config
	deps node.Deps
}

// newControlConfig returns the configuration of a control node on a free port, with its data in dir/control.
func newControlConfig(t *testing.T, dir, bucket string) controlConfig {
	c := controlConfig{node.Default(), node.Deps{Log: logOf(t), Registry: obs.NewRegistry()}}
	c.Raft.Dir, c.BucketURL, c.HTTP, c.Version = filepath.Join(dir, "control"), bucket, "", version
	c.SecretsKey = filepath.Join(dir, "secrets.key") // the node creates it
	c.TrustAgents = true
	c.Listen = freeport.Of(t) // stays reserved while the node is stopped
	return c
}

// version is what control nodes and agents in this process report.
const version = "dev"

// startTestCluster starts a cluster with two groups of agents, which share only a bucket: prod produces (agents prod-1 and prod-2), and
// analytics fetches (analytics-1 and analytics-2). The changes apply to every agent's configuration.
func startTestCluster(t *testing.T, changes ...func(*agent.Config)) *testCluster {
	t.Helper()
	return startControl(t).withBothGroups(changes...)
}

// startTestClusterOn starts a cluster with both groups on the given bucket.
func startTestClusterOn(t *testing.T, dir, bucket string) *testCluster {
	t.Helper()
	return startControlOn(t, dir, bucket).withBothGroups()
}

// startSmallCluster starts a cluster with only the agents prod-1 and analytics-1.
func startSmallCluster(t *testing.T) *testCluster {
	t.Helper()
	l := startControl(t)
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	return l
}

func (l *testCluster) withBothGroups(changes ...func(*agent.Config)) *testCluster {
	l.t.Helper()
	for _, name := range []string{"prod-1", "prod-2"} {
		l.addAgent(name, "prod", rolesOf("produce"), changes...)
	}
	for _, name := range []string{"analytics-1", "analytics-2"} {
		l.addAgent(name, "analytics", rolesOf("fetch"), changes...)
	}
	return l
}

// startControl starts a control plane without agents, whose bucket is a folder.
func startControl(t *testing.T, changes ...func(*controlConfig)) *testCluster {
	t.Helper()
	dir := t.TempDir()
	return startControlOn(t, dir, "file://"+filepath.Join(dir, "bucket"), changes...)
}

// startControlOn starts a control plane without agents on the given bucket, and waits until it is ready.
func startControlOn(t *testing.T, dir, bucket string, changes ...func(*controlConfig)) *testCluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), lifetime)
	t.Cleanup(cancel)
	config := newControlConfig(t, dir, bucket)
	for _, change := range changes {
		change(&config)
	}
	l := &testCluster{parts: &parts{dir: dir, bucket: bucket, log: config.deps.Log, config: config}, t: t, ctx: ctx}
	var err error
	l.node, err = node.Start(ctx, config.Config, config.deps)
	l.must(err)
	t.Cleanup(func() {
		for _, a := range l.agents {
			if a.Agent != nil {
				a.Kill() // faster than a graceful stop, which some tests do themselves
			}
		}
		if err := l.node.Stop(ctx); err != nil {
			t.Errorf("stop the control plane: %v", err)
		}
	})
	l.must(l.node.Server().WaitReady(ctx))
	return l
}

// in returns the cluster for use in a subtest.
func (l *testCluster) in(t *testing.T) *testCluster {
	return &testCluster{parts: l.parts, t: t, ctx: l.ctx}
}

func (l *testCluster) controlAddr() string { return l.node.Server().Addr().String() }

func (l *testCluster) pin() string { return l.node.Server().Pin() }

// restartControl stops the control plane, calls meanwhile, and starts the control plane again with the same data and address.
func (l *testCluster) restartControl(meanwhile func()) {
	l.t.Helper()
	if err := l.node.Stop(l.ctx); err != nil {
		l.t.Fatalf("stop the control plane: %v", err)
	}
	l.must(freeport.Await(l.config.Listen, l.config.HTTP))
	meanwhile()
	deps := l.config.deps
	deps.Registry = obs.NewRegistry()
	restarted, err := node.Start(l.ctx, l.config.Config, deps)
	if err != nil {
		l.t.Fatalf("start the control plane again: %v", err)
	}
	l.node = restarted
}

// operate runs an operator's command, and expects that it succeeds.
func (l *testCluster) operate(args ...string) (stdout string) {
	l.t.Helper()
	return succeeds(l.t, append(args, "--control", l.controlAddr())...)
}

// dialControl connects to the control plane as an operator, for calls that no command makes.
func (l *testCluster) dialControl() *client.Client {
	l.t.Helper()
	here := login.Default()
	here.Addresses = []string{l.controlAddr()}
	config, err := here.Client("", "", nil)
	l.must(err)
	config.Patience = timeout
	c, err := client.Dial(config, l.log, prometheus.NewRegistry())
	l.must(err)
	l.t.Cleanup(func() { _ = c.Close() })
	return c
}

// sessions returns the agents of a group that have a session.
func (l *testCluster) sessions(group string) (agents []string) {
	l.node.Server().Peek(func(st *control.State) {
		st.EachSession(func(x control.Session) bool {
			if !x.Ended && x.Group == group {
				agents = append(agents, x.Agent)
			}
			return true
		})
	})
	return agents
}

func (l *testCluster) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// bucketURL is a bucket in a folder of the test, with these options.
func bucketURL(dir, options string) string {
	return "file://" + filepath.Join(dir, "bucket") + "?" + options
}

// logOf returns a logger whose output the test shows if it fails.
func logOf(t *testing.T) *slog.Logger {
	var log lockedBuffer
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("what the cluster logged:\n%s", log.String())
		}
	})
	return slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
}
