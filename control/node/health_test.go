package node

import (
	"net/http"
	"testing"

	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// A deployment replaces a node whose start doesn't pass, and one at a standby may wait for years.
func TestANodeAtAStandbyHasStartedButIsNotReady(t *testing.T) {
	n, config := &Node{}, Config{Health: freeport.Of(t)}
	if err := n.serveHTTP(config, obs.NewRegistry()); err != nil {
		t.Fatal(err)
	}
	defer n.Stop(t.Context())
	passes := func(path string) bool {
		answer, err := http.Get("http://" + config.Health + path)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	}
	for _, waiting := range []string{raft.WaitsAtCopy, "waiting for the bucket"} {
		if n.waiting.Store(&waiting); passes("/startupz") != (waiting == raft.WaitsAtCopy) || passes("/readyz") {
			t.Errorf("%s: /startupz passes: %t, /readyz: %t", waiting, passes("/startupz"), passes("/readyz"))
		}
	}
}
