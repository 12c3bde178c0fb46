package root

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestSystemdExamples reads the files of options that packages install, with every option that they suggest.
func TestSystemdExamples(t *testing.T) {
	suggested := regexp.MustCompile(`(?m)^#([a-z-]+: )`)
	for _, role := range []string{"agent", "catalog", "control"} {
		text, err := os.ReadFile(filepath.Join("../../../../../examples/systemd", role+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), role+".yaml")
		if err := os.WriteFile(file, suggested.ReplaceAll(text, []byte("$1")), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, _, stderr := command(t, role, "--config", file, "--print-config"); code != 0 {
			t.Errorf("isthmus %s refuses the suggested options: code %d\n%s", role, code, stderr)
		}
	}
}
