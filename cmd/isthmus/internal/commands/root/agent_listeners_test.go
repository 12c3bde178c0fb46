package root

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestListenersFromEverySource: flags, the variable, the file and what --print-config prints all give the same listeners.
func TestListenersFromEverySource(t *testing.T) {
	const a, b = "name=a,address=127.0.0.1:9093,logins=scram,plain", "name=b,address=[::1]:9094"
	file := filepath.Join(t.TempDir(), "agent.yaml")
	printed := func(text string, args ...string) string {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		code, stdout, stderr := command(t, append([]string{"agent", "--group", "prod", "--roles", "produce", "--config", file, "--print-config"}, args...)...)
		if want := `listener: ["` + a + `", "` + b + `"]`; code != 0 || !strings.Contains(stdout, want) {
			t.Fatalf("%s %v: code %d, want %s\n%s%s", text, args, code, want, stdout, stderr)
		}
		return stdout
	}
	printed(printed("", "--listener", a, "--listener", b, "--kafka", ""))
	printed("listener:\r\n  - address: 127.0.0.1:9093\r\n    logins: [scram, plain]\r\n    name: a\r\n  - " + b + "\r\n")
	t.Setenv("ISTHMUS_LISTENER", a+","+b)
	printed("")
}
