//go:build e2e

package cluster

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

// TestProgramsCreateTheirTopics: clients of a group that may read, write and create topics create them with configs, in the
// share of the grant. Those of a group with one role can't.
func TestProgramsCreateTheirTopics(t *testing.T) {
	t.Parallel()
	t.Cleanup(func() { memstore.Forget("TEST") })
	w := startBoundCluster(t, accessConfig)
	w.run("group", "create", "streams", "--roles", "produce,fetch")
	w.run("binding", "create", "streams", "--uri", "spiffe://lab/streams/*", "--group", "streams", "--roles", "produce,fetch")
	w.run("grant", "create", "--group", "streams", "--access", "produce", "--share", "ledger", "--prefix", "app-", "--create-topics")
	w.run("grant", "create", "--group", "streams", "--access", "fetch", "--share", "ledger", "--prefix", "app-")
	cert, key := w.ca.identity("streams/one")
	w.addAgent("streams-1", "streams", rolesOf("produce", "fetch"), func(c *agent.Config) {
		c.Login.Method, c.Login.Cert, c.Login.Key, c.Login.Pin = "mtls", cert, key, w.pin()
	})

	compact := map[string]*string{"cleanup.policy": kadm.StringPtr("compact")}
	made, err := w.admin("streams").CreateTopic(w.ctx, 3, -1, compact, "app-changelog")
	if err != nil || made.Err != nil {
		t.Fatalf("create a topic: %v, %+v", err, made)
	}
	var topic struct{ Share string }
	w.must(json.Unmarshal([]byte(w.run("topic", "describe", "app-changelog", "-o", "json")), &topic))
	if topic.Share != "ledger" {
		t.Errorf("the topic belongs to share %q", topic.Share)
	}
	for group, name := range map[string]string{"streams": "other", "prod": "app-prod", "analytics": "app-analytics"} {
		if made, err := w.admin(group).CreateTopic(w.ctx, 1, -1, compact, name); !errors.Is(made.Err, kerr.TopicAuthorizationFailed) {
			t.Errorf("group %s creates %s: %v, %+v", group, name, err, made)
		}
	}
}
