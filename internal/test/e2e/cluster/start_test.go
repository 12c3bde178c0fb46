//go:build e2e

package cluster

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// TestWhatCannotStartSaysWhyAndWhatToTry: if a process can't start, it ends with exit code 1 and an error that says why and what
// to do.
func TestWhatCannotStartSaysWhyAndWhatToTry(t *testing.T) {
	t.Parallel()
	l := startControlOn(t, t.TempDir(), "file://"+filepath.Join(t.TempDir(), "bucket"))
	t.Run("a busy port", func(t *testing.T) { l.in(t).busyPorts() })
	t.Run("a data directory in use by another process", func(t *testing.T) {
		dir := filepath.Join(l.dir, "control")
		refusal(t, 1, controlArgs(dir, l.bucket), dir, "in use by another process", "--data-dir")
	})
	t.Run("a bucket prefix of another cluster", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "control")
		for range 2 { // the second time as well: nothing was changed by the first
			refusal(t, 1, controlArgs(dir, l.bucket), "isthmus/meta/cluster", "belongs to cluster", "another bucket prefix", dir)
		}
	})
	t.Run("a data directory of another cluster", dirOfAnotherCluster)
	t.Run("a data directory that lost its log", dirWithoutLog)
	t.Run("a cluster object that is gone", clusterObjectGone)
	t.Run("a bucket that is missing", func(t *testing.T) {
		missing := filepath.Join(t.TempDir(), "no", "such")
		refusal(t, 1, controlArgs(filepath.Join(t.TempDir(), "control"), "file://"+missing), missing, "bucket not found", "mkdir -p")
	})
	t.Run("a bucket that is a file", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		refusal(t, 1, controlArgs(filepath.Join(t.TempDir(), "control"), "file://"+file), file)
	})
	t.Run("a data directory that is a file", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		refusal(t, 1, controlArgs(file, l.bucket), file, "folder")
	})
	t.Run("a bucket that denies", bucketDeniesBootstrap)
	t.Run("a certificate that does not exist", func(t *testing.T) {
		args := append(agentArgs(faultnet.Closed(t)), "--tls-cert", "/no/cert.pem", "--tls-key", "/no/key.pem")
		refusal(t, 1, args, "/no/cert.pem")
	})
}

// controlArgs returns the arguments for a control node on free ports.
func controlArgs(dir, bucket string) []string {
	return []string{"control", "--data-dir", dir, "--bucket", bucket, "--listen", "127.0.0.1:0", "--http", "", "--log-level", "error"}
}

// agentArgs returns the arguments for an agent with both roles on free ports.
func agentArgs(control string) []string {
	return []string{
		"agent", "--control", control, "--group", "both", "--roles", "produce,fetch", "--kafka", "127.0.0.1:0", "--gossip", "127.0.0.1:0",
		"--http", "", "--log-level", "error",
	}
}

// busyPorts starts processes with ports that are in use.
func (l *testCluster) busyPorts() {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	l.must(err)
	defer taken.Close()
	busy := taken.Addr().String()
	for _, flag := range []string{"--kafka", "--gossip", "--http", "--peer"} {
		refusal(l.t, 1, append(agentArgs(l.controlAddr()), flag, busy), busy, flag, "in use")
	}
	bucket := filepath.Join(l.t.TempDir(), "bucket")
	for _, flag := range []string{"--listen", "--http"} {
		refusal(l.t, 1, append(controlArgs(filepath.Join(l.t.TempDir(), "control"), "file://"+bucket), flag, busy), busy, flag, "in use")
	}
	if _, err := os.Stat(bucket); !errors.Is(err, os.ErrNotExist) {
		l.t.Errorf("a control node that could not start has claimed the bucket: %v", err)
	}
	refusal(l.t, 1, []string{"playground", "--kafka", busy}, busy, "--kafka", "in use")
	refusal(l.t, 1, []string{"playground", "--kafka", "127.0.0.1:0", "--http", busy}, busy, "--http", "in use")
	refusal(l.t, 1, []string{"demo", "--http", busy, "--open=false"}, busy, "--http", "in use")
}

// onceUp starts a new cluster and stops it again.
func onceUp(t *testing.T) (dir, bucket string) {
	t.Helper()
	l := startControl(t)
	l.must(l.node.Stop(l.ctx))
	return l.config.Raft.Dir, filepath.Join(l.dir, "bucket")
}

func dirOfAnotherCluster(t *testing.T) {
	dir, bucket := onceUp(t)
	refusal(t, 1, append(controlArgs(dir, "file://"+bucket), "--cluster", "other"), dir, `"isthmus"`, `"other"`, "--cluster isthmus", "--data-dir")
	refusal(t, 1, append(controlArgs(dir, "file://"+bucket), "--id", "node-9"), dir, "node-9", "--id")
}

func dirWithoutLog(t *testing.T) {
	dir, bucket := onceUp(t)
	if err := os.Remove(filepath.Join(dir, "log.db")); err != nil {
		t.Fatal(err)
	}
	refusal(t, 1, controlArgs(dir, "file://"+bucket), dir, "log")
}

