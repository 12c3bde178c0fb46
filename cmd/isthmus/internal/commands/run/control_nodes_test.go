package run

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/server"
)

func TestAJoinTokenCanComeFromADataDirectory(t *testing.T) {
	dir := t.TempDir()
	identity := `{"format":1,"node":"1","cluster":"main","cluster_id":"id","incarnation":1,"ready":true}`
	if err := os.WriteFile(filepath.Join(dir, "node.json"), []byte(identity), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := authority.Open(authority.Options{Dir: server.AuthorityDir(dir), Cluster: "main", ClusterID: "id"}); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	cmd := newControlJoin()
	cmd.SetOut(&out)
	cmd.SetArgs([]string{"2=127.0.0.1:7402", "--data-dir", dir, "--output", "json"})
	if err := cmd.ExecuteContext(t.Context()); err != nil || !strings.Contains(out.String(), `"token"`) {
		t.Errorf("%v\n%s", err, &out)
	}
}
