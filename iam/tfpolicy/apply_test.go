//go:build e2e

package tfpolicy

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// applied applies the access config of an example to a new control plane, twice.
func applied(t *testing.T, isthmus, bindings string) {
	t.Helper()
	dir := t.TempDir()
	file, data, admin := filepath.Join(dir, "bindings.yaml"), filepath.Join(dir, "data"), filepath.Join(dir, "admin")
	if err := os.WriteFile(file, []byte(bindings), 0o600); err != nil {
		t.Fatal(err)
	}
	var named struct {
		Bindings []struct {
			Grant struct{ Cluster string }
		}
	}
	if err := yaml.Unmarshal([]byte(bindings), &named); err != nil || len(named.Bindings) == 0 {
		t.Fatalf("%v in the bindings\n%s", err, bindings)
	}
	address := control(t, isthmus, named.Bindings[0].Grant.Cluster, data, "file://"+filepath.Join(dir, "bucket"))
	run(t, nil, isthmus, "control", "admin-cert", "--data-dir", data, "--out", admin)
	operator := []string{
		"--control", address, "--control-ca", filepath.Join(admin, "ca.crt"),
		"--login-cert", filepath.Join(admin, "admin.crt"), "--login-key", filepath.Join(admin, "admin.key"),
	}
	apply := append([]string{"apply", "-f", file}, operator...)
	printed := string(run(t, nil, isthmus, apply...))
	for _, kind := range []string{"share", "group", "grant", "binding"} {
		if !strings.Contains(printed, "+ create "+kind) {
			t.Errorf("no %s was created:\n%s", kind, printed)
		}
	}
	if printed = string(run(t, nil, isthmus, apply...)); !strings.Contains(printed, "nothing to change") {
		t.Errorf("the second run prints:\n%s", printed)
	}
}

// control runs a control plane until the test ends, and returns its address.
func control(t *testing.T, isthmus, cluster, data, bucket string) (address string) {
	t.Helper()
	address = freeport.Of(t)
	var log bytes.Buffer
	cmd := exec.Command(isthmus, "control", "--cluster", cluster, "--data-dir", data, "--bucket", bucket, "--listen", address, "--http", "")
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() {
		if err := cmd.Process.Signal(os.Interrupt); err != nil {
			t.Errorf("stop the control plane: %v", err)
		}
		if err := <-ended; err != nil {
			t.Errorf("the control plane ended with %v:\n%s", err, &log)
		}
	})
	for deadline := time.Now().Add(90 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		said, err := exec.Command(isthmus, "control", "status", "--control", address).CombinedOutput()
		if err == nil {
			return address
		}
		if time.Now().After(deadline) {
			t.Fatalf("the control plane does not answer: %v\n%s", err, strings.TrimSpace(string(said)))
		}
	}
}
