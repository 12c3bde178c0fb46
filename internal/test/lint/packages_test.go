package lint

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPackageList: docs/reference/packages.md has every package, with the first sentence of its comment.
func TestPackageList(t *testing.T) {
	want := "# Packages\n\nEvery Go package of the main module, with the first sentence of its comment. `make reference` writes this page. " +
		"[Architecture](../architecture/README.md#folders) explains the layout.\n"
	section := ""
	for _, p := range packages(t) {
		if len(p.GoFiles) == 0 {
			continue
		}
		path := strings.TrimPrefix(p.ImportPath, module)
		if top, _, _ := strings.Cut(path, "/"); top != section {
			section = top
			want += fmt.Sprintf("\n## %s\n\n| package | what it is |\n| --- | --- |\n", top)
		}
		want += fmt.Sprintf("| `%s` | %s |\n", path, strings.ReplaceAll(p.Doc, "|", `\|`))
	}
	file := filepath.Join(repositoryRoot, "docs", "reference", "packages.md")
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("the packages or their comments have changed (%v): run make reference and commit the result", err)
	}
}
