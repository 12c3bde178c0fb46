package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// micromamba stands in for the real one. It fails while another runs, and installs a helm that packages an empty chart.
const micromamba = `#!/bin/sh
set -e
mkdir running
echo "$5" >>installed
mkdir -p "$5/bin"
printf '#!/bin/sh\ncp empty.tgz "$8/isthmus-$4.tgz"\n' >"$5/bin/helm"
chmod +x "$5/bin/helm"
rm -r running
`

// machine moves the test to a copy of the scripts. PATH has micromamba, the basic programs and those named, but not unshare.
// It lacks sleep too, so that conda.sh doesn't try again.
func machine(t *testing.T, programs ...string) {
	t.Helper()
	root, bin := t.TempDir(), t.TempDir()
	err := os.Mkdir(filepath.Join(root, "scripts"), 0o755)
	for _, script := range []string{"helm.sh", "conda.sh", "cache.sh", "offline.sh"} {
		text, read := os.ReadFile("../" + script)
		err = errors.Join(err, read, os.WriteFile(filepath.Join(root, "scripts", script), text, 0o755))
	}
	for _, program := range append(programs, "bash", "cat", "chmod", "cp", "dirname", "mkdir", "rm") {
		path, look := exec.LookPath(program)
		err = errors.Join(err, look, os.Symlink(path, filepath.Join(bin, program)))
	}
	t.Chdir(root)
	t.Setenv("PATH", bin)
	t.Setenv("ISTHMUS_TEST_CACHE", t.TempDir())
	const emptyGzip = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\x03\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	err = errors.Join(err, os.WriteFile("empty.tgz", []byte(emptyGzip), 0o644), os.WriteFile(filepath.Join(bin, "micromamba"), []byte(micromamba), 0o755))
	if err != nil {
		t.Fatal(err)
	}
}

func TestChartNeedsNoFlockAndNoNamespace(t *testing.T) {
	machine(t)
	b := build{version: "1.2.3", work: t.TempDir(), out: t.TempDir()}
	if err := b.helmChart(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(b.out, "isthmus-1.2.3.tgz")); err != nil {
		t.Error(err)
	}
}

func TestOnlyDevelopmentVersionsMayLackTheChart(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for version, may := range map[string]bool{"1.2.3": false, "1.2.3-rc.1": false, "1.2.4-dev.5+g0123456789ab": true} {
		if err := (build{version: version}).helmChart(); (err == nil) != may {
			t.Errorf("%s without Helm: %v", version, err)
		}
	}
}

// TestInstallsTakeTurns: steps of continuous integration ask for the same folders, and for others, at the same time.
func TestInstallsTakeTurns(t *testing.T) {
	machine(t, "flock")
	var all []*exec.Cmd
	for _, name := range strings.Fields(strings.Repeat("a b c d ", 3)) {
		cmd := exec.Command("scripts/conda.sh", name, "helm=1")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		all = append(all, cmd)
	}
	for _, cmd := range all {
		if err := cmd.Wait(); err != nil {
			t.Errorf("%s: %v", cmd, err)
		}
	}
	if folders, err := os.ReadFile("installed"); err != nil || strings.Count(string(folders), "\n") != 4 {
		t.Errorf("installed %s, want each of four folders once: %v", folders, err)
	}
}
