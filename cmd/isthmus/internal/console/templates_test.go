package console

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// In the playground, a copied command must name its account, or it would act on a real cluster.
func TestCommandsThatTemplatesBuildCanBePasted(t *testing.T) {
	files, err := filepath.Glob("templates/*.html")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range regexp.MustCompile(`template "command" \((\w+)`).FindAllStringSubmatch(string(text), -1) {
			if call[1] != "command" && call[1] != "pasted" {
				t.Errorf("%s builds a command with %s: pass it through pasted", file, call[1])
			}
		}
	}
}
