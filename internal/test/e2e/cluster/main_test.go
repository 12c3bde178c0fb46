//go:build e2e

package cluster

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	// timeout bounds a single wait, and lifetime a whole test. No test depends on how long something takes.
	timeout  = 90 * time.Second
	lifetime = 8 * time.Minute
	// atOnce is how many tests run in parallel. It does not depend on the number of processors, because tests mostly wait for
	// flushes, leases and elections.
	atOnce = "8"
	// repository is the path of the repository's root.
	repository = "../../../.."
)

func TestMain(m *testing.M) {
	if err := runTests(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runTests builds the program if necessary, and runs the tests apart from the user's contexts and from the metadata servers of clouds.
func runTests(m *testing.M) error {
	flag.Parse()
	chosen := false
	flag.Visit(func(f *flag.Flag) { chosen = chosen || f.Name == "test.parallel" })
	if !chosen {
		if err := flag.Set("test.parallel", atOnce); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp("", "isthmus-test-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	program := programPath()
	if program == "" {
		program = filepath.Join(dir, "isthmus")
		build := exec.Command("go", "build", "-race=false", "-o", program, repository+"/cmd/isthmus")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		if output, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build isthmus: %w\n%s", err, output)
		}
	}
	if program, err = filepath.Abs(program); err != nil {
		return err
	}
	for name, value := range map[string]string{
		"ISTHMUS_BIN": program, "TMPDIR": dir, "XDG_CONFIG_HOME": dir, "AWS_EC2_METADATA_DISABLED": "true", "GCE_METADATA_HOST": "127.0.0.1:1",
		"TERM": "dumb", // or a slow machine adds progress to what tests compare
	} {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	m.Run() // the test binary exits with its result
	return nil
}

// programPath returns the path of the program.
func programPath() string { return os.Getenv("ISTHMUS_BIN") }

// isolated lets a test that changes the environment or the working directory run in parallel with the others. It runs the test in a
// process of its own, and reports whether the caller is that process. If it isn't, the test is over.
func isolated(t *testing.T) bool {
	t.Helper()
	const variable = "CLUSTER_TEST_ISOLATED"
	if os.Getenv(variable) == t.Name() {
		return true
	}
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, "-test.v", "-test.run", "^"+t.Name()+"$", "-test.timeout", lifetime.String())
	cmd.Env = append(os.Environ(), variable+"="+t.Name(), "GORACE=atexit_sleep_ms=0 "+os.Getenv("GORACE"))
	if output, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(output), "--- PASS: "+t.Name()+" ") {
		t.Errorf("in its own process: %v\n%s", err, output)
	}
	return false
}
