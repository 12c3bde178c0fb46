//go:build e2e

package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// TestTheCatalogChecksEachRequest runs a catalog with TLS and the right catalog, for a bucket in a folder.
func TestTheCatalogChecksEachRequest(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := startControl(t, func(c *controlConfig) {
		c.Admission.ClientCAs, c.AuditInterval = []string{"lab=" + ca.file}, 100*time.Millisecond
	})
	as := func(name string) []string {
		cert, key := ca.identity(name)
		return []string{"--login-cert", cert, "--login-key", key, "--control-pin", l.pin()}
	}
	admin := as("operator")
	run := func(line string) string { return l.operate(append(strings.Fields(line), admin...)...) }
	l.operate("binding", "create", "operator", "--uri", "spiffe://lab/operator", "--admin")
	for _, line := range []string{
		"binding create catalog --uri spiffe://lab/catalog --catalog", "binding create viewer --uri spiffe://lab/viewer --view",
		"binding create workers --uri spiffe://lab/worker --group maintenance --roles jobs", "grant create --group maintenance --access jobs",
		"grant create lab-table --group lab --access table --topic shop.paid",
		"topic create shop.paid", "topic create payroll", "table create shop.paid", "table create payroll",
	} {
		run(line)
	}
	l.addAgent("jobs-1", "maintenance", rolesOf("jobs"), func(c *agent.Config) {
		c.Login.Cert, c.Login.Key = ca.identity("worker")
		c.Login.Method, c.Login.Pin, c.Jobs.Poll = "mtls", l.pin(), 50*time.Millisecond
	})

	cert, key := ca.issue("tables", &x509.Certificate{IPAddresses: []net.IP{{127, 0, 0, 1}}})
	address, health := freeport.Of(t), freeport.Of(t)
	serve := []string{"catalog", "--control", l.controlAddr(), "--listen", address, "--http", health, "--tls-cert", cert, "--tls-key", key}
	refusal(t, 1, slices.Concat(serve, as("viewer")), "needs a binding with catalog")
	refusal(t, 1, append([]string{"table", "login", "lab", "--control", l.controlAddr()}, as("viewer")...), "admin")
	refusal(t, 1, append([]string{"grant", "list", "--control", l.controlAddr()}, as("catalog")...), "only for isthmus catalog")
	catalog := startProcess(t, slices.Concat(serve, as("catalog"))...)
	proc.AwaitReady(t, "the catalog", health)

	engine := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}, DisableKeepAlives: true}}
	ask := func(method, url, token string) (int, string) {
		r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
		l.must(err)
		r.Header.Set("Authorization", "Bearer "+token)
		response, err := engine.Do(r)
		l.must(err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		l.must(err)
		return response.StatusCode, string(body)
	}
	var secrets []string
	logIn := func(flags string) (token, tokenURL string) {
		login := decode[map[string]any](t, run("table login lab --output json "+flags))
		tokenURL = fmt.Sprintf("%s?grant_type=client_credentials&client_id=%s&client_secret=%s", login["token_url"], login["client_id"], login["client_secret"])
		_, body := ask(http.MethodPost, tokenURL, "")
		token = fmt.Sprint(decode[map[string]any](t, body)["access_token"])
		secrets = append(secrets, token, fmt.Sprint(login["client_secret"]))
		return token, tokenURL
	}
	load := func(name, token string) (int, string) {
		return ask(http.MethodGet, "https://"+address+"/v1/namespaces/default/tables/"+name, token)
	}
	expect := func(what, name, token string, want int) {
		t.Helper()
		if status, body := load(name, token); status != want {
			t.Errorf("%s: %d %.300s, want %d", what, status, body, want)
		}
	}
	first, firstURL := logIn("")
	second, _ := logIn("--name second")
	eventually.True(t, "both tables have a commit", func() bool { return strings.Count(run("table list -o json"), "metadata_location") == 2 })
	if status, body := load("shop_paid", first); status != http.StatusOK || !strings.Contains(body, `"table-uuid"`) {
		t.Errorf("the granted table: %d %s", status, body)
	}
	expect("another table", "payroll", first, http.StatusNotFound)
	rotated, _ := logIn("--rotate")
	expect("a token of the old secret", "shop_paid", first, http.StatusUnauthorized)
	if status, body := ask(http.MethodPost, firstURL, ""); status != http.StatusUnauthorized {
		t.Errorf("the old secret: %d %s", status, body)
	}
	expect("another login", "shop_paid", second, http.StatusOK)
	run("table logout lab/second")
	expect("a deleted login", "shop_paid", second, http.StatusUnauthorized)
	expect("the new secret", "shop_paid", rotated, http.StatusOK)
	run("grant delete lab-table")
	expect("a deleted grant", "shop_paid", rotated, http.StatusNotFound)

	var audit string
	eventually.True(t, "the audit has the loads and the wrong secret", func() bool {
		audit = run("audit --group lab -o json")
		return strings.Contains(audit, "loaded from the catalog") && strings.Contains(audit, "wrong secret, from 127.0.0.1")
	})
	if listed := run("table logins -o json"); !strings.Contains(listed, "last_used") || strings.Contains(listed, "second") || !strings.Contains(audit, "rotate table login lab") {
		t.Errorf("logins %s\naudit %s", listed, audit)
	}
	catalog.stops()
	for _, secret := range secrets {
		if catalog.logs(secret) || strings.Contains(audit, secret) {
			t.Errorf("the log or the audit has %s", secret)
		}
	}
}
