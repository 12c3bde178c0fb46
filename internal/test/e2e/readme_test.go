//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestReadmeInstalls runs the commands with which README.md starts the demo and installs the program, as they are written there, in a
// copy of the repository's files. The user has a home of their own. To save time, downloaded modules are shared, and also what TestPackages compiled,
// which needs the same settings.
func TestReadmeInstalls(t *testing.T) {
	home, checkout := t.TempDir(), copyRepository(t, root)
	readme, err := os.ReadFile(filepath.Join(checkout, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	install, demo := commandIn(t, string(readme), "go install "), commandIn(t, string(readme), "go run ./cmd/isthmus demo")

	caches, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	gocache, modules, _ := strings.Cut(strings.TrimSpace(string(caches)), "\n")
	shell := exec.Command("bash", "-euc", demo+` --for 5s --open=false
`+install+`
PATH=$(go env GOPATH)/bin
isthmus version`)
	shell.Dir = checkout
	shell.Env = []string{"HOME=" + home, "PATH=" + os.Getenv("PATH"), "GOCACHE=" + gocache, "GOMODCACHE=" + modules, "GOPROXY=" + os.Getenv("GOPROXY"),
		"CGO_ENABLED=0", "GOFLAGS=-trimpath", "AWS_EC2_METADATA_DISABLED=true", "GCE_METADATA_HOST=127.0.0.1:1"}
	out, err := shell.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "isthmus ") {
		t.Fatalf("%s, %s: %v\n%s", demo, install, err, out)
	}
}

// commandIn returns the command in an indented line of a page, without its comment.
func commandIn(t *testing.T, page, begin string) string {
	t.Helper()
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "    "+begin) {
			command, _, _ := strings.Cut(line, " #")
			return strings.TrimSpace(command)
		}
	}
	t.Fatalf("README.md has no line that begins with %s", begin)
	return ""
}

// copyRepository returns a clone that also has the uncommitted files, because make check keeps its result for those.
func copyRepository(t *testing.T, from string) string {
	t.Helper()
	checkout := filepath.Join(t.TempDir(), "isthmus")
	const clone = `git clone --quiet --no-checkout "$1" "$2"
		git -C "$2" reset --quiet
		git -C "$1" ls-files -z --cached --others --exclude-standard | tar -c -C "$1" --null --ignore-failed-read -T - | tar -x -C "$2"`
	if out, err := exec.Command("bash", "-eo", "pipefail", "-c", clone, "bash", from, checkout).CombinedOutput(); err != nil {
		t.Fatalf("copy the repository: %v\n%s", err, out)
	}
	return checkout
}

func TestACopyHasUncommittedChanges(t *testing.T) {
	from := t.TempDir()
	command(t, "bash", "-ec", `cd "$0"; git init -q; echo 1 >edited; echo 1 >deleted; git add .
		git -c user.name=a -c user.email=a@example.com commit -qm first; echo 2 >edited; echo 3 >new; rm deleted`, from)
	got := command(t, "bash", "-ec", `cd "$0"; grep . *`, copyRepository(t, from))
	if strings.TrimSpace(got) != "edited:2\nnew:3" {
		t.Errorf("the copy has %q", got)
	}
}
