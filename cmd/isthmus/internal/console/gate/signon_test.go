package gate

import (
	"crypto/ecdsa"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/test/openid"
)

const consoleURL = "https://console.example.com"

// site is a control node, its provider, and a console whose pages show the person's rights. ann has view, and root has admin.
type site struct {
	t        *testing.T
	provider *openid.Provider
	node     *node.Node
	config   Config
	gate     *SignOn
	root     *client.Client
	ahead    atomic.Int64 // how far the clocks are ahead, in nanoseconds
}

type siteNode struct {
	*server.Node
	dial func(string) (*client.Client, error)
}

func (n siteNode) DialAs(token string) (*client.Client, error) { return n.dial(token) }

func (s *site) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func newSite(t *testing.T) *site {
	t.Parallel()
	s, quiet := &site{t: t, provider: openid.Start(t)}, slog.New(slog.DiscardHandler)
	s.provider.Register(consoleURL + CallbackPath)
	s.provider.Add("ann", nil)
	config := node.Default()
	config.Listen, config.HTTP, config.BucketURL, config.Raft.Dir = "127.0.0.1:0", "", "mem://"+t.Name(), t.TempDir()
	config.Raft.ElectionTimeout = time.Minute // a single node elects itself at once
	t.Cleanup(func() { memstore.Forget(t.Name()) })
	var err error
	s.node, err = node.Start(t.Context(), config, node.Deps{Log: quiet, Registry: prometheus.NewRegistry(), Wall: s.now})
	s.must(err)
	t.Cleanup(func() { s.must(s.node.Stop(t.Context())) })
	s.must(s.node.Server().WaitReady(t.Context()))

	open := client.Default()
	open.Addrs = []string{s.node.Server().Addr().String()}
	first, err := client.Dial(open, quiet, prometheus.NewRegistry())
	s.must(err)
	s.must(errors.Join(first.PutBinding(t.Context(), client.Binding{Name: "root", Match: s.match("sub", "root"), Admin: true}), first.Close()))
	token, err := s.node.Server().SignOn(identity.Person{Issuer: s.provider.URL, Name: "root", Claims: map[string][]string{"sub": {"root"}}})
	s.must(err)
	s.root, err = s.node.DialAs(token)
	s.must(err)
	t.Cleanup(func() { s.must(s.root.Close()) })
	s.must(s.root.PutBinding(t.Context(), client.Binding{Name: "ann", Match: s.match("email", "Ann@Example.com"), View: true}))

	s.config = Config{URL: consoleURL, Issuer: s.provider.URL, ClientID: openid.ClientID, SecretFile: filepath.Join(t.TempDir(), "secret")}
	s.must(os.WriteFile(s.config.SecretFile, []byte("\ufeff"+openid.Secret+"\r\n"), 0o600))
	s.gate = s.newGate()
	return s
}

// newGate returns a console that shares nothing with others but the cluster, like that of another node.
func (s *site) newGate() *SignOn {
	gate := newSignOn(s.config, s.config.Address(nil), siteNode{s.node.Server(), s.node.DialAs}, slog.New(slog.DiscardHandler), s.now, func(find finder) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			p, err := find(r)
			var rights client.Rights
			if err == nil && r.Method == http.MethodPost {
				err = p.Client.PutGrant(r.Context(), client.AccessGrant{Name: "new", Group: "lab", Share: "default", Access: "fetch"})
			} else if err == nil {
				rights, err = p.Client.Rights(r.Context())
			}
			if err != nil {
				http.Error(w, err.Error(), http.StatusForbidden)
				return
			}
			fmt.Fprintln(w, "page of", rights.Name, rights.Bindings)
		})
	})
	s.t.Cleanup(gate.Close)
	return gate
}

func (s *site) match(claim, value string) client.Match {
	return client.Match{Method: access.MethodSSO, Issuer: s.provider.URL, Claim: claim, Subject: value}
}

func (s *site) browser() *browser { return newBrowser(s.gate, consoleURL) }

// callback lets a browser ask for a page and sign on at the provider. It returns the URL to which the provider sends the browser.
func (s *site) callback(b *browser, path, name string) string {
	s.t.Helper()
	w := b.get(path)
	if w.Code != http.StatusSeeOther {
		s.t.Fatalf("%s without a login: %d %s", path, w.Code, w.Body)
	}
	return s.provider.Approve(w.Header().Get("Location"), name)
}

