package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestCopiedStateIsShown: an agent starts with a copy of another's --state. It is refused, and status and audit say so.
func TestCopiedStateIsShown(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"), func(c *controlConfig) { c.Outside = "0.0.0.0:0" })
	args, state, copied := l.joinCommand(), filepath.Join(dir, "state"), filepath.Join(dir, "copy")
	for start := range 3 {
		p := startProcess(t, slices.Concat(args, []string{"--state", state})...)
		p.serves()
		p.stops()
		if start == 0 {
			l.must(os.CopyFS(copied, os.DirFS(state)))
		}
	}
	refusal(t, 1, append(args, "--state", copied), "was copied", "new token")
	if code, stdout, _ := command(t, "status", "--control", l.controlAddr(), "--output", "json"); code != 1 || !strings.Contains(stdout, "isthmus binding delete "+l.bindings()[0].GetName()) {
		t.Errorf("status, with exit code %d: %s", code, stdout)
	}
	if audit := l.operate("audit"); !strings.Contains(audit, "its certificate was copied") {
		t.Errorf("audit:\n%s", audit)
	}
}

func TestRequireLogin(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"), func(c *controlConfig) { c.Admission.RequireLogin = true })
	refusal(t, 1, []string{"topic", "list", "--control", l.controlAddr()}, "--require-login", "--login")
}
