package root

import (
	"os"
	"path/filepath"
	"testing"
)

// TestAdminCertNeedsADataDirectory: admin-cert says what is missing.
func TestAdminCertNeedsADataDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	refusal(t, 2, []string{"control", "admin-cert"}, "--data-dir")
	refusal(t, 1, []string{"control", "admin-cert", "--data-dir", dir}, "node.json", "started once")
	refusal(t, 1, []string{"control", "admin-cert", "--data-dir", dir, "--out", filepath.Join(dir, "out")}, "node.json", "started once")
	if _, err := os.Stat(filepath.Join(dir, "out")); err == nil {
		t.Error("a folder was made for nothing")
	}
}
