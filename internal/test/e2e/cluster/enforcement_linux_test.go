//go:build e2e

package cluster

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestOlderClusterKeepsItsRule starts on the data of an earlier version. It has grants for the group partner, and no binding.
func TestOlderClusterKeepsItsRule(t *testing.T) {
	if !isolated(t) {
		return
	}
	dir := t.TempDir()
	unpackCluster(t, repository+"/internal/test/compat/testdata/690e28d/cluster.tar.gz", dir)
	t.Chdir(dir)
	// The bucket has the address that is stored. A node whose folder has moved waits for two looks at its turn.
	l := startControlOn(t, dir, "file:///proc/self/cwd/bucket", func(c *controlConfig) { c.Raft.TurnLook = 500 * time.Millisecond })
	var logged lockedBuffer
	l.log = slog.New(slog.NewTextHandler(&logged, nil))
	l.addAgent("etl-1", "etl", rolesOf("fetch"))
	eventually.True(t, "the agent's log says it", func() bool { return strings.Contains(logged.String(), "access is not enforced") })
	for _, line := range append([]string{"grant create --group audit --access fetch", "grant delete audit-fetch-default"}, aboutAccess...) {
		if said := l.prints(line, "not enforced", "isthmus grant enforce"); strings.Contains(said, "first grant") {
			t.Errorf("isthmus %s:\n%s", line, said)
		}
	}
	l.prints("grant enforce --dry-run", "group etl (1 agent) would lose the access fetch", "nothing was changed")
	l.prints("access events --group etl", "none needed")
	var done enforced
	l.must(json.Unmarshal([]byte(l.operate("grant", "enforce", "-o", "json")), &done))
	if want := (enforced{true, []lostAccess{{"etl", "fetch", 1, "isthmus grant create --group etl --access read"}}}); !reflect.DeepEqual(done, want) {
		t.Errorf("%+v, want %+v", done, want)
	}
	if said := l.prints("access events --group etl", "no read access: it has no grant"); strings.Contains(said, "not enforced") {
		t.Errorf("after grant enforce:\n%s", said)
	}
}

func unpackCluster(t *testing.T, archive, dir string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	f, err := os.Open(archive)
	must(err)
	defer f.Close()
	plain, err := gzip.NewReader(f)
	must(err)
	for files := tar.NewReader(plain); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		must(err)
		if h.Typeflag == tar.TypeDir {
			must(os.MkdirAll(filepath.Join(dir, h.Name), 0o700))
			continue
		}
		content, err := io.ReadAll(files)
		must(err)
		must(os.WriteFile(filepath.Join(dir, h.Name), content, 0o600))
	}
}
