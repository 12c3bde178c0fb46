package gate

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
)

// browser keeps cookies, and sends them with every request to a handler.
type browser struct {
	to      http.Handler
	origin  string
	cookies map[string]*http.Cookie
}

func newBrowser(to http.Handler, origin string) *browser {
	return &browser{to, origin, map[string]*http.Cookie{}}
}

// send sends a request for a path or URL. headers are names and values.
func (b *browser) send(method, target string, headers ...string) *httptest.ResponseRecorder {
	if strings.HasPrefix(target, "/") {
		target = b.origin + target
	}
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, target, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	for _, c := range b.cookies {
		r.AddCookie(c)
	}
	b.to.ServeHTTP(w, r)
	for _, c := range w.Result().Cookies() {
		if b.cookies[c.Name] = c; c.MaxAge < 0 {
			delete(b.cookies, c.Name)
		}
	}
	return w
}

func (b *browser) get(target string, headers ...string) *httptest.ResponseRecorder {
	return b.send(http.MethodGet, target, headers...)
}

func want(t *testing.T, what string, w *httptest.ResponseRecorder, status int, words ...string) {
	t.Helper()
	if w.Code != status {
		t.Errorf("%s: status %d, want %d: %s", what, w.Code, status, w.Body)
	}
	for _, word := range words {
		if !strings.Contains(w.Body.String(), word) {
			t.Errorf("%s: no %q in %s", what, word, w.Body)
		}
	}
}

func TestProtectRefusesOtherSites(t *testing.T) {
	b := newBrowser(Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), "console.example.com"), "https://console.example.com")
	for what, x := range map[string]struct {
		method, target string
		headers        []string
		status         int
	}{
		"its own form":                  {"POST", "/", []string{"Sec-Fetch-Site", "same-origin"}, 200},
		"a link from another site":      {"GET", "/", []string{"Sec-Fetch-Site", "cross-site"}, 200},
		"its name in capitals":          {"GET", "https://Console.Example.com:8443/", nil, 200},
		"a form of another site":        {"POST", "/", []string{"Sec-Fetch-Site", "cross-site"}, 403},
		"a form of a neighbouring host": {"POST", "/", []string{"Sec-Fetch-Site", "same-site"}, 403},
		"an older browser's form":       {"POST", "/", []string{"Origin", "https://other.example.org"}, 403},
		"a sandboxed frame's form":      {"POST", "/", []string{"Origin", "null"}, 403},
		"a foreign host":                {"GET", "https://other.example.org/", nil, 421},
		"a host that begins like ours":  {"GET", "https://console.example.com.example.org/", nil, 421},
		"a host that only a header has": {"GET", "https://other.example.org/", []string{"X-Forwarded-Host", "console.example.com"}, 421},
		"a preflight":                   {"OPTIONS", "/", nil, 405},
	} {
		w := b.send(x.method, x.target, x.headers...)
		want(t, what, w, x.status)
		if policy := w.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") || strings.Contains(policy, "unsafe") {
			t.Errorf("%s: policy %q", what, policy)
		}
	}
}

func TestBodiesAreBounded(t *testing.T) {
	var read error
	h := Protect(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, read = io.ReadAll(r.Body) }), "example.com")
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", strings.NewReader(strings.Repeat("x", maxBody+1)))
	h.ServeHTTP(w, r)
	want(t, "with a length", w, http.StatusRequestEntityTooLarge)
	r.ContentLength = -1
	h.ServeHTTP(httptest.NewRecorder(), r)
	if _, large := errors.AsType[*http.MaxBytesError](read); !large {
		t.Errorf("without a length: %v", read)
	}
}

func TestStreamsAreBoundedForEachPerson(t *testing.T) {
	var p inProgress
	var open, ended sync.WaitGroup
	end := make(chan struct{})
	stream := func(person string, h http.HandlerFunc) *httptest.ResponseRecorder {
		return newBrowser(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.serve(person, h, w, r) }), "http://x").get("/", "Accept", "text/event-stream")
	}
	open.Add(maxStreams)
	for range maxStreams {
		ended.Go(func() { stream("ann", func(http.ResponseWriter, *http.Request) { open.Done(); <-end }) })
	}
	open.Wait()
	short := func(http.ResponseWriter, *http.Request) {}
	want(t, "one more", stream("ann", short), http.StatusTooManyRequests, "close some tabs")
	want(t, "another person", stream("bob", short), http.StatusOK)
	close(end)
	ended.Wait()
	want(t, "after they have ended", stream("ann", short), http.StatusOK)
	if len(p.n) != 0 {
		t.Errorf("still counted: %v", p.n)
	}
}