func clusterObjectGone(t *testing.T) {
	dir, bucket := onceUp(t)
	if err := os.RemoveAll(filepath.Join(bucket, "isthmus")); err != nil {
		t.Fatal(err)
	}
	refusal(t, 1, controlArgs(dir, "file://"+bucket), "isthmus/meta/cluster", "is gone", dir, "--bucket")
}

// bucketDeniesBootstrap uses a store that denies access, because file permissions do not work the same everywhere.
func bucketDeniesBootstrap(t *testing.T) {
	dir := t.TempDir()
	config := newControlConfig(t, dir, bucketURL(dir, ""))
	var denied error = &objstore.Error{Op: "put", Name: "isthmus/meta/cluster", Class: objstore.ErrDenied, Try: "look at the role"}
	config.deps.Open = func(ctx context.Context, url string, _ open.Access) (objstore.Store, error) {
		inner, err := open.Open(ctx, url)
		s := &brokenStore{Store: inner}
		s.put.Store(&denied)
		return s, err
	}
	_, err := node.Start(t.Context(), config.Config, config.deps)
	if !errors.Is(err, objstore.ErrDenied) || !strings.Contains(err.Error(), "look at the role") {
		t.Errorf("a bucket that denies: %v", err)
	}
}

// TestProcessesWaitForEachOtherAndStopCleanly starts agents before their control node, and checks their HTTP pages.
func TestProcessesWaitForEachOtherAndStopCleanly(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	control, controlHTTP := freeport.Of(t), freeport.Of(t)
	prodHTTP, prodKafka, fetchHTTP, fetchKafka := freeport.Of(t), freeport.Of(t), freeport.Of(t), freeport.Of(t)
	prod := startProcess(t, "agent", "--control", control, "--group", "prod", "--roles", "produce", "--kafka", prodKafka, "--gossip", "127.0.0.1:0", "--http", prodHTTP)
	fetch := startProcess(t, "agent", "--control", control, "--group", "analytics", "--roles", "fetch", "--kafka", fetchKafka, "--gossip", "127.0.0.1:0", "--http", fetchHTTP)
	eventually.True(t, "an agent says what it waits for", func() bool {
		status, body := get(prodHTTP, "/readyz")
		return status == http.StatusServiceUnavailable && strings.Contains(body, control)
	})
	eventually.True(t, "and logs it", func() bool {
		return strings.Contains(prod.stderr.String(), "waiting for the control plane")
	})
	if status, _ := get(prodHTTP, "/healthz"); status != http.StatusOK {
		t.Errorf("a waiting agent's /healthz is %d, want 200: it lives", status)
	}
	node := startProcess(t, "control", "--data-dir", filepath.Join(dir, "control"), "--bucket", "file://"+filepath.Join(dir, "bucket"), "--listen", control, "--http", controlHTTP,
		"--trust-agents")
	for _, address := range []string{controlHTTP, prodHTTP, fetchHTTP} {
		eventually.True(t, "everybody is ready", func() bool {
			status, _ := get(address, "/readyz")
			return status == http.StatusOK
		})
		if status, body := get(address, "/metrics"); status != http.StatusOK || !strings.Contains(body, "\nisthmus_") || !strings.Contains(body, "\ngo_goroutines ") {
			t.Errorf("/metrics is %d with %d bytes", status, len(body))
		}
		if status, _ := get(address, "/debug/pprof/cmdline"); status != http.StatusOK {
			t.Errorf("/debug/pprof is %d", status)
		}
	}
	code, _, stderr := benchmark(t, []string{"e2e", "--brokers", prodKafka, "--consume-brokers", fetchKafka, "--warmup", "100ms", "--rate", "500", "--partitions", "2"})
	if code != 0 {
		t.Errorf("bench between the two: code %d\n%s", code, stderr)
	}
	prod.stops()
	fetch.stops()
	node.stops()
	for _, p := range []*process{prod, fetch, node} {
		if out := p.stdout.String(); out != "" {
			t.Errorf("logs belong on standard error, standard output has %q", out)
		}
		for line := range strings.Lines(p.stderr.String()) {
			if !strings.HasPrefix(line, "{") {
				t.Errorf("a line of the log is not JSON: %s", line)
			}
		}
	}
}

// TestAgentStopsWithoutItsControlPlane: an agent without open requests stops quickly, although the control plane has stopped and
// a heartbeat waits for it.
func TestAgentStopsWithoutItsControlPlane(t *testing.T) {
	t.Parallel()
	const drainTimeout = 30 * time.Second // as in isthmus agent
	l := startControl(t, func(c *controlConfig) {
		c.Raft.Limits.Lease, c.Raft.Limits.Heartbeat = drainTimeout+10*time.Second, 20*time.Millisecond
	})
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.restartControl(func() {
		for _, name := range []string{"prod-1", "analytics-1"} {
			ctx, cancel := context.WithTimeout(l.ctx, drainTimeout)
			if err := l.running(name).Stop(ctx); err != nil {
				t.Errorf("stop %s: %v", name, err)
			}
			if ctx.Err() != nil {
				t.Errorf("%s stopped only because its time was up", name)
			}
			cancel()
		}
	})
}
