package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// keyedMachine has a data directory, a bucket and files of keys.
type keyedMachine struct {
	*testing.T
	dir string
}

func (m keyedMachine) path(name string) string { return filepath.Join(m.dir, name) }

func (m keyedMachine) start(change func(*Config)) (*Node, error) {
	c := Default()
	c.Raft.Dir, c.BucketURL, c.Listen, c.HTTP = m.path("data"), "file://"+m.path("bucket"), "127.0.0.1:0", ""
	change(&c)
	if err := os.MkdirAll(m.path("bucket"), 0o700); err != nil {
		m.Fatal(err)
	}
	// The test's own listener stays on loopback, whatever address the configuration has.
	listener, err := new(net.ListenConfig).Listen(m.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		m.Fatal(err)
	}
	m.Cleanup(func() { listener.Close() })
	return Start(m.Context(), c, Deps{Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry(), Listener: listener})
}

// runs starts and stops a node, and checks whether it has the problem with its key.
func (m keyedMachine) runs(problem string, change func(*Config)) {
	m.Helper()
	n, err := m.start(change)
	if err != nil {
		m.Fatal(err)
	}
	eventually.Succeeds(m, "the node is ready", n.ready)
	warnings := slices.DeleteFunc(n.warnings(), func(w string) bool { return !strings.Contains(w, "a restore would lose") })
	if (len(warnings) > 0) != (problem != "") || !strings.Contains(fmt.Sprint(warnings), problem) {
		m.Errorf("the problems are %q, want %q", warnings, problem)
	}
	if err := n.Stop(m.Context()); err != nil {
		m.Fatal(err)
	}
}

func (m keyedMachine) refused(why string, change func(*Config)) {
	m.Helper()
	n, err := m.start(change)
	if err == nil {
		m.Fatalf("the node starts, want %q; its stop: %v", why, n.Stop(m.Context()))
	}
	if !strings.Contains(err.Error(), why) {
		m.Errorf("%v, want %q", err, why)
	}
}

func (m keyedMachine) lacks(name string) {
	m.Helper()
	if _, err := os.Stat(m.path(name)); !errors.Is(err, fs.ErrNotExist) {
		m.Errorf("%s must not exist: %v", name, err)
	}
}

// exposed returns the options of a node beyond loopback, with a key unless the name is empty.
func (m keyedMachine) exposed(key string) func(*Config) {
	return func(c *Config) {
		if c.Listen = "0.0.0.0:7400"; key != "" {
			c.SecretsKey = m.path(key)
		}
	}
}

func TestANewClusterNeedsAKeyThatSurvivesItsDisk(t *testing.T) {
	t.Parallel()
	m := keyedMachine{t, t.TempDir()}
	m.refused("needs --secrets-key", m.exposed(""))
	m.refused("needs --secrets-key", func(c *Config) { c.Outside = "192.0.2.1:7400" })
	m.refused("needs --secrets-key", func(c *Config) { c.Raft.Peers = []string{"1=192.0.2.1:7400"} })
	m.refused("would be lost with it", m.exposed("data/key"))
	if err := errors.Join(os.Mkdir(m.path("data"), 0o700), seal.Create(m.path("data/key")), os.Symlink(m.path("data/key"), m.path("link"))); err != nil {
		t.Fatal(err)
	}
	m.refused("would be lost with it", m.exposed("link"))
	m.refused("create it yourself", m.exposed("unmounted/key"))
	for _, several := range []func(*Config){
		func(c *Config) {
			c.Raft.Peers = []string{"1=" + freeport.Of(t), "2=" + freeport.Of(t), "3=" + freeport.Of(t)}
		},
		func(c *Config) { c.JoinToken = "token" },
		func(c *Config) { c.Raft.Diskless = true },
	} {
		m.refused("all control nodes need the same key", func(c *Config) {
			m.exposed("data.key")(c)
			several(c)
		})
	}
	m.lacks("data.key")
	m.lacks("bucket/isthmus/meta/cluster")

	m.runs("", m.exposed("data.key"))
	if info, err := os.Stat(m.path("data.key")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the key's file is %v: %v", info, err)
	}
	m.runs("", m.exposed("data.key"))
	m.refused("has a key already", m.exposed("mistyped"))
	m.refused("belongs to cluster", func(c *Config) {
		m.exposed("mistyped")(c)
		c.Raft.Dir = m.path("empty")
	})
	m.lacks("mistyped")
}

func TestAnExistingClusterStartsWithoutAKey(t *testing.T) {
	t.Parallel()
	m := keyedMachine{t, t.TempDir()}
	m.runs("", func(*Config) {})
	m.runs("has no secrets key", m.exposed(""))
	m.runs("", m.exposed("key"))
	if err := os.Rename(m.path("key"), m.path("data/key")); err != nil {
		t.Fatal(err)
	}
	m.runs("in the data directory", m.exposed("data/key"))
}
