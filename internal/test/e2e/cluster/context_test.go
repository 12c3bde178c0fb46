//go:build e2e

package cluster

import (
	"strings"
	"testing"
)

// TestErrorsNameTheContext: the error of a command says which cluster it was about, if a context chose it.
func TestErrorsNameTheContext(t *testing.T) {
	if !isolated(t) {
		return
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	p := play(t)
	succeeds(t, "context", "create", "play", "--control", p.control)
	succeeds(t, "topic", "create", "orders")
	refusal(t, 1, []string{"topic", "delete", "ordres"}, "context play: ", "did you mean orders?")
	code, _, stderr := command(t, "topic", "delete", "ordres", "--control", p.control)
	if code != 1 || strings.Contains(stderr, "context") {
		t.Errorf("without a context: code %d, %s", code, stderr)
	}
}