func (s *site) signedOn(name string) *browser {
	s.t.Helper()
	b := s.browser()
	want(s.t, "sign-on of "+name, b.get(s.callback(b, "/", name)), 200)
	return b
}

const cookieName = "__Host-" + tokenCookie

func TestSignOn(t *testing.T) {
	s := newSite(t)
	b := s.browser()
	first, second := s.callback(b, "/topics?q=a%20b", "ann"), s.callback(b, "/%2F/example.org", "ann")
	b.to = s.newGate()
	if w := b.get(first); w.Code != 200 || w.Header().Get("Refresh") != "0; url=/topics?q=a%20b" {
		t.Errorf("the first tab, at another node: %d %v %s", w.Code, w.Header(), w.Body)
	}
	if w := b.get(second); w.Code != 200 || w.Header().Get("Refresh") != "0; url=/%2F/example.org" {
		t.Errorf("the second tab: %d %v", w.Code, w.Header())
	}
	if c := b.cookies[cookieName]; c == nil || !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || c.MaxAge > 15*60+1 {
		t.Fatalf("cookie %v", c)
	}
	b.to = s.gate
	want(t, "a page", b.get("/"), 200, "page of ann@example.com [ann]")
	want(t, "a change with view", b.send("POST", "/"), 403, "it needs a binding with admin")

	s.provider.Add("bob", map[string]any{"groups": []string{"x", "orders"}})
	s.must(s.root.PutBinding(t.Context(), client.Binding{Name: "team", Match: s.match("groups", "orders"), Own: []string{"default"}}))
	s.must(s.root.PutBinding(t.Context(), client.Binding{Name: "all", Match: s.match("email", "*@example.com"), Member: []string{"lab"}}))
	bob := s.signedOn("bob")
	want(t, "a page of bob", bob.get("/"), 200, "[all team]")
	want(t, "a forged change", bob.send("POST", "/", "Sec-Fetch-Site", "cross-site"), 403, "another site")
	want(t, "a change with own", bob.send("POST", "/"), 200)
	events, _, err := s.root.AuditPage(t.Context(), client.AuditSearch{Contains: "bob@example.com"})
	if err != nil || len(events) != 2 || events[0].Kind != access.AuditLogin || events[1].Kind != access.AuditChange {
		t.Errorf("the audit: %+v, %v", events, err)
	}
}

func TestCookieIsCheckedAtEachRequest(t *testing.T) {
	s := newSite(t)
	refused := func(what string, b *browser) {
		t.Helper()
		want(t, what+", a page", b.get("/"), http.StatusSeeOther)
		want(t, what+", a stream", b.get("/", "Accept", "text/event-stream"), 401)
		want(t, what+", a form", b.send("POST", "/"), 401, "Nothing was changed")
	}
	with := func(token string) *browser {
		b := s.browser()
		b.cookies[cookieName] = &http.Cookie{Name: cookieName, Value: token}
		return b
	}
	refused("no cookie", s.browser())
	ann := s.signedOn("ann")
	token := ann.cookies[cookieName].Value
	root, err := s.node.Server().SignOn(identity.Person{Issuer: s.provider.URL, Name: "root", Claims: map[string][]string{"sub": {"root"}}})
	s.must(err)
	refused("another's claims with its signature", with(root[:strings.LastIndex(root, ".")]+token[strings.LastIndex(token, "."):]))
	refused("no signature", with(token[:strings.LastIndex(token, ".")+1]))

	s.must(s.root.PutBinding(t.Context(), client.Binding{Name: "ann", Match: s.match("email", "bob@example.com"), View: true}))
	refused("a binding for somebody else", ann)
	s.must(s.root.PutBinding(t.Context(), client.Binding{Name: "ann", Match: s.match("email", "Ann@Example.com"), View: true}))

	want(t, "signing out by GET", ann.get(signOutPath), 404)
	want(t, "before signing out", ann.get("/"), 200)
	want(t, "signing out", ann.send("POST", signOutPath), 200, "signed out")
	refused("signed out", ann)
	copied := with(token)
	refused("a copy of the cookie", copied)
	copied.to = s.newGate()
	want(t, "a copy at another node", copied.get("/"), 403, "has signed out")

	expiring := with(root)
	want(t, "a valid cookie", expiring.get("/"), 200)
	s.ahead.Store(int64(15 * time.Minute))
	refused("expired", expiring)
}