// FuzzLocalPath: whatever address a person began with, the browser stays at the console.
func FuzzLocalPath(f *testing.F) {
	for _, path := range []string{"", "/topics?q=a%20b", "//example.org", `/\example.org`, "/\t/example.org", "https://example.org/", "javascript:x", "*", "/auth/callback", "/%61uth/link"} {
		f.Add(path)
	}
	base := &url.URL{Scheme: "https", Host: "console.example.com"}
	f.Fuzz(func(t *testing.T, path string) {
		got := localPath(path)
		u, err := base.Parse(strings.NewReplacer(`\`, "/", "\t", "", "\n", "", "\r", "").Replace(got)) // as browsers read it
		if got[0] != '/' || (err == nil && (u.Host != base.Host || u.Scheme != "https")) {
			t.Errorf("%q leads to %q", path, got)
		}
	})
}

// FuzzResumeAttempt: only the state of the browser's own attempt resumes it.
func FuzzResumeAttempt(f *testing.F) {
	now, secret := time.Unix(1_800_000_000, 0), strings.Repeat("S", 26)
	own := attempt{secret, "1800000000.R.Lw"}
	for _, state := range []string{"", "...", own.state(), own.state() + "A", attempt{strings.Repeat("T", 26), own.about}.state()} {
		f.Add(state)
	}
	f.Fuzz(func(t *testing.T, state string) {
		if _, path, ok := resumeAttempt(secret, state, now); ok != (state == own.state()) || (ok && path != "/") {
			t.Errorf("%q: %q, %v", state, path, ok)
		}
	})
}

func TestLinkWorksOnce(t *testing.T) {
	now := time.Now()
	l := newLocal(7443, console.Person{Name: "me"}, func() time.Time { return now }, func(find finder) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			p, err := find(r)
			fmt.Fprint(w, "page of ", p.Name, err)
		})
	})
	const origin = "http://127.0.0.1:7443"
	mine, other := newBrowser(l, origin), newBrowser(l, origin)
	want(t, "an empty key before any link", other.get(linkPath+"?key="), 401)
	replaced, link := l.Link(), l.Link()
	want(t, "without the link", other.get("/"), 401, "Press Enter")
	want(t, "a replaced link", other.get(replaced), 401)
	want(t, "a preview", other.send("HEAD", link), 503)
	want(t, "the link", mine.get(link), 200)
	want(t, "a page", mine.get("/topics"), 200, "page of me")
	want(t, "the link again in the same browser", mine.get(link), 200)
	want(t, "the link in another browser", other.get(link), 401, "was used")
	want(t, "a foreign host", mine.get("http://other.example.org:7443/"), 421)
	want(t, "a form of another port", mine.send("POST", "/topics", "Sec-Fetch-Site", "same-site"), 403)
	if c := mine.cookies["isthmus-console-7443"]; c == nil || !c.HttpOnly || c.SameSite != http.SameSiteStrictMode {
		t.Errorf("cookie %v", c)
	}
	other.cookies["x"] = &http.Cookie{Name: "isthmus-console-7443", Value: "guess"}
	want(t, "a forged cookie", other.get("/"), 401)
	link = l.Link()
	now = now.Add(LinkLife)
	want(t, "an old link", other.get(link), 401)
}

func TestConfigNeedsALoginAndTLS(t *testing.T) {
	valid := Config{Listen: "0.0.0.0:7443", URL: "https://console.example.com/", Issuer: "https://login.example.com", ClientID: "x"}
	for _, x := range []struct {
		says   string
		change func(*Config)
	}{
		{"", func(*Config) {}},
		{"", func(c *Config) { c.Listen, c.URL = "127.0.0.1:7443", "" }},
		{"", func(c *Config) { *c = Default() }},
		{"need --console,", func(c *Config) { c.Listen = "" }},
		{"never runs without a login", func(c *Config) { c.Issuer = "" }},
		{"is not https", func(c *Config) { c.Issuer = "http://login.example.com" }},
		{"write https://login.example.com", func(c *Config) { c.Issuer += "/.well-known/openid-configuration" }},
		{"needs --console-url", func(c *Config) { c.URL = "" }},
		{"http is only for localhost", func(c *Config) { c.URL = "http://console.example.com" }},
		{"without a path", func(c *Config) { c.URL += "isthmus" }},
		{"both or neither", func(c *Config) { c.TLSCert = "x" }},
	} {
		c := valid
		x.change(&c)
		if err := c.Validate(); (err == nil) != (x.says == "") || (err != nil && !strings.Contains(err.Error(), x.says)) {
			t.Errorf("%+v: %v, want %q", c, err, x.says)
		}
	}
}
