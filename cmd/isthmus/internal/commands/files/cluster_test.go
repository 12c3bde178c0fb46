package files

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/test/testca"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// cluster is a control plane without agents, and a person who runs commands there.
type cluster struct {
	unwritable string // standard output refuses a write with this text
	*testing.T
	control *local.Cluster
	ca      *testca.Pair
	dir     string
	login   []string
	stdin   string // empty: a file that names nothing
	metrics prometheus.Gatherer
}

func startCluster(t *testing.T, changes ...func(*node.Config, *node.Deps)) *cluster {
	t.Helper()
	c := &cluster{T: t, dir: t.TempDir(), ca: testca.MustSign(t, nil, testca.Authority("lab"))}
	authority, _ := c.ca.MustWrite(t, c.dir, "ca")
	var err error
	c.control, err = local.Start(t.Context(), local.Options{
		Dir: c.dir, Bucket: "file://" + t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Control: func(config *node.Config, deps *node.Deps) {
			config.Admission.ClientCAs = []string{"lab=" + authority}
			c.metrics = deps.Registry
			for _, change := range changes {
				change(config, deps)
			}
		},
	})
	c.must(err)
	t.Cleanup(func() { c.must(c.control.Stop(context.Background())) })
	return c
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// calls returns how many the control plane has answered.
func (c *cluster) calls() (n int) {
	families, err := c.metrics.Gather()
	c.must(err)
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "isthmus_control_call_seconds" {
				n += int(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return n
}

// as returns the cluster for the identity spiffe://lab/NAME.
func (c cluster) as(name string) *cluster {
	cert, key := testca.MustSign(c.T, c.ca, &x509.Certificate{
		URIs: []*url.URL{{Scheme: "spiffe", Host: "lab", Path: "/" + name}}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}).MustWrite(c.T, c.dir, name)
	c.login = []string{"--login-cert=" + cert, "--login-key=" + key, "--control-pin=" + c.control.Control().Pin()}
	return &c
}

// file writes a file, and returns its path.
func (c *cluster) file(name, text string) string {
	path := filepath.Join(c.dir, name)
	c.must(os.MkdirAll(filepath.Dir(path), 0o700))
	c.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (c *cluster) execute(line string, commands ...*cobra.Command) (stdout, all string, err error) {
	var out, notes bytes.Buffer
	root := &cobra.Command{Use: "isthmus", SilenceUsage: true, SilenceErrors: true}
	root.PersistentFlags().String("log-level", "error", "")
	root.AddCommand(commands...)
	root.SetArgs(slices.Concat(strings.Fields(line), c.login, []string{"--control=" + c.control.ControlAddress()}))
	root.SetIn(strings.NewReader(cmp.Or(c.stdin, "{}")))
	root.SetOut(fullDisk{&out, c.unwritable})
	root.SetErr(&lockedWriter{to: &notes})
	err = root.ExecuteContext(c.Context())
	return out.String(), fmt.Sprint(&out, &notes, err), err
}

type fullDisk struct {
	to io.Writer
	at string // empty: never
}

func (w fullDisk) Write(p []byte) (int, error) {
	if w.at != "" && strings.Contains(string(p), w.at) {
		return 0, errors.New("the disk is full")
	}
	return w.to.Write(p)
}

// lockedWriter is for standard error, to which a timer may write.
type lockedWriter struct {
	mu sync.Mutex
	to io.Writer
}

func (w *lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(p)
}

// exits runs a command. Its output must have each of the texts, except those that begin with "!".
func (c *cluster) exits(want int, line string, texts ...string) string {
	c.Helper()
	stdout, all, err := c.execute(line, Commands()...)
	code := 0
	if exit, is := errors.AsType[cli.ExitError](err); is {
		code = exit.Code
	} else if _, is := errors.AsType[usage.Error](err); is {
		code = 2
	} else if err != nil {
		code = 1
	}
	if code != want {
		c.Fatalf("%s: exit code %d, want %d\n%s", line, code, want, all)
	}
	for _, text := range texts {
		if plain, absent := strings.CutPrefix(text, "!"); strings.Contains(all, plain) == absent {
			c.Errorf("%s: want %q in:\n%s", line, text, all)
		}
	}
	return stdout
}

func (c *cluster) says(line string, texts ...string) string {
	c.Helper()
	return c.exits(0, line, texts...)
}

// byHand changes the cluster as other commands would.
func (c *cluster) byHand(work func(ctx context.Context, o *cli.Operator) error) {
	c.Helper()
	_, _, err := c.execute("x", cli.AsOperator(&cobra.Command{Use: "x"}, func(ctx context.Context, o *cli.Operator, _ []string) error { return work(ctx, o) }))
	c.must(err)
}
