package lint

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write cmd/isthmus/dependencies.txt and docs/reference/packages.md")

// TestDependencies makes the program's growth visible in a review. Every user compiles and loads each package that it imports.
func TestDependencies(t *testing.T) {
	list := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", "./cmd/isthmus")
	list.Dir, list.Env, list.Stderr = repositoryRoot, append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0"), os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	count := map[string]int{}
	for name := range strings.FieldsSeq(string(out)) {
		count[name]++
	}
	want := "# The modules in the program for Linux, and how many of their packages. make reference writes this file.\n"
	for _, name := range slices.Sorted(maps.Keys(count)) {
		want += fmt.Sprintf("%s %d\n", name, count[name])
	}
	file := filepath.Join(repositoryRoot, "cmd", "isthmus", "dependencies.txt")
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("the program's dependencies have changed (%v). If it needs them, run make reference and commit the result", err)
	}
}
