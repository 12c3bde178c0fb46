//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// managedIdentity returns variables that give a process a managed identity of Azure. Azurite accepts its tokens.
func managedIdentity(t *testing.T) []string {
	t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: []byte("nobody checks this key, but it has a least length")}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now := time.Now()
		token, err := jwt.Signed(signer).Claims(map[string]any{
			"aud": r.FormValue("resource"), "iss": "https://sts.windows.net/tenant/", "tid": "tenant", "oid": "control",
			"iat": now.Unix(), "nbf": now.Unix() - 60, "exp": now.Add(time.Hour).Unix(),
		}).Serialize()
		if err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]string{"access_token": token, "expires_on": fmt.Sprint(now.Add(time.Hour).Unix()), "token_type": "Bearer"})
	}))
	t.Cleanup(s.Close)
	return []string{"IDENTITY_ENDPOINT=" + s.URL, "IDENTITY_HEADER=secret"}
}

// TestIssuedSignatures: agents without any credentials of Azure write and read records at Azurite, with shared access signatures of the
// control plane.
func TestIssuedSignatures(t *testing.T) {
	t.Parallel()
	without := []string{"AZURE_STORAGE_KEY=", "AZURE_STORAGE_ACCOUNT="}
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), env: without, address: freeport.Of(t), controlHTTP: freeport.Of(t)}
	c.control = start(t, append(managedIdentity(t), without...), c.bin, "control", "--data-dir", filepath.Join(c.dir, "control"), "--bucket", "file://"+filepath.Join(c.dir, "bucket"),
		"--listen", c.address, "--http", c.controlHTTP, "--issue-bucket-tokens")
	ready(t, "control plane", c.controlHTTP)
	c.isthmus("share", "create", "orders", "--bucket", fmt.Sprintf("azblob://%s/%s?account=%s&endpoint=%s&ca=%s", need(t, "ISTHMUS_E2E_CLOUD_BUCKET"), prefixOf(t),
		need(t, "AZURE_STORAGE_ACCOUNT"), url.QueryEscape(need(t, "ISTHMUS_E2E_AZURE_TLS")), url.QueryEscape(need(t, "ISTHMUS_E2E_AZURE_CA"))))
	c.isthmus("topic", "create", "letters", "--share", "orders")
	c.isthmus("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders")
	c.isthmus("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "orders")
	prod, analytics := c.startAgent("prod", "produce", "--credentials", "issued"), c.startAgent("analytics", "fetch", "--credentials", "issued")
	ready(t, "agent", prod.http)
	ready(t, "agent", analytics.http)
	write(t, []*agent{prod}, &kgo.Record{Topic: "letters", Value: []byte("a")})
	if got := readAll(t, []*agent{analytics}, "letters"); len(got) != 1 || string(got[0].Value) != "a" {
		t.Errorf("read %v", got)
	}
	if events := c.isthmus("audit", "--share", "orders"); strings.Contains(events, "sig=") {
		t.Errorf("the audit shows a signature:\n%s", events)
	}
}
