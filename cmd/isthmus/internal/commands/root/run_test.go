package root

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/node"
)

// The tests here need no cluster. Those that do are in internal/test/e2e/cluster.

func TestMain(m *testing.M) {
	flag.Parse()
	chosen := false
	flag.Visit(func(f *flag.Flag) { chosen = chosen || f.Name == "test.parallel" })
	if !chosen { // the slow tests only wait for an address that refuses connections
		if err := flag.Set("test.parallel", "8"); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	os.Exit(withoutContexts(m))
}

// withoutContexts runs the tests without the contexts of the person who runs them.
func withoutContexts(m *testing.M) int {
	dir, err := os.MkdirTemp("", "isthmus-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	// On a capable terminal, a slow machine would add progress to what tests compare.
	if err := errors.Join(os.Setenv("XDG_CONFIG_HOME", dir), os.Setenv("TERM", "dumb")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// timeout bounds every wait of a test. No test depends on how long something takes.
const timeout = 90 * time.Second

// lockedBuffer is a buffer that several goroutines write to.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// command runs a command line to its end.
func command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var out, err lockedBuffer
	code = execute(ctx, args, &out, &err)
	return code, out.String(), waitingNotice.ReplaceAllString(err.String(), "")
}

// waitingNotice depends on how busy the machine is.
var waitingNotice = regexp.MustCompile(`(?m)^waiting for the control plane at .*\n`)

// refusal runs a command that must fail with an exit code, and checks that its error contains all of the words.
func refusal(t *testing.T, wantCode int, args []string, words ...string) {
	t.Helper()
	code, stdout, stderr := command(t, args...)
	line := "isthmus " + strings.Join(args, " ")
	if code != wantCode {
		t.Errorf("%s: exit code %d, want %d\n%s", line, code, wantCode, stderr)
	}
	if stdout != "" {
		t.Errorf("%s: an error belongs on standard error, standard output has:\n%s", line, stdout)
	}
	for _, word := range words {
		if !strings.Contains(stderr, word) {
			t.Errorf("%s: the error lacks %q:\n%s", line, word, stderr)
		}
	}
}

func trustAgents(c *node.Config, _ *node.Deps) { c.TrustAgents = true }