func TestForgedSignOnsAreRefused(t *testing.T) {
	s := newSite(t)
	refused := func(what string, b *browser, w *httptest.ResponseRecorder, status int, says string) {
		t.Helper()
		if want(t, what, w, status, says); b.cookies[cookieName] != nil {
			t.Errorf("%s: the browser has got a token", what)
		}
	}
	victim, thief := s.browser(), s.browser()
	ofVictim, ofThief := s.callback(victim, "/", "ann"), s.callback(thief, "/", "ann")
	refused("the callback of another browser", victim, victim.get(ofThief), 400, "did not begin")
	stranger := s.browser()
	refused("a callback without a cookie", stranger, stranger.get(ofVictim), 400, "did not begin")
	query := func(callback string) url.Values {
		u, err := url.Parse(callback)
		s.must(err)
		return u.Query()
	}
	stolen := query(ofThief)
	stolen.Set("code", query(ofVictim).Get("code"))
	refused("a stolen code", thief, thief.get(CallbackPath+"?"+stolen.Encode()), 403, "invalid_grant")
	stolen.Set("error", "<script>")
	refused("the provider's refusal", thief, thief.get(CallbackPath+"?"+stolen.Encode()), 403, "&lt;script&gt;")

	for says, tamper := range map[string]func(map[string]any, **ecdsa.PrivateKey){
		"is not signed by":       func(_ map[string]any, key **ecdsa.PrivateKey) { *key = openid.NewKey(t) },
		"is from":                func(c map[string]any, _ **ecdsa.PrivateKey) { c["iss"] = s.provider.URL + "/other" },
		"is for another client":  func(c map[string]any, _ **ecdsa.PrivateKey) { c["aud"] = "other" },
		"for another client":     func(c map[string]any, _ **ecdsa.PrivateKey) { c["aud"] = []string{openid.ClientID, "other"} },
		"is for another sign-on": func(c map[string]any, _ **ecdsa.PrivateKey) { delete(c, "nonce") },
		"expired at":             func(c map[string]any, _ **ecdsa.PrivateKey) { c["exp"] = time.Now().Add(-time.Hour).Unix() },
		"names nobody":           func(c map[string]any, _ **ecdsa.PrivateKey) { c["sub"] = "" },
		"--claim sub=id-of-ann":  func(c map[string]any, _ **ecdsa.PrivateKey) { c["email_verified"] = false },
	} {
		s.provider.Tamper(tamper)
		b := s.browser()
		refused(says, b, b.get(s.callback(b, "/", "ann")), 403, says)
	}
	s.provider.Tamper(nil)
	s.ahead.Store(int64(attemptLife + time.Minute))
	refused("an old attempt", thief, thief.get(ofThief), 400, "took too long")
}

func TestUnboundPersonLearnsTheCommand(t *testing.T) {
	s := newSite(t)
	s.provider.Add("eve", map[string]any{"email": "<b>$(id)@example.org", "groups": []string{"<i>"}})
	b := s.browser()
	want(t, "no binding", b.get(s.callback(b, "/", "eve")), 403,
		"isthmus binding create b---id --issuer "+s.provider.URL+" --claim &#39;email=&lt;b&gt;$(id)@example.org&#39; --view", "&lt;i&gt;")
	s.provider.Add("max", map[string]any{"email": "max@example.org", "_claim_names": map[string]any{"groups": "src1"}})
	b = s.browser()
	want(t, "too many groups", b.get(s.callback(b, "/", "max")), 403, "above 200", "assigned to the application")
}

func TestSignOnsOfAPersonAreBounded(t *testing.T) {
	s := newSite(t)
	for n := 0; ; n++ {
		b := s.browser()
		w := b.get(s.callback(b, "/", "ann"))
		if w.Code != 200 {
			if want(t, "too many", w, 503, "which is the limit"); n < 60 {
				t.Errorf("refused after %d", n)
			}
			break
		}
	}
	s.gate.sessions.mu.Lock()
	defer s.gate.sessions.mu.Unlock()
	if n := len(s.gate.sessions.byToken); n > maxSessionsOfPerson {
		t.Errorf("%d clients for one person", n)
	}
}
