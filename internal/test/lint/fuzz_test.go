package lint

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// As in go test, a pattern applies to a target's name alone. So ^ is the start of the name, and a file's name matches nothing.
func TestFuzzScriptSelectsTargetsByName(t *testing.T) {
	source, err := os.ReadFile("../../../scripts/fuzz.sh")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	script := filepath.Join(dir, "scripts/fuzz.sh")
	if err := errors.Join(
		os.Mkdir(filepath.Dir(script), 0o700),
		os.WriteFile(script, source, 0o600),
		os.WriteFile(filepath.Join(dir, "a_test.go"), []byte("func FuzzCheck(f *testing.F) {}\nfunc FuzzCheckAll(f *testing.F) {}\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	const check, all = "a_test.go:FuzzCheck\n", "a_test.go:FuzzCheckAll\n"
	for pattern, want := range map[string]string{"": check + all, "^FuzzCheck": check + all, "^FuzzCheck$": check, "All": all, "^Check": "", "a_test": ""} {
		if got, err := exec.Command("bash", script, "list", pattern).CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("pattern %q: %q, %v; want %q", pattern, got, err, want)
		}
	}
}
