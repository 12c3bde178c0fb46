package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog/vend"
	"github.com/isthmusdata/isthmus/control/client"
)

// rig is an API with a control plane and a cloud of its own. The login G has the secret secret-G and the token token-G.
type rig struct {
	t       testing.TB
	api     *api
	handler http.Handler
	now     time.Time
	dir     string

	granted   map[string][]string // tables of the namespace shop, by group
	pointer   string
	until     time.Time
	away      error
	vendFault error

	calls, sessions int
}

func newRig(t testing.TB) *rig {
	r := &rig{t: t, now: time.Unix(1_800_000_000, 0), dir: t.TempDir(), granted: map[string][]string{"lab": {"a", "b", "c"}, "ads": {"a"}}}
	r.commit("1.json", `{"version":1}`)
	log, m := slog.New(slog.DiscardHandler), newMetrics(prometheus.NewRegistry())
	r.api = &api{
		control: r, files: newFiles(r, 100, log, m), budgets: newBudgets(10, []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, m),
		url: "https://tables", log: log, m: m, now: func() time.Time { return r.now },
	}
	r.api.files.now, r.handler = r.api.now, r.api.handler()
	return r
}

func (r *rig) commit(pointer, content string) {
	r.pointer = pointer
	if err := os.WriteFile(filepath.Join(r.dir, pointer), []byte(content), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) called(texts ...string) error {
	r.calls++
	if slices.ContainsFunc(texts, func(s string) bool { return !utf8.ValidString(s) || len(s) > 3*maxField }) {
		r.t.Errorf("the control plane can't take %q", texts)
	}
	return r.away
}

func (r *rig) IssueTableToken(_ context.Context, p client.TableProof) (client.TableToken, error) {
	if err := r.called(p.ID, p.Secret, p.Token); err != nil {
		return client.TableToken{}, err
	}
	for group := range r.granted {
		if (p.ID == group && p.Secret == "secret-"+group) || (p.ID == "" && p.Token == "token-"+group) {
			return client.TableToken{Value: "token-" + group, Life: time.Hour, Login: group}, nil
		}
	}
	return client.TableToken{}, client.ErrTableLogin
}

func (r *rig) GrantedTables(_ context.Context, q client.TableQuery) (g client.GrantedTables, err error) {
	if err := r.called(q.Token, q.Namespace, q.Table); err != nil {
		return g, err
	}
	group, ok := strings.CutPrefix(q.Token, "token-")
	names, known := r.granted[group]
	if !ok || !known || q.Group != "" {
		return g, client.ErrTableLogin
	}
	g = client.GrantedTables{Login: group, Share: client.Share{Name: "Shop", Bucket: "file://" + r.dir}}
	for _, name := range names {
		if q.Namespace == "" || q.Namespace == "shop" {
			g.Namespaces = []string{"shop"}
		}
		if q.Namespace == "shop" && (q.Table == "" || q.Table == name) {
			g.Tables = append(g.Tables, client.GrantedTable{Name: name, Location: "s3://b/" + name, Pointer: r.pointer, Until: r.until})
		}
	}
	return g, nil
}

func (r *rig) Session(_ context.Context, want *vend.Request) (vend.Session, error) {
	r.sessions++
	return vend.Session{Secrets: map[string]string{"key": fmt.Sprint(want.Login, "-", want.Table.Name, "-", r.sessions)}}, r.vendFault
}

// ask sends a line of the form METHOD PATH [BODY], and returns the status and the body.
func (r *rig) ask(line, token string, headers ...string) string {
	parts := append(strings.SplitN(line, " ", 3), "")
	request := httptest.NewRequest(parts[0], parts[1], strings.NewReader(parts[2]))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Authorization", "Bearer "+token)
	for pair := range slices.Chunk(headers, 2) {
		if request.Header.Set(pair[0], pair[1]); pair[0] == "From" {
			request.RemoteAddr = pair[1]
		}
	}
	w := httptest.NewRecorder()
	r.handler.ServeHTTP(w, request)
	return fmt.Sprint(w.Code, " ", w.Body)
}

func (r *rig) expect(got string, status int, part string) {
	r.t.Helper()
	if !strings.HasPrefix(got, fmt.Sprint(status)) || !strings.Contains(got, part) {
		r.t.Errorf("got %s, want %d with %s", got, status, part)
	}
}

const (
	loadA  = "GET /v1/namespaces/shop/tables/a"
	renewA = loadA + "/credentials"
	logIn  = "POST /v1/oauth/tokens grant_type=client_credentials&client_id=lab&client_secret="
)

var exchanges = []struct {
	request, token string
	status         int
	answer         string
}{
	{logIn + "secret-lab", "", 200, `"access_token":"token-lab","expires_in":3600`},
	{logIn + "secret-lab%0D%0A", "", 200, "token-lab"},
	{"POST /v1/oauth/tokens?grant_type=client_credentials&client_id=lab&client_secret=secret-lab", "", 200, "token-lab"},
	{logIn + "secret-ads", "token-lab", 401, `"error":"invalid_client"`},
	{"POST /v1/oauth/tokens grant_type=client_credentials", "token-lab", 401, "invalid_client"},
	{"POST /v1/oauth/tokens grant_type=" + grantExchange, "token-ads", 200, "token-ads"},
	{"POST /v1/oauth/tokens grant_type=password", "", 400, "unsupported_grant_type"},
	{"POST /v1/oauth/tokens %zz", "", 400, "invalid_request"},
	{"GET /v1/config", "", 401, `"code":401`},
	{"GET /v1/config?warehouse=any", "token-lab", 200, `"HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}"`},
	{"GET /v1/namespaces", "token-lab", 200, `{"namespaces":[["shop"]],"next-page-token":null}`},
	{"GET /v1/namespaces?parent=shop", "token-lab", 200, `"namespaces":[]`},
	{"GET /v1/namespaces?parent=other", "token-lab", 404, "NoSuchNamespaceException"},
	{"GET /v1/namespaces/SHOP", "token-lab", 200, `"namespace":["shop"]`},
	{"HEAD /v1/namespaces/shop", "token-lab", 204, ""},
	{"GET /v1/namespaces/%FF/tables", "token-lab", 404, "NoSuchNamespaceException"},
	{"GET /v1/namespaces/shop/tables?pageSize=1", "token-lab", 200, `"name":"c","namespace":["shop"]}],"next-page-token":null`},
	{"GET /v1/namespaces/shop/tables?pageSize=2&pageToken=", "token-lab", 200, `"name":"b","namespace":["shop"]}],"next-page-token":"b"`},
	{"GET /v1/namespaces/shop/tables?pageSize=1&pageToken=b", "token-lab", 200, `[{"name":"c","namespace":["shop"]}],"next-page-token":null`},
	{"GET /v1/namespaces/shop/tables?pageSize=0", "token-lab", 400, "BadRequestException"},
	{loadA, "token-lab", 200, `{"config":{},"metadata-location":"s3://b/a/1.json","storage-credentials":[],"metadata":{"version":1}}`},
	{renewA, "token-lab", 200, `{"storage-credentials":[{"prefix":"s3://b/a","config":{"key":"lab-a-1"}}]}`},
	{"HEAD /v1/namespaces/shop/tables/b", "token-lab", 204, ""},
	{"HEAD /v1/namespaces/shop/tables/b", "token-ads", 404, ""},
	{"GET /v1/namespaces/shop/tables/b/credentials", "token-ads", 404, "NoSuchTableException"},
	{"DELETE /v1/namespaces/shop/tables/a", "token-lab", 403, "read-only"},
	{"POST /v1/transactions/commit {}", "token-lab", 403, "read-only"},
	{"GET /v1/v1/config", "token-lab", 404, "ends before /v1"},
}

func TestProtocol(t *testing.T) {
	r := newRig(t)
	for _, e := range exchanges {
		r.expect(r.ask(e.request, e.token), e.status, e.answer)
	}
	r.expect(r.ask(loadA, "token-ads", "X-Iceberg-Access-Delegation", "remote-signing,vended-credentials"), 200, `"config":{"key":"ads-a-2"},"metadata-location"`)
	r.expect(r.ask("POST /v1/oauth/tokens grant_type="+grantExchange, "", "Authorization", "Basic bGFiOnNlY3JldC1sYWI="), 200, "token-lab")
}

func TestCachesOutliveNoGrant(t *testing.T) {
	r := newRig(t)
	r.expect(r.ask(loadA, "token-lab"), 200, `"version":1`)
	r.commit("1.json", "a cached file isn't read again")
	r.expect(r.ask(loadA, "token-lab"), 200, `"version":1`)
	r.commit("2.json", `{"version":2}`)
	r.expect(r.ask(loadA, "token-lab"), 200, `"version":2`)
	r.commit("3.json", `{"broken`)
	r.expect(r.ask(loadA, "token-lab"), 500, "can't read the metadata")

	r.expect(r.ask(renewA, "token-lab"), 200, "lab-a-1")
	r.until = r.now.Add(time.Minute)
	r.expect(r.ask(renewA, "token-lab"), 200, "lab-a-2")
	r.now, r.vendFault = r.now.Add(sessionReuse), errors.New("arn:hidden")
	for range 2 {
		if got := r.ask(renewA, "token-lab"); !strings.HasPrefix(got, "500") || strings.Contains(got, "hidden") || r.sessions != 3 {
			t.Errorf("after %d sessions: %s", r.sessions, got)
		}
	}
	r.now, r.vendFault = r.now.Add(failureReuse), nil
	r.expect(r.ask(renewA, "token-lab"), 200, "lab-a-4")

	r.away = client.ErrSuspended
	r.expect(r.ask(renewA, "token-lab"), 503, "suspended after a restore")
	r.away = client.ErrUnavailable
	r.expect(r.ask(renewA, "token-lab"), 503, "ServiceUnavailableException")
	r.away, r.granted["lab"] = nil, nil
	r.expect(r.ask(renewA, "token-lab"), 404, "no grant")
	delete(r.granted, "lab")
	r.expect(r.ask(renewA, "token-lab"), 401, "NotAuthorizedException")
}

func TestMetadataFitsTheCache(t *testing.T) {
	f := newRig(t).api.files
	for i, size := range []int{40, 40, 40, 101, 10, 100} {
		f.keep(fmt.Sprint(i%3), metadataFile{"p", make([]byte, size)})
		sum := 0
		for _, file := range f.metadata.Values() {
			sum += len(file.content)
		}
		if sum != f.used || sum > f.room || f.metadata.Contains(fmt.Sprint(i%3)) != (size <= f.room) {
			t.Errorf("after %d bytes, the cache has %d and counts %d", size, sum, f.used)
		}
	}
}

func TestBudgetsAreApart(t *testing.T) {
	r := newRig(t)
	r.expect(r.ask(logIn+"secret-lab", ""), 200, "")
	for range failureBurst {
		r.expect(r.ask(logIn+"wrong", "", "From", "[2001:db8::1]:1"), 401, "")
	}
	calls := r.calls
	r.expect(r.ask(logIn+"wrong", "", "From", "[2001:db8::2]:1", "X-Forwarded-For", "192.0.2.9"), 429, "temporarily_unavailable")
	r.expect(r.ask(loadA, "wrong", "From", "10.0.0.1:1", "X-Forwarded-For", "192.0.2.9, 2001:db8::1, 10.0.0.2"), 429, "from 2001:db8::1")
	if r.calls != calls {
		t.Error("refused requests reach the control plane")
	}
	r.expect(r.ask(loadA, "token-ads", "From", "10.0.0.1:1", "X-Forwarded-For", "2001:db8::1, 192.0.2.9"), 200, "")

	for i := range strangerBurst {
		r.ask(loadA, "wrong", "From", fmt.Sprintf("198.18.%d.%d:1", i/256, i%256))
	}
	r.expect(r.ask(loadA, "wrong"), 429, "too many new logins")
	for range 10 * groupBurst {
		r.expect(r.ask(loadA, "token-lab", "From", "[2001:db8::1]:1"), 200, "")
	}
	r.expect(r.ask(loadA, "token-lab"), 429, "group lab")
	r.expect(r.ask(loadA, "token-ads"), 200, "")
	r.now = r.now.Add(time.Second)
	r.expect(r.ask(loadA, "token-lab"), 200, "")
}

type connection struct {
	net.Conn
	from   string
	closed bool
}

func (c *connection) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.from)} }

