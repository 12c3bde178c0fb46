//go:build e2e

package cluster

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/agent"
)

// TestCredentialsThatDontFit: an agent says at its start which setting keeps it from a bucket of Google or Azure, and uses no other
// credentials instead.
func TestCredentialsThatDontFit(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	store := httptest.NewServer(http.NotFoundHandler()) // nothing is stored in this test
	t.Cleanup(store.Close)
	const account = "orders@acme.iam.gserviceaccount.com"
	w.operate("share", "create", "google", "--bucket", "gs://orders?endpoint="+store.URL, "--role", "inside/fetch="+account)
	for _, group := range []string{"elsewhere", "inside"} {
		w.operate("group", "create", group)
	}
	for _, share := range []string{"google", "default"} { // an agent that can use none of its shares doesn't start
		w.operate("grant", "create", "--group", "elsewhere", "--access", "produce", "--share", share)
		w.operate("grant", "create", "--group", "inside", "--access", "fetch", "--share", share)
	}
	mode := func(mode string) func(*agent.Config) {
		return func(c *agent.Config) { c.Credentials.Mode = mode }
	}
	t.Setenv("AWS_PROFILE", "named") // this machine is at home at AWS
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "")
	for name, c := range map[string]struct {
		group, role, mode string
		says              []string // nothing: it fits
	}{
		"no identity":                           {"elsewhere", "produce", "assume", []string{"names no identity", "--credentials assume", "--role elsewhere/produce=NAME@PROJECT", "--credentials ambient"}},
		"no identity, and none is needed":       {"elsewhere", "produce", "", nil},
		"Google doesn't know AWS":               {"inside", "fetch", "", []string{account, "workloadIdentityPools", "that runs at AWS"}},
		"no token":                              {"inside", "fetch", "web-identity", []string{"AWS_WEB_IDENTITY_TOKEN_FILE"}},
		"the machine's own, whatever the share": {"inside", "fetch", "ambient", nil},
	} {
		t.Run(name, func(t *testing.T) {
			logged, err := w.tryStart(c.group, c.role, mode(c.mode))
			if err != nil {
				t.Error(err)
			}
			if strings.Contains(logged, "level=ERROR") != (c.says != nil) {
				t.Errorf("the log has an error: %v, want %v\n%s", c.says == nil, c.says != nil, logged)
			}
			for _, word := range c.says {
				if !strings.Contains(logged, word) {
					t.Errorf("the log does not say %q:\n%s", word, logged)
				}
			}
		})
	}
	refusal(t, 2, []string{"control", "--data-dir", t.TempDir(), "--bucket", "gs://orders?endpoint=" + store.URL, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0",
		"--meta-role-arn", "arn:aws:iam::111111111111:role/control"}, "--meta-role-arn", "gs://")
}
