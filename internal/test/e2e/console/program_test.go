//go:build e2e

package console

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// timeout bounds a single wait. No test depends on how long something takes.
const timeout = 90 * time.Second

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// program returns the path of isthmus.
func program(t *testing.T) string {
	t.Helper()
	path := os.Getenv("ISTHMUS_BIN")
	if path == "" {
		t.Fatal("ISTHMUS_BIN is not set: run make e2e-console")
	}
	return path
}

// command returns a command that doesn't see the user's contexts and cloud credentials. isthmus is on its path.
func command(t *testing.T, variables []string, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	home := t.TempDir()
	must(t, os.Symlink(program(t), filepath.Join(home, "isthmus")))
	cmd.Env = append([]string{
		"PATH=" + home + ":" + os.Getenv("PATH"), "HOME=" + home, "AWS_EC2_METADATA_DISABLED=true", "GCE_METADATA_HOST=127.0.0.1:1",
	}, variables...)
	return cmd
}

// start starts isthmus. If the test fails, it shows the end of its output.
func start(t *testing.T, variables []string, args ...string) *proc.Process {
	t.Helper()
	return proc.StartLogged(t, command(t, variables, program(t), args...))
}

// sh runs a command line that must succeed, and returns its standard output.
func sh(t *testing.T, variables []string, line string) string {
	t.Helper()
	cmd := command(t, variables, "sh", "-ec", line)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", line, err, out, stderr.String())
	}
	return strings.TrimSpace(string(out))
}