func (c *connection) Close() error {
	c.closed = true
	return nil
}

func TestConnectionsOfAnAddress(t *testing.T) {
	b := newRig(t).api.budgets
	for from, limited := range map[string]bool{"192.0.2.1": true, "192.0.2.2": true, "10.0.0.1": false} {
		for i := range connectionsOfAddress + 1 {
			c := &connection{from: from}
			if b.connectionChanged(c, http.StateNew); c.closed != (limited && i == connectionsOfAddress) {
				t.Errorf("connection %d of %s is closed: %v", i, from, c.closed)
			}
			defer b.connectionChanged(c, http.StateClosed)
		}
	}
	t.Cleanup(func() {
		if len(b.connections) > 0 {
			t.Errorf("left: %v", b.connections)
		}
	})
}

// FuzzRequest checks that every answer is JSON, and that a table is shown only for a token with a grant.
func FuzzRequest(f *testing.F) {
	for _, e := range exchanges {
		parts := append(strings.SplitN(e.request, " ", 3), "")
		f.Add(parts[0], parts[1], parts[2], "Bearer "+e.token, "192.0.2.1, 10.0.0.2")
	}
	r := newRig(f)
	f.Fuzz(func(t *testing.T, method, target, body, authorization, forwarded string) {
		request, err := http.NewRequestWithContext(t.Context(), method, "http://tables"+target, strings.NewReader(body))
		if err != nil {
			return
		}
		r.t, r.now, request.RemoteAddr = t, r.now.Add(time.Second), "10.0.0.1:1"
		request.Header = http.Header{"Authorization": {authorization}, "X-Forwarded-For": {forwarded}, "Content-Type": {"application/x-www-form-urlencoded"}}
		w := httptest.NewRecorder()
		r.handler.ServeHTTP(w, request)
		switch answer := w.Body.String(); {
		case w.Code >= 500, w.Code != http.StatusNoContent && w.Code/100 != 3 && !json.Valid(w.Body.Bytes()):
			t.Errorf("%d %s", w.Code, answer)
		case w.Code == http.StatusOK && strings.Contains(answer, "s3://b/b") && !strings.Contains(authorization, "token-lab"):
			t.Errorf("%q gets %s", authorization, answer)
		}
	})
}
